#!/usr/bin/env python3
"""What an archive in a folder costs, and how fast it gives a database back. For Linux.

    archive_bench.py DEBROS [--mib 200] [--writes 50000] [--idle 1000] [--objects 500000]

Three members. It prints each figure beside its goal. --objects adds names to the log before
the archiver starts again: a busy group has 500,000 in a month. It needs 6 times --mib of disk.
"""

import argparse
import contextlib
import hashlib
import os
import sqlite3
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from pathlib import Path

from move_bench import PAGES_IN_MIB, run

CREATORS = 4
PATIENCE_S = 1800
MB_IN_MIB = 2**20 / 1e6


def show(what: str, value: float, goal: str = "") -> None:
    print(f"{what:48}{value:12,.1f}  {goal}", flush=True)


def cpu_s(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def peak_mib(pid: int) -> float:
    return int(Path(f"/proc/{pid}/status").read_text().split("VmHWM:")[1].split()[0]) / 1024


def now() -> str:
    return datetime.now(UTC).isoformat(timespec="milliseconds")


def children_cpu_s() -> float:
    times = os.times()
    return times.children_user + times.children_system


def measure_machine(file: Path, mib: int) -> None:
    """The least that a backup needs: its bytes on the disk, and their digest."""
    block = os.urandom(2**20)
    began = time.perf_counter()
    with file.open("wb") as out:
        out.writelines([block] * mib)
        os.fsync(out.fileno())
    written = time.perf_counter()
    for _ in range(mib):
        hashlib.blake2b(block)
    show("this machine, MB/s of BLAKE2b", mib * MB_IN_MIB / (time.perf_counter() - written))
    show("this machine, MB/s of write and fsync", mib * MB_IN_MIB / (written - began))
    file.unlink()


class Bench:
    def __init__(self, stack: contextlib.ExitStack, program: str, folder: Path) -> None:
        self.program, self.folder = program, folder
        self.bucket = folder / "bucket"
        self.archive = (str(self.bucket), "--key", str(folder / "key"))
        self.members: list[subprocess.Popen[bytes]] = []
        os.environ["DEBROS_NODE"] = str(folder / "n0")
        run(program, "identity", "new", folder / "key")
        for i in range(3):
            own = ("--data-dir", folder / f"n{i}")
            run(program, *(["join", run(program, "invite")] if i else ["init"]), *own)
            more = ("--listen", "/ip4/127.0.0.1/tcp/0", "--log-file", folder / f"n{i}.log")
            node = subprocess.Popen((program, "node", *own, *more), stdout=subprocess.PIPE)
            stack.enter_context(node)
            stack.callback(node.kill)
            assert node.stdout is not None
            node.stdout.readline()
            self.members.append(node)

    def sql(self, text: str) -> None:
        run(self.program, "query", text, "--timeout", "10m")

    def create(self, ns: str) -> None:
        """With a first write: otherwise the leader makes one later."""
        run(self.program, "ns", "create", ns)
        run(self.program, "query", "-n", ns, "CREATE TABLE t(x)")

    def fill(self, mib: int) -> None:
        self.sql("CREATE TABLE t(n, b)")
        for done in range(0, mib, 100):
            self.sql(
                "INSERT INTO t WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "
                f"LIMIT {min(100, mib - done) * PAGES_IN_MIB}) "
                "SELECT 2, hex(randomblob(2000)) FROM n"
            )

    @contextlib.contextmanager
    def archiver(self, what: str, every: str) -> Iterator[None]:
        words = (self.program, "archive", "run", *self.archive, "--every", every)
        began = time.perf_counter()
        with subprocess.Popen(words, stderr=subprocess.PIPE, text=True) as process:
            try:
                assert process.stderr is not None
                while "archived up to" not in (line := process.stderr.readline()):
                    assert line, "the archiver has ended"
                    print(line, end="", file=sys.stderr)
                show(f"{what}: s until complete", time.perf_counter() - began)
                yield
                show(f"{what}: CPU s of the archiver", cpu_s(process.pid))
                show(f"{what}: MiB of the archiver", peak_mib(process.pid), "at most 128")
            finally:
                process.kill()

    def catch_up(self) -> None:
        words = (self.program, "archive", "status", *self.archive, "--until", now())
        self.sql("UPDATE t SET n = n + 1 WHERE rowid = 1")
        for _ in range(PATIENCE_S):
            if subprocess.run(words, capture_output=True, check=False).returncode == 0:
                return
            time.sleep(1)
        raise TimeoutError("the archive stays behind")

    def write(self, count: int, rows: int) -> None:
        """One at a time, so that each write is an entry."""
        script = "".join(
            f"UPDATE t SET n = n + 1 WHERE rowid = {i * 7919 % rows + 1};\n"
            for i in range(count)
        )
        words = (self.program, "sql")
        subprocess.run(words, input=script, text=True, capture_output=True, check=True)

    def members_cpu_s(self) -> float:
        return sum(cpu_s(member.pid) for member in self.members)

    def extract(self, *more: str) -> tuple[float, float, int]:
        """Seconds, CPU seconds, and a sum that each write raises by one."""
        file = self.folder / "extracted.db"
        began, before = time.perf_counter(), children_cpu_s()
        run(self.program, "archive", "extract", *self.archive, file, "--of", "default", *more)
        took, cpu = time.perf_counter() - began, children_cpu_s() - before
        with contextlib.closing(sqlite3.connect(file)) as sql:
            (total,) = sql.execute("SELECT sum(n) FROM t").fetchone()
        file.unlink()
        return took, cpu, total

    def count(self, pattern: str) -> int:
        return sum(path.is_file() for path in self.bucket.glob(pattern))

    def idle_puts(self, what: str) -> int:
        with self.archiver(what, "50ms"):
            self.catch_up()
            time.sleep(1)
            before = self.count("**/*")
            time.sleep(6)
            return self.count("**/*") - before


def measure_members(bench: Bench, rows: int, writes: int) -> str:
    """Writes before, beside and after an archiver. Returns the moment of its base."""

    def cost_s() -> float:
        before = bench.members_cpu_s()
        bench.write(writes, rows)
        return bench.members_cpu_s() - before

    bench.write(writes // 10, rows)
    first = cost_s()
    with bench.archiver("base and writes", "5s"):
        base = now()
        beside = cost_s()
        bench.catch_up()
    last = cost_s()
    before = bench.members_cpu_s()
    run(bench.program, "archive", "run", *bench.archive, "--once")
    serving = bench.members_cpu_s() - before
    alone = (first + last) / 2
    show("CPU of the members for a write, microseconds", 1e6 * alone / writes)
    show("  more beside the archiver, %", 100 * (beside / alone - 1), "at most 5")
    show("  noise between two runs without it, %", 100 * abs(first - last) / alone)
    show("  to serve the entries afterwards, %", 100 * serving / alone, "at most 5")
    return base


def measure_extract(bench: Bench, mib: int, base: str) -> None:
    measure_machine(bench.folder / "plain", mib)
    runs = [(bench.extract("--at", base), bench.extract()) for _ in range(3)]
    pages, both = min(pair[0] for pair in runs), min(pair[1] for pair in runs)
    show("extract, MB/s of pages", mib * MB_IN_MIB / pages[0], "at least 200")
    show("  MB for a CPU second", mib * MB_IN_MIB / pages[1])
    took, cpu, entries = (a - b for a, b in zip(both, pages, strict=True))
    if bench.count("pages/default/*/end-*") > 1:
        print("extract, entries/s: a page set has replaced entries; use more --mib")
    elif took < pages[0] / 10 or cpu < pages[1] / 10:
        print("extract, entries/s: too few --writes to measure it")
    else:
        show(f"extract of {entries:,} entries, entries/s", entries / took, "at least 50,000")
        show("  entries for a CPU second", entries / cpu)


def measure_cost(bench: Bench, idle: int, objects: int) -> None:
    show("PUTs in 120 idle rounds", bench.idle_puts("one namespace"))
    with ThreadPoolExecutor(CREATORS) as pool:
        list(pool.map(bench.create, (f"idle{i}" for i in range(idle))))
    show("PUTs in 120 idle rounds", bench.idle_puts(f"{idle} more namespaces"), "as many")
    sets = bench.count("pages/*/*/end-*")
    with bench.archiver("kills", "200ms"):
        bench.members[0].kill()  # The founder leads.
        bench.catch_up()
    sets = bench.count("pages/*/*/end-*") - sets
    show("page sets after a killed archiver and leader", sets, "0")
    oldest = min(p for p in bench.bucket.glob("log/*/0*") if not p.suffix)
    for i in range(objects):
        oldest.with_name(f"{oldest.name[:-8]}{i:08x}").touch()
    with bench.archiver(f"{objects} more objects", "5s"):
        pass


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("debros", help="the program")
    parser.add_argument("--mib", type=int, default=200)
    parser.add_argument("--writes", type=int, default=50000)
    parser.add_argument("--idle", type=int, default=1000)
    parser.add_argument("--objects", type=int, default=500000)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as name, contextlib.ExitStack() as stack:
        bench = Bench(stack, options.debros, Path(name))
        bench.fill(options.mib)
        base = measure_members(bench, options.mib * PAGES_IN_MIB, options.writes)
        measure_extract(bench, options.mib, base)
        measure_cost(bench, options.idle, options.objects)
    return 0


if __name__ == "__main__":
    sys.exit(main())
