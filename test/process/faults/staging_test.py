"""A large write bypasses the log, and reaches a member that is killed meanwhile."""
import json
import os
import subprocess
import time
import unittest

from harness import DEBROS, environment, soak
from nodes import NodesCase, eventually

ROWS = 320  # of 64 KiB: 20 MiB
FILL = ("CREATE TABLE big AS WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "
        f"LIMIT {ROWS}) SELECT i, randomblob(65536) AS b FROM n")
DIGEST = "SELECT count(*) AS n, group_concat(hex(substr(b, -4)), '') AS ends FROM big"


class Staging(NodesCase):
    def setUp(self) -> None:
        """Each test waits for what it needs."""

    def size(self, n: int) -> int:
        return os.path.getsize(os.path.join(self.cluster.dir(n), "db", "default.db"))

    def staged_bytes(self, n: int) -> int:
        lines = self.cluster.run(n, "metrics", "-o", "jsonl").stdout.splitlines()
        return sum(sample["value"] for sample in map(json.loads, lines)
                   if sample["name"] == "debros_staged_bytes_total")

    def has_rows(self, n: int, rows: object) -> bool:
        return self.cluster.query(n, DIGEST, "--level", "none") == rows

    def test_a_large_write_is_staged(self) -> None:
        self.cluster.query(1, "CREATE TABLE zeros AS SELECT zeroblob(20 << 20) AS b",
                           "--timeout", "120s")
        self.assertGreaterEqual(self.staged_bytes(2) + self.staged_bytes(3), 20 << 20)

    @soak
    def test_a_follower_is_killed_in_the_transfer(self) -> None:
        self.cluster.settle()
        leader = eventually(self.cluster.leads)
        killed, other = (n for n in self.cluster.numbers() if n != leader)
        before = self.size(killed)
        with subprocess.Popen([DEBROS, "query", "--node", self.cluster.dir(leader),
                               "--timeout", "120s", FILL],
                              env=environment(), stderr=subprocess.DEVNULL) as write:
            while write.poll() is None and self.size(killed) < before + (1 << 20):
                time.sleep(0.001)
            self.cluster.kill(killed)
        self.assertEqual(write.returncode, 0)
        self.assertGreaterEqual(self.staged_bytes(other), ROWS << 16)
        rows = self.cluster.query(leader, DIGEST)
        self.assertEqual(rows[0]["n"], ROWS)
        self.cluster.start(killed)
        for n in self.cluster.numbers():
            eventually(self.has_rows, n, rows)


if __name__ == "__main__":
    unittest.main()
