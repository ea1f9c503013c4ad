#!/usr/bin/env python3
"""Takes generated databases out of one cluster and into a new one, in each way.

    DEBROS=build/cli/debros test/backups/oracle.py [--first SEED] [--count N]

Plain SQLite runs the same statements, and each copy must equal its database. A backup with
a flipped bit or without its end must be refused, or give the same data. Broken foreign keys
must return from a backup or a dump, and must be refused in any other file.
"""

import argparse
import random
import sqlite3
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack, closing
from datetime import UTC, datetime
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / "process/harness"))

import judge  # noqa: E402
from cluster import Cluster, Namespace, RefusalError, debros  # noqa: E402
from generator import Generator  # noqa: E402

SEEDS_OF_A_CLUSTER = 4
PAGE = 4096
WAYS_IN: dict[str, Callable[[Namespace, Path], bytes]] = {
    "restore": lambda ns, file: ns.run("restore", file),
    "load": lambda ns, file: ns.run("load", file),
    "/db/load": lambda ns, file: ns.http("/db/load", file.read_bytes()),
}


class Trial:
    """One seed."""

    def __init__(self, seed: int, folder: Path, old: Cluster, new: Cluster) -> None:
        self.folder, self.old, self.new = folder, old, new
        self.random = random.Random(f"ways {seed}")
        self.made = Generator(seed).run()
        self.n_in_base = random.Random(f"base {seed}").randrange(len(self.made.statements))
        self.faults: list[str] = []
        self.plain = folder / "plain.db"
        with closing(judge.connect(self.plain)) as db:
            db.execute(f"PRAGMA page_size = {self.random.choice([512, PAGE, 65536])}")
            db.execute(f"PRAGMA auto_vacuum = {self.random.randrange(2)}")
            db.execute(f"PRAGMA journal_mode = {self.random.choice(['DELETE', 'WAL'])}")
            for sql in self.made.statements:
                db.execute(sql)
            self.found = [[list(row) for row in db.execute(sql)] for sql in self.made.searches]
        self.wanted = judge.state_of(self.plain, self.made)

    def toss(self) -> bool:
        return self.random.random() < 0.5

    def save(self, name: str, content: bytes) -> Path:
        (self.folder / name).write_bytes(content)
        return self.folder / name

    def note(self, way: str, fault: str) -> None:
        self.faults += [f"{way}: {fault}"] if fault else []

    def fault_of_file(self, file: Path) -> str:
        return judge.difference(self.wanted, judge.state_of(file, self.made))

    def fault_of(self, ns: Namespace, has_keys: bool = True) -> str:
        ns.run("backup", self.folder / "result.db", "--replace")
        if fault := self.fault_of_file(self.folder / "result.db"):
            return fault
        if self.found and ns.sql("/db/query", self.made.searches) != self.found:
            return "the node finds other rows than SQLite does in its backup"
        return "the keys differ" if has_keys and ns.keys() != self.made.keys else ""

    def bring(self, file: Path, way: str, is_tenant: bool) -> Namespace:
        ns = self.new.create(is_tenant)
        is_wrong = file == self.plain and self.made.has_broken_keys
        try:
            WAYS_IN[way](ns, file)
            fault = "it has passed" if is_wrong else self.fault_of(ns, file != self.plain)
        except RefusalError as refusal:
            fault = "" if is_wrong and "foreign key" in str(refusal).lower() else str(refusal)
        self.note(f"{file.name}, {way} by {'a tenant' if is_tenant else 'the operator'}", fault)
        return ns

    def try_backups(self, source: Namespace) -> None:
        backup = self.folder / "backup.db"
        source.run("backup", backup)
        self.note("backup", self.fault_of_file(backup))
        self.bring(backup, "restore", is_tenant=True)
        restored = self.bring(backup, "restore", is_tenant=False)
        self.bring(backup, "load", self.toss())
        self.try_damage(backup.name, self.damaged(backup.read_bytes()), [*WAYS_IN])
        copy = Namespace(self.new, self.new.new_name())
        self.new.run("ns", "copy", restored.name, copy.name)
        self.note("ns copy", self.fault_of(copy))
        copy.run("load", "-", "--table", "one more", stdin=b"a\n1\n")
        self.note("schema", "" if b"one more" in copy.run("schema") else "it lacks a table")

    def try_archive(self, source: Namespace) -> None:
        """The base has the first statements, and entries have the others."""
        time.sleep(0.002)
        what = ["--of", source.name, "--at", datetime.now(UTC).isoformat()]
        time.sleep(0.002)
        source.run("kv", "put", "too late", "")
        self.old.update_archive()
        source.run("kv", "delete", "too late")
        file = self.folder / "extracted.db"
        debros("archive", "extract", *self.old.archive, file, *what)
        self.note("archive extract", self.fault_of_file(file))
        ns = self.new.create(is_tenant=self.n_in_base % 2 == 1)
        ns.run("restore", "--from", *self.old.archive, *what)
        self.note("restore --from", self.fault_of(ns))
        debros("archive", "verify", *self.old.archive)

    def try_download(self, source: Namespace) -> None:
        """It comes last, because VACUUM may give other rowids to a table without a key."""
        form = self.random.choice(["", "?fmt=delete", "?vacuum"])
        if form == "?vacuum":
            with closing(judge.connect(self.plain)) as db:
                db.execute("VACUUM")
            self.wanted = judge.state_of(self.plain, self.made)
        whole = source.http("/db/backup" + form)
        way = self.random.choice(["/db/load", "restore"])
        self.bring(self.save("download.db", whole), way, self.toss())
        forms = self.random.sample([*self.damaged(whole).items()], 2)
        self.try_damage("download.db", dict(forms), [*WAYS_IN])

    def try_dumps(self, source: Namespace) -> None:
        text = source.run("dump") if self.toss() else source.http("/db/backup?fmt=sql")
        loaded = self.bring(self.save("dump.sql", text), "load", self.toss())
        file = self.folder / "backup.db" if self.made.has_broken_keys else self.plain
        loaded.http("/db/load?replace&no_keys", file.read_bytes())
        self.note(f"{file.name}, /db/load?replace", self.fault_of(loaded))
        self.bring(self.save("dump.sql", text), "/db/load", self.toss())
        with closing(judge.connect(self.folder / "dumped.db")) as db:
            db.executescript(text.decode())
        self.note("dump.sql, SQLite", self.fault_of_file(self.folder / "dumped.db"))
        ends = [at + 1 for at, byte in enumerate(text) if byte == ord("\n")]
        cuts = [self.random.choice(ends), self.random.randrange(self.random.choice(ends))]
        self.try_damage(
            "dump.sql", {f"cut at {n}": text[:n] for n in cuts}, ["load", "/db/load"]
        )

    def try_foreign_file(self, _: Namespace) -> None:
        for way in ("restore", self.random.choice(["load", "/db/load"])):
            self.bring(self.plain, way, self.toss())

    def damaged(self, whole: bytes) -> dict[str, bytes]:
        pick, size = self.random.randrange, len(whole)
        forms = {}
        used = [at for at in self.random.choices(range(size), k=2000) if whole[at]]
        for at in (pick(100), pick(PAGE // 2, PAGE), pick(size), *used[:2]):
            byte = whole[at] ^ 1 << pick(8)
            forms[f"byte {at} is {byte}"] = whole[:at] + bytes([byte]) + whole[at + 1 :]
        for n in (pick(0, size, PAGE), size - PAGE - pick(1, 200), pick(2 << pick(14))):
            forms[f"cut at {n}"] = whole[:n]
        return forms

    def try_damage(self, name: str, forms: dict[str, bytes], ways: list[str]) -> None:
        ns = self.new.create(self.toss())
        for damage, content in forms.items():
            way = self.random.choice(ways)
            try:
                WAYS_IN[way](ns, self.save("damaged-" + name, content))
            except RefusalError:
                if ns.sql("/db/query", ["SELECT name FROM sqlite_schema"]) == [[]]:
                    continue
                self.note(f"{name}, {damage}, {way}", "the refusal has left tables")
            else:
                self.note(f"{name}, {damage}, {way}", self.fault_of(ns))
            ns = self.new.create(self.toss())

    def run(self) -> list[str]:
        source = self.old.create(self.toss(), self.random.choice([0, 0, 0, 2]))
        for at, sql in enumerate(self.made.statements):
            if at == self.n_in_base:
                self.old.update_archive()
            source.sql("/db/execute", [sql])  # each in its own transaction, as in SQLite
        source.put(self.made.keys)
        for step in (
            self.try_backups,
            self.try_archive,
            self.try_dumps,
            self.try_foreign_file,
            self.try_download,
        ):
            try:
                step(source)
            except (RefusalError, sqlite3.Error) as error:
                self.note(step.__name__, str(error))
        return self.faults


def count_failures(seeds: range) -> int:
    failed = 0
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="debros-test-")))
        old, new = (stack.enter_context(closing(Cluster(folder / n))) for n in ("old", "new"))
        old.prepare()
        new.prepare()
        for seed in seeds:
            (folder / str(seed)).mkdir()
            try:
                faults = Trial(seed, folder / str(seed), old, new).run()
            except (RefusalError, sqlite3.Error) as error:
                faults = [f"the database cannot be made: {error}"]
            for fault in faults:
                print(f"seed {seed}: {fault!a}", flush=True)
            failed += bool(faults)
    return failed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--first", type=int, default=1)
    parser.add_argument("--count", type=int, default=1)
    args = parser.parse_args()
    seeds = range(args.first, args.first + args.count)
    failed = sum(
        count_failures(seeds[at : at + SEEDS_OF_A_CLUSTER])
        for at in range(0, len(seeds), SEEDS_OF_A_CLUSTER)
    )
    print(f"{failed} of {len(seeds)} seeds failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
