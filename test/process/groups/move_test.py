"""`ns move` on real nodes."""
import os
import signal
import threading

from harness import ClusterCase, Process, soak
from nodes import eventually, main

FILL = ("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {}) "
        "INSERT INTO big SELECT randomblob(4000) FROM n")


class MoveCase(ClusterCase):

    def ok(self, *args: str, node: int = 1) -> str:
        done = self.cluster.run(node, *args)
        self.assertEqual(done.returncode, 0, f"{args}: {done.stderr}")
        return done.stdout


class Alone(MoveCase):
    nodes = 1

    def test_namespaces_move_with_their_keys(self) -> None:
        self.ok("ns", "create", "shop")
        self.ok("kv", "put", "k", "before")
        before = self.cluster.json(1, "kv", "get", "k")["version"]
        self.fails(self.cluster.run(1, "ns", "move", "shop", "nothing"), 4, "does not exist")
        self.fails(self.cluster.run(1, "ns", "move", "shop", "--cancel"), 5, "does not move")
        moved = self.cluster.json(1, "ns", "move", "default", "shop")
        self.assertEqual(moved["names"], "default shop")
        self.assertGreater(moved["group"], 0)
        self.assertEqual(self.cluster.json(1, "ns", "show", "shop")["group"], moved["group"])
        self.assertEqual(self.cluster.json(1, "kv", "get", "k")["version"], before)
        self.ok("kv", "put", "k", "after")
        self.assertGreater(self.cluster.json(1, "kv", "get", "k")["version"], before)

    def test_a_watch_lists_again_and_goes_on(self) -> None:
        self.ok("ns", "create", "seen")
        self.ok("kv", "put", "k", "before", "-n", "seen")
        watch = Process("kv", "watch", "--list", "-o", "json", "-n", "seen",
                        "--node", self.cluster.dir(1))
        self.addCleanup(watch.kill)
        eventually(lambda: any("before" in line for line in watch.stdout))
        self.ok("ns", "move", "seen")
        eventually(lambda: any("list-again" in line for line in watch.stdout))
        self.ok("kv", "put", "k", "after", "-n", "seen")
        eventually(lambda: any("after" in line for line in watch.stdout))

    def test_a_partition_moves(self) -> None:
        self.ok("ns", "create", "parts", "--partitions", "2")
        for i in range(8):
            self.ok("kv", "put", f"k{i}", "v", "-n", "parts")
        group = self.cluster.json(1, "ns", "move", "parts~01")["group"]
        groups = self.cluster.json(1, "ns", "show", "parts")["partition_groups"].split()
        self.assertEqual(groups[1], str(group))
        self.assertNotEqual(groups[0], str(group))
        self.assertEqual(len(self.cluster.json(1, "kv", "list", "-n", "parts")), 8)


@soak
class UnderLoad(MoveCase):

    def write(self, node: int, stop: threading.Event, acked: list[int]) -> None:
        for i in range(node, 1_000_000, 3):
            if stop.is_set():
                return
            if self.cluster.run(node, "query", f"INSERT INTO t VALUES({i})").returncode == 0:
                acked.append(i)

    def test_each_write_happens_once_and_the_source_gets_its_room_back(self) -> None:
        self.ok("query", "CREATE TABLE t(id)")
        self.ok("query", "CREATE TABLE big(pad)")
        self.ok("query", FILL.format(12000))
        stop = threading.Event()
        acked: list[int] = []
        writers = [threading.Thread(target=self.write, args=(n, stop, acked)) for n in (1, 2)]
        for writer in writers:
            writer.start()
        try:
            for _ in range(3):
                self.ok("ns", "move", "default")
            os.kill(self.cluster.pid(3), signal.SIGKILL)
            self.ok("ns", "move", "default")
            count = len(acked)
            eventually(lambda: len(acked) > count + 2, timeout=60)
        finally:
            stop.set()
            for writer in writers:
                writer.join()
        ids = [row["id"] for row in self.cluster.query(1, "SELECT id FROM t")]
        self.assertEqual(len(ids), len(set(ids)))
        self.assertLessEqual(set(acked), set(ids))
        self.assertEqual(self.cluster.query(2, "SELECT count(*) AS n FROM big"), [{"n": 12000}])
        old = os.path.join(self.cluster.dir(1), "db", "default.db")
        eventually(lambda: os.path.getsize(old) < 1 << 20, timeout=60)


if __name__ == "__main__":
    main()
