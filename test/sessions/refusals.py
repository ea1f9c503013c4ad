"""The refusals of the manual. Each counts only where SQLite shows that its reason holds."""

import re
import sqlite3
from collections.abc import Callable
from contextlib import closing, suppress
from pathlib import Path

from differences import ended_table
from plain import Plain
from steps import DRIVERS, Step, matches

PAGE = (Path(__file__).resolve().parents[2] / "docs/use/connections.md").read_text()
LISTED = re.findall(r"^\|.*\| `([^`]*)` \|.*\|$", PAGE, re.MULTILINE)
COMMITS = "COMMIT|END|RELEASE"
ORPHAN, ROLLED_BACK = "refers to a row", "the transaction was rolled back"


def has_orphans(db: sqlite3.Connection) -> bool:
    return bool(db.execute("PRAGMA foreign_key_check").fetchall())


class Refusals:
    def __init__(self, entrance: str, plain: Plain) -> None:
        self.entrance, self.db = entrance, plain.db
        self.has_failed = False  # the transaction, and the program has not ended it
        self.is_held_back = False  # the shell sends it together with earlier writes
        self.reasons: dict[str, Callable[[str], bool]] = {
            ROLLED_BACK: lambda _: self.has_failed,
            ORPHAN: self.leaves_orphan,
            "FOREIGN KEY constraint failed": lambda sql: (
                matches(COMMITS, sql) and plain.counts_violations() and not has_orphans(self.db)
            ),
            "TEMP is not allowed": self.is_lasting_temp,
            "ends with its transaction": lambda sql: bool(ended_table(self.db, sql)),
            "is not allowed": self.is_forbidden,
            "is not known": lambda _: False,  # no answer is lost here
            "in the same request": lambda _: False,  # no statements of a script overlap
        }
        assert sorted(self.reasons) == sorted(LISTED), LISTED

    def is_forbidden(self, sql: str) -> bool:
        if sql == "VACUUM":
            return self.db.in_transaction
        if sql == "PRAGMA case_sensitive_like":
            return self.entrance in {"pipe", "hrana-batches"}
        return matches("PRAGMA .*(recursive_triggers|ignore_check_constraints)", sql)

    def is_lasting_temp(self, sql: str) -> bool:
        return matches("CREATE TEMP", sql) and (self.is_held_back or not self.db.in_transaction)

    def leaves_orphan(self, sql: str) -> bool:
        if self.db.in_transaction:
            return matches(COMMITS, sql) and has_orphans(self.db)
        with closing(sqlite3.connect(":memory:")) as copy:
            self.db.backup(copy)
            (legacy,) = self.db.execute("PRAGMA legacy_alter_table").fetchone()
            with suppress(sqlite3.Error):
                copy.executescript(f"PRAGMA legacy_alter_table = {legacy}; {sql}")
            return has_orphans(copy)

    def words_of(self, step: Step) -> str:
        """Returns nothing if the step is no refusal of the list."""
        listed = (x for x, holds in self.reasons.items() if x in step.error and holds(step.sql))
        return next(listed, "")

    def note(self, step: Step, was_open: bool) -> None:
        """Takes each step, after SQLite has run it."""
        if self.db.in_transaction:
            self.has_failed |= matches(COMMITS, step.sql) and "FOREIGN KEY" in step.error
        elif was_open and step.error and self.entrance in DRIVERS:
            self.has_failed = True
        elif not step.error:
            self.has_failed = False
