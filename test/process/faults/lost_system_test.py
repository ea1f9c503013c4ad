"""Without another server, nobody can repair _system: the start and a recovery refuse."""

import os
import pathlib
import unittest

from harness import FolderCase, Process, run


class LostSystem(FolderCase):
    def test_the_only_server_names_the_file(self):
        data = os.path.join(self.folder, "node")
        node = ("node", "--data-dir", data, "--listen", "/ip4/127.0.0.1/tcp/0")
        recover = ("cluster", "recover", "--data-dir", data, "--force")
        self.assertEqual(run("init", "--data-dir", data).returncode, 0)
        self.serve(node, "kv", "put", "k", "kept", "--node", data)
        self.assertEqual(run(*recover).returncode, 0)  # the log forgets its beginning
        path = pathlib.Path(data, "db", "_system.db")
        good = path.read_bytes()
        bad = good[:2000] + b"bad" + good[2003:]

        for spoil in (lambda: path.write_bytes(bad), path.unlink):
            spoil()
            for command in (node, recover):
                done = run(*command, timeout=60)
                self.assertNotEqual(done.returncode, 0)
                self.assertNotIn("ready", done.stdout)
                self.assertIn("db/_system.db", done.stderr.splitlines()[-1])

        path.write_bytes(good)
        self.assertIn("kept", self.serve(node, "kv", "get", "k", "--node", data))

    def serve(self, node, *command):
        process = Process(*node)
        try:
            process.wait_ready()
            done = run(*command)
        finally:
            process.stop()
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout


if __name__ == "__main__":
    unittest.main(verbosity=2)
