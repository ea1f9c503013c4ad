"""A member that runs has lost files, and says so. See also test/soak/folder_faults.py."""

import json
import shutil
import time
from pathlib import Path

from harness import run, soak
from nodes import NodesCase, PoorNodes, eventually, main


class Case(NodesCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.json(1, "ns", "create", "own", "--group", "new")
        cls.cluster.query(1, "CREATE TABLE t(a)", "-n", "own", "--timeout", "60s")

    def setUp(self):
        for n in self.cluster.numbers():
            eventually(self.has_health, n, 0)

    def restart_quietly(self, n):
        """Neither the scrub nor the work after a start may find a loss."""
        self.cluster.processes[n].stop()
        self.cluster.launch(n, "--set", "database.scrub_hours=0")
        self.cluster.processes[n].wait_ready()
        self.setUp()
        time.sleep(10)

    def path(self, n, pattern):
        (found,) = Path(self.cluster.dir(n)).glob(pattern)
        return found

    def has_health(self, n, code, words=""):
        done = self.cluster.run(n, "health")
        self.assertEqual(done.returncode, code, done.stdout)
        self.assertIn(words, done.stdout)
        return True

    def has_blocked_group(self):
        done = self.cluster.run(1, "cluster", "doctor", "-o", "json", "--wait", "1ms")
        findings = [(x["code"], x["group"]) for x in json.loads(done.stdout)["findings"]]
        self.assertIn(("blocked", 1), findings)
        return done.returncode == 1


class FilesOfTheStart(Case):
    nodes = 1

    def change(self, pattern, data):
        path = self.path(1, pattern)
        good = path.read_bytes()
        name = path.relative_to(self.cluster.dir(1))
        path.unlink() if data is None else path.write_bytes(data)
        eventually(self.has_health, 1, 5, f"{name} was deleted or changed", timeout=20)
        path.write_bytes(good)
        eventually(self.has_health, 1, 0)

    def test_another_key(self):
        self.change("identity.key", self.path(1, "operator.key").read_bytes())

    @soak
    def test_the_file_of_another_cluster(self):
        other = json.loads(self.path(1, "cluster.json").read_text()) | {"cluster_id": "1" * 32}
        self.change("cluster.json", json.dumps(other).encode())

    @soak
    def test_empty_files(self):
        for name in ("identity.key", "cluster.json", "groups/made"):
            self.change(name, b"")

    def test_commands_do_not_advise_an_init(self):
        names = ("peer.info", "cluster.json")
        away = {name: self.path(1, name).rename(Path(self.folder, name)) for name in names}
        self.assertIn("a node runs in", self.cluster.run(1, "status").stderr)
        self.cluster.stop()
        self.assertIn("has data, but no", run("node", "--data-dir", self.cluster.dir(1)).stderr)
        for name, path in away.items():
            path.rename(Path(self.cluster.dir(1), name))
        self.cluster.start()

    @soak
    def test_counts_of_runs(self):
        for pattern in ("log/runs", "groups/1-*/log/runs"):
            self.change(pattern, None)


class LogOfTheOnlyReplica(Case):
    nodes = 1

    def test_the_doctor_finds_the_outage(self):
        self.path(1, "groups/1-*/log/vote").unlink()
        eventually(self.has_blocked_group, timeout=20)
        self.has_health(1, 1, "join another member first")


@soak
class TablesOfTheOnlyReplica(Case):
    nodes = 1

    def test_the_other_groups_go_on_and_the_advice_brings_the_rows_back(self):
        self.cluster.query(1, "INSERT INTO t VALUES (zeroblob(900000))", "-n", "own")
        self.cluster.stop()
        recover = ("cluster", "recover", "--data-dir", self.cluster.dir(1))
        run(*recover, "--force").check_returncode()  # the logs forget their beginning
        self.cluster.start()
        self.setUp()
        self.path(1, "groups/1-*/db/_system.db").unlink()
        for _ in range(2):
            eventually(self.has_blocked_group, timeout=20)
            eventually(self.has_health, 1, 1, "move the folders of this group", timeout=60)
            self.assertTrue(self.cluster.writes(1))
            self.cluster.stop()
            self.cluster.start()
        self.cluster.stop()
        moved = self.path(1, "groups/1-*/").rename(Path(self.folder, "moved"))
        self.cluster.start()
        eventually(lambda: "1 --empty" in self.cluster.run(1, "cluster", "doctor").stdout)
        self.cluster.stop()
        run(*recover, "--group", "1", "--empty").check_returncode()
        self.cluster.start()
        self.setUp()
        self.cluster.run(1, "restore", "-n", "own", moved / "db/own.db").check_returncode()
        self.assertEqual(self.cluster.cell(1, "SELECT length(a) FROM t", "-n", "own"), 900000)


@soak
class TwoLosses(Case):
    nodes = 1

    def test_no_restart_is_advised_if_it_would_fail(self):
        def advises(words):
            return words in self.cluster.run(1, "query", "SELECT * FROM load").stderr

        self.cluster.stop()
        self.cluster.start()
        self.path(1, "db/default.db").unlink()
        eventually(advises, "restart this member", timeout=30)
        self.path(1, "identity.key").unlink()
        eventually(self.has_health, 1, 5, "identity.key was deleted", timeout=20)
        self.path(1, "groups/1-*/log/vote").unlink()
        eventually(advises, "do not stop this member", timeout=30)


@soak
class IdleDatabases(Case):
    nodes = 1
    kind = PoorNodes

    def test_an_empty_file_is_found(self):
        self.restart_quietly(1)
        self.cluster.json(1, "ns", "create", "keys", "--partitions", "128")  # `own` goes idle
        path = self.path(1, "groups/1-*/db/own.db")
        self.assertFalse(path.with_suffix(".db-wal").exists())
        path.write_bytes(b"")
        eventually(self.has_health, 1, 5, "db/own.db", timeout=100)


@soak
class OneOfThree(Case):
    def test_a_database_returns_without_any_request(self):
        for pattern in ("db/default.db", "db/default.db-wal", "groups/1-*/db/own.db"):
            path = self.path(3, pattern)
            path.unlink()
            eventually(path.exists, timeout=30)
            eventually(self.has_health, 3, 0)

    def test_writes_to_another_database_do_not_hide_the_loss(self):
        path = self.path(1, "db/default.db")
        self.cluster.json(1, "ns", "create", "busy")
        self.restart_quietly(1)
        path.unlink()

        def returns():
            self.cluster.json(1, "kv", "put", "k", "v", "-n", "busy")
            return path.exists()

        eventually(returns, timeout=30)

    def test_a_restart_replaces_a_replica_without_its_log(self):
        shutil.rmtree(self.path(2, "groups/1-*/log"))
        eventually(self.has_health, 2, 5, "restart this member", timeout=20)
        key = self.path(2, "identity.key")
        away = key.rename(key.with_name("away"))
        eventually(self.has_health, 2, 5, "keep it running", timeout=20)
        away.rename(key)
        self.cluster.processes[2].stop()
        self.cluster.start(2)
        eventually(self.has_health, 2, 0)


@soak
class AllThree(Case):
    def test_a_group_without_its_tables_is_an_outage(self):
        for n in self.cluster.numbers():
            self.path(n, "groups/1-*/db/_system.db").unlink()
        eventually(self.has_blocked_group, timeout=60)
        for n in self.cluster.numbers():
            eventually(self.has_health, n, 1, "move the folders of this group", timeout=60)
        self.assertTrue(self.cluster.writes(1))


if __name__ == "__main__":
    main()
