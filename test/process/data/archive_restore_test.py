"""Each moment that an archive offers comes back exactly, or the error names an object."""

import json
import os
import pty
import re
import shutil
import signal
import sqlite3
import termios
import time
import unittest
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path
from subprocess import CompletedProcess, Popen
from typing import Any

from harness import DEBROS, FolderCase, Process, environment, run, soak

STATE = "SELECT count(*) || '/' || total(length(item)) AS state FROM orders"
SESSIONS = {f"users/{i}": f"name {i}" for i in range(8)}


def must(*args: object, stdin: str | None = None) -> Any:
    done = run(*args, "-o", "json", stdin=stdin)
    assert done.returncode == 0, (args, done.stderr)
    return json.loads(done.stdout or "null")


def now() -> str:
    time.sleep(0.003)
    text = datetime.now(UTC).isoformat(timespec="milliseconds")
    time.sleep(0.003)
    return text.replace("+00:00", "Z")


class Restore(FolderCase):
    moments: dict[str, str]  # the state of `shop` at each one
    folder: str
    root: Path
    old: tuple[object, ...]
    key: tuple[object, ...]
    log = ""  # of the archiver
    in_gap: str
    with_sessions: str

    @classmethod
    def start(cls, name: str, *flags: str) -> tuple[object, ...]:
        folder = cls.root / name
        must("init", "--data-dir", folder, *flags)
        node = Process("node", "--data-dir", folder, "--listen", "/ip4/127.0.0.1/tcp/0")
        cls.addClassCleanup(node.kill)
        node.wait_ready()
        return ("--node", folder)

    @classmethod
    def archive(cls) -> None:
        done = run("archive", "run", cls.root / "bucket", *cls.key, *cls.old, "--once")
        assert done.returncode == 0, done.stderr
        cls.log += done.stderr

    @classmethod
    def write(cls, sql: str) -> None:
        must("query", *cls.old, "-n", "shop", sql)
        cls.moments[now()] = must("query", *cls.old, "-n", "shop", STATE)[0]["state"]

    @classmethod
    def fill(cls) -> None:
        old = cls.old
        for name in ("shop", "erased", "dropped"):
            must("ns", "create", *old, name)
            must("query", *old, "-n", name, f"CREATE TABLE orders AS SELECT '{name}' AS item")
        must("ns", "create", *old, "sessions", "--partitions", 2, "--group", 0)
        app = must("identity", "new", cls.root / "app.key")["peer_id"]
        must("ns", "grant", *old, "shop", "reader,publisher", app, "--note", "web  shop")
        must("ns", "token", *old, "*", "reader", "--ttl", "1h")
        must(
            "ns", "set", *old, "shop", "max_size=1GiB", "max_size.ceiling=2GiB", "max_grants=1"
        )
        must("ns", "set", *old, "*", "replace_after=2h", "leader_zone=north")

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.root, cls.moments = Path(cls.folder), {}
        cls.old, cls.key = cls.start("old"), ("--key", cls.root / "archive.key")
        must("identity", "new", cls.key[1])
        cls.fill()
        cls.archive()
        cls.write("INSERT INTO orders VALUES ('teapot')")
        lines = [
            json.dumps({"key": k, "value": v, "ttl_ms": 10**7}) for k, v in SESSIONS.items()
        ]
        must("kv", "import", *cls.old, "-n", "sessions", "-", stdin="\n".join(lines))
        cls.with_sessions = now()
        must("kv", "put", *cls.old, "-n", "sessions", "later", "yes")
        cls.archive()
        cls.write("INSERT INTO orders VALUES ('cup')")
        must("ns", "drop", *cls.old, "erased", "--now", "--yes")
        must("ns", "drop", *cls.old, "dropped", "--yes")
        must("ns", "move", *cls.old, "shop")
        cls.write("INSERT INTO orders VALUES ('after a move')")
        cls.archive()
        cls.write("INSERT INTO orders VALUES ('before a staged change')")
        must("query", *cls.old, "-n", "shop", "INSERT INTO orders VALUES (zeroblob(24000000))")
        cls.in_gap = now()
        for sql in ("DELETE FROM orders WHERE length(item) > 99", "VACUUM"):
            must("query", *cls.old, "-n", "shop", sql)
        cls.archive()
        for item in ("saucer", "spoon"):
            cls.write(f"INSERT INTO orders VALUES ('{item}')")
            cls.archive()
        must("ns", "set", *cls.old, "shop", "read_only=true")
        cls.archive()

    def setUp(self) -> None:
        """Each test has a copy of the bucket, with other file times."""
        self.bucket, self.file = self.root / "copy", self.root / "out.db"
        shutil.copytree(self.root / "bucket", self.bucket, copy_function=shutil.copy)
        self.addCleanup(shutil.rmtree, self.bucket)
        self.source = ("--from", self.bucket, *self.key)
        self.newest = [*self.moments.values()][-1]

    def read(self, command: str, *args: object) -> CompletedProcess[str]:
        done: CompletedProcess[str] = run("archive", command, self.bucket, *self.key, *args)
        return done

    def extract(self, *args: object, of: str = "shop") -> CompletedProcess[str]:
        self.file.unlink(missing_ok=True)
        done = self.read("extract", self.file, "--of", of, *args)
        self.assertEqual([*self.root.glob("out.db*")], [self.file] * (done.returncode == 0))
        return done

    def state(self, done: CompletedProcess[str]) -> str:
        self.assertEqual(done.returncode, 0, done.stderr)
        with closing(sqlite3.connect(self.file)) as db:
            return str(db.execute(STATE).fetchone()[0])

    def keys(self, node: tuple[object, ...], ns: str) -> dict[str, str]:
        lines = run("kv", "export", *node, "-n", ns).stdout.splitlines()
        return {row["key"]: row["value"] for row in map(json.loads, lines)}

    def test_each_moment_comes_back(self) -> None:
        for moment, state in self.moments.items():
            self.assertEqual(self.state(self.extract("--at", moment)), state, moment)
        self.assertEqual(self.state(self.extract()), self.newest)
        self.assertEqual(self.state(self.extract(of="erased")), "1/6.0")
        self.assertEqual(must("archive", "verify", self.bucket, *self.key), [])

    def test_the_ends_of_all_spans_come_back(self) -> None:
        spans = must("archive", "status", self.bucket, *self.key)
        self.assertEqual(
            [span["namespace"] for span in spans],
            ["_system", "default", "dropped", "erased", "sessions", "shop", "shop"],
        )
        for span in spans:
            for end in ("from", "until"):
                done = self.extract("--at", span[end], of=span["namespace"])
                self.assertEqual(done.returncode, 0, done.stderr)

    def test_another_time_gets_the_nearest_ones(self) -> None:
        before, after = must("archive", "status", self.bucket, *self.key)[-2:]
        self.fails(self.extract("--at", self.in_gap), 4, before["until"], after["from"])
        gaps = re.findall(r"(\w+) has a gap after (\S+),", self.log)
        self.assertEqual(gaps[:1], [("shop", before["until"])])
        self.fails(self.extract("--at", "1d"), 4, before["from"])
        self.fails(self.extract("--at", now()), 4, after["until"])
        self.fails(self.extract(of="unknown"), 4, "unknown")
        self.assertEqual(self.read("status", "--until", max(self.moments)).returncode, 0)
        self.assertEqual(self.read("status", "--until", now()).returncode, 5)
        for moment in self.in_gap, before["until"]:
            said = self.read("status", "--of", "shop", "--until", moment).stderr
            self.assertEqual("cannot be restored" in said, moment == self.in_gap, said)

    def check_without(self, path: Path, moment: str | None) -> bool:
        """Whether the restore has needed the object."""
        done = self.extract(*(["--at", moment] if moment else []))
        if done.returncode == 0:
            self.assertEqual(self.state(done), self.moments[moment] if moment else self.newest)
            return False
        self.fails(done, 1)
        (name,) = re.findall(r"the object (\S+)", done.stderr)
        self.assertTrue(path.match(name), done.stderr)
        for good in re.findall(r"--at (\S+)", done.stderr):
            self.state(self.extract("--at", good))
        return True

    def test_a_bad_object_is_named(self) -> None:
        logs = [
            p
            for p in sorted(self.bucket.glob("log/00000001/*"))
            if p.name[:16] <= p.name[17:33]
        ]
        pages = sorted(max(self.bucket.glob("pages/shop/*/end-*")).parent.iterdir())
        n_needed = 0
        for path in logs[-3:-1] + pages:
            whole = path.read_bytes()
            for fault in ("damaged", "missing"):
                with self.subTest(path=path, fault=fault):
                    path.write_bytes(whole[:30] + bytes([whole[30] ^ 1]) + whole[31:])
                    if fault == "missing":
                        path.unlink()
                    n_needed += self.check_without(path, None)
                    done = self.read("verify", "-o", "json")
                    (found,) = json.loads(done.stdout)
                    self.assertEqual((done.returncode, found["fault"]), (1, fault))
                    self.assertTrue(path.match(found["name"]), found)
            path.write_bytes(whole)
        self.assertGreaterEqual(n_needed, 6)

    def test_the_log_stands_for_a_lost_mark(self) -> None:
        for path in [
            *self.bucket.glob("pages/shop/*.left"),
            *self.bucket.glob("pages/shop/*.gap"),
        ]:
            path.unlink()
        self.fails(self.extract("--at", self.in_gap), 4, "nearest moment")
        for moment, state in self.moments.items():
            self.assertEqual(self.state(self.extract("--at", moment)), state)
        self.assertEqual(self.state(self.extract()), self.newest)
        self.assertEqual(self.read("verify").returncode, 1)

    def test_a_lost_folder_gives_no_old_state(self) -> None:
        shutil.rmtree(self.bucket / "log/00000001")
        self.fails(self.extract(), 1, "log/00000001/")
        for folder in self.bucket.glob("pages/sessions~*"):
            shutil.rmtree(folder)
        self.fails(self.extract(of="sessions"), 1, "pages/sessions~00/")

    def test_a_later_report_shows_a_lost_end(self) -> None:
        def warns(ns: str) -> bool:
            done = run("restore", *self.old, *self.source, "--of", "shop", "-n", ns)
            self.assertEqual(done.returncode, 0, done.stderr)
            return "lacks log/00000001/" in done.stderr

        self.assertFalse(warns("whole"))
        self.addCleanup(must, "ns", "set", *self.old, "*", "archived_until=")
        must("ns", "set", *self.old, "*", f"archived_until={int(time.time()) + 3600}")
        self.assertTrue(warns("short"))
        must("archive", "run", self.bucket, *self.key, *self.old, "--once")
        done = self.read("verify")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, r"log/00000001/\S+ +missing")

    def test_verify_names_a_namespace_without_a_state(self) -> None:
        old, bucket = self.start("stateless"), self.root / "stateless-archive"
        once = ("archive", "run", bucket, *self.key, *old, "--once", "--every", "10ms")
        must(*once)
        must("ns", "create", *old, "fresh")
        (bucket / "pages/fresh").touch()  # No page can be stored.
        self.assertNotEqual(run(*once).returncode, 0)
        must("archive", "verify", bucket, *self.key)
        must("ns", "set", *old, "*", f"archived_until={int(time.time()) + 3600}")
        run(*once)
        done = run("archive", "verify", bucket, *self.key)
        self.assertNotIn("fresh", done.stdout)  # However late, it is no fault.
        self.assertIn("warning: the archive has no state of the namespace fresh", done.stderr)

    def test_a_restore_needs_nothing_before_its_base(self) -> None:
        for folder in ("log/00000000", "pages/_system"):
            shutil.rmtree(self.bucket / folder)
        self.assertEqual(self.state(self.extract()), self.newest)

    def test_a_restore_overwrites_nothing(self) -> None:
        words = ("restore", *self.old, *self.source, "-n", "past")
        done = must(*words, "--of", "sessions", "--at", self.with_sessions)
        self.assertEqual(done["time"], self.with_sessions)
        self.assertEqual(self.keys(self.old, "past"), SESSIONS)
        self.assertEqual(must("ns", "show", *self.old, "past")["partitions"], 2)
        self.fails(run(*words, "--of", "sessions"), 6, "not empty")
        self.fails(run("restore", *self.old, *self.source, "--all"), 6, "not empty")
        self.file.write_text("mine")
        self.fails(self.read("extract", self.file, "--of", "shop"), 6, "--replace")
        done = self.read("extract", self.file, "--of", "shop", "--replace")
        self.assertEqual(
            (self.state(done), os.stat(self.file).st_mode & 0o77), (self.newest, 0)
        )

    def held_extract(self, *before: str) -> tuple[Popen[bytes], int, int]:
        """It has decrypted pages, and waits to show its progress on a stopped terminal."""
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        termios.tcflow(theirs, termios.TCOOFF)
        self.file.unlink(missing_ok=True)
        words = ("archive", "extract", self.bucket, self.file, *self.key, "--of", "shop")
        child = Popen([*before, DEBROS, *map(str, words)], stderr=theirs, env=environment())
        self.addCleanup(child.kill)
        end = time.monotonic() + 60
        while not any(p.stat().st_size for p in self.root.glob("out.db.*/*")):
            self.assertLess(time.monotonic(), end)
            time.sleep(0.01)
        return child, ours, theirs

    def test_a_signal_leaves_no_decrypted_file(self) -> None:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            self.addCleanup(signal.signal, number, signal.signal(number, signal.SIG_DFL))
            child, _, theirs = self.held_extract()
            child.send_signal(number)
            end = time.monotonic() + 20
            while any(self.root.glob("out.db*")):
                self.assertLess(time.monotonic(), end, number)
                time.sleep(0.01)
            termios.tcflow(theirs, termios.TCOON)
            self.assertEqual(child.wait(60), 130 if number == signal.SIGINT else -number)

    def test_progress_goes_on_after_an_ignored_hangup(self) -> None:
        child, ours, theirs = self.held_extract("sh", "-c", 'trap "" HUP; exec "$@"', "sh")
        child.send_signal(signal.SIGHUP)
        termios.tcflow(theirs, termios.TCOON)
        self.assertEqual(child.wait(60), 0)
        with open(ours, "rb", closefd=False) as screen:
            self.assertRegex(screen.readline(), rb"pages of shop \[.*%.*\r\x1b\[Kwrote ")

    def test_wrong_words_are_refused(self) -> None:
        for words in (
            [],
            ["--all", "--of", "shop"],
            ["--all", "-n", "x"],
            ["--of", "../x"],
            ["--of", "shop", "--at", ""],
            ["--of", "shop", "file.db"],
        ):
            self.fails(run("restore", *self.old, *self.source, *words), 2)
        self.fails(run("restore", *self.old, "file.db", "--at", "1m"), 2, "--from")
        self.fails(run("restore", *self.old, self.bucket), 1, "is a folder", "--from")

    def test_an_undo_after_a_move_needs_no_new_cluster(self) -> None:
        done = run("restore", *self.old, *self.source, "--of", "shop", "-n", "undo")
        self.assertIn("if programs switch from shop to undo", done.stderr)
        self.assertNotIn("warning", done.stderr)

    def compare_clusters(self, new: tuple[object, ...]) -> None:
        def rights(node: tuple[object, ...]) -> object:
            return sorted(
                (g["namespace"], g["peer_id"], g["roles"], g["note"], bool(g["expires"]))
                for g in must("ns", "grants", *node)
                if g["roles"] != "admin"
            )

        self.assertEqual(rights(new), rights(self.old))
        limits = ("ns", "show", "shop", "--limits")
        self.assertEqual(must(*limits, *new), must(*limits, *self.old))
        shop = must("ns", "show", *new, "shop")
        self.assertEqual((shop["read_only"], "group" in shop), (True, True))
        self.assertIn("leader_zone=north", run("ns", "show", *new, "*").stderr)
        app = ("--identity", self.root / "app.key")
        self.assertEqual(
            must("query", *new, *app, "-n", "shop", STATE), [{"state": self.newest}]
        )
        self.assertEqual(self.keys(new, "sessions"), SESSIONS | {"later": "yes"})
        self.assertEqual(
            [row["name"] for row in must("ns", "list", *new)], ["default", "sessions", "shop"]
        )
        must("ns", "undrop", *new, "dropped")
        self.assertEqual(must("query", *new, "-n", "dropped", STATE), [{"state": "1/7.0"}])

    def test_all_goes_on_after_a_failure(self) -> None:
        new = self.start("new", "--for-restore")
        words = ("restore", *new, *self.source, "--all")
        part = max(self.bucket.glob("pages/shop/*/00000000"))
        part.rename(self.root / "part")
        self.fails(run(*words), 1, str(part.relative_to(self.bucket)), "except 1 namespace")
        (self.root / "part").rename(part)
        self.assertRegex(run("health", *new).stdout, "backup +degraded .*restore --all")
        # What a killed run leaves. Without the note, it is the work of somebody else.
        must("kv", "delete", *new, "-n", "restore_is_not_finished", "has_tried_all")
        self.fails(run(*words, "--at", self.with_sessions), 6, "not finished")
        must("ns", "create", *new, "shop", "--group", "new")
        must("query", *new, "-n", "shop", "CREATE TABLE restore_is_not_finished(since)")
        self.fails(run(*words), 6, "shop is not empty")
        must("kv", "put", *new, "-n", "restore_is_not_finished", "ns/shop", "begun")
        self.assertEqual([row["namespace"] for row in must(*words)], ["shop"])
        self.compare_clusters(new)
        self.assertNotIn("restore --all", run("health", *new).stdout)

    def test_all_tells_that_default_has_other_partitions(self) -> None:
        old, bucket = self.start("divided"), self.root / "divided-archive"
        must("ns", "drop", *old, "default", "--now", "--yes")
        must("ns", "create", *old, "default", "--partitions", 2)
        must("kv", "put", *old, "k", "v")
        must("archive", "run", bucket, *self.key, *old, "--once")
        new = self.start("whole", "--for-restore")
        done = run("restore", *new, "--from", bucket, *self.key, "--all")
        self.assertIn("default had 2 partitions, but it exists here with 0", done.stderr)
        self.assertEqual(self.keys(new, "default"), {"k": "v"})

    def test_all_gives_no_erased_data_to_a_new_owner(self) -> None:
        must("ns", "create", *self.old, "erased")
        self.addCleanup(must, "ns", "drop", *self.old, "erased", "--now", "--yes")
        sets = {*self.bucket.glob("pages/erased/*")}
        must("archive", "run", self.bucket, *self.key, *self.old, "--once")
        # The machines are lost before its first set is stored.
        (first,) = {*self.bucket.glob("pages/erased/*")} - sets
        shutil.rmtree(first)
        for path in self.bucket.glob("log/00000000/*"):
            if (
                path.name.split("-")[2] >= first.name.split("-")[3]
                and path.name[:16] > path.name[17:33]
            ):
                path.unlink()
        done = run("restore", *self.start("third", "--for-restore"), *self.source, "--all")
        self.assertIn("erased is not restored", done.stderr)

    def test_all_gives_no_erased_data_if_the_log_of_its_group_ends_early(self) -> None:
        old, bucket = self.start("lagging"), self.root / "early"
        must("ns", "create", *old, "taken", "--group", "new")
        must("ns", "create", *old, "kept", "--group", 1)
        must("kv", "put", *old, "-n", "taken", "secret", "of the first owner")
        must("archive", "run", bucket, *self.key, *old, "--once")
        stored = {*bucket.rglob("*")}
        must("ns", "drop", *old, "taken", "--now", "--yes")
        must("ns", "create", *old, "taken")
        must("archive", "run", bucket, *self.key, *old, "--once")
        for path in {*bucket.rglob("*")} - stored:
            if path.is_file() and "/00000001" in str(path):
                path.unlink()
        new = self.start("fourth", "--for-restore")
        words = ("restore", *new, "--from", bucket, *self.key, "--all")
        done = run(*words)
        self.fails(done, 4, "taken is not restored", "except 1 namespace")
        (moment,) = re.findall(r"--of taken --at (\S+)", done.stderr)
        self.fails(run(*words, "--at", moment), 4, "earlier owner")
        must(*words[:-1], "-n", "before", "--of", "taken", "--at", moment)

    @soak
    def test_the_newest_state_of_a_silent_group_outlasts_keep(self) -> None:
        old, bucket = self.start("silent"), self.root / "silent-archive"
        once = ("archive", "run", bucket, *self.key, *old, "--once", "--keep", "1s")
        must("ns", "create", *old, "far", "--group", "new")
        must("ns", "create", *old, "parts", "--group", 1, "--partitions", 2)
        must("kv", "put", *old, "-n", "far", "only", "copy")
        must(*once)
        stored = {*bucket.rglob("*")}
        must("ns", "set", *old, "far", "max_size=1GiB")
        time.sleep(1.1)
        must(*once)
        for path in {*bucket.rglob("*")} - stored:
            if path.is_file() and "/00000001" in str(path):
                path.unlink()
        status = run("archive", "status", bucket, *self.key)
        self.assertIn("far", status.stdout)
        self.assertNotIn("no state", status.stderr)
        words = ("restore", "--from", bucket, *self.key)
        new = self.start("silent-new", "--for-restore")
        said = run(*words, *new, "--all").stderr
        self.assertRegex(said, r"(?s)state of far is \d.* older.*restored parts")
        self.assertEqual(self.keys(new, "far"), {"only": "copy"})
        # After retention, nothing proves that the roles are of this life of the name.
        time.sleep(1.1)
        must("ns", "set", *old, "far", "max_size=2GiB")
        lost = {*bucket.glob("log/00000000/*")}
        must(*once)
        for path in lost | {*bucket.rglob("*")} - stored:
            if path.is_file() and (path in lost or "/00000001" in str(path)):
                path.unlink()
        new = self.start("silent-late", "--for-restore")
        self.fails(run(*words, *new, "--all"), 4, "older than the log of group 0")
        must(*words, *new, "--of", "far", "-n", "back")
        self.assertEqual(self.keys(new, "back"), {"only": "copy"})

    @soak
    def test_only_a_namespace_that_has_moved_outlasts_keep(self) -> None:
        old, bucket = self.start("unlogged"), self.root / "unlogged-archive"
        once = ("archive", "run", bucket, *self.key, *old, "--once", "--keep", "1s")
        for ns in "moved", "erased", "dropped", "again":
            must("ns", "create", *old, ns)
            must("kv", "put", *old, "-n", ns, "only", "copy")
        must(*once)
        must("ns", "move", *old, "moved")
        must("ns", "drop", *old, "dropped", "--yes")
        for ns in "erased", "again":
            must("ns", "drop", *old, ns, "--now", "--yes")
        must("ns", "create", *old, "again", "--group", 1)
        must(*once)
        time.sleep(1.1)
        must(*once)
        for path in [*bucket.rglob("*")]:
            if path.is_file() and "/00000001" in str(path):
                path.unlink()
        spans = must("archive", "status", bucket, *self.key)
        self.assertEqual({row["namespace"] for row in spans}, {"_system", "default", "moved"})
        words = ("restore", "--from", bucket, *self.key)
        for ns in "erased", "dropped", "again":
            self.fails(run(*words, *old, "--of", ns, "-n", "back"), 4, "no state")
        must(*words, *old, "--of", "moved", "-n", "back")
        self.assertEqual(self.keys(old, "back"), {"only": "copy"})
        said = run(*words, *self.start("unlogged-new", "--for-restore"), "--all").stderr
        self.assertIn("dropped was dropped, and the archive has no state", said)

    @soak
    def test_a_restore_does_not_mix_two_lives(self) -> None:
        old, bucket = self.start("mixed"), self.root / "mixed-archive"
        once = ("archive", "run", bucket, *self.key, *old, "--once", "--every", "10ms")
        create = ("ns", "create", *old, "parts", "--partitions", 2, "--group", 0)
        words = ("archive", "extract", bucket, self.root / "mixed.db", *self.key)
        words += ("--of", "parts", "--replace")
        must(*create)
        must(*once)
        for blocked in bucket / "pages/parts~01", bucket / "pages/parts":
            must("ns", "drop", *old, "parts", "--now", "--yes")
            must(*once)
            must(*create)
            blocked.rename(self.root / "aside")
            blocked.touch()  # No page can be stored.
            run(*once)
            blocked.unlink()
            (self.root / "aside").rename(blocked)
            with self.subTest(blocked.name):
                done = run(*words)
                self.fails(done, 4, f"{blocked.name} only", "--at")
            must(*once)
            must(*words)
        must("ns", "drop", *old, "parts", "--yes")
        must(*once)
        must("ns", "undrop", *old, "parts")
        blocked.rename(self.root / "aside")
        blocked.touch()
        run(*once)
        blocked.unlink()
        (self.root / "aside").rename(blocked)
        self.assertIn("has not stored these pages", run(*words).stderr)
        must(*words)

    def test_all_gives_no_later_data_to_the_earlier_owner(self) -> None:
        old, bucket = self.start("resold"), self.root / "resold-archive"
        once = ("archive", "run", bucket, *self.key, *old, "--once")
        must("ns", "create", *old, "taken")
        must("kv", "put", *old, "-n", "taken", "secret", "of the first owner")
        must(*once)
        moment, parts = now(), [*bucket.glob("pages/taken/*/00000000")]
        must(*once)  # Else any change of _system ends the span before the moment.
        must("ns", "drop", *old, "taken", "--now", "--yes")
        must("ns", "create", *old, "taken")
        must("kv", "put", *old, "-n", "taken", "secret", "of the second owner")
        must(*once)
        for part in parts:
            part.unlink()
        new = self.start("fifth", "--for-restore")
        words = ("restore", *new, "--from", bucket, *self.key, "--all")
        self.fails(run(*words, "--at", moment), 1, "taken is not restored")
        self.fails(run(*words), 4, "later owner")

    def test_all_gives_a_dropped_name_no_data_of_an_earlier_owner(self) -> None:
        old, bucket = self.start("twice"), self.root / "twice-archive"
        for ns, group in ("near", 0), ("far", "new"), ("kept", 1):
            must("ns", "create", *old, ns, "--group", group)
            must("kv", "put", *old, "-n", ns, "secret", "of the first owner")
        must("archive", "run", bucket, *self.key, *old, "--once")
        stored = {*bucket.rglob("*")}
        must("ns", "drop", *old, "near", "--yes")
        for ns in "near", "far":
            must("ns", "drop", *old, ns, "--now", "--yes")
            must("ns", "create", *old, ns)
            must("ns", "drop", *old, ns, "--yes")
        must("ns", "drop", *old, "kept", "--yes")
        must("archive", "run", bucket, *self.key, *old, "--once")
        for path in {*bucket.rglob("*")} - stored:
            if path.is_file() and "/00000001" in str(path):
                path.unlink()
        new = self.start("sixth", "--for-restore")
        done = run("restore", *new, "--from", bucket, *self.key, "--all")
        self.fails(done, 4, "near is not", "far is not", "earlier owner", "except 2 namespaces")
        must("ns", "undrop", *new, "kept")
        self.assertEqual(self.keys(new, "kept"), {"secret": "of the first owner"})

    @soak
    def test_all_gives_no_later_data_if_dropped_or_if_group_0_ends_early(self) -> None:
        old, bucket = self.start("ahead"), self.root / "ahead-archive"
        once = ("archive", "run", bucket, *self.key, *old, "--once")
        must("ns", "create", *old, "taken", "--group", "new")
        must("ns", "create", *old, "dropped")
        must(*once)
        must("ns", "drop", *old, "dropped", "--yes")
        moment, parts = now(), [*bucket.glob("pages/dropped/*/00000000")]
        must(*once)
        stored = {*bucket.rglob("*")}
        for ns in "taken", "dropped":
            must("ns", "drop", *old, ns, "--now", "--yes")
            must("ns", "create", *old, ns)
            must("kv", "put", *old, "-n", ns, "secret", "of the second owner")
        must(*once)
        must("ns", "drop", *old, "dropped", "--yes")
        must(*once)
        for part in parts:
            part.unlink()
        words = ("restore", "--from", bucket, *self.key, "--all")
        with self.subTest("dropped at both moments"):
            new = self.start("seventh", "--for-restore")
            self.fails(run(*words, *new, "--at", moment), 1, "dropped is not restored")
            self.fails(run(*words, *new), 4, "later owner")
        for path in {*bucket.glob("log/00000000/*")} - stored:
            path.unlink()
        new = self.start("eighth", "--for-restore")
        self.assertRegex(run(*words, *new).stderr, "taken is not restored.*later owner")
        self.assertIn("restored taken", run(*words, *new, "--at", moment).stderr)
        self.assertEqual(self.keys(new, "taken"), {})

    @soak
    def test_all_gives_a_dropped_namespace_its_last_write_without_its_mark(self) -> None:
        old, bucket = self.start("unmarked"), self.root / "unmarked-archive"
        once = ("archive", "run", bucket, *self.key, *old, "--once")
        must("ns", "create", *old, "dropped")
        for key in "in the set", "in the log":
            must("kv", "put", *old, "-n", "dropped", key, "yes")
            must(*once)
        must("ns", "drop", *old, "dropped", "--yes")
        must(*once)
        (mark,) = bucket.glob("pages/dropped/*.left")
        mark.unlink()
        moment = now()
        must(*once)  # Its new mark has the time of the set.
        new = self.start("unmarked-new", "--for-restore")
        must("restore", *new, "--from", bucket, *self.key, "--all", "--at", moment)
        must("ns", "undrop", *new, "dropped")
        self.assertEqual({*self.keys(new, "dropped")}, {"in the set", "in the log"})

    @soak
    def test_all_names_the_damaged_last_write_of_a_dropped_namespace(self) -> None:
        old, bucket = self.start("harmed"), self.root / "harmed-archive"
        once = ("archive", "run", bucket, *self.key, *old, "--once")
        must("ns", "create", *old, "dropped", "--group", "new")
        for key in "in the set", "in the log":
            must("kv", "put", *old, "-n", "dropped", key, "yes")
            must(*once)
        newest = max(bucket.glob("log/00000001/*"))
        newest.write_bytes(newest.read_bytes()[::-1])
        must("ns", "drop", *old, "dropped", "--yes")
        moment = now()
        must(*once)
        new = self.start("harmed-new", "--for-restore")
        done = run("restore", *new, "--from", bucket, *self.key, "--all", "--at", moment)
        self.fails(done, 1, "dropped is not restored", newest.name)

    def test_all_at_a_moment_warns_of_the_gap_of_a_dropped_namespace(self) -> None:
        old, bucket = self.start("large"), self.root / "large-archive"
        once = ("archive", "run", bucket, *self.key, *old, "--once")
        for ns in "big", "back":
            must("ns", "create", *old, ns)
        must(*once)
        must("query", *old, "-n", "big", "CREATE TABLE t AS SELECT zeroblob(24000000)")
        for ns in "big", "back":
            must("ns", "drop", *old, ns, "--yes")
        moment = now()
        must(*once)
        must("ns", "undrop", *old, "back")
        must(*once)
        new = self.start("large-new", "--for-restore")
        done = run("restore", *new, "--from", bucket, *self.key, "--all", "--at", moment)
        self.assertEqual(re.findall(r"(\w+) has changed after", done.stderr), ["big"])

    def test_a_life_between_two_runs_gets_a_warning(self) -> None:
        old, bucket = self.start("returns"), self.root / "returns-archive"
        once = ("archive", "run", bucket, *self.key, *old, "--once")
        for ns in "shop", "again", "quiet":
            must("ns", "create", *old, ns)
            must("kv", "put", *old, "-n", ns, "k", "old")
        must(*once)
        for ns in "shop", "quiet":
            must("ns", "drop", *old, ns, "--yes")
        must(*once)
        must("ns", "drop", *old, "again", "--now", "--yes")
        must("ns", "create", *old, "again")
        for ns in "shop", "quiet":
            must("ns", "undrop", *old, ns)
        for ns in "shop", "again":
            must("kv", "put", *old, "-n", ns, "k", "new")
        must("ns", "drop", *old, "shop", "--yes")
        for ns in "again", "quiet":
            must("ns", "drop", *old, ns, "--now", "--yes")
        must("ns", "create", *old, "moved")
        must("kv", "put", *old, "-n", "moved", "k", "new")
        must("ns", "move", *old, "moved")
        log = run(*once).stderr
        self.assertNotIn("moved has changed", log)
        for ns in "shop", "again", "quiet":
            file = self.root / f"returned-{ns}.db"
            done = run("archive", "extract", bucket, file, *self.key, "--of", ns)
            self.assertEqual(done.returncode, 0, done.stderr)
            for said in log, done.stderr:
                self.assertEqual(f"{ns} has changed" in said, ns != "quiet", said)
        must("archive", "verify", bucket, *self.key)

    def test_a_last_life_in_a_group_without_an_archiver_gets_a_warning(self) -> None:
        old, bucket = self.start("unwatched"), self.root / "unwatched-archive"
        once = ("archive", "run", bucket, *self.key, *old, "--once")
        homes = {"undropped": "new", "again": 1, "quiet": 1, "moved": 0}
        for ns, group in homes.items():
            must("ns", "create", *old, ns, "--group", group)
        must(*once)
        must("ns", "drop", *old, "undropped", "--yes")
        for ns in "again", "quiet":
            must("ns", "drop", *old, ns, "--now", "--yes")
        must(*once)
        must("ns", "undrop", *old, "undropped")
        must("ns", "create", *old, "again")
        must("ns", "move", *old, "moved")
        for ns, flags in ("undropped", []), ("again", ["--now"]), ("moved", ["--now"]):
            must("kv", "put", *old, "-n", ns, "k", "new")
            must("ns", "drop", *old, ns, *flags, "--yes")
        must("group", "end", *old, 2, "--forget-names")
        must(*once)
        words = ("archive", "extract", bucket, self.root / "unwatched.db", *self.key)
        for ns in homes:
            with self.subTest(ns):
                done = run(*words, "--replace", "--of", ns)
                self.assertEqual(done.returncode, 0, done.stderr)
                (moment,) = re.findall(r"as of (\S+),", done.stderr)
                self.assertEqual(f"changed after {moment}" in done.stderr, ns != "quiet")
        # A whole life can be in a gap of group 0.
        must("ns", "create", *old, "quiet")
        must("ns", "drop", *old, "quiet", "--now", "--yes")
        self.archive_with_gap(old, bucket, 0)
        self.assertIn("may have changed", run(*words, "--replace", "--of", "quiet").stderr)

    @soak
    def test_a_moment_takes_no_partitions_of_the_next_life(self) -> None:
        old, bucket = self.start("skewed"), self.root / "skewed-archive"
        once = ("archive", "run", bucket, *self.key, *old, "--once")
        counts = {"same": (2, 2), "fewer": (2, 0), "more": (0, 2)}

        def live(life: int) -> None:
            for ns, n in counts.items():
                flags = ["--partitions", n[life]] if n[life] else []
                must("ns", "create", *old, ns, "--group", 0, *flags)
                must("kv", "put", *old, "-n", ns, "owner", life)
            must(*once)

        begun = time.monotonic()
        live(0)
        # A life is longer than the difference of the clocks.
        time.sleep(0.3 + 3 * (time.monotonic() - begun))
        must(*once)
        stored = {*bucket.glob("pages/*/*")}
        for ns in counts:
            must("ns", "drop", *old, ns, "--now", "--yes")
        live(1)
        moment, ahead = now(), f"{int(time.time() * 1000):012x}"
        must(*once)
        # As if the clock of the namespace's own group were ahead of that of its partitions.
        for ns in counts:
            for path in {*bucket.glob(f"pages/{ns}/*")} - stored:
                if path.is_dir():
                    shutil.rmtree(path)
                elif path.suffix == ".left":
                    path.rename(path.with_name(f"{path.stem[:-12]}{ahead}.left"))
        words = ("restore", "--from", bucket, *self.key)
        with self.subTest("same"):
            done = run(*words, *old, "--of", "same", "-n", "back", "--at", moment)
            self.fails(done, 4, "created again")
            (before,) = re.findall(r"--at (\S+)", done.stderr)
            must(*words, *old, "--of", "same", "-n", "back", "--at", before)
            self.assertEqual(self.keys(old, "back"), {"owner": "0"})
        with self.subTest("fewer"):
            done = run(*words, *old, "--of", "fewer", "-n", "less", "--at", moment)
            self.fails(done, 4, "nearest moment")
        with self.subTest("more"):
            must(*words, *old, "--of", "more", "-n", "whole", "--at", moment)
            self.assertEqual(self.keys(old, "whole"), {"owner": "0"})
        with self.subTest("all"):
            new = self.start("skewed-new", "--for-restore")
            self.fails(run(*words, *new, "--all", "--at", moment), 4, "same is not restored")

    def archive_with_gap(self, old: tuple[object, ...], bucket: Path, group: int) -> None:
        """As if the members had lost the new entries. A restore reads only a skip's name."""
        once = ("archive", "run", bucket, *self.key, *old, "--once")
        log = bucket / f"log/{group:08x}"
        stored = {*log.iterdir()}
        must(*once)
        lost = {*log.iterdir()} - stored
        must(*once)
        for path in lost:
            path.unlink()
        must(*once)  # It sees the hole, and copies the pages again.
        for path in lost:
            path.with_suffix(".skip").touch()

    @soak
    def test_all_refuses_a_drop_in_a_gap(self) -> None:
        old, bucket = self.start("unseen"), self.root / "unseen-archive"
        for ns in "hidden", "kept":
            must("ns", "create", *old, ns)
            must("kv", "put", *old, "-n", ns, "secret", ns)
        must("archive", "run", bucket, *self.key, *old, "--once")
        must("ns", "drop", *old, "hidden", "--yes")
        self.archive_with_gap(old, bucket, 0)
        must("ns", "drop", *old, "kept", "--yes")
        must("archive", "run", bucket, *self.key, *old, "--once")
        new = self.start("ninth", "--for-restore")
        words = ("restore", *new, "--from", bucket, *self.key)
        done = run(*words, "--all")
        self.fails(done, 4, "hidden is not", "moment of its drop", "except 1 namespace")
        must("ns", "undrop", *new, "kept")
        self.assertEqual(self.keys(new, "kept"), {"secret": "kept"})
        (moment,) = re.findall(r"--of hidden --at (\S+)", done.stderr)
        must(*words, "-n", "before", "--of", "hidden", "--at", moment)
        self.assertEqual(self.keys(new, "before"), {"secret": "hidden"})

    def test_all_gives_no_later_data_if_a_gap_hides_the_erasure(self) -> None:
        old, bucket = self.start("skipped"), self.root / "skipped-archive"
        must("ns", "create", *old, "taken", "--group", "new")
        must("kv", "put", *old, "-n", "taken", "secret", "of the first owner")
        must("archive", "run", bucket, *self.key, *old, "--once")
        stored = {*bucket.rglob("*")}
        must("ns", "drop", *old, "taken", "--now", "--yes")
        must("ns", "create", *old, "taken")
        must("kv", "put", *old, "-n", "taken", "secret", "of the second owner")
        self.archive_with_gap(old, bucket, 1)
        # Lost entries give no mark, and the log of group 0 ends early.
        for pattern in "pages/taken/*.left", "log/00000000/*":
            for path in {*bucket.glob(pattern)} - stored:
                path.unlink()
        new = self.start("tenth", "--for-restore")
        done = run("restore", *new, "--from", bucket, *self.key, "--all")
        self.fails(done, 4, "taken is not restored", "later owner")

    @soak
    def test_all_tells_a_move_from_a_name_that_returns_in_another_group(self) -> None:
        old, bucket = self.start("ended"), self.root / "ended-archive"
        once = ("archive", "run", bucket, *self.key, *old, "--once")
        for ns, group in ("moved", "new"), ("taken", "new"), ("stays", 1):
            must("ns", "create", *old, ns, "--group", group)
            must("kv", "put", *old, "-n", ns, "secret", "of the first owner")
        must(*once)
        stored = {*bucket.rglob("*")}
        must("ns", "drop", *old, "taken", "--now", "--yes")
        must(*once)
        must("group", "end", *old, 2, "--forget-names")
        must("ns", "create", *old, "taken", "--group", 1)
        must("kv", "put", *old, "-n", "taken", "secret", "of the second owner")
        must("ns", "move", *old, "moved")
        must("kv", "put", *old, "-n", "moved", "secret", "newer")
        must(*once)
        for path in {*bucket.glob("log/00000000/*")} - stored:
            path.unlink()
        new = self.start("twelfth", "--for-restore")
        done = run("restore", *new, "--from", bucket, *self.key, "--all")
        self.fails(done, 4, "taken is not restored", "later owner", "except 1 namespace")
        self.assertEqual(self.keys(new, "moved"), {"secret": "newer"})

    @soak
    def test_all_accepts_a_gap_between_two_runs(self) -> None:
        old, bucket = self.start("nightly"), self.root / "nightly-archive"
        once = ("archive", "run", bucket, *self.key, *old, "--once")
        must("ns", "create", *old, "early", "--group", "new")
        must(*once)
        stored = {*bucket.glob("log/00000001/*")}
        must("kv", "put", *old, "-n", "early", "a", "1")
        must(*once)
        lost = {*bucket.glob("log/00000001/*")} - stored
        must("ns", "create", *old, "late", "--group", "1")
        must("kv", "put", *old, "-n", "late", "b", "2")
        must(*once)
        for path in lost:
            path.rename(path.with_suffix(".skip"))
        new = self.start("eleventh", "--for-restore")
        done = run("restore", *new, "--from", bucket, *self.key, "--all")
        self.assertIn("restored late", done.stderr)
        self.assertEqual(self.keys(new, "late"), {"b": "2"})

    def test_all_at_a_moment_that_one_namespace_lacks(self) -> None:
        new = self.start("earlier", "--for-restore")
        words = ("restore", *new, *self.source, "--all", "--at")
        part = max(self.bucket.glob("pages/dropped/*/00000000"))
        part.rename(self.root / "part")
        self.fails(run(*words, self.in_gap), 4, "pages/dropped/", "except 2 namespaces")
        (self.root / "part").rename(part)
        done = run(*words, self.in_gap)
        self.fails(done, 4, "except 1 namespace")
        (nearest,) = re.findall(r"nearest moment, (\S+)", done.stderr)
        self.assertEqual([row["namespace"] for row in must(*words, nearest)], ["shop"])
        (row,) = must("query", *new, "--identity", self.root / "app.key", "-n", "shop", STATE)
        self.assertEqual(row["state"], [*self.moments.values()][3])
        self.assertFalse(must("ns", "show", *new, "shop")["read_only"])

    def test_the_clock_of_an_earlier_leader_takes_no_time_from_keys(self) -> None:
        folder, bucket = self.root / "clock", self.root / "clock-bucket"
        at = ("--node", folder)
        must("init", "--data-dir", folder)
        node = self.node(folder)
        must("archive", "run", bucket, *self.key, *at, "--once")
        time.sleep(2)
        must("query", *at, "CREATE TABLE t(a)")
        must("archive", "run", bucket, *self.key, *at, "--once")
        node.stop()
        self.node(folder)
        begun = time.monotonic()
        must("kv", "put", *at, "k", "v", "--ttl", "1000s")
        must("archive", "run", bucket, *self.key, *at, "--once")
        must("restore", *at, "--from", bucket, *self.key, "--of", "default", "-n", "back")
        left = must("kv", "get", *at, "-n", "back", "k")["ttl_ms"] / 1000
        self.assertGreater(left, 999.9 - (time.monotonic() - begun))

    @soak
    def test_keys_have_the_time_that_was_left_at_the_moment(self) -> None:
        old, bucket = self.start("idle"), self.root / "idle-archive"
        once = ("archive", "run", bucket, *self.key, *old, "--once")
        names = {"set": [], "log": [], "parts": ["--partitions", 2], "moved": []}
        written = {}
        for ns, flags in names.items():
            must("ns", "create", *old, ns, "--group", 0, *flags)
        for ns in names:
            before = time.time()
            must("kv", "put", *old, "-n", ns, "k", "v", "--ttl", "1000s")
            written[ns] = before, time.time()
            if ns == "set":
                must(*once)
        must("ns", "move", *old, "moved")
        must(*once)
        time.sleep(1.5)
        ticked = time.time()
        for ns in "default", "moved":  # Any entry tells the clock of its group.
            must("kv", "put", *old, "-n", ns, "other", "v")
        moment = now()
        time.sleep(0.5)
        must("query", *old, "CREATE TABLE later(a)")
        must(*once)
        left = "SELECT (deadline - ms) / 1000.0 FROM _debros_kv, _debros_kv_clock"
        for ns, (before, after) in written.items():
            for at in [], ["--at", moment]:
                with self.subTest(ns=ns, at=at):
                    file = self.root / "idle.db"
                    words = ("archive", "extract", bucket, file, *self.key, "--replace")
                    done = must(*words, "--of", ns, *at)
                    reached = datetime.fromisoformat(done["time"]).timestamp()
                    with closing(sqlite3.connect(file)) as db:
                        age = 1000 - db.execute(left).fetchone()[0]
                    self.assertLess(age, reached - before + 0.1)
                    # The clock stands during a move.
                    self.assertGreater(age, 0.3 if ns == "moved" else ticked - after - 0.1)


if __name__ == "__main__":
    unittest.main()
