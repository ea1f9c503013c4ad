"""Real members that pause or lose their power, with an archiver and with users.

No disk is damaged, so no member may need a repair. A seed gives the choices, but not their
timing. DEBROS_KEEP=1 keeps the folders.
"""

import argparse
import os
import random
import shutil
import signal
import sys
import tempfile
import threading
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import TypeVar

sys.path.append(str(Path(__file__).resolve().parents[1] / "process/harness"))

import debros
from harness import Process, run
from nodes import PATIENCE, Nodes, eventually
from power_loss import Disk

T = TypeVar("T")
PROGRESS = 30  # the most steps between two faults
UNAVAILABLE = {"EBUSY", "ENOTLEADER", "EQUORUM", "ETIMEDOUT", "EUNREACHABLE"}


class User(ABC):
    """It has a thread, and knows what the cluster must answer."""

    def __init__(self, trial: "Trial", name: str) -> None:
        self.trial, self.name = trial, name
        self.db = trial.dice.choice(trial.clients)
        self.dice = random.Random(f"{trial.seed} {name}")
        self.story = trial.folder / f"{name}.log"
        self.steps = 0
        self.doubts = 0  # attempts with an unknown outcome, which may still happen

    @abstractmethod
    def step(self) -> None: ...

    @abstractmethod
    def check(self, db: debros.Connection) -> None: ...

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
                    self.doubts += 1
                time.sleep(0.05)


class Trial:
    def __init__(self, stack: ExitStack, seed: int, members: int) -> None:
        self.stack, self.seed = stack, seed
        self.folder = Path(tempfile.mkdtemp(prefix="debros-test-"))
        print(f"seed {seed} in {self.folder}", flush=True)
        if "DEBROS_KEEP" not in os.environ:
            # A failure may never come again, so its logs stay.
            stack.push(lambda failure, *_: None if failure else shutil.rmtree(self.folder))
        self.dice = random.Random(seed)
        self.nodes = Nodes(str(self.folder), members, env=self.variables)
        self.all = list(self.nodes.numbers())
        stack.callback(self.nodes.stop)
        self.nodes.create()
        self.key = self.folder / "admin.key"  # an operator.key would end with its member
        with debros.connect(self.nodes.dir(1)) as db:
            db.grant("*", "admin", debros.new_identity(self.key))
            if seed % 4 == 3:
                db.set_namespace("*", auto_groups=True)
        self.pool = stack.enter_context(ThreadPoolExecutor(32))
        self.clients = [stack.enter_context(self.connect(self.key, n)) for n in self.all]
        self.ends = threading.Event()
        stack.callback(self.ends.set)
        self.users: Sequence[User] = []
        self.tasks: list[Future[None]] = []
        self.archive = [self.folder / "archive", "--key", self.folder / "archive.key"]
        self.command("identity", "new", self.archive[-1])
        more = ["--node", self.nodes.dir(1), "--identity", self.key, "--every", "1s"]
        self.archiver = Process("archive", "run", *self.archive, *more)
        stack.callback(self.archiver.kill)

    def connect(self, key: Path, *numbers: int) -> debros.Connection:
        addresses = [self.nodes.read(n, "peer.info").split()[0] for n in numbers]
        return debros.connect(addresses, identity=key, request_timeout=PATIENCE / 2).open()

    def disk(self, n: int) -> Disk:
        return Disk(self.nodes.dir(n), self.folder / f"journal{n}")

    def variables(self, n: int) -> dict[str, str]:
        return {
            **self.disk(n).variables(),
            "DEBROS_DATABASE_MAX_RETAINED_LOG": "1MiB",
            "DEBROS_LOGGING_OUTPUT_FILE": str(self.folder / f"node{n}.log"),
        }

    def command(self, *args: object) -> bool:
        done = run(*args)
        assert done.returncode == 0, f"{args}: {done.stdout}{done.stderr}"
        return True

    def live(self, user: User) -> None:
        while not self.ends.is_set():
            user.step()
            user.steps += 1
            if user.dice.random() < 0.5:
                user.check(user.dice.choice(self.clients))

    def steps(self) -> int:
        for task in filter(Future.done, self.tasks):
            task.result()
        return sum(user.steps for user in self.users)

    def go_on(self, most: int = PROGRESS) -> None:
        """Moves can keep all users waiting while a member is away."""
        goal, end = self.steps() + self.dice.randint(1, most), time.monotonic() + 15
        while self.steps() < goal and time.monotonic() < end:
            time.sleep(0.005)

    def cut(self, *numbers: int) -> None:
        self.nodes.kill(*numbers)
        for n in numbers:
            if self.dice.random() < 0.7:
                self.disk(n).lose_power(self.dice.choice((None, self.dice)))
            else:
                self.disk(n).forget()

    def cut_all(self) -> None:
        self.cut(*self.all)
        self.nodes.start(*self.all)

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
        self.nodes.signal(signal.SIGSTOP, n)
        self.go_on()
        time.sleep(self.dice.choice((0, 0, 3, 12)))  # others turn away from it
        self.nodes.signal(signal.SIGCONT, n)

    def restart_one(self) -> None:
        n = self.dice.choice(self.all)
        assert self.nodes.processes[n].stop() == 0, f"node{n}: {self.nodes.said(n)}"
        self.cut(n)
        self.nodes.start(n)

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
        for db in self.clients:
            for user in self.users:
                user.check(db)
        for n in self.all:
            eventually(self.command, "health", "--node", self.nodes.dir(n))
        eventually(self.command, "cluster", "verify", "--node", self.nodes.dir(self.all[0]))
        self.check_members()
        kept = [x for name in ("differed", "forked") for x in self.folder.rglob(f"{name}/*")]
        assert not kept, f"a member has replaced {kept}"
        now = f"{datetime.now(UTC):%FT%T}.999Z"
        eventually(self.command, "archive", "status", *self.archive, "--until", now)
        self.command("archive", "verify", *self.archive)

    def have_all_worked(self) -> bool:
        """The faults can be over before a user has waited for a lock a few times."""
        self.steps()  # raises the error of a user that has failed
        idle = [user.name for user in self.users if user.steps <= 5]
        assert not idle, f"{idle} made no progress"
        return True

    def faults(self) -> list[Callable[[], None]]:
        of_several = [self.cut_one, self.restart_one, self.pause_one, self.hand_over]
        return [self.cut_all, *(of_several if len(self.all) > 1 else [])]

    def suffer(self, fault: Callable[[], None]) -> None:
        self.check_members()
        print(f"{datetime.now(UTC):%T.%f} {fault.__name__}", flush=True)
        fault()

    def run(self, users: Sequence[User], faults: int) -> None:
        self.users = users
        self.tasks = [self.pool.submit(self.live, user) for user in users]
        for fault in self.dice.choices(self.faults(), k=faults):
            self.go_on()
            self.suffer(fault)
        eventually(self.have_all_worked)
        self.ends.set()
        for task in self.tasks:
            task.result()
        self.judge()
        print(f"{self.steps()} steps", flush=True)


def main(play: Callable[[ExitStack, int, int], None]) -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--first", type=int, default=0)
    parser.add_argument("--count", type=int, default=1)
    parser.add_argument("--faults", type=int, default=15)
    args = parser.parse_args()
    for seed in range(args.first, args.first + args.count):
        with ExitStack() as stack:
            play(stack, seed, args.faults)
