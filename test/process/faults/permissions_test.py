"""A member loses the permission for its own files. See also test/soak/folder_faults.py."""

import contextlib
import os
from pathlib import Path

from harness import soak
from nodes import ModestNodes, NodesCase, eventually, main


class Case(NodesCase):
    kind = ModestNodes

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.json(1, "ns", "create", "own", "--group", "new")
        cls.cluster.query(1, "CREATE TABLE t(a)", "-n", "own", "--timeout", "60s")

    def setUp(self):
        for n in self.cluster.numbers():
            eventually(self.is_healthy, n)

    def is_healthy(self, n):
        return self.cluster.run(n, "health").returncode == 0

    @contextlib.contextmanager
    def closed(self, n, pattern, mode=0):
        (path,) = Path(self.cluster.dir(n)).glob(pattern)
        old = path.stat().st_mode
        path.chmod(mode)
        try:
            yield path
        finally:
            path.chmod(old)

    def names(self, n, path):
        said = self.cluster.run(n, "health").stdout
        self.assertIn(f"permission denied: '{path}' belongs to", said)
        self.assertNotIn("deleted", said)
        return True


class OnlyMember(Case):
    nodes = 1

    def test_a_write_waits_for_its_folder(self):
        with self.closed(1, "db", 0o500) as path:
            self.cluster.run(1, "ns", "create", "waits", "--timeout", "300ms")
            eventually(self.names, 1, path, timeout=20)
        self.setUp()
        self.cluster.run(1, "ns", "create", "waits")  # the first one may have run
        self.cluster.query(1, "CREATE TABLE t(a)", "-n", "waits")
        self.assertEqual(self.cluster.running(), [1])

    @soak
    def test_health_names_each_file_that_a_start_needs(self):
        own = ("identity.key", "cluster.json", "lock", "groups")
        of_both = ("log", "log/vote", "log/*.seg", "db", "db/_system.db", "tmp")
        for pattern in (*own, *of_both, *(f"groups/1-*/{x}" for x in of_both)):
            with self.subTest(pattern), self.closed(1, pattern) as path:
                eventually(self.names, 1, path, timeout=20)
                self.assertTrue(self.cluster.writes(1))
            self.setUp()

    @soak
    def test_a_closed_replica_stops_no_start(self):
        self.cluster.stop()
        with self.closed(1, "groups/1-*/log/vote") as path:
            self.cluster.start()
            eventually(self.names, 1, path, timeout=20)
            self.assertTrue(self.cluster.writes(1))
        self.setUp()
        self.cluster.query(1, "INSERT INTO t VALUES (1)", "-n", "own")

    @soak
    def test_files_that_it_only_reads_or_does_not_use_are_no_fault(self):
        self.cluster.stop()
        for folder in (".", "db", "log", "groups"):
            Path(self.cluster.dir(1), folder, "lost+found").mkdir(mode=0)
        for name in ("identity.key", "cluster.json"):
            Path(self.cluster.dir(1), name).chmod(0o400)
        self.cluster.start()
        self.cluster.json(1, "ns", "create", "beside", "--group", "new")
        self.cluster.json(1, "cluster", "verify")
        eventually(self.is_healthy, 1, timeout=20)

    @soak
    def test_a_umask_does_not_lock_it_out(self):
        self.cluster.stop()
        old = os.umask(0o277)
        try:
            self.cluster.launch(1)
        finally:
            os.umask(old)
        self.cluster.processes[1].wait_ready()
        eventually(self.is_healthy, 1, timeout=20)


@soak
class AllThree(Case):
    def test_a_leader_hands_over(self):
        self.fill()
        for n in self.cluster.numbers():
            with self.closed(n, "groups/1-*/tmp"):
                eventually(self.cluster.query, 1, "VACUUM", "-n", "own", timeout=30)
        said = "".join(map(self.cluster.said, self.cluster.numbers()))
        self.assertIn("cannot use its files now: another voter takes over", said)

    def test_a_member_that_waits_does_not_keep_the_lead(self):
        leader = self.cluster.leader()
        n = leader % 3 + 1
        peer = self.cluster.read(n, "peer.info").splitlines()[0].rpartition("/")[2]
        with self.closed(n, "db", 0o500):
            self.cluster.json(leader, "ns", "create", "new", "--group", "0")
            eventually(lambda: "writes wait" in self.cluster.said(n))
            term = self.cluster.status(n)["term"]
            self.cluster.run(leader, "cluster", "transfer", peer, "--timeout", "5s")
            eventually(lambda: self.cluster.status(n)["term"] > term, timeout=10)
            eventually(self.cluster.writes, leader, "2s", timeout=20)

    def test_a_closed_voter_does_not_count(self):
        other = self.cluster.read(2, "peer.info").splitlines()[0].rpartition("/")[2]

        def answers(code):
            return self.cluster.run(2, "cluster", "can-stop", other).returncode == code

        for n, pattern in (1, "log"), (3, "groups/1-*/db"):
            eventually(answers, 0)
            with self.closed(n, pattern, 0o500):
                eventually(answers, 6, timeout=20)

    def test_a_member_stops_while_its_log_waits(self):
        with self.closed(3, "groups/1-*/log", 0o500):
            self.fill()
            self.fill()
            eventually(lambda: "cannot be written now" in self.cluster.said(3))
            self.assertEqual(self.cluster.processes[3].stop(), 0)
        self.cluster.start(3)

    def fill(self):
        """So that a VACUUM needs a temporary file."""
        for _ in range(12):
            self.cluster.query(1, "INSERT INTO t VALUES (randomblob(900000))", "-n", "own")

    def test_a_vacuum_without_tmp_ends_nobody(self):
        self.fill()
        with contextlib.ExitStack() as stack:
            for n in self.cluster.numbers():
                stack.enter_context(self.closed(n, "groups/1-*/tmp"))
            done = self.cluster.run(1, "query", "VACUUM", "-n", "own", "--timeout", "10s")
            self.assertIn("permission denied", done.stderr)
            self.assertNotEqual(done.returncode, 3)  # no role is missing
        self.cluster.query(1, "VACUUM", "-n", "own", "--timeout", "60s")
        self.assertEqual(self.cluster.running(), [1, 2, 3])


if __name__ == "__main__":
    main()
