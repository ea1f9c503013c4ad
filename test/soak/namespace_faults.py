#!/usr/bin/env python3
"""Namespaces are created, dropped, restored and moved, while members lose their power.

    namespace_faults.py [--first SEED] [--count N] [--faults N]

Each name has one owner, who knows what it must contain.
"""

import sqlite3
from collections.abc import Callable
from contextlib import ExitStack, closing, suppress
from pathlib import Path

import debros
from faulty_cluster import UNAVAILABLE, Trial, User, main

OWNERS = 6
ROWS = "SELECT n FROM t ORDER BY n"


class Owner(User):
    """One name through many lives. Each write is a new number, as a row and as a key."""

    def __init__(self, trial: Trial, name: str) -> None:
        super().__init__(trial, name)
        self.ns = self.db.namespace(name)
        self.file = trial.folder / f"{name}.db"
        self.may_move = trial.seed % 2 == 1
        self.partitions = self.dice.choice((0, 0, 2))
        self.state = "erased"
        self.numbers: list[int] = []
        self.saved: list[int] | None = None

    def create(self) -> None:
        doubts = self.doubts
        self.insist(
            lambda: self.db.create_namespace(self.name, partitions=self.partitions),
            debros.ExistsError,
        )
        if self.doubts == doubts:
            self.state, self.numbers = "blank", []
        else:  # the first attempt can still take the name, whenever that is free
            self.name = f"{self.file.stem}-{self.steps}"
            self.ns = self.db.namespace(self.name)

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
        action()


def play(stack: ExitStack, seed: int, faults: int) -> None:
    trial = Trial(stack, seed, 1 if seed % 5 == 0 else 3)
    owners = [Owner(trial, f"n{i}") for i in range(OWNERS)]
    trial.run(owners, faults)
    for owner in (x for x in owners if x.state == "used"):
        owner.file.unlink(missing_ok=True)
        trial.command("archive", "extract", *trial.archive, owner.file, "--of", owner.name)
        owner.check_file(owner.file)


if __name__ == "__main__":
    main(play)
