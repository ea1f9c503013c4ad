"""Beside a local node, a command needs no flag."""

import os
import unittest

from harness import FolderCase, run


class LocalNode(FolderCase):
    def start(self, name):
        folder = os.path.join(self.folder, name)
        self.assertEqual(run("init", "--data-dir", folder).returncode, 0)
        return self.node(folder)

    def here(self, *args, **env):
        return run(*args, inside=("env", "-C", self.folder), **env)

    def test_the_one_node_that_runs_is_used(self):
        self.fails(self.here("peers"), 2, "the node is missing", "data/bootstrap")
        first = self.start("data/bootstrap")
        done = self.here("query", "SELECT 1 AS n", "-ocsv")
        self.assertEqual(
            (done.stdout, done.stderr), ("n\r\n1\r\n", "using the node in data/bootstrap\n")
        )
        self.start("data/dev/node1")
        self.fails(self.here("peers", "--node", ""), 2, "DEBROS_NODE is empty")
        self.fails(self.here("peers", DEBROS_NODE=""), 2, "is empty")
        self.fails(self.here("peers"), 2, "data/bootstrap and in data/dev/node1")
        self.assertEqual(self.here("peers", DEBROS_NODE="data/bootstrap").stderr, "")
        # Another process has got the id of the killed node.
        first.kill()
        with open(f"{self.folder}/data/bootstrap/node.pid", "w", encoding="ascii") as file:
            file.write(f"{os.getpid()}\n")
        done = self.here("peers")
        self.assertEqual(
            (done.returncode, done.stderr), (0, "using the node in data/dev/node1\n")
        )


if __name__ == "__main__":
    unittest.main(verbosity=2)
