#!/usr/bin/env python3
"""How long a write waits while `ns move` takes its namespace to a new group.

    move_bench.py DEBROS [--mib 64] [--moves 3]

Three members. One writer uses the namespace that moves, and one another namespace. Each write
is a run of the program, so its time includes a start and a connection. The first move is from
group 0. The exit status is 1 if a write has failed.
"""

import argparse
import contextlib
import os
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PAGES_IN_MIB = 256


def run(*words: str | Path) -> str:
    return subprocess.run(words, check=True, capture_output=True, text=True).stdout.strip()


def start_cluster(stack: contextlib.ExitStack, program: str, folder: Path) -> None:
    for i in range(3):
        own = ("--data-dir", folder / f"n{i}")
        how = ["init"] if i == 0 else ["join", run(program, "invite", "--node", folder / "n0")]
        run(program, *how, *own)
        words = (program, "node", *own, "--log-file", folder / f"n{i}.log")
        node = stack.enter_context(subprocess.Popen(words, stdout=subprocess.PIPE))
        stack.callback(node.kill)
        assert node.stdout is not None
        node.stdout.readline()


def longest_write(program: str, node: Path, ns: str, stop: threading.Event) -> float:
    longest = 0.0
    while not stop.wait(0.02):
        began = time.perf_counter()
        run(program, "kv", "put", "k", "v", "-n", ns, "--node", node, "--timeout", "5m")
        longest = max(longest, time.perf_counter() - began)
    return longest


def plain_copy(folder: Path, mib: int) -> float:
    """Seconds to copy a file of this size, and to flush the copy."""
    (folder / "plain").write_bytes(os.urandom(1 << 20) * mib)
    began = time.perf_counter()
    with open(folder / "plain", "rb") as source, open(folder / "copy", "wb") as copy:
        while block := source.read(1 << 20):
            copy.write(block)
        copy.flush()
        os.fdatasync(copy.fileno())
    return time.perf_counter() - began


def measure(program: str, folder: Path, mib: int, moves: int) -> None:
    at = ("--node", folder / "n0")
    rows = (
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "
        f"LIMIT {mib * PAGES_IN_MIB}) SELECT randomblob(4000) FROM n"
    )
    run(program, "ns", "create", "big", *at)
    run(program, "query", "-n", "big", f"CREATE TABLE t AS {rows}", "--timeout", "10m", *at)
    print(f"a plain copy and flush of {mib} MiB: {plain_copy(folder, mib):.2f} s")
    print("move s  longest write s  in another namespace s")
    for _ in range(moves):
        stop = threading.Event()
        with ThreadPoolExecutor() as pool:
            own, other = (
                pool.submit(longest_write, program, folder / "n1", ns, stop)
                for ns in ("big", "default")
            )
            began = time.perf_counter()
            try:
                run(program, "ns", "move", "big", *at)
            finally:
                stop.set()
            took = time.perf_counter() - began
            print(f"{took:6.2f}  {own.result():15.2f}  {other.result():22.2f}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("debros", help="the program")
    parser.add_argument("--mib", type=int, default=64)
    parser.add_argument("--moves", type=int, default=3)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as name, contextlib.ExitStack() as stack:
        start_cluster(stack, options.debros, Path(name))
        measure(options.debros, Path(name), options.mib, options.moves)
    return 0


if __name__ == "__main__":
    sys.exit(main())
