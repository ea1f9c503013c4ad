"""Real members behind masquerading routers. test/readme/homes_test.py is the short case."""

import json
import os
import threading
import time
import unittest

import routers
from harness import FolderCase, Process, run
from homes import PUBLIC, QUIC, TCP, Homes, Machines, Router
from namespaces import address
from nodes import eventually

KEEPS = [Router("a"), Router("b")]
RANDOM = [Router("a", resets=True), Router("b", keeps_ports=False)]


class Messages:
    """Member `author` publishes numbers without a pause, and `reader` subscribes."""

    def __init__(self, cluster: Homes, author: int, reader: int) -> None:
        self.cluster, self.author = cluster, author
        self.topic = f"numbers.{author}.{reader}"
        self.subscriber = cluster.spawn(reader, "pubsub subscribe", self.topic, "-o", "jsonl")
        eventually(lambda: any("subscribed" in line for line in self.subscriber.stderr))
        eventually(self.arrives, "first")
        self.published: list[str] = []
        self.ending = threading.Event()
        self.thread = threading.Thread(target=self.publish, daemon=True)
        self.thread.start()

    def events(self) -> list[dict[str, str]]:
        return [json.loads(line) for line in list(self.subscriber.stdout)]

    def arrives(self, text: str) -> bool:
        self.cluster.ok(self.author, "pubsub publish", self.topic, text)
        return any(event.get("payload") == text for event in self.events())

    def publish(self) -> None:
        for number in map(str, range(10000)):
            done = self.cluster.run(self.author, "pubsub publish", self.topic, number)
            if done.returncode == 0:
                self.published.append(number)
            if self.ending.wait(0.5):
                return

    def finish(self) -> int:
        """Each number has arrived once, or a gap is reported. Returns the gaps."""
        self.ending.set()
        self.thread.join()
        eventually(self.arrives, "last")

        def nothing_is_lost_silently() -> bool:
            arrived = [event.get("payload") for event in self.events()]
            lost = [number for number in self.published if number not in arrived]
            assert not lost or self.gaps(), f"lost without a gap: {lost}"
            return True

        eventually(nothing_is_lost_silently, timeout=60)
        arrived = [event.get("payload") for event in self.events()]
        assert all(arrived.count(number) <= 1 for number in self.published), arrived
        return self.gaps()

    def gaps(self) -> int:
        return sum(event["event"] == "gap" for event in self.events())

    def close(self) -> None:
        self.ending.set()
        self.thread.join()
        self.subscriber.kill()


class HomesCase(FolderCase):
    def build(
        self, places: list[Router | None], members: int = 0, listen: str = TCP, **env: str
    ) -> Homes:
        """The first `members` places get a member; 0: all."""
        self.machines = Machines(places)
        self.addCleanup(self.machines.close)
        folder = os.path.join(self.folder, self._testMethodName)
        self.cluster = Homes(folder, self.machines, listen, **env)
        self.addCleanup(self.end)
        self.cluster.create()
        for _ in range((members or len(places)) - 1):
            self.cluster.join()
        eventually(self.cluster.has_voters)
        return self.cluster

    def end(self) -> None:
        codes = self.cluster.stop()
        for n, process in self.cluster.processes.items():
            if any(codes) or os.environ.get("DEBROS_KEEP"):
                print(f"the log of member {n}:\n{''.join(process.stderr[-40:])}")
        self.assertFalse(any(codes), codes)

    def messages(self, author: int, reader: int) -> Messages:
        messages = Messages(self.cluster, author, reader)
        self.addCleanup(messages.close)
        return messages

    def works(self, *members: int) -> None:
        """Each member writes, reads what the last one wrote, and takes a lock."""
        cluster = self.cluster
        members = members or tuple(cluster.numbers())
        for n in members:
            eventually(cluster.writes, n)
        last = 0
        for n, reader in zip(members, members[1:] + members[:1], strict=True):
            value = os.urandom(4).hex()
            cluster.ok(n, "kv put", "key", value)
            self.assertIn(value, cluster.ok(reader, "kv get", "key"))
            say = "echo $DEBROS_LOCK_NUMBER"
            number = int(cluster.ok(n, "kv lock", "lock", "--", "sh", "-c", say))
            self.assertGreater(number, last)
            last = number

    def each_leads(self) -> None:
        both_ways = [self.messages(2, 3), self.messages(3, 2)]
        for n in (2, 3, 1):
            self.cluster.make_leader(n)
            self.works()
        self.assertEqual([messages.finish() for messages in both_ways], [0, 0])

    def warnings(self, n: int) -> list[str]:
        lines: list[str] = self.cluster.processes[n].stderr
        return [line for line in lines if " WARN " in line.upper() and "swarm" in line]


class TwoHomes(HomesCase):
    """Both have the address 192.168.1.2, so each one reaches itself at that of the other."""

    def test_each_leads_through_the_relay(self) -> None:
        cluster = self.build([PUBLIC, *RANDOM])
        self.each_leads()
        cluster.wait_route(2, 3, cluster.by_relay(1))
        self.assertEqual(self.warnings(2) + self.warnings(3), [])

    def test_homes_that_talk_directly_outlive_the_relay(self) -> None:
        cluster = self.build([PUBLIC, *KEEPS])
        self.each_leads()
        cluster.wait_route(2, 3, "tcp")
        eventually(lambda: cluster.metric(1, "debros_relay_circuits") == 0)
        messages = self.messages(2, 3)
        cluster.kill(1)
        self.works(2, 3)
        self.assertEqual(messages.finish(), 0)

    def test_recover_cannot_ask_homes(self) -> None:
        cluster = self.build([PUBLIC, *KEEPS])
        relayed = 'relay": true'
        eventually(lambda: cluster.ok(1, "cluster members", "-ojson").count(relayed) == 2)
        cluster.query(2, "SELECT 1")
        for n, reason in ((2, "answers"), (1, "through a relay")):
            cluster.processes[n].stop()
            words = ("cluster", "recover", "--data-dir", cluster.dir(n))
            self.fails(run(*words, inside=cluster.network.inside(n)), 6, reason)

    def test_one_router_answers_with_a_reset(self) -> None:
        """Without latency, a dial can come too early. Then the next round succeeds."""
        cluster = self.build([PUBLIC, Router("a", resets=True), Router("b")])
        self.works()
        eventually(lambda: time.sleep(1) or cluster.route(2, 3) == "tcp", timeout=600)

    def test_homes_with_only_quic(self) -> None:
        cluster = self.build([PUBLIC, *KEEPS], listen=QUIC)
        cluster.wait_route(2, 3, "quic")
        cluster.kill(1)
        self.works(2, 3)

    def test_routers_that_open_only_for_udp(self) -> None:
        homes = [Router(name, keeps_ports=False, keeps_udp_ports=True) for name in "ab"]
        self.build([PUBLIC, *homes], listen=f"{TCP},{QUIC}").wait_route(2, 3, "quic")

    def recovers(self, places: list[Router], route: str) -> None:
        cluster = self.build([PUBLIC, *places])
        route = route or cluster.by_relay(1)
        cluster.make_leader(2)
        cluster.wait_route(2, 3, route)
        both_ways = [self.messages(2, 3), self.messages(3, 2)]
        home = self.machines.homes["a"]
        for change in (home.forget, lambda: home.move(address(100))):
            change()
            self.works()
            for messages in both_ways:
                eventually(messages.arrives, os.urandom(4).hex())
            cluster.wait_route(2, 3, route)
        for messages in both_ways:
            messages.finish()

    def test_a_router_forgets_and_moves_under_a_circuit(self) -> None:
        self.recovers(RANDOM, "")

    def test_a_router_forgets_and_moves_under_a_direct_connection(self) -> None:
        self.recovers(KEEPS, "tcp")

    def test_a_home_restarts_at_its_port_which_no_other_node_gets(self) -> None:
        cluster = self.build([PUBLIC, *KEEPS])
        for stop in (cluster.kill, lambda n: cluster.processes[n].stop()):
            cluster.wait_route(2, 3, "tcp")
            stop(2)
            cluster.start(2)
            self.works()
        cluster.wait_route(2, 3, "tcp")
        other = cluster.dir(9)
        self.assertEqual(run("init", "--data-dir", other).returncode, 0)
        done = run("node", "--data-dir", other, "--listen", TCP, inside=self.machines.inside(2))
        self.assertIn("port 4001 on 0.0.0.0 is in use", done.stderr)

    def test_a_home_joins_and_gets_a_snapshot_while_another_home_leads(self) -> None:
        cluster = self.build(
            [PUBLIC, PUBLIC, *RANDOM], members=3, DEBROS_DATABASE_MAX_RETAINED_LOG="1MiB"
        )
        cluster.make_leader(3)
        cluster.query(3, "CREATE TABLE big(a)")
        for _ in range(72):  # more than the log keeps
            cluster.query(3, "INSERT INTO big VALUES (randomblob(1 << 20))")
        cluster.join(inviter=3)
        eventually(lambda: "received a snapshot" in cluster.said(4))
        self.works()
        self.assertEqual(cluster.cell(4, "SELECT count(*) FROM big", "--level", "none"), 72)
        self.assertIn("created a snapshot", cluster.said(3))
        cluster.wait_route(3, 4, cluster.by_relay(1), cluster.by_relay(2))


class MoreMembers(HomesCase):
    def test_two_members_in_one_home_and_a_stranger_at_the_same_address(self) -> None:
        """Member 3 has 192.168.1.3. In home b, that is a node of another cluster."""
        a, b = KEEPS
        cluster = self.build([PUBLIC, a, a, b, b], members=4)
        folder = cluster.dir(5)
        self.assertEqual(run("init", "--data-dir", folder).returncode, 0)
        words = ["node", "--data-dir", folder, "--listen", TCP]
        stranger = Process(*words, inside=self.machines.inside(5))
        self.addCleanup(stranger.kill)
        stranger.wait_ready()
        cluster.kill(4)
        cluster.start(4)
        pairs = [self.messages(3, 4), self.messages(4, 2), self.messages(2, 3)]
        self.works()
        for n, other in ((2, 3), (2, 4), (3, 4)):
            cluster.wait_route(n, other, "tcp")
        self.assertEqual([messages.finish() for messages in pairs], [0, 0, 0])
        self.assertLessEqual(len(self.warnings(4)), 2, "only until there is a circuit")

    def test_three_public_members_and_two_homes_survive_the_loss_of_a_public_one(self) -> None:
        """The homes join early, and so they vote at first."""
        cluster = self.build([PUBLIC, *RANDOM, PUBLIC, PUBLIC])
        eventually(lambda: {cluster.status(n)["role"] for n in (2, 3)} == {"standby"})
        messages = self.messages(2, 3)
        cluster.kill(1)
        self.works(2, 3, 4, 5)
        messages.finish()

    def test_a_second_relay_takes_over(self) -> None:
        """The relay loses its network, and so it closes nothing."""
        cluster = self.build([PUBLIC, PUBLIC, *RANDOM, PUBLIC])
        publics = {cluster.by_relay(n): n for n in (1, 2, 5)}
        eventually(lambda: {cluster.status(n)["role"] for n in (3, 4)} == {"standby"})
        messages = self.messages(3, 4)
        cluster.wait_route(3, 4, *publics)
        lost = publics.pop(cluster.route(3, 4))
        network = self.machines.network
        network.partition([lost], network.without([lost]))
        cluster.wait_route(3, 4, *publics)
        self.works(3, 4)
        messages.finish()


if __name__ == "__main__":
    routers.enter()
    unittest.main(verbosity=2)
