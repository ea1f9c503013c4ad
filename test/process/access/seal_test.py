"""Seals with the program. Each of the three nodes has its own admin key."""
import json
import pathlib
import subprocess
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness import DEBROS, ClusterCase, Process, files_with, run, soak
from nodes import eventually


class Seals(ClusterCase):

    def at(self, n, *args, **more):
        return run(*args, DEBROS_NODE=self.cluster.dir(n), **more)

    def ok(self, n, *args, **more):
        done = self.at(n, *args, **more)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def seal(self, n, *args):
        return json.loads(self.ok(n, "seal", *args, "-o", "json"))

    def peer(self, n):
        return self.seal(n, "create", self.id()[-60:])["owners"][0]

    def test_no_file_of_a_member_has_plaintext(self):
        seal = ["--seal", self.seal(1, "create", "planted", self.peer(2))["name"]]
        listener = Process("pubsub", "subscribe", "t", *seal, "--node", self.cluster.dir(2))
        self.addCleanup(listener.kill)
        eventually(lambda: listener.stderr)
        self.ok(1, "pubsub", "publish", "t", "plain")
        self.ok(1, "pubsub", "publish", "t", "PLANTED-0", *seal)
        self.ok(1, "kv", "put", "p/1", "PLANTED-1", *seal)
        self.ok(1, "kv", "create", "p/2", "PLANTED-2", *seal)
        self.ok(1, "kv", "import", "-", *seal, stdin='{"key": "p/3", "value": "PLANTED-3"}\n')
        self.ok(1, "kv", "put", "control", "VISIBLE")
        self.assertEqual(self.ok(2, "kv", "export", "p/", *seal).count("PLANTED-"), 3)
        eventually(lambda: listener.stdout == ["t  PLANTED-0\n"])
        eventually(lambda: "refused: it is not sealed" in listener.stderr[-1])
        index = max(self.cluster.status(n)["applied_index"] for n in self.cluster.numbers())
        for n in self.cluster.numbers():
            self.cluster.wait_applied(n, index)
            # The log is masked, and the pages reach the other files after some seconds.
            eventually(files_with, self.cluster.dir(n), b"VISIBLE")
            self.assertEqual(files_with(self.cluster.dir(n), b"PLANTED"), [])
        self.fails(self.at(3, "kv", "get", "p/1", *seal), 3, "is not a reader")
        self.fails(self.at(2, "kv", "get", "control", *seal), 3, "it is not sealed")
        self.fails(self.at(1, "kv", "put", "a", "b", "--seal", ""), 2, "name of the seal")

    def test_a_second_owner_removes_a_reader_and_renews(self):
        third = self.peer(3)
        name = self.seal(1, "create", "renewed", self.peer(2), "--owner")["name"]
        self.assertIn(third, self.seal(2, "add", name, third)["readers"])
        self.ok(3, "kv", "put", "r/1", "one", "--ttl", "1h", "--seal", name)
        self.ok(3, "kv", "put", "r/plain", "two")
        self.assertEqual(self.seal(2, "remove", name, third), self.seal(3, "show", name))
        self.assertEqual(self.seal(2, "renew", name, "r/"), {"renewed": 1, "skipped": 1})
        stored = subprocess.check_output(
            [DEBROS, "kv", "get", "r/1", "--raw", "--node", self.cluster.dir(3)], timeout=60)
        self.assertEqual(stored[:5], b"\1\2\0\0\0")
        pair = json.loads(self.ok(1, "kv", "get", "r/1", "--seal", name, "-o", "json"))
        self.assertEqual((pair["value"], pair["ttl_ms"] > 3_000_000), ("one", True))
        self.fails(self.at(3, "seal", "renew", name), 3, "is not a reader")

    @soak
    def test_renew_keeps_a_touch_after_its_read(self):
        """Both wait behind a slow write."""
        self.seal(1, "create", "touched")
        for i in range(15):
            self.cluster.run(1, "kv", "put", f"t/{i}", "-", "--ttl", "1h", "--seal", "touched",
                             stdin="x" * 1_000_000)
        self.ok(1, "kv", "put", "t/1", "for ever", "--seal", "touched")
        slow = ("CREATE TABLE slow AS WITH c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c "
                "LIMIT 6000000) SELECT max(n) FROM c")
        with ThreadPoolExecutor() as pool:
            touches = [("kv", "touch", key, "--ttl", "9h") for key in ("t/0", "t/1")]
            for words in ("query", slow), *touches:
                pool.submit(self.ok, 1, *words)
                time.sleep(0.1)
            self.assertEqual(self.seal(1, "renew", "touched", "t/")["renewed"], 15)
        for key in "t/0", "t/1":
            pair = json.loads(self.ok(1, "kv", "get", key, "--seal", "touched", "-o", "json"))
            self.assertGreater(pair["ttl_ms"], 8 * 3_600_000)

    def test_list_and_rotate(self):
        self.ok(1, "ns", "create", "listed")
        there, second = ("-n", "listed"), self.peer(2)
        self.assertEqual(self.seal(1, "list", *there), [])
        self.seal(1, "create", "alone", *there)
        name = self.seal(1, "create", "shared", second, *there)["name"]
        self.fails(self.at(2, "seal", "rotate", name, *there), 3, "only an owner")
        info = self.seal(1, "rotate", "shared", *there)
        self.assertEqual((info["epoch"], info["readers"][1:]), (2, [second]))
        self.assertEqual([row["access"] for row in self.seal(2, "list", *there)],
                         ["none", "reader"])
        self.assertEqual(self.seal(1, "list", "--reader", second, *there),
                         [{**info, "access": "owner"}])
        for wrong in "alice.key", second[:-1]:
            self.fails(self.at(1, "seal", "list", "--reader", wrong), 2, "is not a peer id")

    def test_another_admin_restores_a_seal_under_another_name(self):
        self.ok(1, "ns", "create", "shop")
        info = self.seal(1, "create", "cards", "-n", "shop")
        self.ok(1, "kv", "put", "a", "one", "--seal", "cards", "-n", "shop")
        self.ok(2, "backup", f"{self.folder}/shop.db", "-n", "shop")
        self.ok(2, "restore", f"{self.folder}/shop.db", "-n", "copy")
        self.assertEqual(self.ok(1, "kv", "get", "a", "--raw", "--seal", "cards", "-n", "copy"),
                         "one")
        self.ok(1, "ns", "create", "loaded")
        pathlib.Path(f"{self.folder}/shop.sql").write_text(self.ok(2, "dump", "-n", "shop"), "utf-8")
        self.ok(2, "load", f"{self.folder}/shop.sql", "-n", "loaded")
        self.assertEqual(self.seal(1, "show", "cards", "-n", "loaded"), info)
        self.assertEqual(self.ok(1, "kv", "get", "a", "--raw", "--seal", "cards", "-n", "loaded"),
                         "one")

    @soak
    def test_each_restore_warns_of_seals_and_consumers(self):
        file, bucket, key = (f"{self.folder}/{name}" for name in ("old.db", "bucket", "old.key"))
        self.ok(1, "identity", "new", key)
        self.ok(1, "ns", "create", "old")
        steps = [("stream", "create", "orders"), ("stream", "consumer", "orders", "billing"),
                 ("seal", "create", "cards")]
        for n, step in enumerate(steps):
            self.ok(1, *step, "-n", "old")
            self.assertNotIn("warning", self.at(1, "backup", file, "-n", "old", "--replace").stderr)
            self.ok(1, "archive", "run", bucket, "--key", key, "--once")
            for name in "shell", "load", "import":
                self.ok(1, "ns", "create", f"{name}{n}")
            for done in (self.at(1, "restore", file, "-n", f"file{n}"),
                         self.at(1, "sql", "-n", f"shell{n}", stdin=f".restore {file}\n"),
                         self.at(1, "load", file, "-n", f"load{n}"),
                         self.at(1, "sql", "-n", f"import{n}", stdin=f".import {file}\n"),
                         self.at(1, "restore", "--from", bucket, "--key", key, "--of", "old",
                                 "-n", f"archive{n}")):
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertEqual("the consumers of streams" in done.stderr, n >= 1, done.stderr)
                self.assertEqual("a removed reader" in done.stderr, n >= 2, done.stderr)


if __name__ == "__main__":
    unittest.main()
