"""A member that has missed more than the log keeps fetches only the pages that changed.

DEBROS_RANGES_MIB: the size of the database.
"""

import os
import unittest

from harness import FolderCase, soak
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
        # The same few pages, until the log has forgotten what the member needs.
        nodes.query(leader, "CREATE TABLE churn AS SELECT zeroblob(500000) AS b")
        before = nodes.said(leader).count(CHECKPOINT)
        for _ in range(100):
            if nodes.said(leader).count(CHECKPOINT) >= before + 2:
                break
            nodes.run(leader, "tx", "-", stdin="UPDATE churn SET b = randomblob(1000000);")

        nodes.start(absent)
        eventually(lambda: "installed a snapshot" in nodes.said(absent))
        nodes.wait_applied(absent, nodes.status(leader)["applied_index"])
        digest = nodes.cell(leader, DIGEST)
        self.assertEqual(nodes.cell(absent, DIGEST, "--level", "none"), digest)
        missed = ROWS // STEP * 4096 + 1500000  # with the old and new pages of churn
        fetched = self.metric(nodes, absent, RECEIVED)
        print(f"{MIB} MiB, of which {missed} bytes have changed: {fetched:.0f} bytes fetched")
        self.assertGreater(fetched, missed / 2)
        self.assertLess(fetched, missed * 1.2 + 500000)


if __name__ == "__main__":
    unittest.main(verbosity=2)
