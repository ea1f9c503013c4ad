"""No command loses a key file, or goes on silently with the wrong one."""

import pathlib
import subprocess
import unittest

from harness import DEBROS, ClusterCase, Process, environment, run


class KeyFiles(ClusterCase):
    nodes = 1

    def setUp(self):
        self.keys = pathlib.Path(self.cluster.folder, self._testMethodName)
        self.keys.mkdir()

    def new_key(self, name):
        done = run("identity", "new", str(self.keys / name))
        self.assertEqual(done.returncode, 0, done.stderr)
        return self.keys / name

    def test_a_new_key_leaves_the_files_beside_it(self):
        spare = self.new_key("app.key.new")
        before = spare.read_bytes()
        key = self.new_key("app.key")
        self.assertEqual(spare.read_bytes(), before)
        self.assertEqual(sorted(self.keys.iterdir()), [key, spare])

    def test_workers_that_start_together_share_the_key_that_has_used_the_code(self):
        for n in range(10):
            code = self.cluster.run(1, "ns", "code", "default", "writer").stdout.strip()
            put = ["kv", "put", "a", "b", "--node", code, "--identity", f"{self.keys}/{n}.key"]
            workers = [
                subprocess.Popen([DEBROS, *put], env=environment(), stdout=subprocess.DEVNULL)
                for _ in range(4)
            ]
            self.assertEqual([worker.wait(120) for worker in workers], [0] * 4)
            self.assertEqual(run(*put).returncode, 0)

    def test_a_join_beside_an_admin_key_does_not_use_up_the_token(self):
        key = self.new_key("operator.key")
        token = self.cluster.run(1, "invite").stdout.strip()
        done = run("join", token, "--data-dir", str(self.keys))
        self.fails(done, 6, str(key), "move the file")
        self.assertEqual(len(self.cluster.json(1, "cluster", "members")), 1)
        self.assertEqual(len(self.cluster.json(1, "invite", "--list")), 1)

    def test_a_node_says_that_it_has_another_key_than_its_folder(self):
        folder = str(self.keys / "node")
        self.assertEqual(run("init", "--data-dir", folder).returncode, 0)
        other = f"security.identity_file={self.new_key('other.key')}"
        listen = "/ip4/127.0.0.1/tcp/0"
        node = Process("node", "--data-dir", folder, "--listen", listen, "--set", other)
        self.addCleanup(node.kill)
        node.wait_ready()
        node.stop()
        self.assertIn("names another key than", "".join(node.stderr))


if __name__ == "__main__":
    unittest.main()
