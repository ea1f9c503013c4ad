"""The read lease at real members: the setting, its metrics, and the mark in the folder."""

import os
import re
import time
import unittest

import harness
from nodes import eventually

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

    def wait_for_voters(self, folder: str) -> None:
        eventually(lambda: "\ndebros_voters 3\n" in self.must("metrics", "--node", folder))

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
        self.wait_for_voters(folders[0])
        self.must("ns", "create", "shop", "--group", "new", "--node", folders[0])
        self.must("query", "--node", folders[2], "-n", "shop", "CREATE TABLE t(id)")
        self.must("query", "--node", folders[2], "-n", "shop", "SELECT * FROM t")
        for node in nodes:
            node.kill()

        for folder, use in (
            (folders[0], lambda at: self.must("cluster", "recover", "--data-dir", at)),
            (folders[1], self.node),
            (folders[2], lambda at: self.must("group", "recover", "1", "--data-dir", at)),
        ):
            mark = os.path.join(folder, "read-lease")
            self.assertTrue(os.path.exists(mark))
            began = time.monotonic()
            use(folder)
            self.assertGreaterEqual(time.monotonic() - began, LONGEST_PROMISE)
            self.assertFalse(os.path.exists(mark))

    @harness.soak
    def test_members_that_cannot_write_the_mark_promise_nothing(self) -> None:
        first, *others = (os.path.join(self.folder, name) for name in "def")
        self.must("init", "--data-dir", first)
        self.start(first)
        nodes = []
        for folder in others:
            token = self.must("invite", "--node", first).strip()
            self.must("join", token, "--data-dir", folder)
            os.makedirs(os.path.join(folder, "read-lease.tmp", "in-the-way"))
            nodes.append(self.start(folder))
        self.wait_for_voters(first)
        for _ in range(5):
            self.must("query", "--node", first, "SELECT 1")
        self.assertFalse(any(map(self.lease_reads, [first, *others])))
        for node in nodes:
            node.kill()
            self.assertIn("runs without the read lease", "".join(node.stderr))


if __name__ == "__main__":
    unittest.main()
