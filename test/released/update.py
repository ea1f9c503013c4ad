#!/usr/bin/env python3
"""Builds released versions from the history. A real cluster of each is updated under load, one
member after the other, as docs/operate/upgrade.md says. Clients of that version and of today
write and read meanwhile.

    update.py BUILD_FOLDER [UNITTEST ARGUMENT]...

If DEBROS_RELEASED names a folder, nothing is built: each version is in its COMMIT/build.
"""

import contextlib
import itertools
import os
import pathlib
import shutil
import sqlite3
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(sys.argv[1] if sys.argv[1:] else sys.exit(__doc__)).resolve()
os.environ["DEBROS"] = str(BUILD / "cli/debros")
os.environ["DEBROS_LOAD"] = str(BUILD / "test/process/load")
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "test/process/harness"))
import computed  # noqa: E402
import harness  # noqa: E402
from nodes import Load, Nodes, NodesCase, eventually  # noqa: E402

NAMESPACES = 20
WRITES_BETWEEN_STEPS = 300
THOUSAND = "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 1000)"
PREBUILT = os.environ.get("DEBROS_RELEASED")


def build(commit):
    """Returns the build folder of that commit."""
    if PREBUILT:
        return pathlib.Path(PREBUILT, commit, "build").resolve()
    tree = BUILD / "released" / commit
    if not (tree / "meson.build").exists():
        tree.mkdir(parents=True, exist_ok=True)
        archive = subprocess.check_output(["git", "-C", ROOT, "archive", commit])
        subprocess.run(["tar", "-x", "-C", tree], input=archive, check=True)
    options = ["-Doptimization=1", "-Dcpp_args=-O0", "-Ddebug=false", "--wrap-mode=nodownload"]
    targets = ["cli/debros", "test/process/load"]
    command = [tree / "scripts/build", "build", *options, "--", "--quiet", *targets]
    subprocess.run(command, check=True)
    return tree / "build"


def own_sqlite() -> str:
    """The version that today's program has."""
    if (BUILD / "libdebros/sqlite/sqlite3.o").exists():
        return (ROOT / ".deps/sqlite/version").read_text().strip()
    return sqlite3.sqlite_version


class Updating(Nodes):
    """The members in `updated` run today's program, the others run `old`."""

    old = None

    def __init__(self, folder, nodes, *_):
        super().__init__(folder, nodes, env=self.program_of)
        self.updated = set()

    def program_of(self, n):
        return {"program": harness.DEBROS if n in self.updated else self.old}

    def is_healthy(self, n):
        return self.run(n, "health").stdout.startswith("healthy")

    def update(self, n):
        assert self.processes[n].stop() == 0, self.said(n)
        self.updated.add(n)
        self.start(n)
        eventually(self.is_healthy, n)


class Update:
    commit = None
    kind = Updating
    leader_first = True

    @classmethod
    def setUpClass(cls):
        cls.old = build(cls.commit)
        Updating.old = cls.old / "cli/debros"
        super().setUpClass()

    def old_program(self, n, *args):
        done = self.cluster.run(n, *args, program=Updating.old)
        self.assertEqual(done.returncode, 0, f"{args}: {done.stderr}")
        return done.stdout

    def after_step(self, n: int) -> None:
        """Member n has just been updated."""

    def test_nothing_is_lost(self):
        cluster = self.cluster
        for i in range(NAMESPACES):
            self.old_program(1, "ns", "create", f"app{i}")
            self.old_program(1, "query", "-n", f"app{i}", f"CREATE TABLE t AS SELECT {i} AS x")
        loads = [Load(cluster, binary=self.old / "test/process/load"), Load(cluster)]
        for load in loads:
            self.addCleanup(load.kill)
            load.more(WRITES_BETWEEN_STEPS)
        leader = eventually(cluster.leads)
        for n in sorted(cluster.numbers(), key=lambda n: (n == leader) != self.leader_first):
            cluster.update(n)
            self.after_step(n)
            for load in loads:
                load.more(WRITES_BETWEEN_STEPS)
            self.old_program(n, "kv", "add", "updates", "1")
        total = str(cluster.nodes)
        for load in loads:
            writes, _ = self.check(load)
            ends = sorted(write.ended for write in writes if write.status == 0)
            pause = max(b - a for a, b in itertools.pairwise(ends))
            print(f"{len(ends)} of {len(writes)} writes, longest pause {pause // 1000} ms")
        for n in cluster.numbers():
            self.assertEqual(self.old_program(n, "kv", "get", "--raw", "updates"), total)
            for i in range(NAMESPACES):
                rows = cluster.query(n, "SELECT x FROM t", "--level", "none", "-n", f"app{i}")
                self.assertEqual(rows, [{"x": i}])
            self.assertNotRegex(cluster.said(n), "differs from the leader|damaged")
            eventually(cluster.is_healthy, n)
        self.assertEqual(cluster.run(1, "ns", "create", "own", "--group", "new").returncode, 0)
        for n in cluster.numbers():
            self.old_program(n, "kv", "add", "n", "1", "-n", "own")
        self.assertEqual(self.old_program(1, "kv", "get", "--raw", "n", "-n", "own"), total)


class From04LeaderFirst(Update, NodesCase):
    commit = "99f47bbb"


class From04LeaderLast(From04LeaderFirst):
    leader_first = False


class Computing:
    """Each member keeps what the writes of computed.py have answered."""

    def sql(self, n: int, sql: str, *more: str) -> list:
        return self.cluster.query(n, sql, "-n", "computed", *more)

    def create_tables(self) -> None:
        self.acknowledged = []
        self.cluster.run(1, "ns", "create", "computed", program=Updating.old)
        for sql in computed.SCHEMA:
            self.sql(1, sql)

    def compute(self, n: int) -> None:
        self.sql(n, "VACUUM")
        self.acknowledged += self.sql(n, computed.WRITE)
        for sql in computed.NEWER_WRITES:
            with contextlib.suppress(AssertionError):
                self.acknowledged += self.sql(n, sql)
        gone = {row["id"] for row in self.sql(n, computed.DELETE)}
        self.acknowledged = [row for row in self.acknowledged if row["id"] not in gone]

    def compare(self) -> None:
        self.cluster.settle()
        for n in self.cluster.numbers():
            rows = self.sql(n, "SELECT * FROM results ORDER BY id", "--level", "none")
            pairs = itertools.zip_longest(self.acknowledged, rows)
            self.none([f"member {n}: {a} is {b}" for a, b in pairs if repr(a) != repr(b)])
            for sql in computed.CHECKS:
                self.assertEqual(self.sql(n, sql), [{"ok": 1}], (n, sql))
        for n in self.cluster.updated:
            rows = self.sql(n, computed.ADDED_FUNCTIONS, "--level", "none")
            self.assertEqual(rows, [{"ok": 1}])

    def has_own_sqlite(self, n: int) -> bool:
        read = self.sql(n, "SELECT sqlite_version() AS v", "--level", "none")
        wrote = self.sql(n, "UPDATE one SET v = sqlite_version() RETURNING v")
        return read == wrote == [{"v": own_sqlite()}]


class From04Values(Computing, Update, NodesCase):
    """An old and a new member lead in turn."""

    commit = "99f47bbb"

    def hands_over_to(self, n: int) -> bool:
        self.cluster.run(n, "cluster", "transfer", self.cluster.status(n)["node_id"])
        return self.cluster.leads(n) == n

    def after_step(self, n: int) -> None:
        old = sorted(set(self.cluster.numbers()) - self.cluster.updated)
        for leader in *old[:1], n:
            eventually(self.hands_over_to, leader)
            self.compute(leader)
            self.compare()

    def test_nothing_is_lost(self) -> None:
        self.create_tables()
        self.compute(1)
        super().test_nothing_is_lost()
        for n in self.cluster.numbers():
            eventually(self.has_own_sqlite, n)
        self.compute(1)
        self.compare()


class From04Crash(Computing, NodesCase):
    """After a power cut, only the log has the last writes."""

    kind = Updating
    nodes = 1

    @classmethod
    def setUpClass(cls) -> None:
        Updating.old = build("99f47bbb") / "cli/debros"
        super().setUpClass()

    def before_start(self) -> None:
        """The folder is as the power cut has left it."""

    def test_the_log_gives_the_same_rows(self) -> None:
        cluster = self.cluster
        self.create_tables()
        self.compute(1)
        cluster.stop()
        databases = pathlib.Path(cluster.dir(1), "db")
        flushed = shutil.copytree(databases, pathlib.Path(self.folder, "flushed"))
        cluster.start()
        self.compute(1)
        cluster.kill()
        shutil.rmtree(databases)
        flushed.rename(databases)
        self.before_start()
        cluster.updated.add(1)
        cluster.start()
        self.compare()
        eventually(self.has_own_sqlite, 1)
        self.compute(1)
        self.compare()


class From04Recovery(From04Crash):
    """A recovery applies the log without a node."""

    def before_start(self) -> None:
        recover = ("cluster", "recover", "--force", "--data-dir", self.cluster.dir(1))
        if own_sqlite() != sqlite3.sqlite_version:
            pathlib.Path(self.folder, "libsqlite3.so.0").touch()
            done = harness.run(*recover, LD_LIBRARY_PATH=str(self.folder))
            self.assertIn("install it (libsqlite3-0)", done.stderr)
        done = harness.run(*recover)
        self.assertEqual(done.returncode, 0, done.stderr)


class From04SharedSqlite(NodesCase):
    """The program has loaded the system's SQLite first, as Python does."""

    kind = Updating

    @classmethod
    def setUpClass(cls) -> None:
        Updating.old = build("99f47bbb") / "cli/debros"
        super().setUpClass()

    @unittest.skipIf(own_sqlite() == sqlite3.sqlite_version, "it has only one SQLite")
    def test_depth_has_a_limit_without_our_allocator(self) -> None:
        cluster = self.cluster
        cluster.env = lambda n: {**cluster.program_of(n), "LD_PRELOAD": "libsqlite3.so.0"}
        cluster.update(3)
        cluster.query(3, "CREATE TABLE t0 AS SELECT sqlite_version() AS v")
        cluster.settle()
        rows = cluster.query(3, "SELECT v FROM t0", "--level", "none")
        self.assertEqual(rows, [{"v": sqlite3.sqlite_version}])
        chain = ",".join(f"t{i + 1} AS (SELECT v FROM t{i})" for i in range(3000))
        done = cluster.run(3, "query", "--level", "none", f"WITH {chain} SELECT v FROM t3000")
        self.assertIn("depth", done.stderr)


class From07LeaderFirst(Update, NodesCase):
    commit = "81fe4cad"


class From07LeaderLast(From07LeaderFirst):
    leader_first = False


class From08LeaderFirst(Update, NodesCase):
    commit = "9b92973d"


class From08LeaderLast(From08LeaderFirst):
    leader_first = False


class From09LeaderFirst(Update, NodesCase):
    """With groups=auto and partitions. Each member lacks a replica of some groups."""

    commit = "e365c27a"
    nodes = 4
    keys = tuple(f"users/{i}/visits" for i in range(8))

    def after_step(self, n: int) -> None:
        """Both versions use the partitions. One of them moves, and then the load's rows."""
        for key in self.keys:
            self.old_program(n, "kv", "add", key, "1", "-n", "sessions")
            self.cluster.json(n % self.nodes + 1, "kv", "add", key, "1", "-n", "sessions")
        moved = {1: "sessions~01", 2: "default"}.get(len(self.cluster.updated))
        if moved is not None:
            self.old_program(n, "ns", "move", moved)
        for other in self.cluster.numbers():
            eventually(self.cluster.is_healthy, other)

    def test_nothing_is_lost(self) -> None:
        self.old_program(1, "ns", "set", "*", "groups=auto")
        self.old_program(1, "ns", "create", "sessions", "--partitions", "8")
        self.old_program(1, "ns", "move", "default")
        for n in self.cluster.numbers():
            eventually(self.cluster.is_healthy, n)
        super().test_nothing_is_lost()
        rows = self.cluster.json(1, "kv", "get", "-n", "sessions", *self.keys)
        self.assertEqual([row["value"] for row in rows], [str(2 * self.nodes)] * len(self.keys))


class From09LeaderLast(From09LeaderFirst):
    leader_first = False


class From091LeaderFirst(From09LeaderFirst):
    commit = "b3773bee"


class From091LeaderLast(From091LeaderFirst):
    leader_first = False


class From091Indexes(Update, NodesCase):
    """The old members have the system's SQLite, which computes other last digits."""

    commit = "b3773bee"
    schema = (
        "CREATE TABLE d(id INTEGER PRIMARY KEY, x REAL, words, pair AS (json_array(id, x)))",
        "CREATE INDEX by_text ON d(x || '')",
        "CREATE INDEX by_json ON d(json_array(x))",
        "CREATE INDEX by_round ON d(round(id * 0.005, 2))",
        "CREATE UNIQUE INDEX by_pair ON d(pair)",
        "CREATE INDEX short ON d(id) WHERE length(quote(x)) < 20",
        "CREATE VIRTUAL TABLE f4 USING fts4(x, words, content=d)",
        "CREATE VIRTUAL TABLE f5 USING fts5(x, words, content=d, tokenize=porter)",
        "CREATE VIRTUAL TABLE tri USING fts5(x, words, tokenize=trigram)",
        "CREATE TABLE zero AS SELECT 'before' || char(0) || 'behind' AS a",
        "CREATE VIRTUAL TABLE own USING fts5(a, tokenize=trigram)",
        "CREATE VIRTUAL TABLE outside USING fts5(a, content=zero, tokenize=trigram)",
        "INSERT INTO own SELECT a FROM zero",
        "INSERT INTO outside(rowid, a) SELECT rowid, a FROM zero",
    )
    searches = ("f4", "f5", "tri")
    rows = 300
    missed = (
        "SELECT count(*) FROM d a NOT INDEXED WHERE NOT EXISTS "
        "(SELECT 1 FROM d INDEXED BY by_pair WHERE pair = a.pair)"
    )

    def value(self, n: int, ns: str, sql: str) -> object:
        return next(iter(self.cluster.query(n, sql, "-n", ns, "--level", "none")[0].values()))

    def replace_half(self, n: int, ns: str) -> None:
        """To delete a row, SQLite must find what an earlier leader has put into each index."""
        half = f"(SELECT id FROM d ORDER BY id LIMIT {self.rows // 2})"
        statements = [f"DELETE FROM {t} WHERE rowid IN {half}" for t in (*self.searches, "d")]
        statements.append(
            "WITH n(i) AS (SELECT ifnull(max(id), 0) + 1 FROM d UNION ALL SELECT i + 1 FROM n "
            f"LIMIT {self.rows} - (SELECT count(*) FROM d)) "
            "INSERT INTO d SELECT i, i / 7.0, 'Grüße running ' || i FROM n"
        )
        statements += [
            f"INSERT INTO {t}(rowid, x, words) SELECT id, x, words FROM d "
            "WHERE id > (SELECT ifnull(max(rowid), 0) FROM tri)"
            for t in self.searches
        ]
        statements += [f"INSERT INTO {t}({t}) VALUES('integrity-check')" for t in ("f4", "tri")]
        statements.append("INSERT INTO f5(f5, rank) VALUES('integrity-check', 1)")
        for sql in statements:
            self.old_program(n, "query", "-n", ns, sql)

    def finds_all(self, n: int, ns: str) -> bool:
        matches = [f"{t} WHERE {t} MATCH '\"' || a.x || '\" running'" for t in self.searches]
        found = [f"EXISTS (SELECT 1 FROM {match})" for match in matches]
        found.append("EXISTS (SELECT 1 FROM d INDEXED BY by_text WHERE x || '' = a.x || '')")
        sql = f"SELECT count(*) FROM d a NOT INDEXED WHERE {' AND '.join(found)}"
        return self.value(n, ns, sql) == self.rows

    def is_whole(self, n: int, ns: str) -> bool:
        return self.value(n, ns, "PRAGMA integrity_check") == "ok"

    def write_without(self, old: int, n: int) -> None:
        """An old voter would lead. So it is away, and comes back with its old version."""
        self.assertEqual(self.cluster.processes[old].stop(), 0)
        for sql in "INSERT INTO users VALUES('Ann')", "INSERT INTO notes VALUES('word')":
            self.old_program(n, "query", "-n", "plain", sql)
        refused = [
            self.cluster.run(n, "query", "--timeout", "3s", "-n", ns, sql)
            for ns, sql in (
                ("written", "UPDATE d SET x = x"),
                ("idle", self.missed),
                ("plain", "INSERT INTO notes VALUES(1 / 7.0)"),
            )
        ]
        self.cluster.start(old)
        eventually(self.cluster.is_healthy, old)
        self.assertEqual(self.value(old, "written", self.missed), 0)
        for done in refused:
            self.assertIn("a member before 0.9.6", done.stderr)
        self.replace_half(old, "written")

    def after_step(self, n: int) -> None:
        self.replace_half(n, "written")
        if len(self.cluster.updated) == self.nodes - 1:
            (old,) = set(self.cluster.numbers()) - self.cluster.updated
            self.write_without(old, n)
        for member, ns in itertools.product(self.cluster.numbers(), ("written", "idle")):
            self.assertEqual(self.value(member, ns, self.missed), 0, (member, ns))
            eventually(self.finds_all, member, ns)

    def check_zero_bytes(self, ns: str) -> None:
        """The old tokenizer has stopped at the zero byte."""
        for table in "own", "outside":
            sql = f"SELECT count(*) AS n FROM {table}('behind')"
            self.assertEqual(self.cluster.query(1, sql, "-n", ns), [{"n": 1}], (ns, table))

    def test_nothing_is_lost(self) -> None:
        for ns in "written", "idle":
            self.old_program(1, "ns", "create", ns)
            for sql in self.schema:
                self.old_program(1, "query", "-n", ns, sql)
            self.replace_half(1, ns)
        self.old_program(1, "ns", "create", "plain")
        for sql in (
            "CREATE TABLE users(name TEXT)",
            "CREATE INDEX by_name ON users(lower(name))",
            "CREATE VIRTUAL TABLE notes USING fts5(a)",
            *self.schema[:2],
        ):
            self.old_program(1, "query", "-n", "plain", sql)
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.old_program(1, "backup", f"{folder}/pages", "-n", "idle")
        with contextlib.closing(sqlite3.connect(f"{folder}/rows")) as plain:
            plain.executescript(";".join(self.schema))
        super().test_nothing_is_lost()
        self.check_zero_bytes("idle")
        for command, file in ("restore", "pages"), ("restore", "rows"), ("load", "rows"):
            self.old_program(1, "ns", "create", command + file)
            done = self.cluster.run(1, command, f"{folder}/{file}", "-n", command + file)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.check_zero_bytes(command + file)
            eventually(self.is_whole, 1, command + file)
        for member, ns in itertools.product(self.cluster.numbers(), ("written", "idle")):
            eventually(self.is_whole, member, ns)


class From091Standby(NodesCase):
    """The voters are updated first."""

    kind = Updating
    nodes = 4

    @classmethod
    def setUpClass(cls) -> None:
        Updating.old = build("b3773bee") / "cli/debros"
        super().setUpClass()

    def test_the_old_standby_misses_no_row(self) -> None:
        cluster = self.cluster
        for sql in From091Indexes.schema[:5]:
            cluster.query(1, sql)
        for n in 1, 2, 3:
            cluster.update(n)
        cluster.query(1, f"{THOUSAND} INSERT INTO d SELECT i, i / 7.0, '' FROM n")
        for n in cluster.numbers():
            self.assertEqual(cluster.query(n, "SELECT count(*) AS n FROM d"), [{"n": 1000}])
            rows = cluster.query(n, f"SELECT ({From091Indexes.missed}) AS n", "--level", "none")
            self.assertEqual(rows, [{"n": 0}], n)
        cluster.update(4)
        rows = cluster.query(4, "PRAGMA integrity_check")
        self.assertEqual(rows, [{"integrity_check": "ok"}])


class From091Searches(NodesCase):
    """Full-text indexes that do not have just the texts of a table."""

    kind = Updating
    indexes = (
        ("bare", "fts5(a, content='')", "a FROM c"),
        ("bare4", "fts4(a, content='')", "a FROM c"),
        ("bare5", "fts5(a, content='')", "a FROM c"),
        ("turned", "fts4(a, content=c)", "iif(rowid = 1, 'row first', a) FROM c"),
        ("four", "fts4(a, content=c)", "a FROM c"),
        ("part", "fts5(a, content=c, tokenize=trigram)", "a FROM c WHERE rowid <> 1"),
        ("other", "fts5(a, content=c)", "'mine' FROM c"),
        ("mixed", "fts5(a, content=c)", "iif(rowid = 1, 'mine', a) FROM c"),
    )

    @classmethod
    def setUpClass(cls) -> None:
        Updating.old = build("b3773bee") / "cli/debros"
        super().setUpClass()
        # Each number lies near the middle of two texts with 15 digits.
        statements = [
            "CREATE TABLE c(a)",
            "INSERT INTO c VALUES('first row'), ('before' || char(0) || 'behind')",
            f"{THOUSAND} INSERT INTO c SELECT 1e14 + i * 7919000003 + 0.5 FROM n",
            "CREATE TABLE texts(a TEXT)",
            "INSERT INTO texts SELECT a FROM c",
        ]
        for name, module, rows in cls.indexes:
            statements.append(f"CREATE VIRTUAL TABLE {name} USING {module}")
            statements.append(f"INSERT INTO {name}(rowid, a) SELECT rowid, {rows}")
        for sql in statements:
            cls.cluster.query(1, sql)
        for n in cls.cluster.numbers():
            cls.cluster.update(n)

    def count(self, rows: str) -> int:
        return self.cluster.query(1, f"SELECT count(*) AS n FROM {rows}")[0]["n"]

    def test_a_deleted_row_leaves_no_words(self) -> None:
        sql = "INSERT INTO bare(bare, rowid, a) SELECT 'delete', rowid, a FROM c"
        self.cluster.query(1, sql)
        self.assertEqual(self.count("bare('1*')"), 0)

    def test_the_same_rows_get_the_new_words(self) -> None:
        self.assertEqual((self.count("part('behind')"), self.count("part('first')")), (1, 0))
        self.cluster.query(1, "INSERT INTO four(four) VALUES('integrity-check')")

    def test_an_index_without_texts_agrees_with_a_text_column(self) -> None:
        """Both keep the text that the number has become when it was written."""
        for table in "bare4", "bare5":
            rows = f"SELECT rowid FROM {table} WHERE {table} MATCH substr(t.a, 1, 15)"
            found = self.count(f"texts t WHERE t.rowid > 2 AND t.rowid IN ({rows})")
            self.assertEqual(found, 1000)

    def test_words_in_another_order_are_not_replaced(self) -> None:
        done = self.cluster.run(1, "query", "SELECT * FROM turned WHERE turned MATCH 'row'")
        self.assertIn("create and fill it again", done.stderr)

    def test_other_texts_stay(self) -> None:
        self.assertEqual(self.count("other('mine')"), self.count("c"))

    def test_other_texts_beside_old_words_are_an_error(self) -> None:
        for sql in "SELECT * FROM mixed('mine')", "INSERT INTO mixed(rowid, a) VALUES(0, 'x')":
            self.assertIn("create and fill it again", self.cluster.run(1, "query", sql).stderr)
        self.cluster.query(1, "DROP TABLE mixed")
        self.cluster.query(1, "CREATE VIRTUAL TABLE mixed USING fts5(a, content=c)")
        self.assertEqual(self.count("mixed('mine')"), 0)


class From091Streams(NodesCase):
    """An old leader would take the tables of streams, and keep none of their rules."""

    kind = Updating
    nodes = 1

    @classmethod
    def setUpClass(cls) -> None:
        Updating.old = build(From091LeaderFirst.commit) / "cli/debros"
        super().setUpClass()

    def test_a_file_with_streams_waits_for_the_update(self) -> None:
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "streams.db")
        with contextlib.closing(sqlite3.connect(file)) as db:
            db.execute("CREATE TABLE debros_ack(/*debros:stream*/receipt)")
        self.cluster.json(1, "ns", "create", "copy")
        for command in "restore", "load":
            done = self.cluster.run(1, command, file, "-n", "copy", program=harness.DEBROS)
            self.assertEqual(done.returncode, 5, done.stderr)
            self.assertIn("the file has streams", done.stderr)
        self.cluster.update(1)
        eventually(lambda: self.cluster.run(1, "restore", file, "-n", "copy").returncode == 0)


def main() -> None:
    """Runs the tests of the script that was started."""
    if not PREBUILT:
        subprocess.run([ROOT / "scripts/setup", "released"], check=True)
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2)


if __name__ == "__main__":
    main()
