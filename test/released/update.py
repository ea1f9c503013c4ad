#!/usr/bin/env python3
"""Builds released versions from the history. A real cluster of each is updated under load, one
member after the other, as docs/operate/upgrade.md says. Clients of that version and of today
write and read meanwhile.

    update.py BUILD_FOLDER [UNITTEST ARGUMENT]...

If DEBROS_RELEASED names a folder, nothing is built: each version is in its COMMIT/build.
"""

import itertools
import os
import pathlib
import subprocess
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(sys.argv[1] if sys.argv[1:] else sys.exit(__doc__)).resolve()
os.environ["DEBROS"] = str(BUILD / "cli/debros")
os.environ["DEBROS_LOAD"] = str(BUILD / "test/process/load")
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "test/process"))
import harness  # noqa: E402
from nodes import Load, Nodes, NodesCase, eventually  # noqa: E402

NAMESPACES = 20
WRITES_BETWEEN_STEPS = 300
PREBUILT = os.environ.get("DEBROS_RELEASED")


def build(commit):
    """Returns the build folder of that commit."""
    if PREBUILT:
        return pathlib.Path(PREBUILT, commit, "build").resolve()
    tree = BUILD / "released" / commit
    if not (tree / "meson.build").exists():
        tree.mkdir(parents=True, exist_ok=True)
        archive = subprocess.check_output(["git", "-C", ROOT, "archive", commit])
        subprocess.run(["tar", "-x", "-C", tree], input=archive, check=True)
    options = ["-Doptimization=1", "-Dcpp_args=-O0", "-Ddebug=false", "--wrap-mode=nodownload"]
    targets = ["cli/debros", "test/process/load"]
    command = [tree / "scripts/build", "build", *options, "--", "--quiet", *targets]
    subprocess.run(command, check=True)
    return tree / "build"


class Updating(Nodes):
    """The members in `updated` run today's program, the others run `old`."""

    old = None

    def __init__(self, folder, nodes, *_):
        super().__init__(folder, nodes, env=self.program_of)
        self.updated = set()

    def program_of(self, n):
        return {"program": harness.DEBROS if n in self.updated else self.old}

    def is_healthy(self, n):
        return self.run(n, "health").stdout.startswith("healthy")

    def update(self, n):
        assert self.processes[n].stop() == 0, self.said(n)
        self.updated.add(n)
        self.start(n)
        eventually(self.is_healthy, n)


class Update:
    commit = None
    kind = Updating
    leader_first = True

    @classmethod
    def setUpClass(cls):
        cls.old = build(cls.commit)
        Updating.old = cls.old / "cli/debros"
        super().setUpClass()

    def old_program(self, n, *args):
        done = self.cluster.run(n, *args, program=Updating.old)
        self.assertEqual(done.returncode, 0, f"{args}: {done.stderr}")
        return done.stdout

    def after_step(self, n: int) -> None:
        """Member n has just been updated."""

    def test_nothing_is_lost(self):
        cluster = self.cluster
        for i in range(NAMESPACES):
            self.old_program(1, "ns", "create", f"app{i}")
            self.old_program(1, "query", "-n", f"app{i}", f"CREATE TABLE t AS SELECT {i} AS x")
        loads = [Load(cluster, binary=self.old / "test/process/load"), Load(cluster)]
        for load in loads:
            self.addCleanup(load.kill)
            load.more(WRITES_BETWEEN_STEPS)
        leader = eventually(cluster.leads)
        for n in sorted(cluster.numbers(), key=lambda n: (n == leader) != self.leader_first):
            cluster.update(n)
            self.after_step(n)
            for load in loads:
                load.more(WRITES_BETWEEN_STEPS)
            self.old_program(n, "kv", "add", "updates", "1")
        total = str(cluster.nodes)
        for load in loads:
            writes, _ = self.check(load)
            ends = sorted(write.ended for write in writes if write.status == 0)
            pause = max(b - a for a, b in itertools.pairwise(ends))
            print(f"{len(ends)} of {len(writes)} writes, longest pause {pause // 1000} ms")
        for n in cluster.numbers():
            self.assertEqual(self.old_program(n, "kv", "get", "--raw", "updates"), total)
            for i in range(NAMESPACES):
                rows = cluster.query(n, "SELECT x FROM t", "--level", "none", "-n", f"app{i}")
                self.assertEqual(rows, [{"x": i}])
            self.assertNotRegex(cluster.said(n), "differs from the leader|damaged")
            eventually(cluster.is_healthy, n)
        self.assertEqual(cluster.run(1, "ns", "create", "own", "--group", "new").returncode, 0)
        for n in cluster.numbers():
            self.old_program(n, "kv", "add", "n", "1", "-n", "own")
        self.assertEqual(self.old_program(1, "kv", "get", "--raw", "n", "-n", "own"), total)


class From04LeaderFirst(Update, NodesCase):
    commit = "99f47bbb"


class From04LeaderLast(From04LeaderFirst):
    leader_first = False


class From07LeaderFirst(Update, NodesCase):
    commit = "81fe4cad"


class From07LeaderLast(From07LeaderFirst):
    leader_first = False


class From08LeaderFirst(Update, NodesCase):
    commit = "9b92973d"


class From08LeaderLast(From08LeaderFirst):
    leader_first = False


class From09LeaderFirst(Update, NodesCase):
    """With groups=auto and partitions. Each member lacks a replica of some groups."""

    commit = "e365c27a"
    nodes = 4
    keys = tuple(f"users/{i}/visits" for i in range(8))

    def after_step(self, n: int) -> None:
        """Both versions use the partitions. One of them moves, and then the load's rows."""
        for key in self.keys:
            self.old_program(n, "kv", "add", key, "1", "-n", "sessions")
            self.cluster.json(n % self.nodes + 1, "kv", "add", key, "1", "-n", "sessions")
        moved = {1: "sessions~01", 2: "default"}.get(len(self.cluster.updated))
        if moved is not None:
            self.old_program(n, "ns", "move", moved)
        for other in self.cluster.numbers():
            eventually(self.cluster.is_healthy, other)

    def test_nothing_is_lost(self) -> None:
        self.old_program(1, "ns", "set", "*", "groups=auto")
        self.old_program(1, "ns", "create", "sessions", "--partitions", "8")
        self.old_program(1, "ns", "move", "default")
        for n in self.cluster.numbers():
            eventually(self.cluster.is_healthy, n)
        super().test_nothing_is_lost()
        rows = self.cluster.json(1, "kv", "get", "-n", "sessions", *self.keys)
        self.assertEqual([row["value"] for row in rows], [str(2 * self.nodes)] * len(self.keys))


class From09LeaderLast(From09LeaderFirst):
    leader_first = False


class From091LeaderFirst(From09LeaderFirst):
    commit = "b3773bee"


class From091LeaderLast(From091LeaderFirst):
    leader_first = False


def main() -> None:
    """Runs the tests of the script that was started."""
    if not PREBUILT:
        subprocess.run([ROOT / "scripts/setup", "released"], check=True)
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2)


if __name__ == "__main__":
    main()
