"""`debros archive run` with a real node: two archivers, the life of a namespace, refusals."""

# The harness has no types.
# mypy: allow-untyped-calls, no-warn-return-any
import contextlib
import json
import os
import re
import shutil
import sqlite3
import time
import unittest
from datetime import UTC, datetime
from itertools import product
from pathlib import Path
from subprocess import CompletedProcess

from harness import FolderCase, Process, run, soak
from nodes import eventually


def now() -> str:
    moment = datetime.now(UTC).isoformat(timespec="milliseconds")
    time.sleep(0.003)
    return moment


class Run(FolderCase):
    folder: str
    data: str
    key: str

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.data, cls.key = f"{cls.folder}/node", f"{cls.folder}/archive.key"
        run("init", "--data-dir", cls.data)
        run("identity", "new", cls.key)
        node = Process("node", "--data-dir", cls.data, "--listen", "/ip4/127.0.0.1/tcp/0")
        cls.addClassCleanup(node.kill)
        node.wait_ready()

    def setUp(self) -> None:
        self.bucket = Path(self.folder, self.id())
        self.archive = (str(self.bucket), "--key", self.key)

    def must(self, *words: str) -> None:
        done = run(*words, DEBROS_NODE=self.data)
        self.assertEqual(done.returncode, 0, done.stderr)

    def once(self, *words: str) -> CompletedProcess[str]:
        return run("archive", "run", "--once", "--node", self.data, *words)

    def start(self, text: str = "archived up to") -> Process:
        process = Process("archive", "run", *self.archive, "--every=20ms", "--node", self.data)
        self.addCleanup(process.kill)
        eventually(lambda: text in "".join(process.stderr))
        return process

    def value(self, ns: str, moment: str) -> object:
        file = Path(self.folder, "copy.db")
        file.unlink(missing_ok=True)
        self.must("archive", "extract", *self.archive, str(file), "--of", ns, "--at", moment)
        with contextlib.closing(sqlite3.connect(file)) as db:
            return db.execute("SELECT x FROM t").fetchone()[0]

    def test_the_second_archiver_takes_over_without_a_page_set(self) -> None:
        first = self.start()
        second = self.start("another archiver")
        self.fails(self.once(*self.archive), 5, "another archiver")
        sets = set(self.bucket.glob("pages/*/*"))
        first.kill()
        self.must("query", "CREATE TABLE t AS SELECT 7 AS x")
        moment = now()
        eventually(lambda: self.value("default", moment) == 7)
        self.assertEqual(set(self.bucket.glob("pages/*/*")), sets)
        self.assertEqual(second.stop(), 0)

    def test_a_second_url_gets_a_warning(self) -> None:
        self.must("archive", "run", "--once", *self.archive)
        self.must("ns", "set", "*", "archived_until=1000")
        self.assertNotIn("warning", self.once(*self.archive).stderr)
        self.assertIn("URL is wrong", self.once(f"{self.bucket}-2", "--key", self.key).stderr)
        self.must("ns", "set", "*", "archived_until=")
        self.assertNotIn("warning", self.once(f"{self.bucket}-3", "--key", self.key).stderr)

    def test_root_is_warned_in_the_folder_of_another_user(self) -> None:
        if os.geteuid() != 0:
            self.skipTest("it needs root")
        self.assertNotIn("root writes", self.once(*self.archive).stderr)
        for owner, group, mode in (4711, 0, 0o700), (0, 4711, 0o2770):
            os.chown(self.bucket, owner, group)
            self.bucket.chmod(mode)
            self.must("kv", "put", "owner", str(owner))
            self.assertIn("root writes", self.once(*self.archive).stderr)

    @soak
    def test_both_ends_of_a_second_url_are_told(self) -> None:
        self.addCleanup(self.must, "ns", "set", "*", "archived_until=")
        first = self.start()
        self.archive = (f"{self.bucket}-2", "--key", self.key)
        second = self.start("This one gets nothing")
        first.stop()
        eventually(lambda: "it ends now" in "".join(second.stderr))

    @soak
    def test_an_archive_that_is_not_whole_degrades_health_and_keeps_its_last_time(self) -> None:
        def health() -> str:
            return run("health", "-o", "json", DEBROS_NODE=self.data).stdout

        self.must("archive", "run", "--once", *self.archive)
        self.must("ns", "create", "stuck")
        self.addCleanup(self.must, "ns", "drop", "stuck", "--now", "--yes")
        self.addCleanup(self.must, "ns", "set", "*", "archived_until=")
        for part in "log", "pages":
            shutil.rmtree(self.bucket / part)
        (self.bucket / "pages").mkdir()
        (self.bucket / "pages/stuck").touch()
        self.must("ns", "set", "*", "archived_until=")
        self.start("stuck")
        eventually(lambda: "all namespaces yet" in health())
        self.assertEqual(json.loads(health())["checks"]["archive"]["value"], 0)
        self.must("ns", "set", "*", "archived_until=1000")
        time.sleep(2.5)  # The next note is due.
        self.assertIn("may lack the last", health())

    def test_a_name_moves_is_erased_and_comes_again_between_two_runs(self) -> None:
        moments = []
        for life in range(2):
            self.must("ns", "create", "shop")
            self.must("query", "-n", "shop", f"CREATE TABLE t AS SELECT {2 * life} AS x")
            self.must("archive", "run", "--once", *self.archive)
            self.must("ns", "move", "shop")
            moments.append(now())
            self.must("query", "-n", "shop", "UPDATE t SET x = x + 1")
            moments.append(now())
            self.must("archive", "run", "--once", *self.archive)
            self.must("ns", "drop", "shop", "--now", "--yes")
        self.must("archive", "run", "--once", *self.archive)
        self.assertEqual([self.value("shop", moment) for moment in moments], [0, 1, 2, 3])
        done = run("archive", "extract", *self.archive, f"{self.folder}/new.db", "--of", "shop")
        self.assertIn("has begun again", done.stderr)
        self.assertEqual(self.value("shop", done.stderr.split("--at ")[1].split()[0]), 1)
        self.must("archive", "verify", *self.archive)

    def test_a_restore_tells_of_a_group_that_no_archiver_has_seen(self) -> None:
        def warns(ns: str, *flags: str) -> bool:
            into = (f"{self.folder}/{ns}.db", "--replace")
            done = run("archive", "extract", *self.archive, *into, "--of", ns, *flags)
            self.assertEqual(done.returncode, 0, done.stderr)
            return "no archiver has seen it" in done.stderr

        for ns in "seen", "erased", "dropped":
            self.must("ns", "create", ns)
            self.must("query", "-n", ns, "CREATE TABLE t AS SELECT 1 AS x")
        self.must("archive", "run", "--once", *self.archive)
        before = now()
        self.must("ns", "move", "seen")
        self.must("archive", "run", "--once", *self.archive)
        self.must("ns", "move", "erased", "dropped")
        for ns, *flags in ("seen", "--now"), ("erased", "--now"), ("dropped",):
            self.must("query", "-n", ns, "UPDATE t SET x = 2")
            self.must("ns", "drop", ns, "--yes", *flags)
        self.must("archive", "run", "--once", *self.archive)
        self.assertFalse(warns("seen"))
        self.assertTrue(warns("erased") and warns("dropped"))
        self.assertFalse(warns("erased", "--at", before))

    @soak
    def test_status_offers_each_life_of_a_name_whatever_its_partitions(self) -> None:
        counts = (0, 4, 2, 0, 8)
        for life, count in enumerate(counts):
            self.must("ns", "create", "lives", *(("--partitions", str(count)) if count else ()))
            if life in (2, 3):
                self.must("ns", "move", "lives")
            self.must("query", "-n", "lives", f"CREATE TABLE t AS SELECT {life} AS x")
            for _ in range(2):
                self.must("archive", "run", "--once", *self.archive)
            if life > 0:
                said = run("archive", "extract", *self.archive, f"{self.folder}/life{life}.db",
                           "--of", "lives").stderr
                advised = said.split("--at ")[1].split()[0]
                self.assertEqual(self.value("lives", advised), life - 1)
            self.must("ns", "drop", "lives", "--now", "--yes")
        self.must("archive", "run", "--once", *self.archive)
        status = run("archive", "status", *self.archive, "--of", "lives", "-o", "json")
        for end in "from", "until":
            values = [self.value("lives", span[end]) for span in json.loads(status.stdout)]
            self.assertEqual(values, [*range(len(counts))])

    def check_drop(self, ns: str, how: tuple[str, ...], flags: tuple[str, ...]) -> None:
        self.must("ns", "create", ns, *how)
        self.must("query", "-n", ns, "CREATE TABLE t AS SELECT 1 AS x")
        self.must("archive", "run", "--once", *self.archive)
        moments = [now()]
        self.must("query", "-n", ns, "UPDATE t SET x = 2")
        self.must("ns", "set", ns, "max_size=1GiB")  # It changes _system, as a drop does.
        moments.append(now())
        self.must("ns", "drop", ns, "--yes", *flags)
        after = now()
        if flags and not how:
            self.must("ns", "create", ns)
        self.must("archive", "run", "--once", *self.archive)
        words = ("archive", "extract", *self.archive, "--of", ns)
        if not how:  # Another group learns of the drop later.
            self.fails(run(*words, f"{self.folder}/{ns}.db", "--at", after), 4, "nearest")
        self.must(*words, f"{self.folder}/{ns}.db")
        self.assertEqual([self.value(ns, moment) for moment in moments], [1, 2])

    def test_the_moment_before_a_drop_comes_back(self) -> None:
        places = {"near": (), "far": ("--group", "new"), "split": ("--partitions", "2")}
        for (place, how), flags in product(places.items(), ((), ("--now",))):
            with self.subTest(place, flags=flags):
                self.check_drop(f"{place}{len(flags)}", how, flags)
        self.must("archive", "verify", *self.archive)

    def test_status_of_one_namespace_needs_no_other_group(self) -> None:
        self.must("ns", "create", "busy", "--group", "new")
        self.must("query", "-n", "busy", "CREATE TABLE t AS SELECT 1 AS x")
        self.must("archive", "run", "--once", *self.archive)
        before, moment = set(self.bucket.glob("log/00000000/*")), now()
        self.must("archive", "run", "--once", *self.archive)
        for path in set(self.bucket.glob("log/00000000/*")) - before:
            path.unlink()  # Only --once confirms an idle group at once.
        status = ("archive", "status", *self.archive)
        for of, code, text in (
            ((), 5, "60 rounds; --of"),
            (("--of", "default"), 5, "60 rounds"),
            (("--of", "unknown"), 5, "check the name"),
            (("--of", "busy"), 0, ""),
        ):
            done = run(*status, "--until", moment, *of)
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertIn(text, done.stderr)
        self.assertEqual(done.stdout.split()[3::3], ["busy"])
        self.assertEqual(self.value("busy", moment), 1)
        self.assertEqual(run(*status, "--of", "unknown").returncode, 4)

    def test_a_start_from_an_old_folder_is_a_gap(self) -> None:
        self.data = f"{self.folder}/returns"
        self.must("init", "--data-dir", self.data)
        moments = []
        for life in range(3):
            node = Process("node", "--data-dir", self.data)
            self.addCleanup(node.kill)
            node.wait_ready()
            started = now()
            if life == 1:
                self.must("ns", "create", "abandoned")
            self.must("query", "CREATE TABLE IF NOT EXISTS t AS SELECT 0 AS x")
            self.must("query", f"UPDATE t SET x = {life}")
            for i in range(8 if life == 2 else 0):  # The log outgrows the archived one.
                self.must("ns", "create", f"other{i}")
            self.must("archive", "run", "--once", *self.archive)
            moments.append(now())
            self.must("archive", "run", "--once", *self.archive)
            self.assertEqual(node.stop(), 0)
            if life == 0:
                shutil.copytree(self.data, f"{self.data}.old")
            elif life == 1:
                self.data += ".old"
        self.assertEqual([self.value("default", moment) for moment in moments], [0, 1, 2])
        extract = ("archive", "extract", *self.archive, f"{self.folder}/abandoned.db")
        self.fails(run(*extract, "--of", "abandoned", "--at", started), 4, "nearest")
        self.must("archive", "verify", *self.archive)

    def start_node(self) -> Process:
        node = Process("node", "--data-dir", self.data, "--listen", "/ip4/127.0.0.1/tcp/0")
        self.addCleanup(node.kill)
        node.wait_ready()
        return node

    @soak
    def test_a_group_that_began_empty_names_the_moment_before(self) -> None:
        def keys(ns: str) -> list[str]:
            lines = run("kv", "export", "-n", ns, DEBROS_NODE=self.data).stdout.splitlines()
            return [json.loads(line)["key"] for line in lines]

        self.data = f"{self.folder}/emptied"
        self.must("init", "--data-dir", self.data)
        node = self.start_node()
        self.must("ns", "create", "shop", "--group", "new")
        self.must("ns", "create", "split", "--group", "1", "--partitions", "2")
        self.must("ns", "create", "moved", "--group", "1")
        self.must("ns", "create", "gone", "--group", "1")
        once = ("archive", "run", "--once", "--every=20ms", "--timeout=5s", *self.archive)
        for ns in "shop", "split", "moved":
            self.must("kv", "put", "-n", ns, "before", "x")
        self.must(*once)
        self.must("ns", "move", "moved")
        self.must("ns", "drop", "gone", "--now", "--yes")
        self.must(*once)
        for mark in self.bucket.glob("pages/moved/*.came"):
            mark.unlink()  # as after a gap
        node.stop()
        shutil.rmtree(next(Path(self.data).glob("groups/1-*/")))
        self.must("cluster", "recover", "--group", "1", "--empty", "--data-dir", self.data)
        self.start_node()
        self.must("kv", "put", "-n", "split", "after", "x")
        self.must(*once)
        done = run("archive", "extract", *self.archive, f"{self.folder}/gone.db", "--of=gone")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn("no archiver has seen it", done.stderr)
        restore = ("restore", "--from", *self.archive)
        for ns, into in ("shop", "shop"), ("split", "beside"):
            done = run(*restore, "--of", ns, "-n", f"new_{ns}", DEBROS_NODE=self.data)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn(f"{ns} has begun again", done.stderr)
            (before,) = re.findall(r"--at (\S+)", done.stderr)
            self.must(*restore, "--of", ns, "-n", into, "--at", before)
            self.assertEqual(keys(into), ["before"])
        self.data = f"{self.folder}/refilled"
        self.must("init", "--data-dir", self.data, "--for-restore")
        self.start_node()
        done = run(*restore, "--all", DEBROS_NODE=self.data)
        self.assertEqual(done.returncode, 0, done.stderr)
        for ns in "shop", "split":
            self.assertIn(f"{ns} has begun again", done.stderr)
        self.assertEqual([keys("split"), keys("moved")], [["after"], ["before"]])

    def test_refusals_leave_the_bucket_as_it_is(self) -> None:
        self.must("archive", "run", "--once", *self.archive)
        before = set(self.bucket.rglob("*"))
        other = f"{self.folder}/other.key"
        self.fails(self.once(str(self.bucket), "--key", other), 4, "--key")
        self.must("identity", "new", other)
        self.fails(self.once(str(self.bucket), "--key", other), 6, "another key")
        extract = ("archive", "extract", *self.archive, "--of", "default")
        for words in extract, ("backup", "--node", self.data):
            self.fails(run(*words, other, "--replace"), 6, "is a key")
            Path(self.folder, "stale.db-journal").write_text("of an earlier file")
            self.fails(run(*words, f"{self.folder}/stale.db"), 6, "stale.db-journal")
        self.fails(self.once(*self.archive, "--identity", other), 3, "admin")
        self.fails(self.once(*self.archive, "--every", "0s"), 2, "--every")
        self.fails(self.once(*self.archive, "--keep", "7"), 2, "--keep")
        self.assertEqual(set(self.bucket.rglob("*")), before)


if __name__ == "__main__":
    unittest.main()
