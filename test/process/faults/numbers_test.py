"""Versions and lock numbers after the loss of all machines."""

import contextlib
import json
import re
import sqlite3
import tempfile
from pathlib import Path

from harness import FolderCase, run, soak
from nodes import Nodes, main


class Numbers(FolderCase):
    def up(self, *flags: str) -> None:
        self.cluster = Nodes(
            tempfile.mkdtemp(dir=self.folder),
            2,
            env=lambda _: {"DEBROS_DATABASE_ELECTION_TIMEOUT": "300ms"},
        )
        self.addCleanup(self.cluster.stop)
        done = run("init", "--data-dir", self.cluster.dir(1), *flags)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.cluster.start(1)

    def ok(self, line: str, *more: str) -> str:
        done = run(*line.split(), *more, DEBROS_NODE=self.cluster.dir(1))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.said = done.stderr
        return done.stdout

    def number(self, ns: str) -> int:
        return int(self.ok(f"kv lock -n {ns} job -- sh -c", "echo $DEBROS_LOCK_NUMBER"))

    def back_up(self, ns: str) -> str:
        file = str(Path(self.cluster.folder, f"{ns}.db"))
        self.ok(f"backup -n {ns}", file)
        return file

    def warns(self, ns: str, file: str) -> bool:
        self.ok(f"restore -n {ns}", file)
        return "lock numbers" in self.said and "init --for-restore" in self.said

    def test_numbers_rise_through_two_disasters(self) -> None:
        self.up()
        self.ok("ns create carts --partitions 4")
        names = ("default", "carts")
        for _ in range(2):
            files = {ns: self.back_up(ns) for ns in names}
            before = {ns: self.number(ns) for ns in names}
            self.cluster.kill(1)
            self.up("--for-restore")
            for ns in names:
                self.assertFalse(self.warns(ns, files[ns]), ns)
                self.assertIn(self.number(ns), range(before[ns] + 1, 2**63))

    def test_a_member_joins_and_shows_the_exact_index(self) -> None:
        self.up("--for-restore")
        index = int(json.loads(self.ok("kv put k v -o json"))["version"][:16], 16)
        self.assertIn(index, range(2**51, 2**53))
        self.cluster.launch(2, "--invite", self.ok("invite").strip())
        self.cluster.processes[2].wait_ready()
        self.cluster.wait_applied(2, index)
        for command in ("status", "status -o json", "metrics", "metrics -o json"):
            words = re.findall(r"\b\d{16}\b", self.ok(command))
            self.assertTrue(any(0 <= int(word) - index < 100 for word in words), command)

    def test_a_restore_beside_a_namespace_that_has_moved_on_warns(self) -> None:
        self.up("--for-restore")
        self.ok("ns create shop")
        file = self.back_up("shop")
        self.assertFalse(self.warns("beside", file))
        self.ok("ns move shop")
        last = [self.number("shop") for _ in range(20)][-1]
        self.assertTrue(self.warns("lower", file))
        self.assertLess(self.number("lower"), last)

    @soak
    def test_partitions_that_leave_group_0_warn(self) -> None:
        self.up()
        self.ok("ns create carts --partitions 2")
        self.ok("ns move carts")  # only the tables
        file = self.back_up("carts")
        before = [self.number("carts") for _ in range(30)][-1]
        self.ok("ns create other --group new")
        for n in range(20):
            self.ok(f"kv put -n other k {n}")
            self.ok("query -n carts", f"CREATE TABLE t{n}(x)")
        self.ok("ns drop carts --now --yes")
        self.assertTrue(self.warns("carts", file))
        self.assertLess(self.number("carts"), before)

        Path(file).unlink()
        file = self.back_up("carts")
        before = self.number("carts")
        self.ok("ns drop carts --now --yes")
        self.assertFalse(self.warns("carts", file))
        self.assertGreater(self.number("carts"), before)

    def test_a_plain_cluster_warns_and_tells_a_watch_to_list_again(self) -> None:
        self.up()
        file = self.back_up("default")
        self.assertFalse(self.warns("beside", file))
        self.cluster.kill(1)
        self.up()
        self.ok("ns create carts --partitions 4")
        for ns in ("default", "carts"):
            self.assertTrue(self.warns(ns, file))
            ahead = f"{1000:016x}00000000"
            seen = self.ok(f"kv watch -n {ns} a/b/ --for 300ms -o jsonl --after", ahead)
            self.assertIn("list-again", seen)
        foreign = str(Path(self.folder, "foreign.db"))
        with contextlib.closing(sqlite3.connect(foreign)) as db:
            db.execute("CREATE TABLE t(x)")
        self.assertFalse(self.warns("foreign", foreign))


if __name__ == "__main__":
    main()
