"""Nodes that listen on QUIC: a cluster without TCP, the ports of a node, and garbage."""

import os
import random
import socket
import time
import unittest
from collections.abc import Callable
from pathlib import Path

from harness import BRIEF, START_TIMEOUT, FolderCase, Members, Process, run, soak

QUIC = "/ip4/127.0.0.1/udp/0/quic-v1"
TCP = "/ip4/127.0.0.1/tcp/0"


def eventually(holds: Callable[[], object]) -> None:
    end = time.monotonic() + START_TIMEOUT
    while not holds():
        if time.monotonic() > end:
            raise AssertionError(f"the condition is still false after {START_TIMEOUT} s")
        time.sleep(0.02)


def port_of(addr: str) -> int:
    return int(addr.split("/")[4])


def udp_sockets(node: Process) -> int:
    folder = Path(f"/proc/{node.process.pid}")
    tables = [(folder / "net" / name).read_text() for name in ("udp", "udp6")]
    inodes = {
        f"socket:[{row.split()[9]}]" for table in tables for row in table.splitlines()[1:]
    }
    return sum(
        os.path.basename(os.path.realpath(fd)) in inodes for fd in (folder / "fd").iterdir()
    )


class Quic(FolderCase):
    def setUp(self) -> None:
        self.members = Members(os.path.join(self.folder, self.id()), 3)

    def start(self, n: int, *listen: str, options: tuple[str, ...] = ()) -> Process:
        """Node 1 begins the cluster, and the others join it."""
        folder = self.members.dir(n)
        if not os.path.exists(folder) and n == 1:
            self.assertEqual(run("init", "--data-dir", folder).returncode, 0)
        elif not os.path.exists(folder):
            options += ("--invite", self.members.run(1, "invite").stdout.strip())
        flags = [word for addr in listen for word in ("--listen", addr)]
        node = Process("node", "--data-dir", folder, *flags, *options)
        self.addCleanup(node.kill)
        return node.wait_ready()

    def addrs(self, n: int) -> list[str]:
        return self.members.read(n, "peer.info").split()

    def write(self, n: int, sql: str) -> None:
        done = self.members.run(n, "query", sql)
        self.assertEqual(done.returncode, 0, done.stderr)

    def await_voters(self) -> None:
        def voters() -> list[object]:
            rows = self.members.json(1, "cluster", "members")
            return [row for row in rows if row["role"] in ("leader", "follower")]

        eventually(lambda: len(voters()) == 3)

    def test_a_cluster_without_tcp_writes_and_fails_over(self) -> None:
        nodes = [self.start(1, QUIC), self.start(2, QUIC), self.start(3, QUIC)]
        self.await_voters()
        eventually(lambda: udp_sockets(nodes[2]) == 1)  # it dials from its port
        self.write(2, "CREATE TABLE t AS SELECT randomblob(1000000) AS b")
        leader = self.members.leader()
        nodes[leader - 1].kill()
        other = leader % 3 + 1
        self.write(other, "INSERT INTO t VALUES (1)")
        self.start(leader)
        self.members.wait_applied(leader, self.members.status(other)["applied_index"])
        self.assertEqual(self.members.cell(leader, "SELECT sum(length(b)) FROM t"), 1000001)

    @soak
    def test_a_snapshot_and_messages_reach_members_with_other_transports(self) -> None:
        small_log = ("--set", "database.max_retained_log=1MiB")
        self.start(1, QUIC, options=small_log)
        self.write(1, "CREATE TABLE t(b)")
        for _ in range(12):
            self.write(1, "INSERT INTO t VALUES (randomblob(8000000))")
        late = self.start(2, "/ip6/::1/udp/0/quic-v1")
        self.start(3, TCP)
        self.await_voters()
        self.members.wait_applied(2, self.members.status(1)["applied_index"])
        self.assertIn("snapshot", "".join(late.stderr))
        feed = Process("pubsub", "subscribe", "news", "--node", self.members.dir(2))
        self.addCleanup(feed.kill)
        eventually(lambda: "subscribed" in "".join(feed.stderr))
        for n in (1, 3):
            eventually(
                lambda n=n: (
                    self.members.run(n, "pubsub", "publish", "news", f"from {n}")  # type: ignore[misc]
                    and f"from {n}" in "".join(feed.stdout)
                )
            )

    @soak
    def test_a_circuit_runs_over_quic(self) -> None:
        self.start(1, QUIC)
        for n in (2, 3):  # nothing answers at the addresses that they tell others
            silent = socket.socket(type=socket.SOCK_DGRAM)
            self.addCleanup(silent.close)
            silent.bind(("127.0.0.1", 0))
            addr = QUIC.replace("/0/", f"/{silent.getsockname()[1]}/")
            self.start(n, QUIC, options=("--advertise", addr))
        self.await_voters()
        second = self.members.status(2)["node_id"]
        eventually(lambda: self.members.run(1, "cluster", "transfer", second).returncode == 0)
        self.write(2, "CREATE TABLE t AS SELECT randomblob(5000000) AS b")
        self.members.wait_applied(3, self.members.status(2)["applied_index"])
        self.assertEqual(self.members.status(3)["leader"], second)

    def test_the_ports_of_a_node(self) -> None:
        both = ("/ip4/127.0.0.1/udp/0/quic", TCP)
        node = self.start(1, TCP)
        self.assertEqual(udp_sockets(node), 0)
        node.stop()
        node = self.start(1, *both)
        tcp, quic = self.addrs(1)
        self.assertIn("/tcp/", tcp)
        by_name = quic.replace("/ip4/127.0.0.1", "/dns4/localhost").replace("quic-v1", "quic")
        self.assertEqual(run("ping", by_name).returncode, 0)
        node.stop()
        self.fails(run("ping", quic), 5, "connection refused")
        node = self.start(1, *both)
        self.assertEqual(self.addrs(1), [tcp, quic])
        node.stop()
        with socket.socket(type=socket.SOCK_DGRAM) as other:
            other.bind(("127.0.0.1", port_of(quic)))
            node = self.start(1, *both)
            self.assertEqual(self.addrs(1)[0], tcp)
            self.assertNotEqual(port_of(self.addrs(1)[1]), port_of(quic))
            node.stop()
            taken = quic.split("/p2p/")[0]
            node = self.start(1, taken, TCP)
            self.assertEqual(self.addrs(1), [tcp])
            node.stop()
            self.assertIn(f"{taken} is skipped: UDP port", "".join(node.stderr))
            done = run("node", "--data-dir", self.members.dir(1), "--listen", taken)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("is in use by another program", done.stderr)

    def record_a_ping(self, addr: str) -> list[bytes]:
        """What a client sends, on its way through a proxy."""
        sent = []
        node, client = ("127.0.0.1", port_of(addr)), None
        with socket.socket(type=socket.SOCK_DGRAM) as proxy:
            proxy.bind(("127.0.0.1", 0))
            proxy.settimeout(0.02)
            ping = Process("ping", addr.replace(f"/{node[1]}/", f"/{proxy.getsockname()[1]}/"))
            self.addCleanup(ping.kill)
            while ping.process.poll() is None:
                try:
                    data, sender = proxy.recvfrom(65536)
                except TimeoutError:
                    continue
                if sender != node:
                    client = sender
                    sent.append(data)
                proxy.sendto(data, client if sender == node and client else node)
        self.assertEqual(ping.process.returncode, 0, ping.stderr)
        return sent

    def test_garbage_does_no_harm(self) -> None:
        node = self.start(1, QUIC)
        [addr] = self.addrs(1)
        real = self.record_a_ping(addr)
        dice = random.Random(1)
        n_sent = n_answered = 0
        with socket.socket(type=socket.SOCK_DGRAM) as sender:
            sender.connect(("127.0.0.1", port_of(addr)))
            for i in range(2000 if BRIEF else 200000):
                data = bytearray(dice.choice(real))
                for _ in range(1 + i % 3):
                    data[dice.randrange(min(len(data), 40 if i % 2 else 2000))] ^= 1 << i % 8
                if i % 5 == 0:
                    data = data[: dice.randrange(len(data))] + dice.randbytes(i % 1500)
                n_sent += sender.send(dice.randbytes(i % 1500) if i % 7 == 0 else data)
                try:
                    while True:
                        n_answered += len(sender.recv(65536, socket.MSG_DONTWAIT))
                except BlockingIOError:
                    time.sleep(0.002 if i % 50 == 0 else 0)
        self.assertLess(n_answered, n_sent)
        self.assertEqual(self.members.cell(1, "SELECT 7"), 7)
        self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    unittest.main()
