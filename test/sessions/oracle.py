#!/usr/bin/env python3
"""Runs generated scripts on SQLite and through each entrance, and compares what happens.

    meson test -C build sessions-oracle -v --test-args '--first 7 --count 1 --only knex'

Results, error codes and final rows must be equal, unless docs/use/connections.md lists the
refusal. A script that fails is printed, without the statements that do not matter.
"""

import argparse
import json
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path += [str(TESTS / "process/harness"), str(TESTS / "python")]

# ruff: noqa: E402
import installed  # noqa: F401  # isort: skip

import by_python
import by_shell
import debros
import scanners
import sqlalchemy as sa
from by_http import Gateway
from generator import Generator, Script
from harness import Process, run
from judge import Judge, MismatchError, verdict, without_early_errors
from plain import SCHEMA, state_of
from steps import DRIVERS, Step, control_of

ENTRANCES = (
    *("pipe", "terminal", "pep249", "pep249-manual", "sqlalchemy"),
    *("hrana", "hrana-batches", "rqlite", *DRIVERS),
)


class Product:
    """One node, and the programs that stay connected to it."""

    def __init__(self, stack: ExitStack) -> None:
        top = stack.enter_context(tempfile.TemporaryDirectory(prefix="debros-test-"))
        self.folder = folder = Path(top, "node")
        run("init", "--data-dir", folder).check_returncode()
        where = ["--listen", "/ip4/127.0.0.1/tcp/0", "--http", "127.0.0.1:0"]
        stack.callback(Process("node", "--data-dir", folder, *where).wait_ready().kill)
        command = [TESTS / "nodejs/run", TESTS / "sessions/by_node.js", folder]
        self.drivers = stack.enter_context(
            subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        )
        self.db = stack.enter_context(debros.connect(folder))
        self.gateway = gateway = Gateway(
            int((folder / "http.url").read_text().rsplit(":", 1)[1]),
            run("ns", "token", "default", "admin", "--node", folder).stdout.strip(),
        )
        engine = sa.create_engine(
            "sqlite+debros://", connect_args={"node": self.db}, poolclass=sa.NullPool
        )
        self.entrances: dict[str, Callable[[list[str]], list[Step]]] = {
            "terminal": partial(by_shell.terminal, folder),
            "pep249": partial(by_python.autocommit, folder),
            "pep249-manual": partial(by_python.manual, folder),
            "sqlalchemy": partial(by_python.sqlalchemy, engine),
            "hrana": gateway.hrana,
            "hrana-batches": gateway.hrana_batches,
            "rqlite": gateway.rqlite,
            **{name: partial(self.by_node, name) for name in DRIVERS},
        }

    def by_node(self, name: str, statements: list[str]) -> list[Step]:
        script = [{"sql": sql, "control": control_of(sql)} for sql in statements]
        print(json.dumps([name, script]), file=self.drivers.stdin, flush=True)
        assert self.drivers.stdout
        return [Step(**step) for step in json.loads(self.drivers.stdout.readline())]

    def reset(self, setup: list[str]) -> None:
        drops = [f"DROP {kind} IF EXISTS {name}" for kind, name, _ in self.db.execute(SCHEMA)]
        with self.db.transaction() as batch:
            for sql in ("PRAGMA foreign_keys = OFF", "PRAGMA user_version = 0", *drops, *setup):
                batch.execute(sql)

    def check(self, name: str, script: Script) -> Counter[str] | MismatchError:
        self.reset(script.setup)
        if name == "pipe":
            statements = without_early_errors(script.setup, script.statements)
            rows, error = by_shell.pipe(self.folder, statements)
            repeat = partial(Judge.take_output, statements=statements, rows=rows, error=error)
        else:
            repeat = partial(Judge.take_steps, steps=self.entrances[name](script.statements))
        return verdict(name, script.setup, repeat, state_of(self.db.execute))

    def check_scanners(self, names: list[str]) -> None:
        for name in names:
            found = self.check(name, scanners.script())
            assert not isinstance(found, MismatchError), f"{name}: {found}"
        queries, values = scanners.QUERIES, scanners.VALUES
        print(json.dumps(["named", queries, values]), file=self.drivers.stdin, flush=True)
        assert self.drivers.stdout
        for name, rows in {
            "node": json.loads(self.drivers.stdout.readline()),
            "python": [list(self.db.execute(sql, values)[0]) for sql in queries],
            "http": self.gateway.first_rows(queries, values),
        }.items():
            assert rows == scanners.rows_of_sqlite(), f"{name}: {rows}"

    def shrunk(self, name: str, script: Script, mismatch: MismatchError) -> str:
        """Removes statements as long as the mismatch stays of its kind."""
        for size in (8, 3, 1, 1):
            for at in reversed(range(0, len(script.statements), size)):
                rest = script.statements[:at] + script.statements[at + size :]
                found = self.check(name, Script(script.setup, rest))
                if isinstance(found, MismatchError) and found.kind == mismatch.kind:
                    script, mismatch = Script(script.setup, rest), found
        return "".join(f"    {sql};\n" for sql in script.statements) + f"    -- {mismatch}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--first", type=int, default=1)
    parser.add_argument("--count", type=int, default=1)
    parser.add_argument("--only", nargs="+", choices=ENTRANCES, default=ENTRANCES)
    parser.add_argument("--shrink", type=int, default=3, help="how many scripts are printed")
    args = parser.parse_args()
    tally: Counter[str] = Counter()
    failed: set[int] = set()
    with ExitStack() as stack:
        product = Product(stack)
        product.check_scanners(args.only)
        for seed in range(args.first, args.first + args.count):
            script = Generator(seed).script()
            for name in args.only:
                found = product.check(name, script)
                if not isinstance(found, MismatchError):
                    tally += found
                    continue
                print(f"seed {seed}, {name}: {found}", flush=True)
                if seed not in failed and len(failed) < args.shrink:
                    print(product.shrunk(name, script, found))
                failed.add(seed)
    for what, n in tally.most_common():
        print(f"{n:8} {what}")
    print(f"{len(failed)} of {args.count} seeds failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
