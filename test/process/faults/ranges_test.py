"""A member that has missed more than the log keeps fetches only the pages that changed.

DEBROS_RANGES_MIB: the size of the database.
"""

import os
import re
import unittest
from pathlib import Path

from harness import FolderCase, run, soak
from nodes import Nodes, eventually

MIB = int(os.environ.get("DEBROS_RANGES_MIB", "12"))
ROWS = MIB * 256  # of one page each
STEP = 40  # every fortieth page changes: 50 MiB of 2 GiB
ROWS_AT_ONCE = 3072
SMALL_LOG = ("--set", "database.max_retained_log=1MiB")
CHECKPOINT = "older entries are deleted from the log"
RECEIVED = 'debros_snapshot_bytes_total{direction="received"}'
DIGEST = "SELECT count(*) || ' ' || sum(unicode(hex(substr(b, 1, 1))) * a) FROM big"


class SmallLogs(Nodes):
    def launch(self, n: int, *more: str) -> None:
        super().launch(n, *more, *SMALL_LOG)

    def return_by_snapshot(self, absent: int, leader: int) -> None:
        # The same few pages, until the log has forgotten what the member needs.
        self.query(leader, "CREATE TABLE IF NOT EXISTS churn AS SELECT zeroblob(500000) AS b")
        before = self.said(leader).count(CHECKPOINT)
        for _ in range(100):
            if self.said(leader).count(CHECKPOINT) >= before + 2:
                break
            self.run(leader, "tx", "-", stdin="UPDATE churn SET b = randomblob(1000000);")

        self.start(absent)
        eventually(lambda: "installed a snapshot" in self.said(absent))
        self.wait_applied(absent, self.status(leader)["applied_index"])


class Ranges(FolderCase):
    def metric(self, nodes: Nodes, n: int, name: str) -> float:
        lines = nodes.run(n, "metrics").stdout.splitlines()
        return float(next(x for x in lines if x.startswith(name + " ")).split()[-1])

    @soak
    def test_a_member_fetches_the_scattered_pages_that_it_has_missed(self) -> None:
        nodes = SmallLogs(self.folder, 3).create()
        self.addCleanup(nodes.stop)
        nodes.query(1, "CREATE TABLE big(a INTEGER PRIMARY KEY, b)")
        for done in range(0, ROWS, ROWS_AT_ONCE):
            nodes.query(
                1,
                "INSERT INTO big(b) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 "
                f"FROM n LIMIT {min(ROWS_AT_ONCE, ROWS - done)}) SELECT zeroblob(4000) FROM n",
            )
        leader = nodes.leader()
        absent = leader % 3 + 1
        nodes.wait_applied(absent, nodes.status(leader)["applied_index"])
        nodes.processes[absent].stop()

        change = f"UPDATE big SET b = randomblob(4000) WHERE a % {STEP} = 0"
        for first in range(0, ROWS, STEP * ROWS_AT_ONCE):
            nodes.query(leader, f"{change} AND a - {first} BETWEEN 1 AND {STEP * ROWS_AT_ONCE}")
        nodes.return_by_snapshot(absent, leader)
        digest = nodes.cell(leader, DIGEST)
        self.assertEqual(nodes.cell(absent, DIGEST, "--level", "none"), digest)
        missed = ROWS // STEP * 4096 + 1500000  # with the old and new pages of churn
        fetched = self.metric(nodes, absent, RECEIVED)
        print(f"{MIB} MiB, of which {missed} bytes have changed: {fetched:.0f} bytes fetched")
        self.assertGreater(fetched, missed / 2)
        self.assertLess(fetched, missed * 1.2 + 500000)


class Names(FolderCase):
    @soak
    def test_a_namespace_can_have_the_name_of_any_file_of_a_node(self) -> None:
        nodes = SmallLogs(self.folder, 3).create()
        self.addCleanup(nodes.stop)
        files = " ".join(path.name for path in Path(nodes.dir(1)).rglob("*"))
        names = set(re.findall(r"[a-z0-9][a-z0-9-]*", files)) - {"default"}
        names |= {"in-stock", f"in-{'ab' * 16}-0", "out-1-0", "swap", "sums-stamped", "n" * 63}
        for name in names:
            self.assertEqual(run("ns", "create", name, "--node", nodes.dir(1)).returncode, 0)
            nodes.query(1, f"CREATE TABLE t AS SELECT '{name}'", "-n", name)
        for absent in nodes.numbers():
            nodes.settle()
            nodes.processes[absent].stop()
            nodes.return_by_snapshot(absent, eventually(nodes.leads, *nodes.running()))
        nodes.stop()
        nodes.start()
        nodes.settle()
        for name in names:
            self.assertEqual(nodes.cell(1, "SELECT * FROM t", "-n", name), name)
        self.assertEqual(nodes.run(1, "cluster", "verify").returncode, 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
