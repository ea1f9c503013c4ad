"""Adds a table of any shape, with any values, to the scripts of generator.py."""

from generator import Generator

TYPES = ("", "INTEGER", "REAL", "TEXT", "BLOB", "NUMERIC", "DOUBLE", "FLOATING POINT")
CONSTANTS = (
    *("NULL", "1", "2", "3", "2.0", "'2'", "'a'", "''", "x''", "x'00ff'", "x'fbefff01'"),
    *("9007199254740993", "-9223372036854775808", "1e300", "5e-324", "-9e999", "'é\"\\'"),
)
VALUES = (*CONSTANTS, "0.1 + 0.2", "zeroblob(5000)", "char(0, 10, 31, 128512)")


class Shapes(Generator):
    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.parts += [self.write] * len(self.parts) + [self.alter] * (len(self.parts) // 6)

    def shape(self) -> str:
        is_strict = self.chance(0.15)
        types = ("ANY", "ANY", "REAL", "TEXT") if is_strict else TYPES
        a, b, c = (f"{name} {self.pick(*types)}" for name in "abc")
        b += self.pick("", "", " UNIQUE", " UNIQUE ON CONFLICT REPLACE", " DEFAULT 7")
        c += self.pick("", "", ", s REAL AS (length(b)) STORED", ", g TEXT AS (typeof(b))")
        columns, options = self.random.choice(
            [
                (f"{a}, {b}, {c}", []),
                (f"{b}, a INTEGER PRIMARY KEY, {c}", []),
                (f"{a} PRIMARY KEY, {b}, {c}", []),
                (f"{a} PRIMARY KEY, {b}, {c}", ["WITHOUT ROWID"]),
                (f"{a}, {b}, {c}, PRIMARY KEY(a DESC, b)", ["WITHOUT ROWID"]),
                ("c ANY, b TEXT, a INT, PRIMARY KEY(a, c)", ["WITHOUT ROWID"]),
            ]
        )
        return f"({columns}) " + ", ".join(options + ["STRICT"] * is_strict)

    def setup(self) -> list[str]:
        shape = self.shape()
        fails = self.pick("FAIL, 'no'", "ABORT, 'no'", "IGNORE")
        triggers = (
            "again AFTER INSERT ON odd BEGIN UPDATE odd SET c = 8 WHERE a = new.a; END",
            "early BEFORE UPDATE ON odd WHEN old.a = 1 BEGIN INSERT INTO log(v) VALUES (1); "
            f"SELECT RAISE({fails}); END",
        )
        return [
            *super().setup(),
            "CREATE TABLE odd" + shape,
            "CREATE TABLE twin" + shape,
            "INSERT INTO odd(a, b, c) VALUES (1, 1, 1), (2, 2, 2), (3, 3, 3)",
            "INSERT INTO twin(a, b, c) VALUES (8, 8, 8), (9, 9, 9)",
            *(f"CREATE TRIGGER {one}" for one in triggers if self.chance(0.15)),
        ]

    def row(self) -> str:
        key = self.id() if self.chance(0.7) else self.pick(*VALUES)
        return f"({key}, {self.pick(*VALUES)}, {self.pick(*VALUES)})"

    def write(self) -> list[str]:
        how = self.pick("", " OR REPLACE", " OR REPLACE", " OR IGNORE", " OR FAIL")
        where = self.pick("", f" WHERE a = {self.id()}", f" WHERE a > {self.id()}")
        rows = ", ".join(self.row() for _ in range(self.random.randint(1, 3)))
        sql = self.pick(
            f"INSERT{how} INTO odd(a, b, c) VALUES {rows}",
            f"INSERT{how} INTO odd(a, b, c) VALUES {self.row()}",
            f"INSERT INTO odd(a, b, c) VALUES {rows} ON CONFLICT DO UPDATE SET c = excluded.b",
            f"INSERT{how} INTO odd SELECT * FROM twin",
            f"UPDATE{how} odd SET {self.pick(*'abc')} = {self.pick(*VALUES)}{where}",
            f"UPDATE{how} odd SET {self.pick('b = c, c = b', 'rowid = rowid + 2')}{where}",
            f"DELETE FROM odd{where}",
        )
        return [sql + (" RETURNING a" if self.chance(0.15) else "")]

    def alter(self) -> list[str]:
        column = f'"{self.fresh()}""\\" {self.pick(*TYPES)} DEFAULT {self.pick(*CONSTANTS)}'
        return self.pick(
            f"ALTER TABLE odd ADD {column}",
            f"ALTER TABLE odd ADD {column}; UPDATE odd SET b = b",
            f"ALTER TABLE odd ADD {column}; ALTER TABLE twin ADD {column}; DELETE FROM odd; "
            "INSERT INTO odd SELECT * FROM twin",
            "ALTER TABLE odd ADD d ANY; ALTER TABLE odd RENAME d TO e; ALTER TABLE odd DROP e",
            "ALTER TABLE odd RENAME TO away; DELETE FROM away; ALTER TABLE away RENAME TO odd",
            f"DROP TABLE odd; CREATE TABLE odd{self.shape()}",
            "DELETE FROM odd WHERE a = 1; VACUUM",
        ).split("; ")
