"""The clusters under an application, and what happens to them while its users work."""

import multiprocessing
import os
import shutil
from collections.abc import Iterator
from typing import Any

from nodes import Nodes, eventually

VOTERS = 3
HOME = 1  # the member whose folder the applications know. It keeps its disk


class OneGroup(Nodes):
    """Three members. The leader is killed, and returns."""

    members = 3

    def __init__(self, partitions: int) -> None:
        super().__init__(os.path.abspath("cluster"), self.members)
        self.partitions = partitions
        self.namespace = "app"
        self.door = multiprocessing.RawValue("i", HOME)  # the member for HTTP

    def launch(self, n: int, *more: str) -> None:
        super().launch(n, "--http", "127.0.0.1:0", *more)

    def ok(self, *args: object) -> str:
        done = self.run(HOME, *args, timeout=300)
        assert done.returncode == 0, f"{args}: {done.stderr}"
        return str(done.stdout.strip())

    def create_namespace(self) -> None:
        partitions = ("--partitions", self.partitions) if self.partitions else ()
        self.ok("ns", "create", self.namespace, *partitions)

    def prepare(self) -> None:
        self.create()
        self.create_namespace()
        self.door.value = eventually(self.leads) % self.members + 1

    def events(self) -> Iterator[str]:
        """The users do some steps after each one."""
        leader = eventually(self.leads)
        self.door.value = leader % self.members + 1
        yield "the users work"
        self.kill(leader)
        yield "the leader is killed"
        self.start(leader)


class Groups(OneGroup):
    """Five members with groups=auto. The events hit the group of the namespace's tables, which
    also has some of its partitions. HTTP goes to a member without a replica of that group."""

    members = 5

    def prepare(self) -> None:
        self.create()
        self.peers = {n: self.status(n)["node_id"] for n in self.numbers()}
        self.ok("ns", "set", "*", "groups=auto")
        eventually(self.is_calm)
        self.create_namespace()
        assert self.group() > 0
        self.choose_door()

    def shown(self) -> dict[str, Any]:
        shown = dict(self.json(HOME, "ns", "show", self.namespace))
        shown["partition_groups"] = list(map(int, shown.get("partition_groups", "").split()))
        return shown

    def group(self) -> int:
        return int(self.shown()["group"])

    def replicas(self) -> list[dict[str, Any]]:
        return [row for row in self.json(HOME, "group", "list") if row["group"] > 0]

    def holders(self, *roles: str) -> list[int]:
        """The members with a replica of the group, in one of these roles if there are any."""
        group = self.group()
        rows = [row for row in self.replicas() if row["group"] == group]
        found = {row["member"] for row in rows if not roles or row["role"] in roles}
        return [n for n, peer in self.peers.items() if peer in found]

    def is_calm(self) -> bool:
        """Each group has its voters among the members that run, and no other replica."""
        rows = self.replicas()
        assert len(rows) == VOTERS * len({row["group"] for row in rows}), rows
        for row in rows:
            assert (row["state"], row["seat"]) == ("open", "wanted"), row
            assert row["role"] in ("leader", "follower"), row
            assert row["member"] in self.peers.values(), row
        return len(rows) > 0

    def choose_door(self) -> None:
        holders = self.holders()
        self.door.value = next(n for n in self.peers if n not in holders)

    def move_namespace(self) -> None:
        """With its tables go half of the partitions that share their group."""
        before = self.shown()
        groups = before["partition_groups"]
        moving = [i for i, group in enumerate(groups) if group == before["group"]][::2]
        assert bool(moving) == bool(self.partitions), before
        self.ok("ns", "move", self.namespace, *(f"{self.namespace}~{i:02}" for i in moving))
        after = self.shown()
        assert after["group"] != before["group"], after
        groups = after["partition_groups"]
        assert [i for i, group in enumerate(groups) if group == after["group"]] == moving, after

    def move_replica(self) -> None:
        [leader] = eventually(self.holders, "leader")
        holders = self.holders()
        target = next(n for n in self.peers if n not in holders)
        self.ok("group", "move", self.group(), self.peers[leader], self.peers[target])
        eventually(lambda: leader not in self.holders())
        assert target in self.holders("leader", "follower")

    def calm_down(self) -> None:
        eventually(self.is_calm)
        self.choose_door()

    def events(self) -> Iterator[str]:
        self.calm_down()
        yield "the users work"
        [leader] = eventually(self.holders, "leader")
        assert leader != self.door.value
        self.kill(leader)
        yield "the leader of the group is killed"
        self.start(leader)
        eventually(self.is_calm)
        self.move_namespace()
        self.calm_down()
        yield "the namespace has moved"
        self.move_replica()
        self.calm_down()
        yield "the replica of the leader has moved"
        lost = next(n for n in self.holders() if n != HOME)
        self.kill(lost)
        shutil.rmtree(self.dir(lost))
        yield "a member is lost with its disk"
        self.ok("cluster", "remove", self.peers.pop(lost))
        self.calm_down()
        yield "other members have its replicas"
