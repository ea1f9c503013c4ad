"""Members that are not what they were: a folder went back to an older state, or runs twice.
Nobody guesses who is right; whoever is concerned is named."""
import json
import os
import shutil

from harness import FolderCase, run, soak
from nodes import Nodes, eventually, main


class Copies(FolderCase):
    def cluster(self, name, nodes):
        cluster = Nodes(os.path.join(self.folder, name), nodes)
        self.addCleanup(cluster.stop)
        return cluster.create()

    def copies(self, cluster, n):
        """The check of node n's health that names them."""
        done = cluster.run(n, "health", "-o", "json", "--timeout", "5s")
        assert done.stdout, done.stderr
        return json.loads(done.stdout)["checks"]["copies"]

    def rows(self, cluster, n):
        return [row["n"] for row in cluster.query(n, "SELECT n FROM load ORDER BY rowid",
                                                  "--level", "none")]

    @soak
    def test_a_majority_that_went_back(self):
        cluster = self.cluster("back", 3)
        cluster.stop()
        for n in (2, 3):
            shutil.copytree(cluster.dir(n), cluster.dir(n) + ".night")
        cluster.start()
        for n in range(5):
            cluster.query(1, "INSERT INTO load(n) VALUES (?)", n)
        cluster.wait_applied(1, cluster.status(cluster.leader())["commit_index"])
        cluster.stop()
        for n in (2, 3):
            shutil.rmtree(cluster.dir(n))
            os.rename(cluster.dir(n) + ".night", cluster.dir(n))
        cluster.start(2, 3)
        for n in (10, 11):
            cluster.query(2, "INSERT INTO load(n) VALUES (?)", n)
        cluster.launch(1)

        def is_named():
            return self.copies(cluster, 1)["status"] == "unhealthy"
        eventually(is_named)
        leader = eventually(cluster.leads, 2, 3)  # they go on

        def is_heard():
            return self.copies(cluster, leader)["status"] == "degraded"
        eventually(is_heard)
        ids = [cluster.status(n)["node_id"] for n in (1, leader)]
        for node_id in ids:
            self.assertIn(node_id[-8:], json.dumps(self.copies(cluster, 1)))
            self.assertIn(node_id[-8:], json.dumps(self.copies(cluster, leader)))
            self.assertRegex(cluster.said(1), f"the logs .*{node_id}.* differ")
        self.assertIn("damaged replica", cluster.run(2, "cluster", "doctor").stdout)
        cluster.query(2, "INSERT INTO load(n) VALUES (12)")
        self.assertEqual(self.rows(cluster, leader), [10, 11, 12])
        self.assertEqual(self.rows(cluster, 1), [0, 1, 2, 3, 4])
        cluster.stop()
        cluster.launch(1)
        eventually(is_named)  # without the others

    def test_a_member_without_log_and_databases_does_not_start(self):
        folder = os.path.join(self.folder, "emptied")
        run("init", "--data-dir", folder)
        for name in "log", "db":
            shutil.rmtree(os.path.join(folder, name))
        for _ in range(2):
            done = run("node", "--data-dir", folder, timeout=30)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("has lost its votes", done.stderr)

    @soak
    def test_an_empty_folder_does_not_join_with_the_key_of_a_member(self):
        cluster = self.cluster("again", 3)
        peer = cluster.status(3)["node_id"]
        cluster.processes[3].stop()
        os.mkdir(cluster.dir(4), 0o700)
        shutil.copy(cluster.dir(3) + "/identity.key", cluster.dir(4))
        join = ("join", cluster.run(1, "invite").stdout.strip(), "--data-dir", cluster.dir(4))
        self.fails(run(*join), 3, "remove it first")
        for done in cluster.run(1, "cluster", "remove", peer, "--wait"), run(*join):
            self.assertEqual(done.returncode, 0, done.stderr)

    def runs_twice(self, cluster, original, copy):
        """Somebody says so, in the log and in its health."""
        def is_named():
            words = [cluster.said(n) for n in (1, original, copy)]
            return any("process with the same key" in said or
                       "process runs with the key of this node" in said for said in words)
        eventually(is_named, timeout=60)
        states = [self.copies(cluster, n)["status"] for n in (1, original, copy)]
        self.assertIn("degraded", states)

    def test_a_voter_that_runs_twice(self):
        cluster = self.cluster("twice", 3)
        cluster.processes[3].stop()
        shutil.copytree(cluster.dir(3), cluster.dir(4))
        cluster.launch(3)
        cluster.launch(4)
        self.runs_twice(cluster, 3, 4)


if __name__ == "__main__":
    main()
