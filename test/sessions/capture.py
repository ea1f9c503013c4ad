#!/usr/bin/env python3
"""Runs generated scripts on captured tables. A copy made from the stream must equal them.

    meson test -C build capture-oracle -v --test-args '--first 7 --count 1'

Each seed takes two entrances of oracle.py, where SQLite also judges results and counters.
Then it takes each way on which a leader runs a statement, with a table of shapes.py.
"""

import argparse
import random
import sys
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from functools import partial

from oracle import ENTRANCES, Product  # isort: skip

import by_python
import debros
from debros import dbapi
from generator import Generator, Script
from harness import run
from judge import MismatchError
from mirror import Mirror, MirrorError
from shapes import Shapes
from steps import control_of

TABLES = ("parent", "child", "tag", "log", "copy", "odd")
# Its value is so large that the leader rolls back, and runs all again on a writer thread.
LONG = "SELECT length(hex(zeroblob(2200000)))"


class Captured(Product):
    def __init__(self, stack: ExitStack) -> None:
        super().__init__(stack)
        self.pool = stack.enter_context(ThreadPoolExecutor(4))
        self.random = random.Random(0)
        super().reset([f"CREATE TABLE {name}(n)" for name in TABLES])
        for args in (("create", "changes"), ("capture", "changes", *TABLES)):
            run("stream", *args, "--node", self.folder).check_returncode()

    def reset(self, setup: list[str]) -> None:
        super().reset(setup)
        self.mirror = Mirror(self.db.execute, "changes", TABLES)

    def follow(self) -> None:
        self.mirror.follow(self.db.execute)

    def pieces(self, statements: list[str]) -> list[list[str]]:
        size = self.random.randint(2, 5)
        return [statements[at : at + size] for at in range(0, len(statements), size)]

    def send(self, statements: list[str]) -> None:
        with suppress(debros.Error), self.db.transaction() as batch:
            for sql in statements:
                batch.execute(sql)

    def by_entrance(self, name: str, script: Script) -> None:
        if isinstance(found := self.check(name, script), MismatchError):
            raise found

    def by_session(self, script: Script) -> None:
        self.reset(script.setup)
        with closing(dbapi.connect(self.folder)) as connection:
            for sql in script.statements:
                by_python.execute(connection, sql)
                self.follow()

    def by_scripts(self, script: Script) -> None:
        self.reset(script.setup)
        for piece in self.pieces(script.statements):
            self.send(piece + [LONG] * (self.random.random() < 0.3))
            self.follow()

    def by_batches(self, script: Script) -> None:
        """Requests share a transaction of SQLite. If one fails, the others may run again."""
        self.reset(script.setup)
        for piece in self.pieces(script.statements):
            list(self.pool.map(self.send, [[sql] for sql in piece * 2]))
            self.follow()

    def by_replays(self, script: Script) -> None:
        """Another write rolls the trial back, so the leader runs its statements again."""
        self.reset(script.setup)
        for piece in self.pieces([sql for sql in script.statements if not control_of(sql)]):
            with suppress(debros.Error), self.db.begin() as tx:
                for sql in piece:
                    with suppress(debros.Error):
                        tx.execute(sql)
                    if self.random.random() < 0.4:
                        self.send(["UPDATE tag SET n = n + 1"])
            self.follow()

    def ways(self, seed: int) -> dict[str, Callable[[], None]]:
        self.random.seed(seed)
        names = [ENTRANCES[(2 * seed + i) % len(ENTRANCES)] for i in range(2)]
        ways = (self.by_session, self.by_scripts, self.by_batches, self.by_replays)
        return {
            **{x: partial(self.by_entrance, x, Generator(seed).script()) for x in names},
            **{way.__name__: partial(way, Shapes(seed).script()) for way in ways},
        }


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--first", type=int, default=1)
    parser.add_argument("--count", type=int, default=1)
    args = parser.parse_args()
    tally: Counter[str] = Counter()
    failed: set[int] = set()
    with ExitStack() as stack:
        product = Captured(stack)
        for seed in range(args.first, args.first + args.count):
            for name, way in product.ways(seed).items():
                try:
                    way()
                    product.follow()
                except (MirrorError, MismatchError) as error:
                    print(f"seed {seed}, {name}: {error!s:.900}", flush=True)
                    failed.add(seed)
                tally += product.mirror.tally
    print(f"messages: {dict(tally)}\n{len(failed)} of {args.count} seeds failed")
    return 1 if failed or not tally else 0


if __name__ == "__main__":
    sys.exit(main())
