"""Automatic backups never delete the last good one. runtime/retention_test.c has the clocks."""

import contextlib
import os
import shutil
import tempfile
from pathlib import Path

from harness import FolderCase, Process, run, soak
from nodes import eventually, main

ITEM = "a blue teapot"


class Retention(FolderCase):
    def setUp(self) -> None:
        top = Path(tempfile.mkdtemp(dir=self.folder))
        self.home, self.safe = top / "node", top / "safe"
        self.assertEqual(run("init", "--data-dir", self.home).returncode, 0)

    def start(self, interval: str = "1s") -> None:
        self.process = Process(
            *("node", "--data-dir", self.home, "--listen", "/ip4/127.0.0.1/tcp/0"),
            DEBROS_DATABASE_BACKUP_INTERVAL=interval,
            DEBROS_DATABASE_BACKUP_DIR=str(self.safe),
            DEBROS_DATABASE_BACKUP_KEEP="1",
        )
        self.addCleanup(self.process.kill)
        self.process.wait_ready()

    def ok(self, *words: object) -> str:
        done = run(*words, "--node", self.home)
        self.assertEqual(done.returncode, 0, done.stderr)
        return str(done.stdout)

    def files(self, ns: str = "default") -> set[Path]:
        return set(self.safe.glob(f"{ns}-*.db"))

    def has_item(self, ns: str = "default") -> bool:
        for file in self.files(ns):
            with contextlib.suppress(FileNotFoundError):
                if ITEM.encode() in file.read_bytes():
                    return True
        return False

    def save_item(self, ns: str = "default") -> None:
        self.ok("kv", "put", "-n", ns, "item", ITEM)
        eventually(self.has_item, ns)

    def await_rotation(self, ns: str = "default") -> None:
        """A new file appears, and is deleted for a later one."""
        old = self.files(ns)
        new = eventually(lambda: self.files(ns) - old)
        seen = set(new)

        def one_is_gone() -> bool:
            now = self.files(ns)
            seen.update(now - old)
            return bool(seen - now)

        eventually(one_is_gone)

    def check_says(self, words: str) -> bool:
        lines = run("health", "--node", self.home).stdout.splitlines()
        return any(line.startswith("backup") and words in line for line in lines)

    def test_a_new_cluster_spares_the_backups_of_the_lost_one(self) -> None:
        self.start()
        self.save_item()
        self.process.stop()
        lost = self.home.rename(self.home.with_name("lost"))
        self.home.mkdir(mode=0o700)
        shutil.copy(lost / "identity.key", self.home)
        self.assertEqual(run("init", "--data-dir", self.home).returncode, 0)
        for records in lost.glob("backup-records"):
            records.rename(self.home / records.name)
        self.start()
        self.await_rotation()
        self.assertTrue(self.has_item())

    @soak
    def test_a_new_namespace_spares_the_backups_of_its_name(self) -> None:
        self.start()
        self.save_item()
        self.ok("ns", "drop", "default", "--now", "--yes")
        self.ok("ns", "create", "default")
        self.await_rotation()
        self.assertTrue(self.has_item())

    def test_an_unfinished_restore_replaces_no_good_backup(self) -> None:
        self.start()
        eventually(self.files)
        self.ok("query", "CREATE TABLE Restore_is_not_finished(a)")
        eventually(self.check_says, "drop the table")
        self.ok("restore", "-n", "again", min(self.files()))
        self.ok("query", "DROP TABLE restore_is_not_finished")
        eventually(self.check_says, " healthy")

    def test_an_empty_copy_does_not_put_off_the_first_good_one(self) -> None:
        self.start("24h")
        self.ok("ns", "create", "bare")
        self.ok("ns", "create", "carts", "--partitions", 2)
        self.ok("ns", "create", "shop")
        eventually(lambda: all(map(self.files, ("bare", "carts", "default", "shop"))))
        self.ok("kv", "put", "-n", "carts", "item", ITEM)
        self.ok("kv", "put", "item", ITEM)
        self.ok("query", "-n", "shop", f"CREATE TABLE t AS SELECT '{ITEM}' AS a")
        self.process.stop()
        self.start("24h")  # the node looks at once, and not after a minute
        eventually(lambda: all(map(self.has_item, ("carts", "default", "shop"))))
        self.assertEqual(len(self.files("bare")), 1)

    def test_an_unfinished_restore_hides_no_other_trouble(self) -> None:
        (self.home / "backup-records/shop").mkdir(parents=True)
        self.start()
        self.ok("query", "CREATE TABLE restore_is_not_finished(a)")
        eventually(self.check_says, "erase the namespace")
        self.assertFalse(self.check_says("no backup"))
        self.ok("ns", "create", "shop")
        eventually(self.check_says, "(and 1 more)")
        self.assertTrue(self.check_says("shop cannot be written"))

    def test_a_short_interval_of_a_tenant_and_restarts_spare_the_daily_backup(self) -> None:
        self.start("24h")
        daily = eventually(self.files)
        self.process.kill()
        self.start("24h")
        self.ok("ns", "set", "default", "backup=1s")
        self.await_rotation()
        self.assertLess(daily, self.files())

    @soak
    def test_a_long_interval_and_a_name_of_the_future_end_no_backups(self) -> None:
        self.safe.mkdir()
        (self.safe / "default-99990101T000000Z.db").touch()
        self.start()
        self.ok("ns", "set", "default", "backup=49d")
        self.save_item()

    @soak
    def test_backups_go_on_if_their_record_cannot_be_written(self) -> None:
        (self.home / "backup-records").touch()
        self.start()
        eventually(self.check_says, "cannot be written")
        self.assertTrue(self.files())
        self.assertFalse(self.check_says("no backup"))
        (self.home / "backup-records").unlink()
        eventually(self.check_says, " healthy")

    @soak
    def test_health_tells_of_a_backup_that_hangs(self) -> None:
        (self.home / "backup-records").mkdir()
        os.mkfifo(self.home / "backup-records/default")
        self.start()
        eventually(self.check_says, "default: the backup makes no progress")

    def lose_group(self, group: int) -> None:
        self.save_item("shop")
        self.process.stop()
        for replica in self.home.glob(f"groups/{group}-*/"):
            shutil.rmtree(replica)
        done = run("cluster", "recover", "--group", group, "--empty", "--data-dir", self.home)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.start()
        self.await_rotation("shop")
        self.assertNotIn(
            ITEM, run("kv", "get", "-n", "shop", "item", "--node", self.home).stdout
        )
        self.assertTrue(self.has_item("shop"))

    @soak
    def test_a_group_that_begins_empty_spares_the_backups(self) -> None:
        self.start()
        self.ok("ns", "create", "shop", "--group", "new")
        self.lose_group(1)

    @soak
    def test_partitions_that_begin_empty_spare_the_backups(self) -> None:
        self.start()
        self.ok("ns", "create", "shop", "--partitions", 2)
        self.ok("ns", "move", "shop~00", "shop~01")
        self.lose_group(max(int(p.name.split("-")[0]) for p in self.home.glob("groups/*-*")))


if __name__ == "__main__":
    main()
