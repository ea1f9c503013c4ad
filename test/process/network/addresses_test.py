"""A node on 0.0.0.0 follows the addresses of its machine. It needs network namespaces."""

import tempfile
import time
import unittest
from collections.abc import Callable
from pathlib import Path

import namespaces
from harness import FolderCase, Process, run, soak

ANY = ("--listen", "/ip4/0.0.0.0/tcp/4001")
DUMP = """import http.client, sys
link = http.client.HTTPConnection("127.0.0.1", 8080)
link.request("GET", "/dump", headers={"Authorization": "Bearer " + sys.argv[1]})
print(link.getresponse().status)"""


class Addresses(FolderCase):
    def setUp(self) -> None:
        self.network = namespaces.Network(2)
        self.addCleanup(self.network.close)
        self.dirs = {n: tempfile.mkdtemp(dir=self.folder) for n in (1, 2)}
        self.at(1, "init", "--data-dir", self.dirs[1])

    def at(self, n: int, *args: str, **more: str) -> str:
        done = run(*args, inside=self.network.inside(n), DEBROS_NODE=self.dirs[n], **more)
        self.assertEqual(done.returncode, 0, done.stderr)
        return str(done.stdout.strip())

    def keep(self, n: int, *args: str) -> Process:
        process = Process(*args, inside=self.network.inside(n))
        self.addCleanup(process.kill)
        return process

    def start(self, n: int, *flags: str) -> Process:
        return self.keep(n, "node", "--data-dir", self.dirs[n], *flags).wait_ready()

    def until(self, condition: Callable[[], object]) -> None:
        end = time.monotonic() + 90
        while not condition():
            self.assertLess(time.monotonic(), end)
            time.sleep(0.1)

    def move(self, ip: str = "") -> None:
        """Machine 1 has only this address, or none."""
        inside = self.network.inside(1)
        namespaces.ip("addr", "flush", "dev", "eth0", inside=inside)
        if ip:
            namespaces.ip("addr", "add", f"{ip}/24", "dev", "eth0", inside=inside)

    def await_address(self, ip: str) -> None:
        file = Path(self.dirs[1], "peer.info")
        self.until(lambda: file.read_text("utf-8").startswith(f"/ip4/{ip}/tcp/4001/"))

    def test_a_node_that_starts_before_its_link_can_invite(self) -> None:
        self.move()
        node = self.start(1, *ANY)
        self.move("10.77.0.50")
        self.await_address("10.77.0.50")
        self.at(2, "join", self.at(1, "invite"), "--data-dir", self.dirs[2])
        node.kill()
        # Without the wildcard, it stays away from the network that came later.
        self.assertIn("/127.0.0.1/", self.start(1).stdout[0])
        self.assertFalse(Path(self.dirs[1], "start.info").exists())

    def test_a_failed_join_leaves_no_addresses(self) -> None:
        node = self.start(1)
        token = self.at(1, "invite")
        node.kill()
        joiner = self.keep(2, "node", "--data-dir", self.dirs[2], "--invite", token, *ANY)
        self.until(lambda: "listens on" in "".join(joiner.stderr))
        joiner.stop()
        self.assertFalse(Path(self.dirs[2], "peer.info").exists())

    @soak
    def test_a_link_that_ends_before_the_node_is_used_again(self) -> None:
        self.until(lambda: "state UP" in self.at(1, "link", program="ip"))
        node = self.start(1, *ANY)
        self.move()
        self.await_address("127.0.0.1")
        node.kill()
        self.move("10.77.0.1")
        self.assertIn("/10.77.0.1/", self.start(1).stdout[0])

    @soak
    def test_clients_on_its_machine_go_on(self) -> None:
        self.until(lambda: "state UP" in self.at(1, "link", program="ip"))
        node = self.start(1, *ANY, "--http", "127.0.0.1:8080")
        token = self.at(1, "ns", "token", "default", "admin")
        watch = self.keep(1, "kv", "watch", "", "--node", self.dirs[1])
        self.until(lambda: (self.at(1, "kv", "put", "a", "old"), watch.stdout)[1])
        self.move("10.77.0.50")
        self.at(1, "kv", "put", "a", "new")
        self.assertEqual(self.at(1, "-c", DUMP, token, program="python3"), "200")
        self.until(lambda: "new" in "".join(watch.stdout))
        for flags in (("--listen", "/ip4/127.0.0.1/tcp/4001"), ()):
            node.kill()
            node = self.start(1, *flags)
            self.await_address("127.0.0.1")

    @soak
    def test_other_members_learn_the_new_address(self) -> None:
        self.start(1, *ANY)
        self.await_address("10.77.0.1")
        self.at(2, "join", self.at(1, "invite"), "--data-dir", self.dirs[2])
        self.start(2, *ANY)
        self.until(lambda: "/10.77.0.2/" in self.at(1, "cluster", "members", "-o", "json"))
        self.move()
        self.await_address("127.0.0.1")
        self.move("10.77.0.50")
        file = Path(self.dirs[2], "members.info")
        self.until(lambda: "/10.77.0.50/" in file.read_text("utf-8"))
        self.at(2, "kv", "put", "a", "1")


if __name__ == "__main__":
    namespaces.enter()
    unittest.main()
