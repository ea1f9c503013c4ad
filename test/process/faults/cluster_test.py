"""Machines come and go: a lost one is replaced, another is removed, and what is left of a
cluster without a quorum begins anew."""
import os
import signal
import time
import unittest

import harness
from nodes import eventually


class Comes(harness.FolderCase):
    def start(self, name, *flags):
        node = harness.Process("node", "--data-dir", self.path(name), "--set",
                               "database.replace_after=2s", *flags).wait_ready()
        self.addCleanup(node.kill)
        return node

    def path(self, name):
        return os.path.join(self.folder, name)

    def must(self, *args):
        done = harness.run(*args)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def join(self, name, member):
        invite = self.must("invite", "--node", self.path(member)).strip()
        self.must("join", invite, "--data-dir", self.path(name))
        return self.start(name)

    def roles(self, member):
        lines = self.must("cluster", "members", "--node", self.path(member), "-o", "csv")
        return sorted(line.split(",")[1] for line in lines.splitlines()[1:])

    def until(self, member, roles):
        end = time.monotonic() + 60
        while (found := self.roles(member)) != sorted(roles):
            self.assertLess(time.monotonic(), end, found)
            time.sleep(0.1)

    def test_a_lost_machine_is_replaced_and_the_rest_recovers(self):
        self.must("init", "--data-dir", self.path("a"))
        nodes = {"a": self.start("a", "--set", "http.advertise=https://a.example", "--name", "a")}
        for name in "bcd":
            nodes[name] = self.join(name, "a")
        self.until("a", ["leader", "follower", "follower", "standby"])
        self.assertRegex(self.must("cluster", "members", "--node", self.path("a")),
                         r"addrs +http_url +name\n.*/p2p/\w+ +https://a\.example +a\n")
        self.must("query", "--node", self.path("a"), "CREATE TABLE t(n)")
        nodes["b"].stop(signal.SIGKILL)
        self.until("a", ["leader", "follower", "follower", "learner"])
        self.must("query", "--node", self.path("a"), "INSERT INTO t VALUES(1)")

        lost = self.must("identity", "show", self.path("b"), "-o", "csv")
        peer = next(word for word in lost.replace("\n", ",").split(",")
                    if word.startswith("12D3"))
        self.must("cluster", "remove", peer, "--node", self.path("a"))
        self.until("a", ["leader", "follower", "follower"])

        self.must("cluster", "transfer", "--node", self.path("a"))
        nodes["c"].stop(signal.SIGKILL)
        refused = harness.run("cluster", "recover", "--data-dir", self.path("c"))
        self.assertEqual(refused.returncode, 6, refused.stderr)  # a and d answer
        nodes["a"].stop(signal.SIGKILL)
        nodes["d"].stop(signal.SIGKILL)
        self.must("cluster", "recover", "--data-dir", self.path("c"))
        self.start("c")
        self.until("c", ["leader"])  # it is ready before it has applied the end of its log
        self.assertIn("1", self.must("query", "--node", self.path("c"), "SELECT n FROM t"))
        self.join("e", "c")
        self.until("c", ["leader", "follower"])


class Learner(harness.ClusterCase):
    nodes = 6

    def find_learner(self):
        roles = {n: self.cluster.json(n, "status")["role"] for n in self.cluster.numbers()}
        learners = [n for n, role in roles.items() if role == "learner"]
        return learners[0] if len(learners) == 1 else None

    def test_it_names_the_new_leader_after_a_transfer(self):
        learner = eventually(self.find_learner)
        before = eventually(lambda: self.cluster.json(learner, "status")["leader"])
        done = self.cluster.json(learner, "cluster", "transfer")
        self.assertNotEqual(done["leader"], before)


if __name__ == "__main__":
    unittest.main()
