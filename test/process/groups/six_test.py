"""Six real members with groups=auto and twelve namespaces. The data is spread evenly, and each
member in turn is lost with its disk."""
import glob
import os
import shutil
import threading
from collections import Counter

from harness import FolderCase, run
from nodes import Nodes, eventually, main

MEMBERS = 6
NAMES = [f"n{i}" for i in range(12)]
SIZE = 400_000  # bytes in each namespace
FILL = f"CREATE TABLE ballast AS SELECT randomblob({SIZE}) AS b"


class Writer(threading.Thread):
    """Inserts numbers into all namespaces in turn, through the members that stay."""

    def __init__(self, cluster: Nodes, members: list[int], first: int) -> None:
        super().__init__(daemon=True)
        self.cluster, self.members, self.number = cluster, members, first
        self.acknowledged: list[tuple[str, int]] = []
        self.ends = threading.Event()
        self.start()

    def run(self) -> None:
        while not self.ends.wait(0.02):
            self.number += 1
            name = NAMES[self.number % len(NAMES)]
            member = self.members[self.number % len(self.members)]
            insert = f"INSERT INTO t VALUES({self.number})"
            done = self.cluster.run(member, "query", "-n", name, "-t", "10s", insert)
            if done.returncode == 0:
                self.acknowledged.append((name, self.number))

    def reaches_all(self, since: int) -> bool:
        return {name for name, _ in self.acknowledged[since:]} == set(NAMES)


class Six(FolderCase):

    def setUp(self) -> None:
        self.cluster = Nodes(os.path.join(self.folder, "cluster"), MEMBERS)
        self.addCleanup(self.cluster.stop)
        self.cluster.create()
        self.peers = {n: self.cluster.status(n)["node_id"] for n in self.cluster.numbers()}
        self.acknowledged: list[tuple[str, int]] = []

    def ok(self, *args: str) -> str:
        done = self.cluster.run(min(self.peers), *args)
        self.assertEqual(done.returncode, 0, f"{args}: {done.stderr}")
        return done.stdout

    def has_voters(self) -> bool:
        """Each group has three voters among the members that run, and no other replica."""
        rows = self.cluster.json(min(self.peers), "group", "list")
        voters = Counter(row["group"] for row in rows if row["member"] in self.peers.values()
                         and row["role"] in ("leader", "follower"))
        self.assertEqual(voters, {row["group"]: 3 for row in rows}, rows)
        self.assertEqual({row["seat"] for row in rows if row["group"] and
                          row["member"] in self.peers.values()}, {"wanted"}, rows)
        return True

    def share(self, member: int) -> float:
        """Of all data, by the files of the member."""
        files = glob.glob(os.path.join(self.cluster.dir(member), "**", "db", "n*.db*"),
                          recursive=True)
        sizes: Counter[str] = Counter()
        for file in files:
            try:  # the same pages can be in the database and in its WAL
                database = file[:file.rindex(".db")]
                sizes[database] = max(sizes[database], min(os.path.getsize(file), SIZE))
            except FileNotFoundError:
                pass
        return sum(sizes.values()) / (SIZE * len(NAMES))

    def is_even(self) -> bool:
        shares = {member: round(self.share(member), 2) for member in self.peers}
        self.assertTrue(all(0.35 <= share <= 0.65 for share in shares.values()), shares)
        self.assertGreaterEqual(sum(shares.values()), 2.95, shares)
        return self.has_voters()

    def check_rows(self) -> None:
        for name in NAMES:
            rows = self.cluster.query(min(self.peers), "SELECT n FROM t", "-n", name)
            found = Counter(row["n"] for row in rows)
            self.assertEqual([n for ns, n in self.acknowledged if ns == name and found[n] != 1],
                             [], name)
            size = self.cluster.query(min(self.peers), "SELECT length(b) AS n FROM ballast",
                                      "-n", name)
            self.assertEqual(size, [{"n": SIZE}])

    def lose(self, member: int) -> None:
        peer = self.peers.pop(member)
        writer = Writer(self.cluster, list(self.peers), member * 10**6)
        self.addCleanup(writer.ends.set)
        eventually(writer.reaches_all, 0)
        self.cluster.kill(member)
        shutil.rmtree(self.cluster.dir(member))
        eventually(writer.reaches_all, len(writer.acknowledged) + 1)
        eventually(self.has_voters)
        writer.ends.set()
        writer.join()
        self.acknowledged += writer.acknowledged
        self.check_rows()
        self.ok("cluster", "remove", peer)

    def join(self, member: int) -> None:
        invite = run("invite", "--node", self.cluster.dir(min(self.peers))).stdout.strip()
        self.cluster.launch(member, "--invite", invite)
        self.cluster.processes[member].wait_ready()
        self.peers[member] = self.cluster.status(member)["node_id"]

    def test_the_data_is_spread_and_any_member_can_be_lost(self) -> None:
        self.ok("ns", "set", "*", "groups=auto")
        self.ok("ns", "set", "*", "replace_after=10s")
        for name in NAMES:
            self.ok("ns", "create", name)
            self.ok("query", "-n", name, "CREATE TABLE t(n)")
            self.ok("query", "-n", name, FILL)
        eventually(self.is_even)
        first = eventually(self.cluster.leads)
        for member in sorted(self.cluster.numbers(), key=lambda n: n != first):
            self.lose(member)
            self.join(MEMBERS + member)
            eventually(self.is_even)
        self.check_rows()


if __name__ == "__main__":
    main()
