"""A namespace in a Raft group of its own, on three real nodes."""
import os
import signal

from harness import ClusterCase, Process, soak
from nodes import eventually, main


@soak
class Groups(ClusterCase):

    def ok(self, *args: str, node: int = 1, stdin: str | None = None) -> str:
        done = self.cluster.run(node, *args, stdin=stdin)
        self.assertEqual(done.returncode, 0, f"{args}: {done.stderr}")
        return done.stdout

    def leader(self, group: int) -> int:
        peers = {self.cluster.status(n)["node_id"]: n for n in self.cluster.numbers()}
        return next(peers[row["member"]] for row in self.cluster.json(1, "group", "list")
                    if row["group"] == group and row["role"] == "leader")

    def use_everything(self) -> None:
        self.ok("query", "-n", "shop", "CREATE TABLE t(id)")
        self.ok("sql", "-n", "shop", stdin="BEGIN;\nINSERT INTO t VALUES(1);\nCOMMIT;\n")
        self.ok("kv", "put", "short", "v", "--ttl", "1ms", "-n", "shop", node=2)
        self.ok("kv", "lock", "turn", "-n", "shop", "--", "true", node=3)
        get = ("kv", "get", "short", "-n", "shop")
        eventually(lambda: self.cluster.run(1, *get).returncode == 4)
        self.ok("ns", "copy", "shop", "copy", "--group", "0")
        self.assertEqual(self.cluster.query(2, "SELECT id FROM t", "-n", "copy"), [{"id": 1}])

    def test_a_group_has_its_own_leader_and_survives_its_loss(self) -> None:
        create = ("ns", "create", "shop", "--group")
        self.fails(self.cluster.run(1, *create, "x"), 2, "--group")
        self.fails(self.cluster.run(1, *create, "1"), 4, "no such group")
        self.assertFalse(os.path.exists(os.path.join(self.cluster.dir(1), "groups")))
        self.assertEqual(self.cluster.json(1, *create, "new"), {"name": "shop", "group": 1})
        self.assertEqual(self.cluster.json(2, "ns", "show", "shop")["group"], 1)
        self.use_everything()
        self.assertFalse(os.path.exists(os.path.join(self.cluster.dir(1), "db", "shop.db")))

        self.ok("ns", "drop", "copy", "--now", "--yes")
        self.ok("ns", "create", "copy", "--group", "1")
        size = 'debros_database_size_bytes{namespace="copy"}'
        self.ok("query", "-n", "copy", "CREATE TABLE t(id)")
        eventually(lambda: self.ok("metrics").count(size) == 1, timeout=30)

        lost = self.leader(1)
        left = lost % 3 + 1
        gone = self.cluster.status(lost)["node_id"]
        self.assertIn('debros_group_has_leader{group="1"} 1', self.ok("metrics", node=left))
        watch = Process("kv", "watch", "k", "--node", self.cluster.dir(left), "-n", "shop")
        self.addCleanup(watch.kill)
        os.kill(self.cluster.pid(lost), signal.SIGKILL)

        def is_seen() -> bool:
            self.ok("kv", "put", "k", "after", "-n", "shop", node=left)
            return any("after" in line for line in watch.stdout)

        eventually(is_seen)
        self.ok("ns", "drop", "shop", "--now", "--yes", node=left)
        self.ok("ns", "create", "shop", node=left)
        self.fails(self.cluster.run(left, "kv", "get", "k", "-n", "shop"), 4)
        self.assertIn("group list", self.cluster.run(left, "cluster", "remove", gone).stderr)


if __name__ == "__main__":
    main()
