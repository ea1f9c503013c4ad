"""Six real members in three zones. Each zone in turn is killed, and then frozen, while all
namespaces take writes. The test prints how long the writes have paused."""
import os
import signal
import threading
import time
from collections import Counter, defaultdict

from harness import FolderCase
from nodes import Nodes, eventually, main

ZONES = {"a": (1, 2), "b": (3, 4), "c": (5, 6)}
ZONE_OF = {f"db{n}": zone for zone, members in ZONES.items() for n in members}
NAMES = ["default"] + [f"n{i}" for i in range(6)]  # one in each group
NOW = "(julianday('now') - 2440587.5) * 86400"


class Writer(threading.Thread):
    """Inserts numbers into one namespace, through the members that stay."""

    def __init__(self, cluster: Nodes, members: list[int], ns: str, first: int) -> None:
        super().__init__(daemon=True)
        self.cluster, self.members, self.ns, self.number = cluster, members, ns, first
        self.acknowledged: list[tuple[int, float]] = []  # number, start
        self.ends = threading.Event()
        self.start()

    def run(self) -> None:
        while not self.ends.wait(0.1):
            self.number += 1
            member = self.members[self.number % len(self.members)]
            start = time.time()
            insert = f"INSERT INTO t VALUES({self.number}, {NOW})"
            if self.cluster.run(member, "query", "-n", self.ns, insert).returncode == 0:
                self.acknowledged.append((self.number, start))

    def has_used_all_since(self, moment: float) -> bool:
        return sum(start > moment for _, start in self.acknowledged) >= len(self.members)


class Zones(FolderCase):

    def setUp(self) -> None:
        self.cluster = Nodes(os.path.join(self.folder, "cluster"), 6, env=lambda n: {
            "DEBROS_NODE_NAME": f"db{n}", "DEBROS_NODE_ZONE": ZONE_OF[f"db{n}"]})
        self.addCleanup(self.cluster.stop)
        self.cluster.create()
        self.writers: list[Writer] = []

    def ok(self, *args: str) -> bool:
        done = self.cluster.run(1, *args)
        self.assertEqual(done.returncode, 0, f"{args}: {done.stdout}{done.stderr}")
        return True

    def is_spread(self, leader_zone: str) -> bool:
        time.sleep(1)
        zones = {m["id"]: m["zone"] for m in self.cluster.json(1, "cluster", "members")}
        voters, leaders = defaultdict(list), []
        for row in self.cluster.json(1, "group", "list"):
            if row["role"] in ("leader", "follower"):
                voters[row["group"]].append(zones[row["member"]])
            if row["role"] == "leader":
                leaders.append(zones[row["member"]])
        self.assertEqual([sorted(v) for v in voters.values()], [list(ZONES)] * len(NAMES))
        self.assertEqual(leaders, [leader_zone] * len(NAMES))
        return True

    def lose(self, zone: str, how: signal.Signals) -> None:
        """The worst case: the zone has all leaders."""
        eventually(self.ok, "ns", "set", "*", f"leader_zone={zone}")
        eventually(self.is_spread, zone, timeout=600)
        others = [n for n in self.cluster.numbers() if n not in ZONES[zone]]
        writers = [Writer(self.cluster, others, ns, len(self.writers) * 10**6) for ns in NAMES]
        self.writers += writers
        for writer in writers:
            self.addCleanup(writer.ends.set)
            eventually(writer.has_used_all_since, 0)
        self.cluster.signal(how, *ZONES[zone])
        lost_at = time.time()
        for writer in writers:
            eventually(writer.has_used_all_since, lost_at)
            writer.ends.set()
            writer.join()
        # Not by the end of a command: that waits a second for a frozen member to close.
        first = f"SELECT min(at) - {lost_at} AS pause FROM t WHERE at > {lost_at + 0.1}"
        pauses = [self.cluster.query(others[0], first, "-n", ns)[0]["pause"] for ns in NAMES]
        print(f"zone {zone}, {how.name}: seconds until the next write of each namespace:",
              *(f"{pause:.1f}" for pause in sorted(pauses)), flush=True)
        self.check_rows(others[0])
        self.cluster.kill(*ZONES[zone])
        self.cluster.start(*ZONES[zone])

    def check_rows(self, member: int) -> None:
        for ns in NAMES:
            rows = self.cluster.query(member, "SELECT n FROM t", "-n", ns)
            found = Counter(row["n"] for row in rows)
            numbers = {n for w in self.writers if w.ns == ns for n, _ in w.acknowledged}
            self.assertEqual((numbers - set(found), set(found.values())), (set(), {1}), ns)

    def test_any_zone_can_be_lost(self) -> None:
        self.ok("ns", "set", "*", "groups=auto")
        for ns in NAMES:
            if ns != "default":
                self.ok("ns", "create", ns)
            self.ok("query", "-n", ns, "CREATE TABLE t(n, at)")
        for command in (["cluster", "members"], ["cluster", "verify"], ["peers"]):
            names = {row["name"] for row in eventually(self.cluster.json, 1, *command)}
            self.assertEqual(names | {"db1"}, set(ZONE_OF))
        for how in (signal.SIGKILL, signal.SIGSTOP):
            for zone in ZONES:
                self.lose(zone, how)


if __name__ == "__main__":
    main()
