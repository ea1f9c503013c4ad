"""Writes the script of a seed. It knows SQLite, and nothing of what the product refuses."""

import random
from collections.abc import Callable
from dataclasses import dataclass

PARENT = (
    "(id INTEGER PRIMARY KEY{}, name TEXT UNIQUE, n INTEGER NOT NULL DEFAULT 0 CHECK (n < 90))"
)
TRIGGERS = (
    "noted AFTER INSERT ON child BEGIN INSERT INTO log(v) VALUES (last_insert_rowid()); END",
    "gone AFTER DELETE ON child BEGIN INSERT INTO log(v) VALUES (old.id); END",
    "veto BEFORE UPDATE ON child WHEN new.id = 2 BEGIN SELECT RAISE(ABORT, 'veto'); END",
    "undo BEFORE DELETE ON tag BEGIN SELECT RAISE(ROLLBACK, 'undo'); END",
    "half AFTER UPDATE ON child WHEN new.id = 2 BEGIN SELECT RAISE(FAIL, 'half'); END",
    "late AFTER UPDATE ON log BEGIN INSERT INTO log(v) VALUES (last_insert_rowid()); END",
    "counts BEFORE INSERT ON tag BEGIN INSERT INTO log(v) VALUES (changes()); "
    "DELETE FROM log WHERE id < 1; "
    "INSERT INTO log(v) VALUES (changes()), (total_changes()); END",
)
CALLS = ("last_insert_rowid()", "LAST_INSERT_ROWID( )", "changes()", "total_changes()")
ON, OFF = ("ON", "1", "true", "yes"), ("OFF", "0", "false", "no")
Part = Callable[[], list[str]]


@dataclass(frozen=True)
class Script:
    setup: list[str]  # another connection runs it first
    statements: list[str]


class Generator:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.count = 0
        weights: dict[Part, int] = {
            self.insert: 6,
            self.replace: 3,
            self.change: 4,
            self.counters: 5,
            self.read: 3,
            self.error: 2,
            self.foreign_keys: 3,
            self.pragma: 2,
            self.ddl: 2,
            self.temporary: 1,
            self.late_parent: 1,
            self.stray: 1,
        }
        # Each seed leaves out some kinds, so that the others meet more often.
        self.parts = [self.insert]
        for part, weight in weights.items():
            self.parts += [part] * weight if self.chance(0.65) else []

    def pick(self, *choices: str) -> str:
        return self.random.choice(choices)

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def id(self) -> int:
        return self.random.randint(1, 4)

    def fresh(self) -> str:
        self.count += 1
        return f"{self.pick('x', 'X')}{self.count}"

    def setup(self) -> list[str]:
        action = self.pick("CASCADE", "CASCADE", "CASCADE", "SET NULL", "NO ACTION", "RESTRICT")
        when = self.pick("", "", " DEFERRABLE INITIALLY DEFERRED")
        refers = f"REFERENCES parent ON DELETE {action} ON UPDATE CASCADE{when}"
        return [
            "CREATE TABLE parent" + PARENT.format(self.pick("", " AUTOINCREMENT")),
            f"CREATE TABLE child(id INTEGER PRIMARY KEY, p INTEGER {refers}, v TEXT)",
            "CREATE TABLE tag(name TEXT PRIMARY KEY, n INTEGER) WITHOUT ROWID",
            "CREATE TABLE log(id INTEGER PRIMARY KEY, v INTEGER)",
            "CREATE TABLE pair(id INTEGER PRIMARY KEY, a REFERENCES pair, "
            "b REFERENCES pair DEFERRABLE INITIALLY DEFERRED)",
            "INSERT INTO parent(name) VALUES ('a'), ('B'), ('c')",
            "INSERT INTO child(p, v) VALUES (1, 'a'), (1, 'A'), (2, 'b'), (3, 'c'), (3, 'C')",
            "INSERT INTO tag VALUES ('a', 1)",
            "INSERT INTO log VALUES (100, 0)",
            *(f"CREATE TRIGGER {one}" for one in TRIGGERS if self.chance(0.15)),
        ]

    def insert(self) -> list[str]:
        new, name = self.fresh(), self.pick("a", "B", self.fresh())
        sql = self.pick(
            f"INSERT INTO parent(name) VALUES ('{new}')",
            f"insert into parent(name) values ('{new}'), ('{self.fresh()}')",
            f"INSERT INTO parent(name) VALUES ('{new}') RETURNING id, name",
            f"INSERT OR IGNORE INTO parent(name) VALUES ('{name}')",
            f"INSERT INTO parent(name) VALUES ('{name}') ON CONFLICT DO UPDATE SET n = n + 1",
            f"INSERT INTO child(p, v) VALUES ({self.id()}, '{new}')",
            f"INSERT INTO child(p, v) SELECT id, name FROM parent WHERE id > {self.id()}",
            f"WITH one(v) AS (SELECT {self.id()}) INSERT INTO log(v) SELECT v FROM one",
            f"INSERT INTO log VALUES ({self.random.randint(-2, 3)}, 7)",
            f"INSERT INTO tag VALUES ('{new}', 2)",
        )
        return [sql]

    def replace(self) -> list[str]:
        sql = self.pick(
            f"REPLACE INTO parent(id, name) VALUES ({self.id()}, '{self.fresh()}')",
            f"INSERT OR REPLACE INTO parent(id, name) VALUES ({self.id()}, '{self.fresh()}')",
            f"REPLACE INTO child(id, p) VALUES ({self.id()}, {self.id()})",
            f"UPDATE OR REPLACE parent SET name = 'c' WHERE id = {self.id()}",
        )
        return [sql]

    def change(self) -> list[str]:
        sql = self.pick(
            f"UPDATE parent SET n = n + 1 WHERE id >= {self.id()}",
            f"UPDATE parent SET id = id + 20 WHERE id = {self.id()}",
            f"UPDATE child SET p = {self.id()} WHERE id = {self.id()}",
            "UPDATE child SET v = v || '+' WHERE v LIKE 'a%'",
            f"DELETE FROM parent WHERE id = {self.id()}",
            f"DELETE FROM child WHERE id = {self.id()} RETURNING v",
            "DELETE FROM child WHERE v LIKE 'c'",
            "DELETE FROM tag",
        )
        return [sql]

    def counters(self) -> list[str]:
        call = self.pick(*CALLS)
        sql = self.pick(
            f"SELECT {call}",
            "SELECT last_insert_rowid() AS id, changes() AS n, 'changes()' AS word",
            "SELECT last_insert_rowid(), changes(), total_changes()",
            f"SELECT name FROM parent WHERE id = {call}",
            f"INSERT INTO log(v) VALUES ({call})",
            f"INSERT INTO log(v) VALUES ({call}), ({call})",
            f"INSERT INTO log(v) SELECT {call} FROM child LIMIT 2",
            "INSERT INTO child(p) VALUES (last_insert_rowid())",
            f"UPDATE log SET v = {call} WHERE id = 100",
        )
        return [sql]

    def read(self) -> list[str]:
        sql = self.pick(
            "SELECT * FROM parent ORDER BY id",
            "SELECT * FROM child ORDER BY id",
            "SELECT count(*) FROM child WHERE v LIKE 'a%'",
            'SELECT "name", "a text" AS word FROM parent ORDER BY id',
            "SELECT name FROM sqlite_schema WHERE name NOT GLOB 'sqlite*' ORDER BY name",
        )
        return [sql]

    def error(self) -> list[str]:
        how = self.pick("", "", " OR ABORT", " OR ROLLBACK", " OR FAIL")
        orphan = "pair(a, b) VALUES (77, 77)" if self.count % 2 else "child(p) VALUES (77)"
        sql = self.pick(
            f"INSERT{how} INTO parent(name) VALUES ('{self.fresh()}'), ('a')",
            f"INSERT{how} INTO parent(id) VALUES ({self.id()})",
            f"UPDATE{how} parent SET n = id * 40",
            f"UPDATE{how} parent SET n = NULL",
            f"INSERT INTO {orphan}",
            "INSERT INTO log VALUES ('text', 1)",
            "UPDATE log SET v = abs(-9223372036854775807 - 1)",
            self.pick("SELECT * FROM missing", "DELETE FROM missing", "SELEC 1"),
        )
        return [sql]

    def switch(self, name: str, values: tuple[str, ...]) -> str:
        form = self.pick("PRAGMA {} = {}", "pragma {}={}", "PRAGMA {}({})", "PRAGMA {} = '{}'")
        return form.format(
            self.pick(name, name, name.upper(), f"main.{name}"), self.pick(*values)
        )

    def foreign_keys(self) -> list[str]:
        if self.chance(0.25):
            return ["PRAGMA foreign_keys"]
        return [self.switch("foreign_keys", OFF + OFF + ON)]

    def pragma(self) -> list[str]:
        name = self.pick("defer_foreign_keys", "legacy_alter_table", "case_sensitive_like")
        other = self.pick(
            f"PRAGMA {name}",
            f"PRAGMA user_version = {self.id()}",
            "PRAGMA user_version",
            "PRAGMA foreign_key_check",
            "PRAGMA foreign_key_list(child)",
            "PRAGMA cache_size = 500",
            self.switch(self.pick("recursive_triggers", "ignore_check_constraints"), ON),
        )
        return [self.pick(self.switch(name, ON + ON + OFF), other)]

    def ddl(self) -> list[str]:
        sql = self.pick(
            f"ALTER TABLE child ADD COLUMN {self.fresh()} INTEGER DEFAULT 5",
            f"CREATE {self.pick('', 'UNIQUE ')}INDEX by_parent ON child(p)",
            "DROP INDEX IF EXISTS by_parent",
            "CREATE TABLE copy AS SELECT * FROM child",
            "DROP TABLE IF EXISTS copy",
            "CREATE VIEW IF NOT EXISTS names AS SELECT name FROM parent",
            f"CREATE TRIGGER {self.pick(*TRIGGERS)}",
            self.pick("VACUUM", "REINDEX parent", "DROP TABLE parent"),
        )
        return [sql]

    def temporary(self) -> list[str]:
        name = self.pick("scratch", "scratch", "scratch", "tag")  # it can hide another table
        steps = [
            f"CREATE TEMP TABLE {self.pick('', 'IF NOT EXISTS ')}{name}(name TEXT, n INTEGER)",
            f"INSERT INTO {name} VALUES ('{self.fresh()}', {self.id()})",
            f"INSERT INTO log(v) SELECT n FROM {name}",
            f"DROP TABLE temp.{name}",
        ]
        return [sql for sql in steps if self.chance(0.75)]

    def late_parent(self) -> list[str]:
        late = 40 + self.id()
        return [
            *([self.switch("defer_foreign_keys", ON)] if self.chance(0.7) else []),
            f"INSERT INTO child(p) VALUES ({late})",
            *(["COMMIT"] if self.chance(0.2) else []),
            f"INSERT INTO parent(id) VALUES ({late})",
        ]

    def stray(self) -> list[str]:
        return [self.pick("BEGIN", "COMMIT", "ROLLBACK", "RELEASE a", "ROLLBACK TO b")]

    def rebuild(self) -> list[str]:
        """The ways of migration tools, also those that lose rows in SQLite."""
        new = self.pick("parent2", "__new_parent", "_alembic_tmp_parent")
        steps = [
            f"CREATE TABLE {new}" + PARENT.format(""),
            f"INSERT INTO {new} SELECT * FROM parent",
            "DROP TABLE parent",
            f"ALTER TABLE {new} RENAME TO parent",
        ]
        if self.chance(0.2):
            steps = [
                self.switch("legacy_alter_table", ON),
                "ALTER TABLE parent RENAME TO former",
                "CREATE TABLE parent" + PARENT.format(""),
                "INSERT INTO parent SELECT * FROM former",
                "DROP TABLE former",
            ]
        layers = [
            ("BEGIN", "COMMIT"),
            (self.switch("foreign_keys", OFF), self.switch("foreign_keys", ON)),
        ]
        for first, last in reversed(layers) if self.chance(0.2) else layers:
            steps = [first, *steps, last] if self.chance(0.75) else steps
        return steps

    def savepoint(self, depth: int) -> list[str]:
        name = self.pick("a", "b", '"A"')
        steps = [f"SAVEPOINT {name}", *self.block(depth + 1)]
        if self.chance(0.5):
            steps += [f"ROLLBACK TO {name}", *self.random.choice(self.parts)()]
        if self.chance(0.85):
            steps += [f"RELEASE {self.pick('', 'SAVEPOINT ')}{name}"]
        return steps

    def block(self, depth: int) -> list[str]:
        steps = []
        for _ in range(self.random.randint(1, 3)):
            is_nested = depth < 3 and self.chance(0.15)
            steps += self.savepoint(depth) if is_nested else self.random.choice(self.parts)()
        return steps

    def transaction(self) -> list[str]:
        begin = self.pick("BEGIN", "BEGIN", "BEGIN IMMEDIATE", "begin deferred transaction")
        end = self.pick("COMMIT", "COMMIT", "END", "ROLLBACK")
        return [begin, *self.block(1), *self.block(1), end]

    def script(self) -> Script:
        script = Script(self.setup(), [])
        if self.chance(0.25):  # as many programs do when they connect
            script.statements.append(self.switch("foreign_keys", OFF))
        length = self.random.randint(8, 24)
        kinds = [lambda: self.block(0), self.transaction, self.rebuild]
        while len(script.statements) < length:
            script.statements.extend(self.random.choices(kinds, [12, 5, 2])[0]())
        return script
