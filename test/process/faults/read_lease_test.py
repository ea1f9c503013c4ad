"""The read lease at real members: the setting, its metrics, and the mark in the folder."""

import os
import re
import time
import unittest

import harness

LEASE = {"DEBROS_DATABASE_READ_LEASE": "1s"}
LONGEST_PROMISE = 1.0


class ReadLease(harness.FolderCase):
    def must(self, *args: str) -> str:
        done = harness.run(*args)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def start(self, folder: str) -> harness.Process:
        node = harness.Process("node", "--data-dir", folder, **LEASE)
        self.addCleanup(node.kill)
        return node.wait_ready()

    def lease_reads(self, folder: str) -> int:
        text = self.must("metrics", "--node", folder)
        return int(re.findall(r"^debros_raft_lease_reads_total (\d+)", text, re.MULTILINE)[0])

    def test_reads_use_it_and_its_promises_outlast_the_process(self) -> None:
        folders = [os.path.join(self.folder, name) for name in "abc"]
        self.must("init", "--data-dir", folders[0])
        nodes = [self.start(folders[0])]
        for folder in folders[1:]:
            token = self.must("invite", "--node", folders[0]).strip()
            self.must("join", token, "--data-dir", folder)
            nodes.append(self.start(folder))
        end = time.monotonic() + 60
        while not any(map(self.lease_reads, folders)):
            self.assertLess(time.monotonic(), end)
            self.must("query", "--node", folders[1], "SELECT 1")
            time.sleep(0.2)
        for node in nodes:
            node.kill()

        for folder, use in (
            (folders[0], lambda at: self.must("cluster", "recover", "--data-dir", at)),
            (folders[1], self.node),
        ):
            mark = os.path.join(folder, "read-lease")
            self.assertTrue(os.path.exists(mark))
            began = time.monotonic()
            use(folder)
            self.assertGreaterEqual(time.monotonic() - began, LONGEST_PROMISE)
            self.assertFalse(os.path.exists(mark))


if __name__ == "__main__":
    unittest.main()
