"""What released versions have written opens whole, and programs that were written for them
run. Each version's folder has data as a crash has left it (made by make.py) and the header.
The nodes see the date on which the data was made, unless a test asks for a later one."""
import json
import os
import pathlib
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest

HERE = pathlib.Path(__file__).parent
sys.path.insert(0, str(HERE.parent / "process/harness"))
import calendar_date  # noqa: E402
import harness  # noqa: E402
import make  # noqa: E402
import namespaces  # noqa: E402
from nodes import eventually  # noqa: E402

MINUTE = 60
TEN_YEARS = 10 * 365 * 24 * 3600


def extract(version, add_cleanup, later=MINUTE):
    """Returns the folder. Programs that start from now on see the time `later` seconds after
    its last change."""
    parent = tempfile.TemporaryDirectory()
    add_cleanup(parent.cleanup)
    with tarfile.open(HERE / version / "data.tar.xz") as archive:
        archive.extractall(parent.name)
        date = calendar_date.starting_at(max(file.mtime for file in archive) + later)
    date.start()
    add_cleanup(date.stop)
    return pathlib.Path(parent.name, "data")


class Node01(unittest.TestCase):
    def setUp(self):
        self.folder = extract("0.1", self.addCleanup)

    def start(self):
        node = harness.Process("node", "--data-dir", self.folder, "--listen",
                               "/ip4/127.0.0.1/tcp/0").wait_ready()
        self.addCleanup(node.kill)
        return node

    def ask(self, sql, namespace="default"):
        done = harness.run("query", "--node", self.folder, "--namespace", namespace, "-o",
                           "csv", sql)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.splitlines()[1:]

    def test_data_opens_whole_and_goes_on(self):
        node = self.start()
        for _ in range(2):
            self.assertEqual(self.ask("SELECT name, born, height, hex(photo) FROM person"),
                             ["Ada,1815-12-10,1.65,00FF", 'Grace,1906-12-09,1.68,""',
                              'Zoë,NULL,NULL,""'])
            self.assertEqual(self.ask("SELECT count(*), sum(id) FROM bulk"), ["200,201000"])
            self.assertEqual(self.ask("SELECT title FROM page WHERE page MATCH 'analytical'"),
                             ["Engine"])
            self.assertEqual(self.ask("SELECT name FROM person WHERE strftime('%Y', born) = "
                                      "'1906'"), ["Grace"])
            self.assertEqual(self.ask("SELECT count(*) FROM visit"), ["3"])
            self.assertEqual(self.ask("PRAGMA integrity_check"), ["ok"])
            got = harness.run("dht", "get", "--raw", "--node", self.folder, "greeting")
            self.assertEqual(got.stdout, "hello", got.stderr)
            self.assertEqual(node.stop(), 0)
            node = self.start()
        self.ask("INSERT INTO visit(person) VALUES(2)")
        self.ask("DELETE FROM person WHERE id = 1")
        self.assertEqual(self.ask("SELECT count(*) FROM visit"), ["2"])
        self.ask("VACUUM")
        node.stop()

    @unittest.skipUnless(os.environ.get("PRIVATE_SQLITE") == "true", "it has only one SQLite")
    def test_its_log_waits_for_the_sqlite_of_the_system(self):
        (self.folder / "db/default.db-wal").unlink()  # as by a power cut
        (self.folder.parent / "libsqlite3.so.0").touch()
        start = ("node", "--data-dir", self.folder, "--listen", "/ip4/127.0.0.1/tcp/0")
        hidden = {"LD_LIBRARY_PATH": str(self.folder.parent)}
        done = harness.run(*start, timeout=30, **hidden)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("install it (libsqlite3-0)", done.stderr)
        node = self.start()
        eventually(self.ask, "UPDATE visit SET person = person "
                   "RETURNING json_array_insert('[]', '$[0]', 1)")  # of our own SQLite
        self.assertEqual(node.stop(), 0)
        self.addCleanup(harness.Process(*start, **hidden).wait_ready().kill)
        self.ask("INSERT INTO visit(person) VALUES(2)")
        self.assertEqual(self.ask("SELECT count(*) FROM visit"), ["4"])

    def test_ten_years_later_only_the_value_in_the_dht_is_gone(self):
        self.folder = extract("0.1", self.addCleanup, TEN_YEARS)
        self.start()
        self.assertEqual(self.ask("SELECT count(*), sum(id) FROM bulk"), ["200,201000"])
        got = harness.run("dht", "get", "--node", self.folder, "greeting")
        self.assertEqual(got.returncode, 4, got.stderr)

    def test_its_admin_key_is_listed_and_can_be_replaced(self):
        self.start()
        new = harness.run("identity", "new", self.folder / "new.key").stdout.strip()
        node = ("--node", self.folder, "-o", "csv")
        eventually(lambda: harness.run("ns", "grant", "*", "admin", new, *node).returncode == 0)
        old = harness.run("ns", "show", "*", *node).stdout.splitlines()[1].split(",")[2]
        self.assertEqual(harness.run("ns", "revoke", "*", old, *node).returncode, 0)
        self.assertEqual(harness.run("ns", "list", *node).returncode, 3)

    def test_an_index_of_then_is_named(self):
        self.start()
        self.assertEqual(self.ask("SELECT at FROM event", "faulty"), ["2020-01-01"])
        done = harness.run("query", "--node", self.folder, "--namespace", "faulty",
                           "INSERT INTO event VALUES('2021-01-01')")
        self.assertEqual(done.returncode, 1)
        self.assertIn("index event_now of the namespace faulty",
                      harness.run("health", "--node", self.folder).stdout)
        self.ask("DROP INDEX event_now", "faulty")
        self.ask("INSERT INTO event VALUES('2021-01-01')", "faulty")
        self.ask("INSERT INTO past VALUES('2021-01-01')", "clock")

    def test_a_client_of_then_runs(self):
        done = subprocess.run([os.environ["CLIENT_0_1"], str(self.folder)], text=True,
                              capture_output=True, timeout=60, check=False)
        self.assertEqual((done.stdout, done.returncode), ("201\nleader\n", 0), done.stderr)


class Members:
    """Three members whose logs end with entries that their databases lack."""
    version = None
    later = MINUTE

    @classmethod
    def setUpClass(cls):
        cls.folder = extract(cls.version, cls.addClassCleanup, cls.later)
        cls.cluster = harness.Cluster(str(cls.folder))
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()

    def wait_for_all_logs(self):
        index = max(self.cluster.status(n)["commit_index"] for n in self.cluster.numbers())
        for n in self.cluster.numbers():
            self.cluster.wait_applied(n, index)

    def test_every_member_holds_all_rows(self):
        self.wait_for_all_logs()
        for n in self.cluster.numbers():
            rows = self.cluster.run(n, "query", "--level", "none", "-o", "csv",
                                    "SELECT id, owner, balance FROM account").stdout
            self.assertEqual(rows.split()[1:], ["1,Ada,57", "2,Grace,157", "3,Zoë,7",
                                                "4,Linus,3"])
            self.assertEqual(self.cluster.cell(n, "PRAGMA integrity_check"), "ok")
        self.assertEqual(self.cluster.cell(2, "SELECT group_concat(owner) FROM rich"), "Grace")
        self.assertEqual(self.cluster.cell(2, "SELECT count(*) FROM history"), 3)
        self.assertEqual(self.cluster.query(3, "SELECT * FROM sold", "-n", "shop"), [])

    def test_the_admin_key_of_each_member_is_listed(self):
        keys = self.cluster.json(1, "ns", "show", "*")
        members = [member["id"] for member in self.cluster.json(1, "cluster", "members")]
        self.assertCountEqual([key["by"] for key in keys if key["note"] == "operator.key"], members)

    def test_keys_are_as_they_were(self):
        for key, value in (("greeting", "hello"), ("visits", "42"), ("lasting", "49 days")):
            self.assertEqual(self.cluster.run(2, "kv", "get", "--raw", key).stdout, value)
        self.assertEqual(self.cluster.run(2, "kv", "get", "gone").returncode, 4)

    def test_migrations_are_not_applied_again(self):
        with tempfile.TemporaryDirectory() as folder:
            for name, text in make.MIGRATIONS.items():
                pathlib.Path(folder, name).write_text(text, encoding="utf-8")
            done = self.cluster.run(1, "migrate", folder)
            self.assertEqual(done.returncode, 0, done.stderr)


class Cluster04(Members, unittest.TestCase):
    version = "0.4"

    def test_a_client_of_then_runs(self):
        done = subprocess.run([os.environ["CLIENT_0_4"], self.cluster.dir(1) + "/operator.key",
                               self.cluster.read(2, "peer.info").splitlines()[0]], text=True,
                              capture_output=True, timeout=60, check=False)
        self.assertEqual((done.stdout, done.returncode), ("hello\n3 members\n", 0), done.stderr)


class Tenants07(Members):
    version = "0.7"

    def run_as(self, key, *args, node=None):
        return harness.run(*args, "--node", node or self.cluster.dir(2), "--identity",
                           self.folder / "keys" / f"{key}.key")

    def secret(self, name):
        return (self.folder / "keys" / name).read_text(encoding="utf-8")

    def test_keys_have_their_roles(self):
        for key, sql, code in (("owner", "CREATE TABLE more(x)", 0),
                               ("web", "CREATE TABLE most(x)", 3),
                               ("web", "INSERT INTO more VALUES(1)", 0),
                               ("guest", "INSERT INTO more VALUES(2)", 3),
                               ("guest", "SELECT * FROM more", 0),
                               ("revoked", "SELECT * FROM more", 3),
                               ("deputy", "DROP TABLE more", 0)):
            done = self.run_as(key, "query", "-n", "bank", sql)
            self.assertEqual(done.returncode, code, f"{key}: {sql}: {done.stderr}")
        shown = self.cluster.run(1, "ns", "show", "bank").stdout
        self.assertIn("web server", shown)
        self.assertRegex(shown, r"max_size.*(64 ?MiB|67108864)")

    def test_every_member_holds_the_rows_of_a_tenant(self):
        web = self.run_as("web", "identity", "whoami").stdout
        self.wait_for_all_logs()
        for n in self.cluster.numbers():
            row, = self.cluster.query(n, "SELECT author, count(*) AS n FROM note GROUP BY 1",
                                      "-n", "bank", "--level", "none")
            self.assertEqual(row["n"], 500)
            self.assertIn(row["author"], web)

    def test_sealed_values_of_both_epochs_open(self):
        for key, value in (("card/1", "4111"), ("card/2", "5500")):
            done = self.run_as("owner", "kv", "get", "-n", "bank", "--seal", "cards", "--raw", key)
            self.assertEqual(done.stdout, value, done.stderr)

    def use_the_code(self, key):
        return self.run_as(key, "query", "-n", "bank", "SELECT 1",
                           node=self.secret("code.txt")).returncode


class Cluster07(Tenants07, unittest.TestCase):
    def test_the_access_code_has_one_use_left(self):
        [code] = self.cluster.json(1, "ns", "codes")
        self.assertEqual((code["namespace"], code["uses"]), ("bank", 1))
        self.assertEqual([self.use_the_code(key) for key in ("guest", "second", "third")],
                         [0, 0, 3])

    def test_the_admin_key_that_was_lost_is_listed_and_can_be_revoked(self):
        [lost] = [key["peer_id"] for key in self.cluster.json(1, "ns", "show", "*")
                  if key["note"] == "operator.key of no member"]
        self.assertIn(lost, self.run_as("lost", "identity", "whoami").stdout)
        self.cluster.json(1, "ns", "revoke", "*", lost)
        eventually(lambda: self.run_as("lost", "status").returncode == 3)

    def test_the_join_token_admits_a_member(self):
        self.assertEqual([token["by"] for token in self.cluster.json(1, "invite", "--list")], [""])
        done = harness.run("join", self.secret("token.txt"), "--data-dir", self.folder / "new")
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_the_dropped_namespace_comes_back(self):
        self.assertEqual(self.cluster.run(1, "query", "-n", "old", "SELECT 1").returncode, 4)
        done = self.cluster.run(1, "ns", "undrop", "old")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.cluster.query(3, "SELECT x FROM kept", "-n", "old"),
                         [{"x": "still here"}])

    def test_a_client_of_then_runs(self):
        done = subprocess.run([os.environ["CLIENT_0_7"], self.folder / "keys" / "web.key",
                               self.cluster.read(2, "peer.info").splitlines()[0]], text=True,
                              capture_output=True, timeout=60, check=False)
        self.assertEqual((done.stdout.splitlines(), done.returncode),
                         (["committed 42", "rolled back 43", "committed 43", "after 42: conflict",
                           "read 43, write refused"], 0), done.stderr)


class Cluster07TenYearsLater(Tenants07, unittest.TestCase):
    later = TEN_YEARS

    def test_the_access_code_has_ended(self):
        self.assertEqual(self.use_the_code("second"), 3)

    @harness.soak
    def test_the_name_of_the_dropped_namespace_is_free_a_week_after_the_update(self):
        """The stamp of 0.7 is that of one clock, so the 7 days begin again."""
        def becomes_free():
            time.sleep(15)  # a leader looks each 10 s
            return self.cluster.run(1, "ns", "create", "old").returncode == 0

        def is_free_8_days_later():
            self.cluster.stop()
            ahead = int(os.environ["FAKETIME"]) + 8 * 24 * 3600
            date = calendar_date.starting_at(calendar_date.real_time() + ahead)
            date.start()
            self.addClassCleanup(date.stop)
            self.cluster.start()
            return becomes_free()

        self.assertFalse(becomes_free())
        eventually(is_free_8_days_later)  # a busy leader may have missed its look
        self.assertEqual(self.cluster.run(1, "query", "-n", "old", "SELECT * FROM kept").returncode,
                         1)


class Cluster08(Tenants07, unittest.TestCase):
    version = "0.8"


class Cluster09(Tenants07, unittest.TestCase):
    """The tenant and a partition have moved to groups of their own."""
    version = "0.9"

    def wait_for_all_logs(self) -> None:
        """The notes are the last rows of the tenant's group."""
        super().wait_for_all_logs()
        for n in self.cluster.numbers():
            eventually(self.cluster.query, n, "SELECT 1 FROM note LIMIT 1", "-n", "bank",
                       "--level", "none")

    def test_each_group_has_its_last_write(self) -> None:
        for namespace in ("default", "own", "bank"):
            done = self.cluster.run(1, "kv", "get", "--raw", "-n", namespace, "last")
            self.assertEqual(done.stdout, make.LAST_WORDS, done.stderr)

    def test_the_groups_are_as_they_were(self) -> None:
        for n in self.cluster.numbers():
            eventually(lambda n=n: self.cluster.run(n, "health").returncode == 0)
        rows = self.cluster.json(1, "group", "list")
        self.assertEqual([(row["group"], row["state"], row["namespaces"]) for row in rows],
                         [(group, "open", n) for group, n in enumerate((2, 5, 1, 1))
                          for _ in range(3)])
        self.assertEqual([row["replica"] for row in rows[3:]], list(range(1, 10)))
        self.assertRegex(self.cluster.run(2, "ns", "show", "bank").stdout, r"group\W+2")

    def test_the_partitions_have_all_keys(self) -> None:
        wanted = {key: key.upper() for key in make.SESSIONS}
        wanted |= {key + "/last": make.LAST_WORDS for key in make.SESSIONS}
        lines = self.cluster.run(2, "kv", "export", "-n", "sessions").stdout.splitlines()
        self.assertEqual({row["key"]: row["value"] for row in map(json.loads, lines)}, wanted)

    def test_the_versions_of_the_partitions_go_on(self) -> None:
        for row in json.loads(self.secret("sessions.json")):
            key = row["key"]
            done = self.cluster.json(3, "kv", "cas", "-n", "sessions", key, row["version"],
                                     key.upper())
            self.assertGreater(int(done["version"], 16), int(row["version"], 16))


class Cluster091(Cluster09):
    version = "0.9.1"

    def test_a_client_of_then_runs(self) -> None:
        done = subprocess.run([os.environ["CLIENT_0_9_1"], self.folder / "keys" / "deputy.key",
                               self.cluster.read(2, "peer.info").splitlines()[0]], text=True,
                              capture_output=True, timeout=60, check=False)
        self.assertEqual((done.stdout.splitlines(), done.returncode),
                         (["group 1 is open: 1 2 3", "group 2 is open: 4 5 6",
                           "group 3 is open: 7 8 9", "partitions: 1 3 1 1", "USERS/7/NAME",
                           "committed 42"], 0), done.stderr)

    def test_its_backup_restores_into_a_new_cluster(self) -> None:
        new = harness.Cluster(str(self.folder / "new"), nodes=1).start()
        self.addCleanup(new.stop)
        done = new.run(1, "restore", self.folder / "backup.db")
        self.assertEqual(done.returncode, 0, done.stderr)
        new.query(1, "UPDATE account SET balance = 0 WHERE owner = 'Ada'")
        for sql, cell in (
            ("SELECT group_concat(name || hex(photo)) FROM person", "Ada00FF,Grace,Zoë"),
            ("SELECT sum(id) FROM bulk", 201000),
            ("SELECT count(*) FROM visit", 3),
            ("SELECT title FROM page WHERE page MATCH 'analytical'", "Engine"),
            ("SELECT group_concat(owner) FROM rich", "Grace"),
            ("SELECT group_concat(balance) FROM history", "50"),  # by the trigger
            ("PRAGMA integrity_check", "ok"),
        ):
            self.assertEqual(new.cell(1, sql), cell, sql)
        for key, value in (("greeting", "hello"), ("visits", "41"), ("lasting", "49 days")):
            self.assertEqual(new.run(1, "kv", "get", "--raw", key).stdout, value)


if __name__ == "__main__":
    namespaces.enter(is_optional=True)  # another run has the same addresses and keys
    unittest.main()
