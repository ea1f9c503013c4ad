"""Makes, from a seed, the statements of a database with all that SQLite offers."""

import random
import sqlite3
import struct
from dataclasses import dataclass, field

WORDS = ["tea", "teapot", "running", "runs", "dogs", "café", "cafe", "green", "leaves", "a-b"]
# Each looks like something that a search in the text of a statement could take it for.
ODD_NAMES = [
    *["content", "content=", "using fts5(", "rtree", "a,content=''", "references", "Inf"],
    *['a "b"', "it's", "a;b", "--c", "/*d", "e\nf", "größe", "%s%w", "[g]", "?1", "order"],
    *["unload_list", "main", "temp", "debros_kv", "sqlitex", "t_data", "t_config"],
]
# A table hides the function with its name.
PRAGMAS = ["table_list", "table_info", "table_xinfo", "index_list", "index_info"]
PRAGMAS += ["foreign_key_list", "foreign_key_check"]
ROWID_NAMES = ["rowid", "OID", "_rowid_"]
INTEGERS = [0, 1, -1, 255, 2**31, 2**53 + 1, 2**63 - 1, -(2**63)]
REALS = ["0.1", "1.0", "-0.0", "9e999", "-9e999", "4.9e-324", "1.7976931348623157e308", "1e15"]
TEXTS = [b"", b"007", b"1.50", b"it's", b"a\r\nb", b"a\rb", b"a\0b", b"\xff\xfe", b"x;\n.quit"]
TEXTS += ["\ufeff\U0001f375".encode(), b"NULL", b"unistr('\\0041')", b"a\n/\nb", b"\x1b[0m"]
DAY_MS = 86_400_000
# So a seed gives another database with another SQLite.
VERSION = sqlite3.sqlite_version_info
HAS_GEOPOLY = ("geopoly",) in sqlite3.connect("").execute("PRAGMA module_list")


def quoted(name: str, mark: str = '"') -> str:
    return mark + name.replace(mark, mark * 2) + mark


@dataclass
class Database:
    statements: list[str] = field(default_factory=list)
    searches: list[str] = field(default_factory=list)  # queries that need an index or a view
    later: list[str] = field(default_factory=list)  # writes that a copy must take alike
    keys: dict[bytes, tuple[bytes, int]] = field(default_factory=dict)  # value, days to live
    has_broken_keys: bool = False  # foreign ones


class Generator:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.made = Database()
        self.names: set[str] = set()

    def chance(self, share: float = 0.5) -> bool:
        return self.random.random() < share

    def some(self, *options: str) -> list[str]:
        return [option for option in options if self.chance(0.35)]

    def add(self, *statements: str) -> None:
        self.made.statements += statements

    def name(self) -> str:
        name = self.random.choice(ODD_NAMES)
        if self.chance() or name in self.names:
            name = f"n{len(self.names)}"
        self.names.add(name)
        return name

    def columns(self, table: str, more: list[str]) -> list[str]:
        names = self.random.sample(["title", "body", *ODD_NAMES, *more * 4], 4)
        names = ["content", *names] if self.chance(0.3) else names
        return [quoted(name) for name in dict.fromkeys([*names, "last"]) if name != table]

    def ids(self) -> list[int]:
        count = self.random.choice([0, 1, 7, 7, 60, 60, 600 if self.chance(0.2) else 3])
        return self.random.sample(range(-20, 5000), count)

    def value(self, kind: str = "ANY") -> str:
        pick = self.random.choice
        match pick(["INT", "REAL", "TEXT", "BLOB", "NULL"]) if kind == "ANY" else kind:
            case "INT":
                return str(pick(INTEGERS))
            case "REAL":
                bits = self.random.randrange(0x7FF << 52).to_bytes(8, "big")
                any_real = struct.unpack(">d", bits)[0]
                return pick([pick(REALS), repr(any_real), repr(self.random.random())])
            case "TEXT":
                return f"CAST(x'{pick(TEXTS).hex()}' AS TEXT)"
            case "BLOB":
                size = 5000 if self.chance(0.01) else pick([0, 3])
                return f"x'{self.random.randbytes(size).hex()}'"
        return "NULL"

    def sentence(self) -> str:
        words = self.random.choices(WORDS, k=self.random.randrange(6))
        return quoted(" ".join(words), "'") if self.chance(0.95) else "NULL"

    def insert(self, table: str, columns: list[str], rows: list[list[object]]) -> None:
        if rows:
            values = ", ".join(f"({', '.join(map(str, row))})" for row in rows)
            self.add(f"INSERT INTO {table}({', '.join(columns)}) VALUES {values}")

    # ---- Ordinary tables ---------------------------------------------------------------

    def table(self) -> None:
        pick, name = self.random.choice, self.name()
        table, columns = quoted(name), self.columns(name, ROWID_NAMES[:2])
        options = self.some("STRICT", "WITHOUT ROWID")
        kinds = [pick(["ANY", "INT", "REAL", "TEXT", "BLOB"]) for _ in columns]
        keys = ["INTEGER PRIMARY KEY", "INTEGER PRIMARY KEY DESC", "INT PRIMARY KEY"]
        if "WITHOUT ROWID" not in options:
            keys += ["INT", "INT UNIQUE ON CONFLICT IGNORE"]
            keys += ["INTEGER PRIMARY KEY AUTOINCREMENT"] * 2
        parts = [f"{column} {kind}" for column, kind in zip(columns, kinds, strict=True)]
        parts += [f"id {pick(keys)}"]
        parts += self.some(
            f"{'half' if quoted('rowid') in columns else 'rowid'} ANY AS (id / 2)",
            "twice INT AS (id * 2) STORED",
            "json TEXT AS (json_array(id))",
            "note TEXT COLLATE NOCASE DEFAULT 'a;\n''b' /* content='' */",
        )
        self.random.shuffle(parts)
        parts += self.some("CHECK (id > -99)", f"CHECK ({table}.id < 99999)")
        self.add(f"CREATE TABLE {table}({', '.join(parts)}) {', '.join(options)}")
        kinds = kinds if "STRICT" in options else ["ANY"] * len(kinds)
        self.insert(table, ["id", *columns], [[i, *map(self.value, kinds)] for i in self.ids()])
        self.add(f"DELETE FROM {table} WHERE {pick(['0', 'id % 3', 'id > 2500', '1'])}")
        self.add(*self.some(f"ALTER TABLE {table} ADD COLUMN added REAL DEFAULT 2"))
        self.made.later.append(f"INSERT INTO {table}(id) VALUES (7000)")
        self.objects_on(table, columns[0])

    def objects_on(self, table: str, column: str) -> None:
        end = self.random.choice(["", "", " -- why", " /* why */"])
        for what in self.some(f"({column} DESC, id)", "(id % 7)", "(id) WHERE id > 5"):
            self.add(f"CREATE INDEX {quoted(self.name())} ON {table}{what}{end}")
        if self.chance(0.3):
            view = quoted(self.name())
            self.add(
                f"CREATE VIEW {view} AS SELECT id FROM {table}{end}",
                f"CREATE TRIGGER {quoted(self.name())} INSTEAD OF INSERT ON {view} BEGIN "
                f"INSERT INTO {table}(id) VALUES (new.id); END",
            )
            self.made.searches.append(f"SELECT id FROM {view} ORDER BY id")
            self.made.later.append(f"INSERT INTO {view} VALUES (7001)")
        if self.chance(0.3):
            log = quoted(self.name())
            self.add(f"CREATE TABLE {log}(n INTEGER PRIMARY KEY AUTOINCREMENT, what)")
            # A trigger can have the name of a table.
            for n, trigger in enumerate([table, quoted(self.name())]):
                self.add(
                    f"CREATE TRIGGER {trigger} AFTER INSERT ON {table} BEGIN "
                    f"INSERT INTO {log}(what) VALUES ({n}); END"
                )

    def references(self) -> None:
        child, parent, ids = quoted(self.name()), quoted(self.name()), self.ids()
        self.add(
            f"CREATE TABLE {child}(x, a, b REFERENCES {parent}(code) ON DELETE CASCADE, "
            "PRIMARY KEY(b, a)) WITHOUT ROWID",
            f"CREATE TABLE {parent}(id INTEGER PRIMARY KEY, code, up REFERENCES {parent})",
            f"CREATE UNIQUE INDEX {quoted(self.name())} ON {parent}(code)",
        )
        self.insert(parent, ["id", "code", "up"], [[i, -i, max(ids)] for i in ids])
        self.insert(child, ["a", "b"], [[1, -i] for i in ids])
        self.made.later.append(f"DELETE FROM {parent} WHERE id % 2 AND id <> up")

    def many_tables(self) -> None:
        """More than one batch of a restore has room for. Few or none have a row."""
        share = self.random.choice([0, 0.01, 0.5])
        for n in range(self.random.randint(250, 400)):
            # A load renames its tables, and SQLite then writes their names in quotes.
            table = quoted(f"many{n}")
            self.add(f"CREATE TABLE {table}(id, a, b, c, d, e, f, g, h)")
            self.insert(table, ["id"], [[n]] if self.chance(share) else [])
            if self.chance(0.02):
                self.objects_on(table, "a")

    # ---- Virtual tables ----------------------------------------------------------------

    def search_options(self, module: str) -> list[str]:
        pick = self.random.choice
        if module == "fts5":
            tokenizers = ["porter", "ascii", "trigram", "unicode61 remove_diacritics 0"]
            return self.some(
                f"tokenize='{pick(tokenizers)}'",
                "prefix='2 3'",
                "columnsize=0",
                f"detail={pick(['column', 'none'])}",
            )
        options = self.some(f"tokenize={pick(['porter', 'simple', 'unicode61'])}")
        more = ['prefix="2"', "order=desc", "matchinfo=fts3", "notindexed=last"]
        return options + (self.some(*more, "languageid=lang") if module == "fts4" else [])

    def content_of(self, module: str, columns: list[str], rows: list[list[object]]) -> str:
        """Makes the table that has the texts of an index, and returns the option."""
        name = self.name()
        self.add(f"CREATE TABLE {quoted(name)}(id INTEGER PRIMARY KEY, {', '.join(columns)})")
        self.insert(quoted(name), ["id", *columns], rows)
        if module == "fts4":
            return "content=" + quoted(name)
        if self.chance(0.3):
            table, name = name, self.name()
            self.add(f"CREATE VIEW {quoted(name)} AS SELECT * FROM {quoted(table)}")
        return "CONTENT = " + quoted(name, "'") + ", content_rowid=id"

    def search_table(self) -> None:
        pick, name = self.random.choice, self.name()
        module = pick(["fts3", "fts4", "fts4", "fts5", "fts5", "fts5"])
        if module == "fts4":  # SQLite cannot drop some of these with a line end in the name
            name = name.replace("\n", " ")
        table, options = quoted(name), self.search_options(module)
        columns = [c for c in self.columns(name, []) if module == "fts5" or "=" not in c]
        rows = [[i, *(self.sentence() for _ in columns)] for i in self.ids()]
        declared = [*columns]
        declared[-1] += " UNINDEXED" if module == "fts5" and self.chance() else ""
        if "languageid=lang" in options:
            columns, rows = [*columns, "lang"], [[*row, pick([0, 3])] for row in rows]
        content = "own" if module == "fts3" else pick(["own", "own", "none", "other"])
        if content == "none":
            options.append(pick(["content=''", 'content=""', "content=[]"]))
            if module == "fts5" and VERSION >= (3, 43) and "columnsize=0" not in options:
                options += self.some("contentless_delete=1")
            if module == "fts5" and VERSION >= (3, 47):
                # With both, SQLite 3.53.4 itself cannot insert into an UNINDEXED column.
                options += self.some("contentless_unindexed=1", "locale=1")[:1]
        elif content == "other":
            options.append(self.content_of(module, columns, rows))
            rows = rows[:: pick([1, 2])]  # an index may leave out rows
            if module == "fts4" and all(c[1:-1].isidentifier() for c in columns):
                declared = []  # it takes those of the other table
        parts = options + declared if self.chance(0.3) else declared + options
        spelled = pick([module, module.upper(), quoted(module), f"/* rtree */ {module}\n"])
        self.add(f"CREATE VIRTUAL TABLE {table} USING {spelled}({', '.join(parts)})")
        self.insert(table, ["rowid", *columns], rows[::2])
        self.insert(table, ["rowid", *columns], rows[1::2])
        if content == "own" or "contentless_delete=1" in options:
            self.add(*self.some(f"DELETE FROM {table} WHERE rowid % 4 = 0"))
        if content != "other":
            self.made.later.append(
                f"INSERT INTO {table}(rowid, {columns[0]}) VALUES (7000, 'tea')"
            )
        self.use_search_table(module, name, options)
        # sqlite-utils counts rows so. A later SQLite refuses it in defensive mode.
        if content == "other" and VERSION < (3, 41) and self.chance(0.3):
            log, shadow = quoted(self.name()), "_data" if module == "fts5" else "_segdir"
            self.add(
                f"CREATE TABLE {log}(n)",
                f"CREATE TRIGGER {log} AFTER INSERT ON {quoted(name + shadow)} BEGIN "
                f"INSERT INTO {log} VALUES (1); END",
            )

    def use_search_table(self, module: str, name: str, options: list[str]) -> None:
        table = quoted(name)
        self.add(*self.some(f"INSERT INTO {table}({table}) VALUES ('optimize')"))
        shown, language = "rowid", " AND lang = 3" if "languageid=lang" in options else ""
        if module == "fts5":
            later = ["'secure-delete', 1"] if VERSION >= (3, 43) else []
            for setting in self.some("'rank', 'bm25(9.0, 2.0)'", "'automerge', 8", *later):
                self.add(f"INSERT INTO {table}({table}, rank) VALUES ({setting})")
            for kind in self.some("row", "instance"):
                words = quoted(self.name())
                self.add(f"CREATE VIRTUAL TABLE {words} USING fts5vocab({table}, {kind})")
                self.made.searches.append(f"SELECT hex(term), doc FROM {words} ORDER BY 1, 2")
            config = quoted(name + "_config")
            self.made.searches.append(f"SELECT * FROM {config} WHERE k <> 'version'")
            shown = "rowid, printf('%.9g', rank)"
        else:
            self.add(*self.some(f"INSERT INTO {table}({table}) VALUES ('automerge=4')"))
        self.made.searches += [
            f"SELECT {shown} FROM {table} WHERE {table} MATCH '{words}'{language} ORDER BY 1"
            for words in ("tea", "run* OR caf*")
        ]

    def rtree(self) -> None:
        name, module = self.name(), self.random.choice(["rtree", "rtree_i32"])
        bounds = [f"b{i}" for i in range(2 * self.random.randint(1, 5))]
        table, more = quoted(name), self.columns(name, [])[: self.random.randrange(3)]
        parts = ["id", *bounds, *("+" + column for column in more)]
        self.add(f"CREATE VIRTUAL TABLE {table} USING {module}({', '.join(parts)})")
        rows = []
        for i in self.ids():
            box = sorted(self.random.uniform(-99, 99) for _ in bounds)
            rows.append([i, *box, *(self.value() for _ in more)])
        self.insert(table, ["id", *bounds, *more], rows)
        self.made.searches.append(f"SELECT id FROM {table} WHERE b0 < -40 ORDER BY id")
        self.made.later.append(f"DELETE FROM {table} WHERE id % 2")

    def geopoly(self) -> None:
        table = quoted(self.name())
        self.add(f"CREATE VIRTUAL TABLE {table} USING geopoly(more)")
        rows = [[i, f"geopoly_regular({i % 9}, 0, 2, 5)", self.value()] for i in self.ids()]
        self.insert(table, ["rowid", "_shape", "more"], rows)
        near = "geopoly_overlap(_shape, geopoly_regular(0, 0, 1, 4))"
        self.made.searches.append(f"SELECT rowid FROM {table} WHERE {near} ORDER BY 1")

    def leftovers(self) -> None:
        """Drops and renames leave objects whose table is gone."""
        old, child, index, view, search, new = (quoted(f"left{n}") for n in range(6))
        self.add(
            f"CREATE TABLE {old}(code)",
            f"CREATE UNIQUE INDEX {index} ON {old}(code)",
            f"INSERT INTO {old} VALUES ('tea')",
            f"CREATE TABLE {child}(code REFERENCES {old}(code))",
            f"INSERT INTO {child} VALUES ('tea')",
            f"CREATE VIEW {view} AS SELECT * FROM {old}",
            f"CREATE VIRTUAL TABLE {search} USING fts5(code, content={old})",
            f"INSERT INTO {search}({search}) VALUES ('rebuild')",
        )
        rename = f"ALTER TABLE {old} RENAME TO {new}"
        change = self.random.choice([rename, f"DROP TABLE {old}", f"DROP INDEX {index}"])
        self.add(change)
        self.made.searches.append(f"SELECT rowid FROM {search}('tea')")
        self.made.has_broken_keys = change != rename

    # ---- All of it ---------------------------------------------------------------------

    def keys(self) -> None:
        for _ in range(self.random.choice([0, 3, 150])):
            key = self.random.randbytes(self.random.randint(1, 9))
            self.made.keys[key] = self.random.choice(TEXTS), self.random.choice([0, 30])

    def run(self) -> Database:
        makers = [self.table, self.search_table, self.rtree, self.references, self.geopoly]
        weights = [4, 5, 1, 1, HAS_GEOPOLY]
        for make in self.random.choices(makers, weights, k=self.random.randint(1, 7)):
            make()
        self.add(*self.some("ANALYZE", "PRAGMA user_version = 7", "PRAGMA application_id = -2"))
        self.keys()
        if self.chance(0.02):
            self.many_tables()
        if self.chance(0.3):
            self.leftovers()
        if self.chance(0.3):
            self.add(*(f'CREATE TABLE "pragma_{x}"(name)' for x in self.some(*PRAGMAS)))
        return self.made
