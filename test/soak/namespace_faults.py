#!/usr/bin/env python3
"""Namespaces are created, dropped, restored and moved, while members lose their power.

    namespace_faults.py [--first SEED] [--count N] [--faults N]

Each name has one owner, who knows what it must contain. No disk is damaged, so no member may
need a repair. A seed gives the choices, but not their timing. DEBROS_KEEP=1 keeps the folders.
"""

import argparse
import math
import os
import random
import shutil
import signal
import sqlite3
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import TypeVar

sys.path.append(str(Path(__file__).resolve().parents[1] / "process/harness"))

import debros
from harness import Process, run
from nodes import PATIENCE, Nodes, eventually
from power_loss import Disk

T = TypeVar("T")
OWNERS = 6
PROGRESS = 30  # the most steps between two faults
UNAVAILABLE = {"EBUSY", "ENOTLEADER", "EQUORUM", "ETIMEDOUT", "EUNREACHABLE"}
ROWS = "SELECT n FROM t ORDER BY n"


class InDoubtError(Exception):
    """A paused member may have begun the change, and can finish it until its timeout."""


class Owner:
    """One name through many lives. Each write is a new number, as a row and as a key."""

    def __init__(self, db: debros.Connection, folder: Path, name: str, seed: int) -> None:
        self.db, self.name, self.ns = db, name, db.namespace(name)
        self.dice = random.Random(f"{seed} {name}")
        self.file = folder / f"{name}.db"
        self.story = folder / f"{name}.log"
        self.may_move = seed % 2 == 1
        self.partitions = self.dice.choice((0, 0, 2))
        self.state = "erased"
        self.numbers: list[int] = []
        self.saved: list[int] | None = None
        self.steps = 0
        self.pause_end = 0.0

    def note(self, text: str) -> None:
        with self.story.open("a") as file:
            print(f"{datetime.now(UTC):%T.%f} {self.steps} {text}", file=file)

    def insist(self, call: Callable[[], T], *repeated: type[debros.Error]) -> T | None:
        """The errors `repeated` are right only after an attempt with an unknown outcome."""
        began = time.monotonic()
        allowed: tuple[type[debros.Error], ...] = ()
        while True:
            try:
                return call()
            except debros.Error as error:
                self.note(f"{error.code} {error.reason}: {error}")
                if isinstance(error, allowed) or error.reason == debros.Reason.RESULT_LOST:
                    return None
                if error.code not in UNAVAILABLE or time.monotonic() > began + PATIENCE:
                    raise
                if error.code == "ETIMEDOUT" or error.reason == debros.Reason.OUTCOME_UNKNOWN:
                    allowed = repeated
                if allowed and self.pause_end > began:
                    raise InDoubtError from error
                time.sleep(0.05)

    def create(self) -> None:
        self.insist(
            lambda: self.db.create_namespace(self.name, partitions=self.partitions),
            debros.ExistsError,
        )
        self.state, self.numbers = "blank", []

    def create_table(self) -> None:
        sql = "CREATE TABLE t(n INTEGER PRIMARY KEY, filler)"
        self.insist(lambda: self.ns.execute(sql), debros.SqlError)
        self.state = "used"

    def write(self) -> None:
        n, size = self.steps, self.dice.choice((10, 10, 10, 5000, 5000, 1 << 20))
        sql = "INSERT INTO t VALUES (?, randomblob(?))"
        self.insist(lambda: self.ns.execute(sql, (n, size)), debros.SqlError)
        self.insist(lambda: self.ns.kv.create(f"n/{n:09}", str(n)), debros.ExistsError)
        self.numbers.append(n)

    def drop(self) -> None:
        self.insist(lambda: self.db.drop_namespace(self.name), debros.NotFoundError)
        self.state = "dropped"

    def undrop(self) -> None:
        self.insist(lambda: self.db.undrop_namespace(self.name), debros.NotFoundError)
        self.state = "used"

    def erase(self) -> None:
        self.insist(lambda: self.db.drop_namespace(self.name, now=True), debros.NotFoundError)
        self.state = "erased"

    def back_up(self) -> None:
        self.file.unlink(missing_ok=True)
        self.insist(lambda: self.ns.backup(self.file))
        self.check_file(self.file)
        self.saved = list(self.numbers)

    def restore(self) -> None:
        if self.saved is None:
            return
        try:
            self.ns.restore(self.file)
            self.state, self.numbers = "used", list(self.saved)
        except debros.Error as error:
            self.note(f"{error.code} {error.reason}: {error}")
            if error.code not in UNAVAILABLE:
                raise
            self.erase()

    def move(self) -> None:
        if self.may_move and self.dice.random() < 0.1:
            with suppress(debros.LimitError):
                self.insist(lambda: self.db.move_namespaces(self.name))

    def check_file(self, path: Path) -> None:
        with closing(sqlite3.connect(path)) as copy:
            rows = [n for (n,) in copy.execute(ROWS)]
        assert rows == self.numbers, f"{path} has {rows}, not {self.numbers}"

    def read(self, what: Callable[[], list[int]]) -> list[int] | None:
        try:
            return self.insist(what)
        except debros.NotFoundError:
            return None

    def check(self, db: debros.Connection) -> None:
        ns = db.namespace(self.name)
        sql = ROWS if self.state == "used" else "SELECT 0 FROM sqlite_schema WHERE name = 't'"
        rows = self.read(lambda: [n for (n,) in ns.execute(sql)])
        keys = self.read(lambda: [int(x.value) for x in ns.kv.list("n/", values=True)])
        right = self.numbers if self.state in ("blank", "used") else None
        assert rows == keys == right, f"{self.name}: rows {rows}, keys {keys}, not {right}"

    def step(self) -> None:
        choices = {
            "erased": [self.create],
            "blank": [self.create_table] * 2 + [self.restore, self.erase, self.move],
            "used": [self.write] * 4 + [self.drop, self.erase, self.back_up, self.move],
            "dropped": [self.undrop, self.undrop, self.erase],
        }
        action = self.dice.choice(choices[self.state])
        self.note(action.__name__)
        try:
            action()
        except InDoubtError:
            self.name = f"{self.file.stem}-{self.steps}"
            self.ns, self.state = self.db.namespace(self.name), "erased"
        self.steps += 1


class Trial:
    def __init__(self, stack: ExitStack, seed: int) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="debros-test-"))
        print(f"seed {seed} in {self.folder}", flush=True)
        if "DEBROS_KEEP" not in os.environ:
            stack.callback(shutil.rmtree, self.folder)
        self.dice = random.Random(seed)
        self.nodes = Nodes(str(self.folder), 1 if seed % 5 == 0 else 3, env=self.variables)
        self.all = list(self.nodes.numbers())
        self.disks = {n: Disk(self.nodes.dir(n), self.folder / f"journal{n}") for n in self.all}
        stack.callback(self.nodes.stop)
        self.nodes.create()
        self.pool = stack.enter_context(ThreadPoolExecutor(OWNERS))
        self.clients = [
            stack.enter_context(debros.connect(self.nodes.dir(n), request_timeout=PATIENCE / 2))
            for n in self.all
        ]
        self.ends = threading.Event()
        stack.callback(self.ends.set)
        if seed % 4 == 3:
            self.clients[0].set_namespace("*", auto_groups=True)
        self.owners = [
            Owner(self.dice.choice(self.clients), self.folder, f"n{i}", seed)
            for i in range(OWNERS)
        ]
        self.tasks: list[Future[None]] = []
        self.archive = [self.folder / "archive", "--key", self.folder / "archive.key"]
        self.command("identity", "new", self.archive[-1])
        more = ["--node", self.nodes.dir(1), "--every", "1s"]
        self.archiver = Process("archive", "run", *self.archive, *more)
        stack.callback(self.archiver.kill)

    def variables(self, n: int) -> dict[str, str]:
        return {
            **self.disks[n].variables(),
            "DEBROS_DATABASE_MAX_RETAINED_LOG": "1MiB",
            "DEBROS_LOGGING_OUTPUT_FILE": str(self.folder / f"node{n}.log"),
        }

    def command(self, *args: object) -> bool:
        done = run(*args)
        assert done.returncode == 0, f"{args}: {done.stdout}{done.stderr}"
        return True

    def live(self, owner: Owner) -> None:
        while not self.ends.is_set():
            owner.step()
            if owner.dice.random() < 0.5:
                owner.check(owner.dice.choice(self.clients))

    def steps(self) -> int:
        for task in filter(Future.done, self.tasks):
            task.result()
        return sum(owner.steps for owner in self.owners)

    def go_on(self, most: int = PROGRESS) -> None:
        """Moves can keep all owners waiting while a member is away."""
        goal, end = self.steps() + self.dice.randint(1, most), time.monotonic() + 15
        while self.steps() < goal and time.monotonic() < end:
            time.sleep(0.005)

    def cut(self, *numbers: int) -> None:
        self.nodes.kill(*numbers)
        for n in numbers:
            if self.dice.random() < 0.7:
                self.disks[n].lose_power(self.dice.choice((None, self.dice)))
            else:
                self.disks[n].forget()

    def cut_all(self) -> None:
        self.cut(*self.all)
        self.nodes.start()

    def cut_one(self) -> None:
        n = self.dice.choice(self.all)
        self.cut(n)
        self.go_on(self.dice.choice((PROGRESS, 20 * PROGRESS)))
        self.nodes.launch(n)
        time.sleep(self.dice.random() / 2)
        self.check_members()
        self.cut(n)
        self.nodes.start(n)

    def pause_one(self) -> None:
        n = self.dice.choice(self.all)
        for owner in self.owners:
            owner.pause_end = math.inf
        self.nodes.signal(signal.SIGSTOP, n)
        self.go_on()
        self.nodes.signal(signal.SIGCONT, n)
        for owner in self.owners:
            owner.pause_end = time.monotonic()

    def hand_over(self) -> None:
        with suppress(debros.Error):
            self.clients[0].transfer_leadership()

    def check_members(self) -> None:
        for n in self.all:
            assert n in self.nodes.running(), f"node{n} has ended: {self.nodes.said(n)}"
            lines = (self.folder / f"node{n}.log").read_text().splitlines()
            errors = [line for line in lines if " ERROR " in line.upper()[:40]]
            assert not errors, f"node{n}: {errors[:3]}"
        assert self.archiver.process.poll() is None, self.archiver.stderr[-3:]

    def judge(self) -> None:
        for n, db in zip(self.all, self.clients, strict=True):
            for owner in self.owners:
                owner.check(db)
            eventually(self.command, "health", "--node", self.nodes.dir(n))
        eventually(self.command, "cluster", "verify", "--node", self.nodes.dir(1))
        self.check_members()
        kept = [x for name in ("differed", "forked") for x in self.folder.rglob(f"{name}/*")]
        assert not kept, f"a member has replaced {kept}"
        now = f"{datetime.now(UTC):%FT%T}.999Z"
        eventually(self.command, "archive", "status", *self.archive, "--until", now)
        self.command("archive", "verify", *self.archive)
        for owner in (x for x in self.owners if x.state == "used"):
            owner.file.unlink(missing_ok=True)
            self.command("archive", "extract", *self.archive, owner.file, "--of", owner.name)
            owner.check_file(owner.file)
        assert all(owner.steps > 5 for owner in self.owners), "an owner made no progress"

    def run(self, faults: int) -> None:
        self.tasks = [self.pool.submit(self.live, owner) for owner in self.owners]
        kinds = [self.cut_all]
        if len(self.all) > 1:
            kinds += [self.cut_one, self.cut_one, self.pause_one, self.hand_over]
        for fault in self.dice.choices(kinds, k=faults):
            self.go_on()
            self.check_members()
            print(f"{datetime.now(UTC):%T.%f} {fault.__name__}", flush=True)
            fault()
        self.ends.set()
        for task in self.tasks:
            task.result()
        self.judge()
        print(f"{self.steps()} steps", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--first", type=int, default=0)
    parser.add_argument("--count", type=int, default=1)
    parser.add_argument("--faults", type=int, default=15)
    args = parser.parse_args()
    for seed in range(args.first, args.first + args.count):
        with ExitStack() as stack:
            Trial(stack, seed).run(args.faults)


if __name__ == "__main__":
    main()
