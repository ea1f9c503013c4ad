"""The commands of placement, on four real nodes."""
import time
from typing import Any

from harness import ClusterCase, run
from nodes import eventually, main


class Placement(ClusterCase):
    nodes = 4

    def rows(self, group: int) -> list[dict[str, Any]]:
        return [row for row in self.cluster.json(1, "group", "list") if row["group"] == group]

    def members(self) -> set[str]:
        return {row["member"] for row in self.rows(1)}

    def test_a_replica_moves_by_hand_and_after_a_removal(self) -> None:
        peers = {n: self.cluster.status(n)["node_id"] for n in self.cluster.numbers()}
        self.fails(self.cluster.run(1, "ns", "set", "*", "groups=many"), 2, "auto or off")
        self.cluster.json(1, "ns", "set", "*", "groups=off", "replace_after=1h")
        self.cluster.json(1, "ns", "create", "shop", "--group", "new")
        self.cluster.json(1, "kv", "put", "k", "v", "-n", "shop")
        self.assertEqual(sum(row["should_lead"] for row in self.rows(1)), 1)

        (spare,) = set(peers.values()) - self.members()
        old = min(self.members() - {peers[1]})
        self.fails(self.cluster.run(1, "group", "move", "x", old, spare), 2, "GROUP")
        self.fails(self.cluster.run(1, "group", "move", "1", spare, old), 4, "no replica")
        self.cluster.json(1, "group", "move", "1", old, spare)
        eventually(lambda: self.members() == set(peers.values()) - {old})

        gone = min(self.members() - {peers[1]})
        eventually(lambda: self.cluster.json(1, "cluster", "can-stop", gone) == [])
        done = self.cluster.run(1, "cluster", "can-stop", gone, min(self.members() - {gone}))
        self.assertEqual(done.returncode, 6, done.stderr)
        self.assertIn("of 3 voters would be left", done.stdout)
        self.fails(self.cluster.run(1, "group", "end", "1"), 5, "has a namespace")
        (n,) = (n for n, peer in peers.items() if peer == gone)
        admin = ("--identity", f"{self.cluster.dir(1)}/operator.key")
        code = self.cluster.run(n, "ns", "code", "shop", "reader", *admin).stdout.strip()
        done = self.cluster.run(1, "cluster", "remove", "--wait", gone)
        self.assertIn("its replicas have left", done.stderr)
        eventually(lambda: "was removed" in self.cluster.run(n, "health", *admin).stderr)
        key = f"{self.cluster.dir(n)}/guest.key"  # the code names this member first
        done = run("kv", "get", "k", "-n", "shop", "--node", code, "--identity", key)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.fails(self.cluster.run(1, "cluster", "remove", "--cancel", gone), 5, "join again")
        self.fails(self.cluster.run(1, "cluster", "remove", gone), 4, "removed already")
        self.assertEqual(self.members(), set(peers.values()) - {gone})
        self.assertEqual(self.cluster.json(1, "kv", "get", "k", "-n", "shop")["value"], "v")


class WithArchive(ClusterCase):
    nodes = 1

    def groups(self) -> set[int]:
        return {row["group"] for row in self.cluster.json(1, "group", "list")}

    def report(self, age_s: int) -> None:
        self.cluster.json(1, "ns", "set", "*", f"archived_until={int(time.time()) - age_s}")

    def test_a_group_ends_only_when_its_writes_are_archived(self) -> None:
        for ns in "moved", "erased":
            self.cluster.json(1, "ns", "create", ns, "--group", "new")
        self.report(60)
        self.cluster.json(1, "ns", "drop", "erased", "--now", "--yes")
        self.cluster.json(1, "ns", "move", "moved")
        eventually(lambda: "archive" in self.cluster.run(1, "group", "end", "1").stderr)
        self.cluster.json(1, "ns", "move", "default")
        self.fails(self.cluster.run(1, "group", "end", "2", "--forget-names"), 5, "archive")
        self.assertEqual(self.groups(), {0, 1, 2, 3, 4})
        self.report(-2)
        self.cluster.json(1, "group", "end", "2", "--forget-names")
        self.cluster.json(1, "ns", "move", "default")
        self.assertEqual(self.groups(), {0, 3, 4, 5})


if __name__ == "__main__":
    main()
