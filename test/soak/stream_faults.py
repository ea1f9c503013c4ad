#!/usr/bin/env python3
"""Orders become invoices, while leaders are killed or paused, and the namespace moves.

    stream_faults.py [--rounds N]

No message may be lost or out of order, and each order must give one invoice. The invoices
are captured, and a reader follows each of the two streams.
"""

import argparse
import json
import random
import signal
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, suppress
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "process/harness"))

import debros
from nodes import PATIENCE, Nodes, eventually

NODES = (1, 2, 3)
ACK_WAIT = 1.0
BACKLOG = 60  # orders without an invoice
PROGRESS = 30  # invoices between two faults


class Shop:
    def __init__(self, stack: ExitStack) -> None:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="debros-test-"))
        self.nodes = Nodes(folder)
        stack.callback(self.nodes.stop)
        self.nodes.create()
        self.pool = stack.enter_context(ThreadPoolExecutor(8))
        self.clients = {
            n: stack.enter_context(debros.connect(self.nodes.dir(n), request_timeout=PATIENCE))
            for n in NODES
        }
        self.db = self.clients[1]
        self.closes, self.ends = threading.Event(), threading.Event()
        stack.callback(self.ends.set)
        self.tasks: list[Future[None]] = []
        self.confirmed: dict[int, list[tuple[int, bytes]]] = {n: [] for n in NODES}
        self.read: dict[str, list[tuple[int, bytes]]] = {"orders": [], "changes": []}
        self.billed: list[bytes] = []
        self.stale: list[str] = []
        self.db.execute("CREATE TABLE invoice(id INTEGER PRIMARY KEY, name, receipt)")
        for name in self.read:
            self.db.streams.create(name)
        self.db.streams.capture("changes", "invoice")
        self.db.streams.create_consumer("orders", "billing", ack_wait=ACK_WAIT, attempts=1000)

    def order(self, n: int) -> None:
        """After an error it sends the same id again."""
        mine = self.confirmed[n]
        while not self.ends.wait(0.02):
            if len(self.read["orders"]) > len(self.read["changes"]) + BACKLOG:
                continue
            with suppress(debros.Error):
                name = f"{n}/{len(mine)}"
                appended = self.clients[n].streams.append("orders", name, id=name)
                mine.append((appended.seq, name.encode()))
                if self.closes.is_set():
                    return

    def bill(self, n: int, message: debros.StreamMessage) -> None:
        db = self.clients[n]
        row = (message.payload.decode(), message.receipt)
        try:
            with db.transaction() if n == 1 else db.begin(mode="immediate") as tx:
                tx.execute("INSERT INTO invoice(name, receipt) VALUES (?, ?)", row)
                tx.ack(message)
            self.billed.append(message.payload)
        except debros.ConflictError:
            self.stale.append(message.receipt)

    def work(self, n: int) -> None:
        dice = random.Random(n)
        while not self.ends.is_set():
            with suppress(debros.Error):
                taken = self.clients[n].streams.take("orders", "billing", count=4, wait=1)
                for message in taken.messages:
                    time.sleep(2 * ACK_WAIT * (dice.random() < 0.03))
                    self.bill(n, message)

    def follow(self, n: int, stream: str) -> None:
        """One feed must last through all faults."""
        with self.clients[n].streams.read(stream, follow=True) as feed:
            for message in feed:
                self.read[stream].append((message.seq, message.payload))

    def wait(self, condition: Callable[[], bool]) -> None:
        eventually(lambda: condition() or any(x.done() and x.exception() for x in self.tasks))
        for task in filter(Future.done, self.tasks):
            task.result()

    def go_on(self) -> None:
        goal = len(self.billed) + PROGRESS
        self.wait(lambda: len(self.billed) >= goal)

    def leader(self) -> int | None:
        group = self.db.show_namespace("default").group
        peer = next((x.leader for x in self.db.groups() if x.id == group), None)
        return next(
            (n for n in NODES if peer and peer in self.nodes.read(n, "peer.info")), None
        )

    def kill_leader(self) -> None:
        n = eventually(self.leader)
        self.nodes.kill(n)
        self.go_on()
        self.nodes.start(n)

    def pause_leader(self) -> None:
        n = eventually(self.leader)
        self.nodes.signal(signal.SIGSTOP, n)
        self.go_on()
        self.nodes.signal(signal.SIGCONT, n)

    def move(self) -> None:
        self.db.move_namespaces("default")

    def kill_all(self) -> None:
        self.nodes.kill()
        self.nodes.start()

    def judge(self) -> None:
        orders = sorted(pair for mine in self.confirmed.values() for pair in mine)
        self.wait(lambda: all(len(read) >= len(orders) for read in self.read.values()))
        invoices = self.db.execute("SELECT id, name, receipt FROM invoice ORDER BY id")
        rows = [dict(zip(("id", "name", "receipt"), row, strict=True)) for row in invoices]
        changes = [json.loads(payload)["after"] for _, payload in self.read["changes"]]
        assert all(mine == sorted(mine) for mine in self.confirmed.values()), "out of order"
        assert self.read["orders"] == orders, "the reader has other orders"
        names = sorted(row["name"].encode() for row in rows)
        assert names == sorted(name for _, name in orders), "not one invoice for each order"
        assert len(set(self.billed)) == len(self.billed), "an order was confirmed twice"
        assert not {row["receipt"] for row in rows} & {*self.stale}, "a refusal has committed"
        assert changes == rows, "the row changes differ from the table"
        assert self.stale, "no worker was late"
        print(f"{len(orders)} orders, as many invoices, {len(self.stale)} refused commits")

    def run(self, rounds: int) -> None:
        buyers = [self.pool.submit(self.order, n) for n in NODES]
        self.tasks += buyers + [self.pool.submit(self.work, n) for n in NODES]
        self.tasks += [self.pool.submit(self.follow, *x) for x in enumerate(self.read, 2)]
        faults = [self.kill_leader, self.pause_leader, self.move, self.kill_all]
        for fault in faults * rounds:
            self.go_on()
            print(fault.__name__, flush=True)
            fault()
        self.closes.set()
        self.wait(lambda: all(map(Future.done, buyers)))
        self.judge()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=12)
    args = parser.parse_args()
    with ExitStack() as stack:
        Shop(stack).run(args.rounds)


if __name__ == "__main__":
    main()
