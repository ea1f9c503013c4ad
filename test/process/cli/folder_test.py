"""With the folder of a node as its address, a client finds the other members while that node
is down."""
import os
import signal
import time
import unittest

from harness import ClusterCase, run

PATIENT = ("--set", "client.connect_timeout=60s")


class Folder(ClusterCase):
    def wait_for_list(self, n):
        """The node lists both other members, at the addresses that they have now."""
        cluster = self.cluster
        others = {cluster.read(m, "peer.info").split()[0] for m in cluster.numbers() if m != n}
        path = os.path.join(cluster.dir(n), "members.info")
        end = time.monotonic() + 60
        while not os.path.exists(path) or others - set(cluster.read(n, "members.info").split()):
            self.assertLess(time.monotonic(), end, f"node{n} does not list {others}")
            time.sleep(0.05)
        return path

    def test_the_first_node_is_down(self):
        cluster = self.cluster
        path = self.wait_for_list(1)  # it has never joined anybody
        cluster.query(1, "CREATE TABLE t AS SELECT 7")
        pid = cluster.pid(1)

        os.kill(pid, signal.SIGSTOP)
        try:
            self.assertEqual(cluster.cell(1, "SELECT * FROM t", *PATIENT), 7)
        finally:
            os.kill(pid, signal.SIGKILL)

        self.assertEqual(cluster.run(1, "query", "DELETE FROM t", *PATIENT).returncode, 0)
        for about_it in (["status"], ["health"], ["pubsub", "peers"],
                         ["query", "--level", "none", "SELECT 1"]):
            done = cluster.run(1, *about_it, "--timeout", "300ms")
            self.assertEqual(done.returncode, 5, done.stdout)

        done = run("cluster", "recover", "--data-dir", cluster.dir(1) + "/.", "--force")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertTrue(os.path.exists(cluster.dir(1) + ".before-recover/log/vote"))
        self.assertFalse(os.path.exists(path))


if __name__ == "__main__":
    unittest.main(verbosity=2)
