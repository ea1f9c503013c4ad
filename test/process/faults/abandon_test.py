"""A write that nobody waits for stops, and the other writes go on."""
import signal
import time
import unittest

from harness import ClusterCase, Process, soak

ENDLESS = ("INSERT INTO t WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) "
           "SELECT count(*) FROM n")


class Abandon(ClusterCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.query(1, "CREATE TABLE t(a)")

    def follower(self):
        return self.cluster.leader() % 3 + 1

    def writes_go_on(self):
        self.cluster.query(1, "DELETE FROM t WHERE a = 0", "--timeout", "40s")
        self.assertEqual(self.cluster.cell(1, "SELECT count(*) FROM t"), 0)

    def begin_endless(self):
        """Returns when other writes have to wait."""
        client = Process("query", "--node", self.cluster.dir(self.follower()),
                         "--timeout", "60m", ENDLESS)
        self.addCleanup(client.kill)
        end = time.monotonic() + 60
        while self.cluster.run(1, "query", "--timeout", "1s", "DELETE FROM t").returncode == 0:
            self.assertLess(time.monotonic(), end)
        return client

    def test_at_its_deadline(self):
        done = self.cluster.run(self.follower(), "query", "--timeout", "1s", ENDLESS)
        self.assertNotEqual(done.returncode, 0)
        self.writes_go_on()

    @soak
    def test_when_its_client_is_killed(self):
        self.begin_endless().stop(signal.SIGKILL)
        self.writes_go_on()

    def test_when_the_nodes_stop(self):
        client = self.begin_endless()
        self.assertEqual(self.cluster.stop(), 0)
        client.kill()
        self.cluster.start()
        self.writes_go_on()


if __name__ == "__main__":
    unittest.main(verbosity=2)
