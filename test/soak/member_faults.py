#!/usr/bin/env python3
"""Members join and leave while they lose their power, and no application starts again.

    member_faults.py [--first SEED] [--count N] [--faults N]

The applications use locks, watches, transactions, topics, streams and roles.
"""

import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from itertools import pairwise
from pathlib import Path

import debros
from faulty_cluster import UNAVAILABLE, Trial, User, main
from harness import run
from namespace_faults import Owner
from nodes import PATIENCE, eventually

GUESTS = 6
NOT_FOUND = 4  # an exit code


class Application(User):
    def __init__(self, trial: Trial, name: str, namespace: str) -> None:
        super().__init__(trial, name)
        self.namespace = namespace
        self.ns = self.db.namespace(namespace)
        self.far = trial.dice.choice(trial.clients).namespace(namespace)

    @contextmanager
    def may_fail(self) -> Iterator[None]:
        try:
            yield
        except debros.Error as error:
            self.note(f"{error.code} {error.reason}: {error}")
            if error.code not in UNAVAILABLE:
                raise


class Holder(Application):
    """`turns` has the number of each lock, and the time in which it was surely held."""

    def __init__(self, trial: Trial, name: str, turns: list[tuple[int, float, float]]) -> None:
        super().__init__(trial, name, "keys")
        self.turns = turns

    def step(self) -> None:
        lock = self.ns.kv.lock("turn", ttl=2, wait=10)
        with self.may_fail(), suppress(debros.LockLostError), lock as held:
            began = time.monotonic()
            time.sleep(self.dice.choice((0, 0, 0.1, 3)))
            now = time.monotonic()
            if held.left > 0:
                self.turns.append((held.number, began, now))
        time.sleep(0.05)

    def check(self, db: debros.Connection) -> None:
        for first, second in pairwise(sorted(self.turns)):
            assert first[0] < second[0] and first[2] < second[1], f"{first} and {second}"


class Watcher(Application):
    """One watch must show all that it writes."""

    def __init__(self, trial: Trial, name: str, namespace: str) -> None:
        super().__init__(trial, name, namespace)
        self.watch = trial.stack.enter_context(self.far.kv.watch(f"{name}/"))
        self.written: dict[bytes, bytes] = {}
        self.watched: dict[bytes, bytes] = {}

    def listed(self, ns: debros.Namespace) -> dict[bytes, bytes]:
        entries = self.insist(lambda: list(ns.kv.list(f"{self.name}/", values=True)))
        return {x.key: x.value for x in entries or []}

    def step(self) -> None:
        if len(self.written) > self.dice.randrange(20):
            key = self.dice.choice(list(self.written))
            self.insist(lambda: self.ns.kv.delete(key))
            del self.written[key]
        else:
            key, value = f"{self.name}/{self.steps}/key".encode(), self.dice.randbytes(4)
            self.insist(lambda: self.ns.kv.put(key, value))
            self.written[key] = value
        self.note(key.decode())

    def check(self, db: debros.Connection) -> None:
        assert self.listed(db.namespace(self.namespace)) == self.written, self.name
        while self.watched != self.written:
            try:
                key, value, _ = self.watch.receive(timeout=PATIENCE)
            except debros.ListAgainError:
                self.note("lists again")
                self.watched = self.listed(self.far)
                continue
            self.watched[key] = value
            if value is None:
                del self.watched[key]


class Teller(Application):
    """It reads, decides and writes. Each commit moves one coin from the bank to itself."""

    def __init__(self, trial: Trial, mode: str) -> None:
        super().__init__(trial, mode, "bank")
        self.ns.execute("CREATE TABLE IF NOT EXISTS account(name PRIMARY KEY, coins)")
        self.ns.execute("REPLACE INTO account VALUES ('bank', 0), (?, 0)", (mode,))

    def pay(self, tx: debros.Transaction) -> None:
        for name, change in (("bank", -1), (self.name, 1)):
            coins = tx.fetch_value("SELECT coins FROM account WHERE name = ?", (name,))
            tx.execute("UPDATE account SET coins = ? WHERE name = ?", (coins + change, name))

    def step(self) -> None:
        def has_paid() -> bool:
            with suppress(debros.ConflictError):
                self.insist(lambda: self.ns.transaction(self.pay, mode=self.name))
                return True
            return False

        eventually(has_paid)
        time.sleep(0.02)

    def check(self, db: debros.Connection) -> None:
        sql = "SELECT name, coins FROM account"
        coins = dict(map(tuple, self.insist(lambda: db.namespace("bank").execute(sql)) or []))
        assert sum(coins.values()) == 0, coins
        assert 0 <= coins[self.name] - self.steps <= self.doubts, (self.name, self.steps, coins)


class Author(Application):
    """Its messages arrive once and in order, or count as lost."""

    def __init__(self, trial: Trial, name: str) -> None:
        super().__init__(trial, name, "keys")
        self.subscription = trial.stack.enter_context(self.far.subscribe(name))
        self.sent = self.failed = self.received = self.last = 0

    def arrives(self) -> bool:
        self.sent += 1
        self.failed += 1
        with self.may_fail():
            self.ns.publish(self.name, str(self.sent))
            self.failed -= 1
            while self.last < self.sent:
                number = int(self.subscription.receive(timeout=1).payload)
                assert number > self.last, f"{self.name}: {number} after {self.last}"
                self.last, self.received = number, self.received + 1
        return self.last == self.sent

    def step(self) -> None:
        end = time.monotonic() + PATIENCE
        while not self.arrives():
            assert time.monotonic() < end, f"{self.name}: nothing after {self.last}"
        time.sleep(0.02)

    def check(self, db: debros.Connection) -> None:
        missing = self.last - self.received - self.subscription.lost
        assert missing <= self.failed, f"{self.name}: {missing} of {self.last} are missing"


class Worker(Application):
    """Each order that it appends reaches its consumer and its reader, once."""

    def __init__(self, trial: Trial, name: str) -> None:
        super().__init__(trial, name, "keys")
        self.ns.streams.create(name)
        self.ns.streams.create_consumer(name, "billing", ack_wait=2)
        self.ns.execute("CREATE TABLE invoice(n, filler)")
        self.reader = trial.stack.enter_context(self.far.streams.read(name, follow=True))

    def has_billed(self) -> bool:
        with self.may_fail(), suppress(debros.ConflictError):
            for order in self.far.streams.take(self.name, "billing", wait=1).messages:
                with self.ns.transaction() as tx:
                    tx.ack(order)
                    sql = "INSERT INTO invoice VALUES (?, zeroblob(5000))"
                    tx.execute(sql, (int(order.payload),))
            return bool(self.ns.fetch_value("SELECT max(n) FROM invoice") == self.steps)
        return False

    def step(self) -> None:
        order = str(self.steps)
        self.insist(lambda: self.ns.streams.append(self.name, order, id=order))
        assert self.reader.receive(timeout=PATIENCE).payload == order.encode(), order
        eventually(self.has_billed)

    def check(self, db: debros.Connection) -> None:
        sql = "SELECT * FROM invoice"  # it comes in parts

        def read() -> list[int]:
            return [n for n, _ in db.namespace("keys").stream(sql)]

        try:
            billed = self.insist(read)
        except debros.NotFoundError:  # the member that had the rest was removed
            billed = self.insist(read)
        assert billed == list(range(self.steps)), f"{self.steps} orders gave {billed}"


class Doorman(Application):
    """A running guest can write after each grant, and not after a revocation."""

    def __init__(self, trial: Trial, name: str) -> None:
        super().__init__(trial, name, "bank")
        self.guests = [self.invite(trial.folder / f"{name}-{i}.key") for i in range(GUESTS)]
        self.is_in = False

    def invite(self, key: Path) -> tuple[str, debros.Namespace]:
        peer = debros.new_identity(key)
        self.db.grant("keys", "reader", peer)
        guest = self.trial.connect(key, self.dice.choice(self.trial.all))
        return peer, self.trial.stack.enter_context(guest).namespace("bank")

    def step(self) -> None:
        if not self.guests:
            self.trial.ends.wait()
            return
        doubts, peer = self.doubts, self.guests[0][0]
        if self.is_in:
            self.insist(lambda: self.db.revoke("bank", peer), debros.NotFoundError)
        else:
            self.insist(lambda: self.db.grant("bank", "writer", peer))
        self.is_in = not self.is_in
        time.sleep(self.dice.choice((0, 0.3)))
        if self.doubts > doubts:  # the first attempt may still run
            self.guests, self.is_in = self.guests[1:], False

    def check(self, db: debros.Connection) -> None:
        if not self.guests:
            return
        try:
            self.insist(lambda: self.guests[0][1].kv.put(self.name, "in"))
        except debros.Error as error:
            assert error.code == "EACCES" and not self.is_in, f"{self.name}: {error}"
        else:
            assert self.is_in, f"{self.name} writes without a role"


class Turnover(Trial):
    """Each step of the operator can meet a fault."""

    def mishap(self) -> None:
        time.sleep(self.dice.choice((0, 0.3, 2)) * self.dice.random())
        self.suffer(self.dice.choice(super().faults()))

    def removes(self, n: int, *args: str) -> bool:
        done = run("cluster", "remove", *args, "--node", self.nodes.dir(n))
        print(done.stderr, end="", flush=True)
        return done.returncode in (0, NOT_FOUND)

    def join(self) -> None:
        def has_joined() -> bool:
            token = self.nodes.run(self.dice.choice(self.all), "invite").stdout.strip()
            return self.command("join", token, "--data-dir", self.nodes.dir(n))

        n = max(self.nodes.processes) + 1
        eventually(has_joined)
        self.nodes.start(n)
        self.all.append(n)
        self.mishap()

    def choose(self) -> tuple[int, str, int]:
        """A member that may stop, its id, and another member."""
        n, other = self.dice.sample(self.all, 2)
        peer = self.nodes.read(n, "peer.info").split("/")[-1]
        print(f"node{n} leaves", flush=True)
        eventually(self.command, "cluster", "can-stop", peer, "--node", self.nodes.dir(other))
        return n, peer, other

    def retire(self) -> None:
        self.join()
        n, peer, other = self.choose()
        self.removes(other, peer)
        if self.dice.random() < 0.3:
            self.removes(other, peer, "--cancel")
        self.mishap()
        eventually(self.removes, other, peer, "--wait")
        self.nodes.kill(n)
        self.all.remove(n)

    def lose(self) -> None:
        n, peer, other = self.choose()
        self.nodes.kill(n)
        self.all.remove(n)
        self.removes(other, peer)
        self.mishap()
        self.join()
        eventually(self.removes, other, peer, "--wait")

    def move(self) -> None:
        try:
            self.clients[0].move_namespaces(self.dice.choice(("keys", "bank")), timeout=0.5)
        except debros.Error as error:  # it goes on after the timeout
            assert error.code in {*UNAVAILABLE, "ELIMIT"}, error
        self.mishap()

    def faults(self) -> list[Callable[[], None]]:
        return [self.retire, self.lose, self.move if self.seed % 2 else self.mishap]


def play(stack: ExitStack, seed: int, faults: int) -> None:
    trial = Turnover(stack, seed, 3 + seed % 3)
    for name, partitions in (("keys", 0), ("bank", 0), ("wide", 2 * (seed % 2))):
        trial.clients[0].create_namespace(name, partitions=partitions)
    turns: list[tuple[int, float, float]] = []
    users = [
        *(Holder(trial, f"holder{i}", turns) for i in range(2)),
        *(Watcher(trial, f"{name}-watcher", name) for name in ("keys", "wide")),
        *(Teller(trial, mode) for mode in ("optimistic", "deferred", "immediate")),
        *(Author(trial, f"author{i}") for i in range(2)),
        *(Doorman(trial, f"doorman{i}") for i in range(2)),
        Worker(trial, "orders"),
        Owner(trial, "owner"),
    ]
    trial.run(users, faults)
    with trial.clients[0].namespace("keys").kv.lock("turn", wait=PATIENCE) as last:
        assert last.number > max(turns)[0], f"the lock {last.number} follows {max(turns)}"


if __name__ == "__main__":
    main(play)
