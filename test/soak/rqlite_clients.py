#!/usr/bin/env python3
"""Runs gorqlite, unchanged, at three nodes. It needs `go` (scripts/setup soak).

    rqlite_clients.py BUILD_ROOT

rqlite/ names its version. The first program is that of docs/use/rqlite.md.
"""

import importlib
import os
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(sys.argv.pop(1)).resolve()
SECONDS = 600  # for one command

os.environ["DEBROS"] = str(BUILD / "cli/debros")
os.environ["PATH"] = f"{ROOT}/.deps/go/bin:{os.environ['PATH']}"
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "test/gateway"))
harness, rqlite_case = map(importlib.import_module, ("harness", "rqlite_case"))

# Writes and reads until stdin ends, and then prints the number of its writes.
WRITER = """
package main

import (
    "fmt"
    "io"
    "log"
    "os"
    "sync/atomic"

    "github.com/rqlite/gorqlite"
)

func must[T any](value T, err error) T {
    if err != nil {
        log.Fatal(err)
    }
    return value
}

func main() {
    var isOver atomic.Bool
    go func() {
        io.Copy(io.Discard, os.Stdin)
        isOver.Store(true)
    }()
    peers := must(must(gorqlite.Open(os.Getenv("DB_URL"))).Peers())
    db := must(gorqlite.Open(os.Getenv("DB_URL") + "?disableClusterDiscovery=true"))
    n := 0
    for ; !isOver.Load(); n++ {
        must(db.WriteOneParameterized(gorqlite.ParameterizedStatement{
            Query: "INSERT INTO t VALUES (?)", Arguments: []any{n}}))
        must(db.Query([]string{"SELECT 1", "SELECT max(rowid) FROM t"}))
    }
    fmt.Println(len(peers), n)
}
"""


class Gorqlite(rqlite_case.RqliteCase):
    def start(self, source: str) -> "subprocess.Popen[str]":
        project = Path(self.folder, self.ns)
        shutil.copytree(ROOT / "test/soak/rqlite", project)
        (project / "main.go").write_text(source, "utf-8")
        subprocess.run(["go", "build", "-o", "main"], cwd=project, check=True, timeout=SECONDS)
        env = harness.environment(DB_URL=self.client_url(), no_proxy="*")
        program = subprocess.Popen(
            [project / "main"],
            env=env,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )
        self.addCleanup(program.kill)
        return program

    def test_the_first_program(self) -> None:
        program = self.start(rqlite_case.example("go"))
        self.assertEqual(program.communicate(timeout=SECONDS)[0], "Solaris 1961\n")

    def test_the_leader_is_killed(self) -> None:
        self.execute("CREATE TABLE t(n)")
        self.node = self.cluster.leader() % self.nodes + 1
        program = self.start(WRITER)

        def await_progress() -> None:
            wanted = len(self.rows("SELECT 1 FROM t")) + 50
            harness.until(lambda: program.poll() or len(self.rows("SELECT 1 FROM t")) > wanted)

        await_progress()
        self.kill_leader()
        await_progress()
        n_peers, n_writes = map(int, program.communicate(timeout=SECONDS)[0].split())
        self.assertEqual(n_peers, self.nodes)
        self.assertEqual(self.rows("SELECT n FROM t"), [[n] for n in range(n_writes)])


if __name__ == "__main__":
    unittest.main()
