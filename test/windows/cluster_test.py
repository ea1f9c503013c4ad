#!/usr/bin/env python3
"""A Windows member leads two Linux members, is killed, and catches up.

scripts/test-windows runs it. DEBROS_MEMBER names member.exe.
"""

import os
import pathlib

from harness import Process, run
from nodes import Nodes, NodesCase, eventually, main

WINE = pathlib.Path(__file__).resolve().parents[2] / "scripts/wine"
WINDOWS = 3
SNAPSHOT = "installed a snapshot from the leader"
LARGE_WRITES = 40  # more than the log keeps


class MixedNodes(Nodes):
    def launch(self, n: int, *more: str) -> None:
        if n != WINDOWS:
            super().launch(n, *more)
            return
        folder = "Z:" + self.dir(n).replace("/", "\\")
        invite = more[1:]
        program = os.environ["DEBROS_MEMBER"]
        self.processes[n] = Process(folder, *invite, inside=[WINE], program=program)


class Mixed(NodesCase):
    kind = MixedNodes
    env = staticmethod(lambda n: {"DEBROS_DATABASE_MAX_RETAINED_LOG": "1MiB"})

    def manage(self, *args: str) -> None:
        done = run("cluster", *args, "--node", self.cluster.dir(1))
        self.assertEqual(done.returncode, 0, done.stderr)

    def let_windows_lead(self) -> None:
        self.cluster.settle()
        if not self.cluster.leads(WINDOWS):
            self.manage("transfer", self.cluster.processes[WINDOWS].stdout[0].split()[1])
        eventually(self.cluster.leads, WINDOWS)

    def assert_windows_leads(self) -> None:
        self.assertEqual(self.cluster.status(WINDOWS)["role"], "leader")

    def verify(self) -> None:
        self.cluster.settle()
        self.manage("verify")
        for n in self.cluster.numbers():
            # A replica that repairs itself would hide the fault.
            self.assertNotRegex(self.cluster.said(n), "differs from the leader|damaged")

    def test_a_killed_leader_loses_nothing_and_leads_again(self) -> None:
        self.let_windows_lead()
        load = self.load(writers=1)
        for _ in range(2):
            load.more(200)
            self.assert_windows_leads()
            self.cluster.kill(WINDOWS)
            eventually(self.cluster.leads, 1, 2)
            load.more(100)
            self.cluster.start(WINDOWS)
            self.let_windows_lead()
        load.more(100)
        self.check(load)
        self.assert_windows_leads()
        self.verify()

    def test_snapshots_go_both_ways(self) -> None:
        self.cluster.query(1, "CREATE TABLE large(id INTEGER PRIMARY KEY, b)")
        for behind in (WINDOWS, 2):
            self.let_windows_lead()
            self.cluster.kill(behind)
            eventually(self.cluster.writes, 1)
            for _ in range(LARGE_WRITES):
                self.cluster.query(1, "REPLACE INTO large VALUES (1, randomblob(2000000))")
            self.cluster.start(behind)
            self.verify()
            self.assertIn(SNAPSHOT, self.cluster.said(behind))
            sql = "SELECT hex(substr(b, -32)) FROM large"
            held = self.cluster.query(behind, sql, "--level", "none")
            self.assertEqual(held, self.cluster.query(1, sql))
        self.assert_windows_leads()


if __name__ == "__main__":
    main()
