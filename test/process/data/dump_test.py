"""Each way to move a namespace takes its keys along, or says that it does not."""

import base64
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import time
import unittest

from harness import DEBROS, environment, soak
from namespace_case import NamespaceCase

DAY_MS = 86_400_000
PAIRS = {b"empty": b"", b"\0\xff'": bytes(range(256)), **{b"n%d" % i: b"v" for i in range(300)}}


def text(data):
    return base64.b64encode(data).decode()


class Dump(NamespaceCase):
    def fill(self):
        lines = [
            {"key_base64": text(key), "value_base64": text(value)}
            for key, value in PAIRS.items()
        ]
        lines.append({"key": "session", "value": "ada", "ttl_ms": 90 * DAY_MS})
        self.ok("kv", "import", "-", stdin="\n".join(map(json.dumps, lines)).encode())
        self.ok("query", "CREATE TABLE t AS SELECT 'a' || char(13, 10) || 'b' AS x")

    def pairs(self, ns=None):
        """With the days to live."""
        lines = [
            json.loads(line) for line in self.ok("kv", "export", ns=ns).stdout.split("\n")[:-1]
        ]
        return [{**line, "ttl_ms": round(line.get("ttl_ms", 0) / DAY_MS)} for line in lines]

    def assert_copy(self, ns):
        self.assertEqual(self.pairs(ns), self.pairs())
        self.assertEqual(self.tables(ns), ["t"])
        self.assertEqual(self.rows("SELECT x FROM t", ns), [["a\r\nb"]])

    def test_a_reader_that_leaves_early_leaves_no_copy(self):
        self.ok("query", "CREATE TABLE t AS SELECT zeroblob(1000000)")
        with tempfile.TemporaryDirectory() as folder:
            words = [DEBROS, "dump", "-n", self.ns, "--node", self.cluster.dir(1)]
            env = environment(TMPDIR=folder)
            for number in signal.SIGPIPE, signal.SIGTERM:
                with subprocess.Popen(words, stdout=subprocess.PIPE, env=env) as dump:
                    dump.stdout.read(1)
                    self.assertEqual(len(os.listdir(folder)), 1)
                    dump.stdout.close() if number == signal.SIGPIPE else dump.terminate()
                    self.assertEqual(dump.wait(120), -number)
                self.assertEqual(os.listdir(folder), [])

    @soak
    def test_rows_that_one_write_cannot_carry(self):
        script = """CREATE TABLE t(a, b, c, d REFERENCES later);
            CREATE TABLE later(d PRIMARY KEY); INSERT INTO later VALUES (7);
            INSERT INTO t VALUES (randomblob(900000), 1, 2, 7), (randomblob(16500000), 1, 2, 7),
              (CAST(x'00' || randomblob(12000000) AS BLOB), 0.1,
               'a' || printf('%.2500000c', 'é'), 7), ('', x'', NULL, 7);"""
        self.ok("tx", "-", stdin=script.encode())
        dump, copy = self.ok("dump"), self.namespace()
        self.assertEqual(dump.stderr, "")
        self.ok("load", "-", stdin=dump.stdout.encode(), ns=copy)
        self.assertEqual(self.tables(copy), ["later", "t"])
        again = self.ok("dump", ns=copy).stdout
        self.assertTrue(again.replace('"', "") == dump.stdout.replace('"', ""))

    def test_a_row_that_fits_only_without_the_names_of_its_columns(self):
        names = ", ".join(f"1 AS a_rather_long_name_of_a_column_{i}" for i in range(200))
        script = f"CREATE TABLE t AS SELECT zeroblob(16770000) AS a, {names}"
        self.ok("load", "-", stdin=script.encode())
        self.assertIn("16770000", self.ok("query", "SELECT length(a) FROM t").stdout)

    def test_such_a_row_without_room_leaves_nothing(self):
        self.cluster.json(1, "ns", "set", self.ns, "max_size=8MiB")
        done = self.call("load", "-", stdin=b"CREATE TABLE t AS SELECT zeroblob(17000000)")
        self.fails(done, 5, "max_size")
        self.assertEqual(self.tables(), [])

    def test_a_cut_dump_changes_nothing(self):
        self.ok("query", "CREATE TABLE t AS SELECT 1 AS a")
        dump, copy = self.ok("dump").stdout, self.namespace()
        for end in dump.index(";\nINSERT"), dump.index("COMMIT"):
            for words in ["sql"], ["tx", "-"], ["load", "-"]:
                done = self.call(*words, stdin=dump[:end].encode(), ns=copy)
                self.fails(done, 1, "COMMIT")
        self.assertEqual(self.tables(copy), [])

    def test_a_backup_is_a_file_of_its_own(self):
        with tempfile.TemporaryDirectory() as folder:
            pipe, other, copy = (pathlib.Path(folder, name) for name in ("p", "other", "c.db"))
            os.mkfifo(pipe)
            for path in "-", pipe:
                words = ["backup", "--replace", "-n", self.ns, str(path)]
                self.fails(self.cluster.run(1, *words), 2, "`debros dump`")
            with tempfile.NamedTemporaryFile() as out:
                copy.symlink_to("/dev/stdout")
                words = [DEBROS, "backup", "--replace", copy, "--node", self.cluster.dir(1)]
                done = subprocess.run(words, stdout=out, env=environment(), check=False)
                self.assertEqual(done.returncode, 2)
                copy.unlink()
            other.write_text("precious")
            for link in os.symlink, os.link:
                link(other, f"{copy}.unfinished")
                self.ok("backup", "--replace", str(copy))
                self.assertEqual(other.read_bytes(), b"precious")
                self.assertEqual(sorted(os.listdir(folder)), ["c.db", "other", "p"])

    def test_load_brings_the_keys_back(self):
        self.fill()
        dumped, backed_up, backup = (
            self.namespace(),
            self.namespace(),
            self.file("b", "") + ".db",
        )
        said = self.ok("load", "-", stdin=self.ok("dump").stdout.encode(), ns=dumped).stderr
        self.assertIn("1 row, 303 keys loaded", said)
        self.assert_copy(dumped)
        self.ok("backup", backup)
        self.ok("load", backup, ns=backed_up)
        self.assert_copy(backed_up)

    def test_the_keys_pass_through_sqlite3(self):
        self.fill()
        database = self.file("copy.db", "")
        subprocess.run(
            ["sqlite3", "-bail", database], input=self.ok("dump").stdout.encode(), check=True
        )
        for command in ("load", "restore"):
            ns = self.namespace()
            self.ok(command, database, ns=ns)
            self.assert_copy(ns)

    def test_a_time_to_live_counts_from_the_dump(self):
        self.ok("kv", "put", "a", "b", "--ttl", "1d")
        time.sleep(1.5)
        left = json.loads(self.ok("kv", "get", "a", "-ojson").stdout)["ttl_ms"]
        line = self.ok("dump").stdout.splitlines()[-2]
        self.assertLessEqual(int(line.rstrip(");").split(",")[-1]), left)

    def test_a_failed_load_changes_no_key(self):
        self.fill()
        dump, ns = self.ok("dump").stdout.encode(), self.namespace()
        self.ok("kv", "put", "mine", "1", ns=ns)
        self.ok("kv", "put", "n7", "mine", ns=ns)
        before = self.pairs(ns)
        self.fails(self.call("load", "-", stdin=dump, ns=ns), 6, "the key n7", "--no-keys")
        self.assertEqual((self.pairs(ns), self.tables(ns)), (before, []))
        # The last transaction fails, after all keys were written.
        self.ok("kv", "delete", "n7", ns=ns)
        self.ok("query", "CREATE VIEW v AS SELECT 1", ns=ns)
        done = self.call("load", "-", stdin=dump + b"CREATE VIEW v AS SELECT 2;", ns=ns)
        self.fails(done, 1, "already exists")
        self.assertEqual((self.pairs(ns), self.tables(ns)), (before[:1], []))
        self.ok("load", "-", "--no-keys", stdin=dump, ns=ns)
        self.assertEqual((self.pairs(ns), self.tables(ns)), (before[:1], ["t"]))

    def test_a_permanent_key_that_will_expire_gets_a_warning(self):
        self.ok("kv", "put", "a", "b")
        dump, ns = self.ok("dump").stdout.encode(), self.namespace()
        self.ok("kv", "put", "a", "b", "--ttl", "1d", ns=ns)
        self.assertIn("still expire", self.ok("load", "-", stdin=dump, ns=ns).stderr)
        self.ok("kv", "put", "a", "b", ns=ns)
        self.assertNotIn("warning", self.ok("load", "-", stdin=dump, ns=ns).stderr)

    def test_equal_keys_stay_as_they_are(self):
        self.fill()
        dump, ns = self.ok("dump").stdout.encode(), self.namespace()
        some = self.ok("kv", "export").stdout.split("\n")[1:-1:2]
        self.ok("kv", "import", "-", stdin="\n".join(some).encode(), ns=ns)
        before = self.pairs(ns)
        self.ok("query", "CREATE VIEW v AS SELECT 1", ns=ns)
        done = self.call("load", "-", stdin=dump + b"CREATE VIEW v AS SELECT 2;", ns=ns)
        self.fails(done, 1, "already exists")
        self.assertEqual(self.pairs(ns), before)
        self.ok("load", "-", stdin=dump, ns=ns)
        self.assert_copy(ns)
        self.ok("query", "DROP TABLE t", ns=ns)
        self.ok("kv", "put", "n7", "mine", ns=ns)
        self.fails(self.call("load", "-", stdin=dump, ns=ns), 6, "the key n7")

    def test_other_commands_say_that_they_leave_the_keys_out(self):
        self.fill()
        for command in (["sql"], ["tx", "-"]):
            ns = self.namespace()
            done = self.ok(*command, stdin=self.ok("dump").stdout.encode(), ns=ns)
            self.assertEqual(done.stderr.count("leaves out the keys"), 1)
            self.assertEqual((self.pairs(ns), self.tables(ns)), ([], ["t"]))
        self.assertNotIn("_debros_kv", self.ok("dump", "--no-keys").stdout)
        first = self.file("migrations/1_first.sql", self.ok("dump").stdout)
        done = self.ok("migrate", os.path.dirname(first), ns=self.namespace())
        self.assertIn("leaves out the keys", done.stderr)

    def test_a_namespace_with_keys_alone(self):
        self.ok("kv", "put", "a", "b")
        ns = self.namespace()
        self.ok("load", "-", stdin=self.ok("sql", stdin=b".dump").stdout.encode(), ns=ns)
        self.assertEqual(self.ok("kv", "get", "a", "--raw", ns=ns).stdout, "b")


if __name__ == "__main__":
    unittest.main(verbosity=2)
