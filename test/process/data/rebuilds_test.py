"""Generated migrations that rebuild tables, against SQLite with its foreign keys off."""

import random
import re
import sqlite3
import unittest
from itertools import takewhile
from pathlib import Path

from harness import BRIEF, ClusterCase, soak

NAMES = ["item", "main", "to", "into", "from", "table", "if", "temp", "a b", 'q"t', "é"]
PLAIN = {"item", "main", "temp", "é"}  # need no quotes


class Migration:
    """Three tables. Each refers to the one before it, and the first one to itself."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.tables = self.random.sample(NAMES, 3)
        self.actions = [self.random.choice(["CASCADE", "SET NULL"]) for _ in self.tables]
        self.overlaps = self.random.random() < 0.5  # the rebuilds of different tables

    def name(self, name, schema=True):
        pick = self.random.choice
        name = pick([name, name.replace("t", "T")])
        forms = ['"' + name.replace('"', '""') + '"', f"[{name}]", f"`{name}`"]
        forms += [name] * 3 if name.lower() in PLAIN else []
        return pick(["", "", "main.", '"main" . '] if schema else [""]) + pick(forms)

    def create(self, i, name):
        parent = self.name(self.tables[max(i - 1, 0)], schema=False)
        return (
            f"CREATE TABLE {self.random.choice(['', 'IF NOT EXISTS '])}{self.name(name)}"
            f"(id INTEGER PRIMARY KEY, up REFERENCES {parent}(id) ON DELETE {self.actions[i]})"
        )

    def view(self, name, source):
        return f"CREATE VIEW {self.name(name)} AS SELECT * FROM {self.name(source)}"

    def drop(self, name):
        return f"DROP TABLE {self.random.choice(['', 'IF EXISTS '])}{self.name(name)}"

    def rename(self, name, to):
        return f"ALTER TABLE {self.name(name)} RENAME TO {self.name(to, schema=False)}"

    def copy(self, source, target):
        rows, into = self.name(source), f"INTO {self.name(target)}"
        view = self.name(f"view of {source}")
        if source in self.tables and self.random.random() < 0.4:
            rows = self.name(f"outer {source}")
        return self.random.choice(
            [
                [f"INSERT {into} SELECT * FROM {rows}"],
                [f"INSERT OR IGNORE {into}(id, up) SELECT s.* FROM (SELECT 1), {rows} s"],
                [f"REPLACE {into} SELECT * /* FROM x; */ FROM (SELECT * FROM {rows})"],
                [f"WITH w AS (SELECT * FROM {rows}) INSERT {into} SELECT * FROM w"],
                [
                    f"CREATE VIEW {view} AS SELECT * FROM {rows}",
                    f"INSERT {into} SELECT * FROM {view}",
                    f"DROP VIEW {view}",
                ],
            ]
        )

    def rebuild(self, i):
        table, other = self.tables[i], f"other {i}"
        first = self.random.choice([[], [f"DROP TABLE IF EXISTS {self.name(other)}"]])
        new = [self.create(i, other), *self.copy(table, other)]
        back = [self.create(i, table), *self.copy(other, table), self.drop(other)]
        saved = f"CREATE TABLE {self.name(other)} AS SELECT * FROM {self.name(table)}"
        aside = self.rename(table, f"old {i}")
        return first + self.random.choice(
            [
                [*new, self.drop(table), self.rename(other, table)],
                [*new, aside, self.rename(other, table), self.drop(f"old {i}")],
                [*new, aside, self.drop(f"old {i}"), self.rename(other, table)],
                [*new, self.drop(table), *back],
                [saved, self.drop(table), *back],
                [self.rename(table, other), *back],
                [aside, self.rename(f"old {i}", other), *back],
            ]
        )

    def start(self):
        return [
            statement
            for i, table in enumerate(self.tables)
            for statement in (
                self.create(i, table),
                f"INSERT INTO {self.name(table)} VALUES (1, NULL), (2, 1), (3, 2)",
                self.view(f"outer {table}", f"inner {table}"),
                self.view(f"inner {table}", table),
            )
        ]

    def statements(self):
        queues = [
            [one for _ in range(self.random.randint(i == 0, 2)) for one in self.rebuild(i)]
            for i in range(3)
        ]
        script = ["PRAGMA legacy_alter_table = ON"]
        while queues := [queue for queue in queues if queue]:
            queue = self.random.choice(queues)
            n = self.random.randint(1, 4) if self.overlaps else len(queue)
            script += queue[:n]
            del queue[:n]
        return script

    def files(self):
        """The first one can have all that comes before a table loses its name."""
        start, (setting, *script) = self.start(), self.statements()
        copies = takewhile(lambda sql: not sql.startswith(("DROP TABLE", "ALTER")), script)
        n = len(list(copies))
        cut = self.random.choice([0, n, self.random.randint(0, n)])
        return start + script[:cut], [setting, *script[cut:]]

    def contents(self):
        return " UNION ALL ".join(
            f"SELECT {i} AS t, id, up FROM {self.name(table)}"
            for i, table in enumerate(self.tables)
        )


def removal(seed):
    """Two files that end the first tables of a chain, and the tables that must stay whole."""
    pick = random.Random(seed)
    start = []
    for i in range(4):
        action = pick.choice(["CASCADE", "CASCADE", "SET NULL"])
        parent = f"REFERENCES t{i - 1} ON DELETE {action}" if i else ""
        start += [
            f"CREATE TABLE t{i}(id PRIMARY KEY, up {parent})",
            f"INSERT INTO t{i} VALUES (1, 1)",
        ]
    n = pick.randint(1, 3)
    create, drop = "CREATE TABLE {}(id PRIMARY KEY, up)".format, f"DROP TABLE t{n}"
    copy = [create("b"), f"INSERT INTO b SELECT * FROM t{n}"]
    script = pick.choice(
        [
            [*copy, drop, f"ALTER TABLE b RENAME TO t{n}"],
            [*copy, drop, create(f"t{n}"), f"INSERT INTO t{n} SELECT * FROM b"],
            [f"ALTER TABLE t{n} DROP COLUMN up"],
        ]
    )
    for i in range(n):
        script.insert(pick.randint(0, len(script)), f"DROP TABLE t{i}")
    n_early = len(list(takewhile(lambda sql: not sql.startswith("DROP"), script)))
    cut = pick.choice([1, len(start), len(start) + n_early])
    return (start + script)[:cut], (start + script)[cut:], [f"t{i}" for i in range(n, 4)]


def resets(seed):
    """A chain of tables, and a file that rebuilds, empties and adds some, all at one time."""
    pick = random.Random(seed)
    actions = ["CASCADE", "CASCADE", "SET NULL", "NO ACTION DEFERRABLE INITIALLY DEFERRED"]

    def create(name, i):
        refers = f"REFERENCES t{i - 1} ON UPDATE CASCADE ON DELETE {pick.choice(actions)}"
        refers = refers if i and pick.random() < 0.85 else ""
        return f"CREATE TABLE {name}(id PRIMARY KEY, up {refers})"

    def fill(i):
        return f"INSERT INTO t{i} VALUES (1, 1)"

    def rebuild(i):
        t, b, drop = f"t{i}", f"b{i}", f"DROP TABLE t{i}"
        copy = "INSERT INTO {} SELECT * FROM {}".format
        if pick.random() < 0.7:
            return [create(b, i), copy(b, t), drop, f"ALTER TABLE {b} RENAME TO {t}"]
        saved = f"CREATE TABLE {b} AS SELECT * FROM {t}"
        return [saved, drop, create(t, i), copy(t, b), f"DROP TABLE {b}"]

    def reset(i):
        return [f"DROP TABLE t{i}", create(f"t{i}", i), fill(i)]

    n_filled = pick.choice([1, 2, 3, 3, 3])
    start = [*(create(f"t{i}", i) for i in range(3)), *map(fill, range(n_filled))]
    changes = pick.choices([rebuild, reset, reset], k=pick.randint(1, 2))
    rows = pick.choice(["VALUES (1, 1)", "SELECT 1, 1 FROM t2"])
    queues = [
        [one for change in changes for one in change(0)],
        [one for _ in range(pick.randint(0, 2)) for one in rebuild(1)],
        pick.choice([[], [], rebuild(2)]),
        pick.choice([[], [], [create("new", pick.randint(1, 2)), f"INSERT INTO new {rows}"]]),
        pick.choice([[], [fill(1)]]) if n_filled == 1 else [],
    ]
    script = []
    while queues := [queue for queue in queues if queue]:
        queue, n = pick.choice(queues), pick.choice([1, 2, 4, 8])
        script += queue[:n]
        del queue[:n]
    return start, script


def as_files(statements, seed):
    """Up to 12 files that end at any statement."""
    pick, n = random.Random(seed), len(statements)
    ends = sorted(pick.sample(range(1, n), pick.randint(1, min(n - 1, 11))))
    return [
        pick.choice(["{}", "{}", "BEGIN; {}; COMMIT"]).format(";\n".join(statements[at:end]))
        for at, end in zip([0, *ends], [*ends, n], strict=True)
    ]


class Rebuilds(ClusterCase):
    nodes = 1

    def tx(self, ns, statements):
        return self.cluster.run(1, "tx", "-", "-n", ns, stdin=";\n".join(statements))

    def try_seed(self, seed):
        migration, ns = Migration(seed), f"seed{seed}"
        start, script = migration.files()
        judge = sqlite3.connect(":memory:", isolation_level=None)
        self.addCleanup(judge.close)
        judge.executescript(";".join(start + script))
        self.assertEqual(judge.execute("PRAGMA foreign_key_check").fetchall(), [])
        self.cluster.json(1, "ns", "create", ns)
        text = "\n" + ";\n".join(start + script)
        self.assertEqual(self.tx(ns, start).returncode, 0, text)
        done = self.tx(ns, script)
        # A child can be filled while its parent is away. Then all is undone.
        if not (migration.overlaps and re.search("no such table|FOREIGN KEY", done.stderr)):
            self.assertEqual(done.returncode, 0, done.stderr + text)
        rows = self.cluster.json(1, "query", "-n", ns, migration.contents())
        expected = judge.execute(migration.contents()).fetchall()
        self.assertEqual([tuple(row.values()) for row in rows], expected, text)

    def test_a_dropped_view_copies_no_rows(self):
        parent = "CREATE TABLE p(id PRIMARY KEY)"
        for script in (
            f"{parent}; CREATE TABLE c(p REFERENCES p ON DELETE CASCADE);"
            "INSERT INTO p VALUES (1); INSERT INTO c VALUES (1);"
            "CREATE VIEW v AS SELECT * FROM p",
            "DROP VIEW v; CREATE TABLE v AS SELECT 5;"
            f"DROP TABLE p; {parent}; INSERT INTO p SELECT * FROM v",
        ):
            done = self.tx("default", [script])
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.cluster.json(1, "query", "SELECT * FROM c"), [])

    def test_the_copy_can_be_older_than_the_file(self):
        self.cluster.json(1, "ns", "create", "older")
        parent = "CREATE TABLE p(id PRIMARY KEY)"
        refill = f"DROP TABLE p; {parent}; INSERT INTO p SELECT * FROM"
        for script in (
            f"{parent}; CREATE TABLE c(p REFERENCES p ON DELETE CASCADE);"
            "INSERT INTO p VALUES (1); INSERT INTO c VALUES (1);"
            "CREATE TABLE b AS SELECT * FROM p; CREATE VIEW v AS SELECT * FROM b",
            f"{refill} b",
            f"{refill} v",
            f"CREATE TABLE second AS SELECT * FROM b; {refill} second",
            f"{refill} (SELECT 7); INSERT INTO p SELECT * FROM b",
            f"ALTER TABLE b RENAME TO third; {refill} third",
        ):
            done = self.tx("older", [script])
            self.assertEqual(done.returncode, 0, done.stderr)
            rows = self.cluster.json(1, "query", "-n", "older", "SELECT * FROM c")
            self.assertEqual(rows, [{"p": 1}], script)

    def test_a_move_keeps_children_and_a_reset_does_not(self):
        parent = "CREATE TABLE p(id PRIMARY KEY)"
        move = "CREATE TABLE q(id PRIMARY KEY); INSERT INTO q SELECT * FROM p; DROP TABLE p"
        follow = (
            "CREATE TABLE d(p REFERENCES q); INSERT INTO d SELECT * FROM c;"
            "DROP TABLE c; ALTER TABLE d RENAME TO c"
        )
        stay = follow.replace("REFERENCES q", "REFERENCES p")
        for ns, script, code, n_rows in (
            ("left", move, 1, 1),
            ("moved", f"{move}; {follow}", 0, 1),
            ("reused", f"{move}; {parent}; {follow}", 0, 1),
            ("reset", f"DROP TABLE p; {parent}; {stay}", 0, 0),
            ("aside", "DROP TABLE p; CREATE TABLE d AS SELECT * FROM c", 1, 1),
            ("read", "DROP TABLE p; UPDATE c SET rowid = (SELECT max(rowid) FROM c)", 1, 1),
            ("saved", f"{move}; {parent}", 0, 0),
            ("new", f"DROP TABLE p; {parent}; INSERT INTO p SELECT * FROM (VALUES('c'))", 0, 0),
        ):
            self.cluster.json(1, "ns", "create", ns)
            self.tx(ns, [parent, "CREATE TABLE c(p REFERENCES p ON DELETE CASCADE)"])
            self.tx(ns, ["INSERT INTO p VALUES (1)", "INSERT INTO c VALUES (1)"])
            done = self.tx(ns, [script])
            rows = self.cluster.json(1, "query", "-n", ns, "SELECT * FROM c")
            self.assertEqual((done.returncode, len(rows)), (code, n_rows), ns + done.stderr)

    @soak
    def test_a_child_outlives_its_parent(self):
        for seed in range(12 if BRIEF else 200):
            (*files, tables), ns = removal(seed), f"removal{seed}"
            judge = sqlite3.connect(":memory:", isolation_level=None)
            self.addCleanup(judge.close)
            self.cluster.json(1, "ns", "create", ns)
            with self.subTest(seed, files=files):
                for file in files:
                    judge.executescript(";".join(file))
                    done = self.tx(ns, file)
                    self.assertEqual(done.returncode, 0, done.stderr)
                for sql in (f"SELECT * FROM {table}" for table in tables):
                    rows = self.cluster.json(1, "query", "-n", ns, sql)
                    found = [tuple(row.values()) for row in rows]
                    self.assertEqual(found, judge.execute(sql).fetchall())

    @soak
    def test_it_warns_if_an_action_has_changed_rows(self):
        n_seeds, has_lost = 24 if BRIEF else 200, []
        for seed in range(n_seeds):
            (start, script), ns = resets(seed), f"resets{seed}"
            judge = sqlite3.connect(":memory:", isolation_level=None)
            self.addCleanup(judge.close)
            self.cluster.json(1, "ns", "create", ns)
            self.assertEqual(self.tx(ns, start).returncode, 0)
            done = self.tx(ns, script)
            with self.subTest(seed, start=start, script=script):
                if done.returncode != 0:  # a child was filled while its parent was away
                    self.assertRegex(done.stderr, "no such table|FOREIGN KEY")
                    continue
                judge.executescript(";".join(start + script))
                names = judge.execute("SELECT name FROM sqlite_schema WHERE type = 'table'")
                sql = " UNION ALL ".join(f"SELECT '{name}', * FROM {name}" for (name,) in names)
                rows = self.cluster.json(1, "query", "-n", ns, sql)
                has_lost.append([tuple(x.values()) for x in rows] != list(judge.execute(sql)))
                self.assertEqual("runs ON DELETE" in done.stderr, has_lost[-1], done.stderr)
        self.assertGreater(min(map(has_lost.count, (True, False))), n_seeds // 10)

    def test_all_rows_stay(self):
        for seed in range(12 if BRIEF else 200):
            with self.subTest(seed):
                self.try_seed(seed)


class AcrossFiles(ClusterCase):
    nodes = 1
    PARENT = "CREATE TABLE p(id PRIMARY KEY); INSERT INTO p VALUES (1)"
    COPY = "CREATE TABLE q(id PRIMARY KEY); INSERT INTO q SELECT * FROM p"
    START = f"""{PARENT};
        CREATE TABLE c(p REFERENCES p ON DELETE CASCADE, x); INSERT INTO c VALUES (1, 2)"""
    RENAME = "ALTER TABLE q RENAME TO p"

    def migrate(self, ns, *files):
        folder = Path(self.cluster.folder, ns)
        folder.mkdir()
        for number, text in enumerate(files, 1):
            (folder / f"{number}_step.sql").write_text(text, encoding="utf-8")
        self.cluster.json(1, "ns", "create", ns)
        return self.cluster.run(1, "migrate", "-n", ns, str(folder))

    def rows(self, ns, sql):
        return [tuple(row.values()) for row in self.cluster.json(1, "query", "-n", ns, sql)]

    def compare(self, ns, files, query="SELECT * FROM c", foreign_keys=False):
        judge = sqlite3.connect(":memory:", isolation_level=None)
        self.addCleanup(judge.close)
        judge.execute(f"PRAGMA foreign_keys = {foreign_keys}")
        judge.executescript(";".join(files))
        with self.subTest(ns, files=files):
            done = self.migrate(ns, *files)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual("runs ON DELETE" in done.stderr, foreign_keys, done.stderr)
            self.assertEqual(self.rows(ns, query), judge.execute(query).fetchall())
            self.assertEqual(len(self.rows(ns, "SELECT * FROM debros_migrations")), len(files))

    def test_all_rows_stay(self):
        for seed in range(6 if BRIEF else 60):
            migration = Migration(seed)
            migration.overlaps = False
            start, (setting, *script) = migration.start(), migration.statements()
            files = [";".join(start), *(f"{setting}; {one}" for one in as_files(script, seed))]
            self.compare(f"seed{seed}", files, migration.contents())

    def test_other_statements_can_stand_between(self):
        off = "PRAGMA foreign_keys = OFF; {}; PRAGMA foreign_keys = ON".format
        for ns, *files in (
            ("column", "DROP TABLE p", "ALTER TABLE c DROP x"),
            ("off", off("DROP TABLE p")),
            ("far", "DROP TABLE p", *[""] * 15),
        ):
            self.compare(ns, [self.START, self.COPY, *files, self.RENAME])
        aside = off(f"{self.COPY}; ALTER TABLE p RENAME TO o; {self.RENAME}")
        done = self.migrate("aside", self.START, aside, "DROP TABLE o")
        self.assertIn("FOREIGN KEY", done.stderr)
        self.assertEqual(self.rows("aside", "SELECT p FROM c"), [(1,)])

    def test_files_can_rely_on_the_actions(self):
        drop, again = "DROP TABLE p", "CREATE TABLE p(id PRIMARY KEY)"
        copied = f"{self.START}; {self.COPY}"
        saved = f"{copied}; CREATE TABLE b AS SELECT * FROM c"
        older = f"{self.START}; CREATE TABLE q(id PRIMARY KEY); INSERT INTO q VALUES (7)"
        freed = "CREATE TABLE d AS SELECT * FROM c; DROP TABLE c; ALTER TABLE d RENAME TO c"
        bound = freed.replace(" AS", "(p REFERENCES p ON DELETE CASCADE, x); INSERT INTO d")
        for ns, *files in (
            ("back", saved, drop, self.RENAME, "INSERT INTO c SELECT * FROM b"),
            ("saved", saved, drop, self.RENAME),
            ("new", copied, drop, again, "INSERT INTO p SELECT * FROM (SELECT 1)"),
            ("seeded", copied, drop, self.RENAME, "INSERT INTO c VALUES (1, 2)"),
            ("nulls", self.START.replace("CASCADE", "SET NULL"), drop, freed),
            ("filled", older, f"{drop}; {again}", "INSERT INTO p SELECT * FROM q"),
            ("replaced", older, drop, self.RENAME),
            ("heir", self.START, f"{bound}; {drop}; {again}"),
            ("narrow", self.START, drop, "ALTER TABLE c DROP x", again),
            ("counted", self.START, drop, "CREATE TABLE n AS SELECT count(*) FROM c", again),
        ):
            self.compare(ns, files, foreign_keys=True)

    def test_children_follow_a_rename_that_is_meant(self):
        moved = """PRAGMA legacy_alter_table = ON; ALTER TABLE p RENAME TO u;
            CREATE TABLE p(id PRIMARY KEY); INSERT INTO p SELECT id + 10 FROM u"""
        rebuild = """CREATE TABLE q({1}); INSERT INTO q SELECT * FROM {0};
            DROP TABLE {0}; ALTER TABLE q RENAME TO {0}""".format
        for ns, *files in (
            ("kept", rebuild("u", "id PRIMARY KEY")),
            ("freed", "INSERT INTO c VALUES (1, 3)", rebuild("c", "p, x"), "DROP TABLE u"),
        ):
            self.compare(ns, [self.START, moved, *files])

    def test_no_warning_without_lost_rows(self):
        for ns, *files in (
            ("empty", "DELETE FROM c", "DROP TABLE p"),
            ("both", "DROP TABLE p; DROP TABLE c"),
            ("unbound", "ALTER TABLE c DROP COLUMN p; DROP TABLE p"),
            ("asked", "PRAGMA foreign_keys = ON; DROP TABLE p"),
        ):
            done = self.migrate(ns, self.START, *files)
            self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_tx_warns_as_migrate_does(self):
        file = Path(self.cluster.folder, "tx.sql")
        whole = f"{self.COPY}; DROP TABLE p; {self.RENAME}"
        reset = f"DROP TABLE p; {self.PARENT}"
        there_and_back = "ALTER TABLE p RENAME TO o; ALTER TABLE o RENAME TO p;"
        for ns, script, n_rows, warns in (
            ("tx_alone", "DROP TABLE p", 0, True),
            ("tx_reset", reset, 0, True),
            ("tx_freed", f"{reset}; ALTER TABLE c DROP COLUMN p", 0, True),
            ("tx_freed_before", f"ALTER TABLE c DROP COLUMN p; {reset}", 1, False),
            ("tx_rebuilt_before", f"{whole}; {reset}", 0, True),
            ("tx_renamed", f"{there_and_back * 50} DROP TABLE p", 0, True),
            ("tx_twice", f"{whole}; {whole}", 1, False),
            ("tx_asked", "PRAGMA foreign_keys = ON; DROP TABLE p", 0, False),
            ("tx_whole", whole, 1, False),
        ):
            self.migrate(ns, self.START)
            file.write_text(script, encoding="utf-8")
            done = self.cluster.run(1, "tx", "-n", ns, str(file))
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual("tx.sql, line 1: DROP TABLE runs" in done.stderr, warns, ns)
            self.assertEqual(len(self.rows(ns, "SELECT * FROM c")), n_rows, ns)

    def test_an_error_of_tx_counts_only_the_statements_of_the_file(self):
        self.migrate("tx_number", self.START)
        script = f"{self.COPY}; DROP TABLE p; {self.RENAME};\nSELECT * FROM none"
        done = self.cluster.run(1, "tx", "-", "-n", "tx_number", stdin=script)
        self.assertIn("line 2: statement 5: no such table", done.stderr)

    def test_the_warning_names_each_action_and_its_table(self):
        reset = f"DROP TABLE p; {self.PARENT}"
        two = """CREATE TABLE d(p REFERENCES p ON DELETE SET NULL,
                x REFERENCES p ON DELETE CASCADE);
            INSERT INTO d SELECT p, p FROM c; DROP TABLE c; ALTER TABLE d RENAME TO c"""
        through = f"""CREATE TABLE b AS SELECT * FROM m; {reset}; DROP TABLE m;
            CREATE TABLE m(p PRIMARY KEY REFERENCES p); INSERT INTO m SELECT * FROM b"""
        chain = f"""{self.PARENT};
            CREATE TABLE m(p PRIMARY KEY REFERENCES p ON DELETE CASCADE);
            INSERT INTO m VALUES (1);
            CREATE TABLE g(m REFERENCES m ON DELETE CASCADE); INSERT INTO g VALUES (1)"""
        seeds = f"{reset}; INSERT INTO c SELECT id, 2 FROM p"
        absent = "ALTER TABLE c ADD q REFERENCES q ON DELETE CASCADE; DROP TABLE IF EXISTS q"
        nulls = f"""{self.PARENT};
            CREATE TABLE c(id, p REFERENCES p ON DELETE SET NULL);
            INSERT INTO c VALUES (1, 1)"""
        moved = f"{reset}; UPDATE c SET id = p; ALTER TABLE c DROP COLUMN p"
        late = "DROP TABLE p; PRAGMA foreign_keys = OFF; DROP TABLE m"
        for ns, files, expected in (
            ("moved", [nulls, moved], ["SET NULL of c"]),
            ("late", [chain, late], ["CASCADE of g"]),
            ("two", [self.START, f"{two}; {reset}"], ["CASCADE of c", "SET NULL of c"]),
            ("through", [chain, through], ["CASCADE of g"]),
            ("seeds", [self.START, "DELETE FROM c", seeds], []),
            ("absent", [self.START, absent], []),
        ):
            done = self.migrate(ns, *files)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual(re.findall("ON DELETE (.*), which", done.stderr), expected, ns)

    def test_a_failed_file_undoes_the_drop(self):
        files = self.START, self.COPY, "DROP TABLE p", "SELECT 1;\nSELECT x", self.RENAME
        self.assertIn("4_step.sql, line 2:", self.migrate("failed", *files).stderr)
        self.assertEqual(self.rows("failed", "SELECT id, p FROM p, c"), [(1, 1)])
        self.assertEqual(self.rows("failed", "SELECT count(*) FROM debros_migrations"), [(2,)])

    def test_settings_end_with_their_file(self):
        settings = "PRAGMA foreign_keys = OFF; PRAGMA case_sensitive_like = ON"
        last = f"""{self.RENAME};
            CREATE TABLE seen AS SELECT count(*), 'a' LIKE 'A' FROM c; DELETE FROM p"""
        done = self.migrate("ended", self.START, self.COPY, "DROP TABLE p", settings, last)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.rows("ended", "SELECT * FROM seen"), [(1, 1)])
        self.assertEqual(self.rows("ended", "SELECT * FROM c"), [])

    def test_other_files_commit_alone(self):
        rebuild = f"{self.COPY}; DROP TABLE p; {self.RENAME}"
        for ns, second, third, n_rows in (
            ("reset", f"DROP TABLE p; {self.PARENT}", rebuild, 0),
            ("whole", rebuild, rebuild, 1),
            ("meant", f"PRAGMA foreign_keys = ON; {self.COPY}; DROP TABLE p", self.RENAME, 0),
            ("gone", "DROP TABLE p", "DROP TABLE c", 0),
        ):
            done = self.migrate(ns, self.START, second, f"{third}; SELECT x")
            self.assertIn("3_step.sql", done.stderr, ns)
            counts = "SELECT count(*), (SELECT count(*) FROM c) FROM debros_migrations"
            self.assertEqual(self.rows(ns, counts), [(2, n_rows)], ns)


if __name__ == "__main__":
    unittest.main()
