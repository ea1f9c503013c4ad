#!/usr/bin/env python3
"""Runs a cluster of two builds, such as x86-64 and arm64. Each build leads, the replicas stay
equal, and each build opens the data folders of the other one.

    DEBROS=PROGRAM PYTHONPATH=test/process/harness mixed_cluster.py OTHER_PROGRAM...

OTHER_PROGRAM can be several words: qemu-aarch64 -L SYSROOT build-arm64/cli/debros
"""
import shlex
import sys
import unittest

from harness import FolderCase, Process
from nodes import Nodes, eventually

# The harness passes its own program as the first argument. The shell takes it as $0.
OTHER = ("sh", "-c", f'exec {shlex.join(sys.argv[1:])} "$@"')
ROWS = 200
MAX_ELECTIONS = 40
# Mathematical functions and random numbers would differ if each member computed them.
INSERT = f"""WITH RECURSIVE n(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM n LIMIT {ROWS})
    INSERT INTO t SELECT random(), sinh(x / 7.0), 'Größe ' || x, randomblob(x * 7) FROM n"""
SELECT = "SELECT i, r, s, hex(b) AS b FROM t ORDER BY s, i"


class MixedNodes(Nodes):
    others: frozenset[int] = frozenset({2})  # the nodes that run the other build

    def launch(self, n: int, *more: str) -> None:
        self.processes[n] = Process("node", "--data-dir", self.dir(n), "--listen", self.listen(n),
                                    *more, inside=OTHER if n in self.others else ())


class Mixed(FolderCase):
    def setUp(self) -> None:
        self.cluster = MixedNodes(self.folder)
        self.addCleanup(self.cluster.stop)
        self.cluster.create()
        self.cluster.query(1, "CREATE TABLE t(i INTEGER, r REAL, s TEXT, b BLOB)")
        self.cluster.query(1, "CREATE INDEX t_s ON t(s)")
        self.count = 0

    def equal_rows(self) -> object:
        self.cluster.settle()
        held = [self.cluster.query(n, SELECT, "--level", "none") for n in self.cluster.numbers()]
        for n, rows in enumerate(held, 1):
            self.assertEqual(len(rows), self.count)
            self.assertTrue(rows == held[0], f"node{n} has other rows than node1")
            # A replica that repairs itself from the leader would hide the fault.
            self.assertNotRegex(self.cluster.said(n), "differs from the leader|damaged")
        return held[0]

    def elect(self, other: bool) -> int:
        for _ in range(MAX_ELECTIONS):
            leader: int = eventually(self.cluster.leads)
            if (leader in self.cluster.others) == other:
                return leader
            self.cluster.kill(leader)
            eventually(self.cluster.leads, *self.cluster.running())
            self.cluster.start(leader)
            self.cluster.settle()
        raise AssertionError(f"the wanted build has won none of {MAX_ELECTIONS} elections")

    def write(self, other: bool) -> object:
        self.cluster.query(self.elect(other), INSERT)
        self.count += ROWS
        return self.equal_rows()

    def start_exchanged(self) -> None:
        self.cluster.others = frozenset(self.cluster.numbers()) - self.cluster.others
        self.cluster.start()

    def test_the_builds_agree(self) -> None:
        rows = self.write(other=False)
        self.assertEqual(self.cluster.stop(), [0, 0, 0])
        self.start_exchanged()
        self.assertTrue(self.equal_rows() == rows, "the rows have changed after a stop")
        rows = self.write(other=True)
        self.cluster.kill()
        self.start_exchanged()
        self.assertTrue(self.equal_rows() == rows, "the rows have changed after SIGKILL")
        self.write(other=False)


if __name__ == "__main__":
    if not sys.argv[1:]:
        sys.exit(__doc__)
    unittest.main(argv=sys.argv[:1])
