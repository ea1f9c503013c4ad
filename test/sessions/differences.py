"""Makes SQLite do what the manual lists under "Differences". Nothing else may differ."""

import re
import sqlite3

from plain import Plain
from steps import CHANGES_ROWS, Step, matches

SWITCH = r"PRAGMA (?:main\.)?foreign_keys\W+(\w+)"
SETTING = r"PRAGMA \S*(foreign_keys|legacy_alter_table|case_sensitive_like)"
COPIES = (
    "SELECT count(*) FROM sqlite_schema WHERE name IN ('__new_parent', '_alembic_tmp_parent')"
)
NO_NEW_ROWID = ".*(INTO tag|DO UPDATE)"
BY_HTTP = ("hrana", "hrana-batches", "rqlite")


def ended_table(db: sqlite3.Connection, sql: str) -> str:
    """A temporary table in `sql` whose transaction has ended. An index marks these."""
    marked = db.execute("SELECT tbl_name FROM temp.sqlite_schema WHERE type = 'index'")
    return next((name for (name,) in marked.fetchall() if name in sql), "")


class Choices:
    """Where the manual allows several results, the judge tries one after the other."""

    def __init__(self) -> None:
        self.path: list[list[int]] = []  # for each choice, the values that are left
        self.n_made = 0

    def one_of(self, *values: int) -> int:
        if self.n_made == len(self.path):
            self.path.append(list(dict.fromkeys(values)))
        self.n_made += 1
        return self.path[self.n_made - 1][0]

    def advance(self) -> bool:
        """Prepares the next try. False: there is none."""
        self.n_made = 0
        while self.path and len(self.path[-1]) == 1:
            self.path.pop()
        if self.path:
            self.path[-1].pop(0)
        return bool(self.path)


class Differences:
    def __init__(self, entrance: str, plain: Plain, choices: Choices) -> None:
        self.entrance, self.plain, self.db, self.choices = entrance, plain, plain.db, choices
        self.has_keys = True  # outside transactions
        self.has_said_off = False  # inside one
        self.is_protected = False  # this one has said OFF
        self.is_implicit = False  # the driver has begun it, and it has changed no row

    def switch_keys(self, is_on: bool) -> None:
        if not self.db.in_transaction or self.is_implicit:
            self.has_keys, self.has_said_off = is_on, False
            self.plain.set_foreign_keys(is_on)
            return
        self.has_said_off = not is_on and self.entrance not in BY_HTTP
        self.is_protected |= not is_on
        is_ignored = is_on and self.entrance == "pipe" and self.choices.one_of(True, False)
        if self.entrance not in BY_HTTP and not is_ignored:
            self.plain.set_foreign_keys(is_on and self.has_keys)

    def keeps_child_rows(self) -> bool:
        if self.has_said_off or self.is_protected or self.entrance in {"rqlite", "sqlalchemy"}:
            return True
        return bool(self.plain.value(COPIES) and self.choices.one_of(False, True))

    def run_without_keys(self, sql: str) -> Step:
        was_on = self.plain.value("PRAGMA foreign_keys")
        self.plain.set_foreign_keys(False)
        step = self.plain.run(sql)
        self.plain.set_foreign_keys(was_on)
        return step

    def begin_as_the_driver(self, sql: str) -> None:
        """`sqlite://` begins a transaction only before INSERT, UPDATE and DELETE."""
        begins = {
            "sqlalchemy": "SAVEPOINT|WITH|CREATE TEMP",
            "pep249-manual": f"(?!{SETTING}|VACUUM|RELEASE|ROLLBACK|COMMIT)",
        }.get(self.entrance)
        if begins and not self.db.in_transaction and matches(begins, sql):
            self.db.execute("BEGIN")
            self.is_implicit = True

    def end_transaction(self) -> None:
        self.is_implicit = self.is_protected = False
        self.plain.set_foreign_keys(self.has_keys)
        tables = "SELECT name FROM temp.sqlite_schema WHERE type = 'table'"
        for (name,) in self.db.execute(tables).fetchall():
            self.db.execute(f"CREATE INDEX IF NOT EXISTS temp.ended_{name} ON {name}(n)")

    def forget_temp_table(self, sql: str) -> None:
        if matches("CREATE TEMP", sql) and (name := ended_table(self.db, sql)):
            self.db.execute(f"DROP TABLE temp.{name}")

    def run(self, got: Step) -> Step:
        """Returns what the entrance should have got."""
        sql, was_open = got.sql, self.db.in_transaction
        if switch := re.match(SWITCH, sql, re.IGNORECASE):
            self.switch_keys(switch[1] in {"ON", "1", "true", "yes"})
        defers = not was_open and self.plain.value("PRAGMA defer_foreign_keys")
        self.forget_temp_table(sql)
        id_before = self.plain.last_id
        if matches("DROP TABLE (parent|former)", sql) and self.keeps_child_rows():
            wanted = self.run_without_keys(sql)
        else:
            wanted = self.plain.run(sql)
        if sql == "VACUUM":  # it inserts the triggers into its copy of the schema
            self.plain.last_id = id_before
        if got.last_id == 0 and matches(NO_NEW_ROWID, sql) and wanted.last_id == id_before:
            wanted.last_id = id_before if self.entrance.startswith("hrana") else 0
        is_read = wanted.error or matches("SELECT|PRAGMA (?!.*defer)", sql)
        if defers and is_read and not self.db.in_transaction:
            self.db.execute(f"PRAGMA defer_foreign_keys = {self.choices.one_of(1, 0)}")
        if matches(f"{CHANGES_ROWS}|SAVEPOINT", sql):
            has_run = wanted.code not in {sqlite3.SQLITE_ERROR, sqlite3.SQLITE_MISMATCH}
            is_first = self.is_implicit or (self.db.in_transaction and not was_open)
            self.is_implicit = is_first and not has_run
        if was_open and not self.db.in_transaction:
            self.end_transaction()
        return wanted
