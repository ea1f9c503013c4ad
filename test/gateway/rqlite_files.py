"""/db/backup and /db/load. rqlite_test.py runs these."""

import base64
import gzip
import http.client
import os
import shutil
import signal
import sqlite3
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

from harness import NodeCase, connect, debros, until
from rqlite_case import RqliteCase

SHOP = """
CREATE TABLE item(id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT, photo BLOB);
CREATE TABLE sale(item REFERENCES item ON DELETE CASCADE, price REAL);
CREATE UNIQUE INDEX by_name ON item(name);
CREATE VIRTUAL TABLE search USING fts5(words);
CREATE VIEW names AS SELECT name FROM item;
CREATE TRIGGER note AFTER INSERT ON item BEGIN INSERT INTO search VALUES (new.name); END;
INSERT INTO item VALUES (7, 'tea;' || char(10) || 'kännchen', x'00ff');
INSERT INTO sale VALUES (7, 0.5);
"""
CHECK = """SELECT *, (SELECT count(*) FROM search('tea')), (SELECT seq FROM sqlite_sequence)
    FROM item INDEXED BY by_name JOIN sale ON item = id JOIN names USING (name)"""
CONTENT = [[7, "tea;\nkännchen", "AP8=", 7, 0.5, 1, 7]]
TABLES = "SELECT name FROM sqlite_schema ORDER BY 1"
NUMBERS = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n)"
ENDLESS = f"CREATE TABLE t AS {NUMBERS} SELECT max(i) FROM n;"


def work_files(folder: str) -> list[Path]:
    return list(Path(folder, "http-tmp").glob("*"))


def processes_in(folder: str) -> list[int]:
    """The processes that work in the temporary folder of a node."""
    found = []
    for entry in Path("/proc").glob("[0-9]*"):
        try:
            if str((entry / "cwd").readlink()).startswith(f"{Path(folder).resolve()}/http-tmp"):
                found.append(int(entry.name))
        except OSError:
            continue
    return found


def begin_load(url: str, path: str, token: str, length: int) -> http.client.HTTPConnection:
    """Sends only the head."""
    connection = connect(url)
    connection.putrequest("POST", path)
    connection.putheader("Authorization", f"Bearer {token}")
    connection.putheader("Content-Length", str(length))
    connection.endheaders()
    return connection


class FileTests(RqliteCase):
    def shop_file(self) -> Path:
        path = Path(self.folder, f"{self.ns}.db")
        with closing(sqlite3.connect(path)) as file:
            file.executescript("PRAGMA journal_mode = WAL; PRAGMA application_id = 5;" + SHOP)
        return path

    def await_no_files(self) -> None:
        until(lambda: not work_files(self.cluster.dir(self.node)), "the removal of the files")

    def test_a_backup_loads_again_whole(self) -> None:
        self.execute(SHOP)
        self.debros("kv", "put", "-n", self.ns, "color", "green")
        reader = self.token(self.ns, "reader")
        with ThreadPoolExecutor() as pool:
            forms = ["", "?fmt=sql", "?fmt=delete&vacuum&compress"]
            answers = list(pool.map(lambda f: self.call("/db/backup" + f, token=reader), forms))
        binary, dump, packed = (answer.body for answer in answers)
        self.assertEqual(answers[1].headers["Content-Type"], "application/sql")
        self.assertEqual(gzip.decompress(packed)[:20], b"SQLite format 3\0\x10\0\1\1")
        for body in (binary, dump, gzip.decompress(packed)):
            self.use_new_namespace()
            self.results("/db/load", body)
            self.assertEqual(self.rows(CHECK), CONTENT)
            self.assertIn("green", self.debros("kv", "get", "-n", self.ns, "color"))
        self.debros("kv", "put", "-n", self.ns, "color", "red")
        self.refused(self.call("/db/load?replace", binary), 409, "no_keys")
        self.results("/db/load?replace&no_keys", binary)
        self.await_no_files()

    def test_sealed_values_outlive_a_load_that_replaces(self) -> None:
        self.execute("CREATE TABLE a(x)")
        files = [self.call("/db/backup").body]
        self.debros("seal", "create", "-n", self.ns, "s")
        files += [self.call("/db/backup" + form).body for form in ("", "?fmt=sql")]
        self.debros("seal", "rotate", "-n", self.ns, "s")
        self.debros("kv", "put", "-n", self.ns, "--seal", "s", "color", "red")
        for file in files:
            self.results("/db/load?replace", file)
            found = self.debros("kv", "get", "-n", self.ns, "--seal", "s", "color")
            self.assertIn("red", found)
        newer = self.call("/db/backup").body
        self.use_new_namespace()
        self.debros("seal", "create", "-n", self.ns, "own")
        self.debros("kv", "put", "-n", self.ns, "--seal", "own", "shade", "dark")
        for file in files[1], newer:
            self.results("/db/load?replace", file)
        self.assertIn("red", self.debros("kv", "get", "-n", self.ns, "--seal", "s", "color"))
        self.assertIn("dark", self.debros("kv", "get", "-n", self.ns, "--seal", "own", "shade"))

    def test_false_means_false_in_a_load(self) -> None:
        self.execute("CREATE TABLE a(x)")
        self.results("/db/load?replace=False", b"CREATE TABLE b(x);")
        for query in ("replace=no", "replace&replace=0", "no_keys=off"):
            self.refused(self.call(f"/db/load?{query}", b"CREATE TABLE c(x);"), 400, "false")
        self.assertEqual(self.rows(TABLES), [["a"], ["b"]])
        self.debros("kv", "put", "-n", self.ns, "color", "green")
        backup = self.call("/db/backup").body
        self.debros("kv", "put", "-n", self.ns, "color", "red")
        self.refused(self.call("/db/load?replace=1&no_keys=false", backup), 409, "no_keys")
        self.results("/db/load?replace=true&no_keys=true", backup)

    def test_an_empty_namespace_has_a_backup(self) -> None:
        # White space in a token does not count, also for the process of the backup.
        wrapped = base64.b64encode(f":{self.key[:20]}\n{self.key[20:]}\n".encode()).decode()
        backup = self.call("/db/backup", headers={"Authorization": f"Basic {wrapped}"}).body
        self.assertEqual(self.results("/db/load", backup), [])
        self.refused(self.call("/db/load?replace", backup), 400, "no tables")

    def test_a_dump_of_sqlite3(self) -> None:
        dump = subprocess.check_output(["sqlite3", self.shop_file(), ".dump"])
        self.execute("CREATE TABLE other(a)")
        body = b"\xef\xbb\xbf" + dump.replace(b"\n", b"\r\n")
        self.assertEqual(self.results("/db/load", body), [{"rows_affected": 3}])
        self.assertEqual((self.rows(CHECK), self.rows("SELECT * FROM other")), (CONTENT, []))
        self.refused(self.call("/db/load", dump), 409, "?replace")

    def test_a_file_replaces_only_on_request_and_as_a_whole(self) -> None:
        file = self.shop_file().read_bytes()
        self.execute(SHOP, "UPDATE sale SET price = 9", "CREATE TABLE other(a)")
        before = self.rows(TABLES)
        self.refused(self.call("/db/load", file), 409, "?replace")
        for unknown in ("dry_run", "ns=other"):
            self.refused(self.call(f"/db/load?replace&{unknown}", file), 400, "unknown")
        orphan = SHOP + "INSERT INTO sale VALUES (8, 1);"
        self.refused(self.call("/db/load?replace", orphan), 400, "FOREIGN KEY")
        self.assertEqual(
            (self.rows(TABLES), self.rows("SELECT price FROM sale")), (before, [[9]])
        )
        self.assertEqual(self.results("/db/load?replace", file), [])
        self.assertEqual(self.rows(CHECK), CONTENT)
        self.assertEqual(self.rows(TABLES), [name for name in before if name != ["other"]])
        self.assertEqual(self.rows("PRAGMA application_id"), [[5]])

    def test_a_script_does_not_pretend_to_change_what_exists(self) -> None:
        self.execute('CREATE TABLE "a""b"(a)', "CREATE TABLE t(a)", "CREATE INDEX i ON t(a)")
        for script in (
            "DROP TABLE IF EXISTS t;",
            "drop table if exists /**/ [main] . 'T'; CREATE TABLE u(a);",
            'DROP TABLE IF EXISTS "a""b";',
            "DROP INDEX IF EXISTS `i`;",
            "CREATE TABLE IF NOT EXISTS t(a); ALTER TABLE t RENAME TO u;",
        ):
            self.refused(self.call("/db/load", script), 409, "already exists")
        script = "DROP TABLE IF EXISTS temp.t; DROP TABLE IF EXISTS u; CREATE TABLE u(a);"
        self.results("/db/load", "DROP TRIGGER IF EXISTS t;" + script)
        self.assertEqual(self.rows("SELECT count(*) FROM u"), [[0]])

    def test_a_script_sets_the_stored_numbers_as_in_sqlite(self) -> None:
        names = ("user_version", "application_id")
        for script in (
            "PRAGMA user_version=0;",
            "pragma main.[application_id]('0');",
            "PRAGMA user_version = 0; PRAGMA user_version = 3;",
            "PRAGMA user_version; PRAGMA temp.application_id = 0;",
            "BEGIN; PRAGMA user_version = 0; ROLLBACK; SELECT 1;",
            "SAVEPOINT s; PRAGMA application_id = 0; ROLLBACK TO s; RELEASE s;",
            "SAVEPOINT a; PRAGMA user_version = 0; SAVEPOINT 'B'; PRAGMA application_id = 0;"
            "SAVEPOINT b; RELEASE b; rollback transaction to savepoint [b] /**/; COMMIT;",
            "PRAGMA user_version = 0; BEGIN; PRAGMA application_id = 0; ROLLBACK; SELECT 1;",
            "BEGIN; PRAGMA user_version = 0; PRAGMA temp_store = MEMORY; COMMIT;",
        ):
            before = [f"PRAGMA {name} = 7;" for name in names]
            self.execute(*before)
            self.results("/db/load", script)
            judge = sqlite3.connect(":memory:")
            self.addCleanup(judge.close)
            judge.executescript("".join(before) + script)
            for sql in (f"PRAGMA {name}" for name in names):
                self.assertEqual(self.rows(sql), [list(judge.execute(sql).fetchone())], script)

    def test_a_bad_file_changes_nothing(self) -> None:
        file, table = self.shop_file().read_bytes(), "CREATE TABLE t(a);\n"
        outside = Path(self.folder, "outside.db")
        halved = "trigram case_sensitive"  # this crashes SQLite 3.40
        hidden = "CREATE TEMP TABLE h(a DEFAULT (fts3_tokenizer('simple')));"
        for body, cause in [
            (b"", "empty"),
            (file[:-100], "incomplete"),
            (file[:-4096], "malformed"),
            (gzip.compress(file), "gunzip"),
            ('[{"a": 1}]', "neither"),
            (f"BEGIN;{table}", "without COMMIT"),
            (f"{table}INSERT INTO missing VALUES (1);", "line 2: no such table"),
            (f"{table}ATTACH '{outside}' AS o;", "attached"),
            (f"{table}PRAGMA temp_store_directory = '{self.folder}';", "not authorized"),
            (f"{table}SELECT fts3_tokenizer('simple');", "not authorized"),
            (f"{hidden}INSERT INTO h DEFAULT VALUES;", "fts3_tokenizer"),
            (f"{table}VACUUM INTO '{outside}';", "attached"),
            (f"{table}.shell touch {outside}\n", "not SQL"),
            (f"CREATE VIRTUAL TABLE v USING fts5(a, tokenize = '{halved}');", "tokenizer"),
        ]:
            with self.subTest(cause):
                self.refused(self.call("/db/load", body), 400, cause)
        self.refused(self.call("/db/backup?fmt=csv"), 400, "fmt")
        self.refused(self.call("/db/backup?fmt=sql&tables=t"), 400, "tables")
        self.assertEqual((self.rows(TABLES), outside.exists()), ([], False))
        self.await_no_files()

    def test_a_script_has_a_limit_for_its_memory(self) -> None:
        cells = ", ".join(f"zeroblob(100000000) || {i}" for i in range(10))
        self.refused(self.call("/db/load", f"SELECT {cells};"), 413, "memory")

    def test_rights_and_room_are_checked_before_the_body(self) -> None:
        url, path = self.url(self.node), f"/ns/{self.ns}/db/load"
        for token, length, status in [
            (self.token(self.ns, "writer"), 100, 403),
            (self.default_token, 100, 403),
            (self.key, 2**60, 507),
        ]:
            with closing(begin_load(url, path, token, length)) as connection:
                self.assertEqual(connection.getresponse().status, status)
        self.assertEqual(self.call("/db/backup", token=self.default_token).status, 403)

    def test_transfers_are_bounded_and_end_with_their_client(self) -> None:
        folder, path = self.cluster.dir(self.node), f"/ns/{self.ns}/db/load"
        loads = [
            begin_load(self.url(self.node), path, self.key, len(ENDLESS)) for _ in range(8)
        ]
        for connection in loads:
            self.addCleanup(connection.close)
        until(lambda: len(work_files(folder)) == len(loads))
        self.refused(self.call("/db/backup"), 503, "too many")
        for connection in loads[1:]:
            connection.send(ENDLESS.encode())
        until(lambda: processes_in(folder))
        self.assertEqual(self.request("GET", "/db/backup", node=self.node).status, 200)
        self.assertEqual(len(until(lambda: processes_in(folder))), 1)
        for connection in loads:
            connection.close()
        self.await_no_files()
        self.assertEqual(processes_in(folder), [])

    def test_a_load_that_is_called_off_leaves_no_table(self) -> None:
        script = f"CREATE TABLE t AS {NUMBERS} SELECT i FROM n LIMIT 1000000;"
        path = f"/ns/{self.ns}/db/load"
        with closing(
            begin_load(self.url(self.node), path, self.key, len(script))
        ) as connection:
            connection.send(script.encode())
            until(lambda: self.rows(TABLES))
        self.await_no_files()
        # A fast machine can be done before the node notices the hang-up.
        if self.rows(TABLES):
            self.assertEqual(self.rows("SELECT count(*) FROM t"), [[1000000]])


class OwnNodeTests(NodeCase):
    def test_nothing_stays_after_a_stop_or_a_crash(self) -> None:
        folder = tempfile.mkdtemp(dir=self.folder)
        node = self.single(folder=folder)
        token = node.token()
        with closing(begin_load(node.url, "/db/load", token, len(ENDLESS))) as connection:
            connection.send(ENDLESS.encode())
            until(lambda: processes_in(folder))
            os.kill(node.process.process.pid, signal.SIGKILL)
            until(lambda: not processes_in(folder), "the end of the job")
        self.assertTrue(work_files(folder))
        node.process.process.wait()
        node = self.single(folder=folder)
        until(lambda: not work_files(folder))
        with closing(begin_load(node.url, "/db/load", token, len(ENDLESS))) as connection:
            connection.send(ENDLESS.encode())
            until(lambda: processes_in(folder))
            node.process.process.terminate()
        self.assertEqual(node.process.process.wait(60), 0)
        self.assertEqual((work_files(folder), processes_in(folder)), ([], []))

    def test_the_reserve_of_the_disk_stays_free(self) -> None:
        reserve = int(shutil.disk_usage(self.folder).free * 0.7)
        node = self.single({"database.disk_reserve": reserve})
        token = node.token()
        for method, path, body in [("POST", "/db/load", SHOP), ("GET", "/db/backup", None)]:
            self.assertEqual(node.request(method, path, body, token=token).status, 507)
        debros("query", "--node", node.dir, "CREATE TABLE t(a)")
