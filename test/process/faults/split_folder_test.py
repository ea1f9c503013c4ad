"""Parts of a data folder are on other disks: small ones, in a mount namespace of the test."""

import shutil
import sqlite3
import subprocess
from contextlib import closing
from pathlib import Path

import namespaces
from harness import run
from nodes import NodesCase, eventually, main

ROWS = (
    "INSERT INTO big WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT {}) "
    "SELECT randomblob(900) FROM n"
)


class Case(NodesCase):
    nodes = 1

    def must(self, *words):
        done = self.cluster.run(1, *words, "--timeout", "60s")
        self.assertEqual(done.returncode, 0, (words, done.stderr))
        return done.stdout

    def put_on_disk(self, part, mib):
        """The last node gets a link to it."""
        path, disk = Path(self.cluster.dir(self.nodes), part), Path(self.folder, part)
        self.cluster.processes[self.nodes].stop()
        disk.mkdir()
        mount = ["mount", "-t", "tmpfs", "-o", f"size={mib}m", "tmpfs", disk]
        subprocess.run(mount, check=True, timeout=60)
        self.addClassCleanup(subprocess.run, ["umount", "-l", disk], check=True, timeout=60)
        self.addClassCleanup(self.cluster.stop)
        path.mkdir(exist_ok=True)
        path.symlink_to(shutil.move(path, disk))
        self.cluster.start(self.nodes)
        return path

    def assert_health_names(self, path):
        def names():
            done = self.cluster.run(1, "health")
            return f"MiB are free in '{path}'" in done.stdout + done.stderr

        eventually(names)

    def assert_writes_stop_in_time(self, name):
        insert = ROWS.format(2000)
        for _ in range(100):
            done = self.cluster.run(1, "query", "-n", name, "--timeout", "60s", insert)
            if done.returncode != 0:
                break
        self.assertRegex(done.stderr, r"the disk of the member \w+ has no room")
        self.must("query", "-n", name, "DROP TABLE big")


class Databases(Case):
    def test_their_disk_is_measured(self):
        path = self.put_on_disk("db", 64)
        self.must("query", "CREATE TABLE big(b)")
        self.assert_writes_stop_in_time("default")
        self.assert_health_names(path)


class Groups(Case):
    def test_a_namespace_moves_there_and_their_disk_is_measured(self):
        path = self.put_on_disk("groups", 64)
        self.must("ns", "create", "shop", "--group", "0")
        self.must("query", "-n", "shop", "CREATE TABLE big AS SELECT 'moved' b")
        self.must("ns", "move", "shop")
        self.assertIn("moved", self.must("query", "-n", "shop", "SELECT b FROM big"))
        self.assert_writes_stop_in_time("shop")
        self.assert_health_names(path)


class Absent(Case):
    def mount(self, *words):
        subprocess.run(["mount", *words], check=True, timeout=60)

    def assert_start_is_refused(self):
        self.cluster.launch(1)
        self.assertNotEqual(self.cluster.processes[1].process.wait(20), 0)
        eventually(lambda: "mount its disk" in self.cluster.said(1))
        self.cluster.processes[1].kill()

    def assert_starts_with_rows(self):
        self.cluster.start(1)
        self.assertIn("kept", self.must("query", "-n", "shop", "SELECT b FROM t"))
        self.cluster.processes[1].stop()


class AbsentDatabases(Absent):
    def test_a_start_waits_for_their_disk(self):
        path = self.put_on_disk("db", 256)
        disk = path.resolve()
        self.must("ns", "create", "shop", "--group", "0")
        self.must("query", "-n", "shop", "CREATE TABLE t AS SELECT 'kept' b")
        self.must("query", "-n", "shop", "CREATE TABLE big(b)")
        self.must("query", "-n", "shop", ROWS.format(20000))  # not in the log
        self.cluster.processes[1].stop()
        disk.rename(disk.with_name("away"))
        self.assert_start_is_refused()
        disk.with_name("away").rename(disk)

        path.unlink()
        path.mkdir()
        for _ in range(2):
            self.mount("--bind", disk, path)
            self.assert_starts_with_rows()
            subprocess.run(["umount", path], check=True, timeout=60)
            self.assert_start_is_refused()
            self.assertEqual(list(path.iterdir()), [])

        path.rmdir()
        self.cluster.start(1)
        eventually(lambda: "is its disk mounted?" in self.cluster.said(1))


class AbsentVolume(Absent):
    def test_a_start_waits_for_a_mount_of_the_same_disk(self):
        """Two volumes of a container are such mounts."""
        path, volume = Path(self.cluster.dir(1), "db"), Path(self.folder, "volume")
        self.must("ns", "create", "shop", "--group", "0")
        self.must("query", "-n", "shop", "CREATE TABLE t AS SELECT 'kept' b")
        self.cluster.processes[1].stop()
        path.rename(volume)
        path.mkdir()
        self.mount("--bind", volume, path)
        self.assert_starts_with_rows()
        subprocess.run(["umount", path], check=True, timeout=60)
        self.assert_start_is_refused()
        self.assertEqual(list(path.iterdir()), [])

        volume.rename(path)  # The files can also move back.
        self.assert_starts_with_rows()


class AbsentGroups(Absent):
    def assert_starts_without_replica(self):
        self.cluster.start(1)
        self.assertEqual(self.cluster.status(1)["groups"], 1)
        self.cluster.processes[1].stop()

    def test_a_start_waits_for_their_disk(self):
        path, point = Path(self.cluster.dir(1), "groups"), Path(self.folder, "point")
        link = self.put_on_disk("groups", 256)
        disk = link.resolve()
        self.must("ns", "create", "shop", "--group", "new")
        self.must("query", "-n", "shop", "CREATE TABLE t AS SELECT 'kept' b")
        disk.rename(disk.with_name("away"))  # the stop must not take the replica for deleted
        self.cluster.processes[1].stop()
        self.assert_start_is_refused()
        disk.with_name("away").rename(disk)
        self.assert_starts_with_rows()

        for place in point, path:  # a link to a mount point, and a mount point
            path.unlink()
            place.mkdir()
            if place != path:
                path.symlink_to(place)
            self.mount("--bind", disk, place)
            self.assert_starts_with_rows()
            subprocess.run(["umount", place], check=True, timeout=60)
            self.assert_start_is_refused()
            self.mount("--bind", disk, place)
            self.assert_starts_with_rows()
            subprocess.run(["umount", place], check=True, timeout=60)

        self.mount("-t", "tmpfs", "tmpfs", path)  # a new disk
        self.assert_starts_without_replica()
        subprocess.run(["umount", path], check=True, timeout=60)
        self.assert_start_is_refused()
        path.rmdir()
        self.assert_starts_without_replica()
        path.mkdir(exist_ok=True)
        self.assert_starts_without_replica()


class EndedGroup(Case):
    def test_its_copies_stay_on_their_disk(self):
        path = self.put_on_disk("groups", 256)
        self.must("ns", "create", "shop", "--group", "new")
        self.must("query", "-n", "shop", "CREATE TABLE t(a)")
        (replica,) = path.glob("1-*")
        (replica / "differed").mkdir()
        for name in "shop.db", "shop.last-1.db":
            (replica / "differed" / name).write_text("rows")
        self.must("ns", "drop", "shop", "--now", "--yes")
        eventually(
            lambda: self.cluster.run(1, "group", "end", "1", "--forget-names").returncode == 0
        )
        eventually(lambda: not replica.exists())
        (kept,) = (path / "differed" / replica.name).iterdir()
        self.assertEqual((kept.name, kept.read_text()), ("shop.last-1.db", "rows"))


class FullDiffered(Case):
    def test_a_damaged_namespace_is_dropped_and_kept_in_db(self):
        folder = self.put_on_disk("differed", 1).parent
        self.must("ns", "create", "shop")
        self.must("query", "-n", "shop", "CREATE TABLE t AS SELECT randomblob(20000000) a")
        self.cluster.stop()
        path = folder / "db/shop.db"
        path.write_bytes(path.read_bytes()[:100] + b"x" * 2000000)
        self.cluster.start()
        self.must("ns", "drop", "shop", "--now", "--yes")
        self.assertTrue((folder / "db/differed/shop.last-1.db").exists())


class SharedLog(Case):
    def test_a_copy_of_the_folder_does_not_start(self):
        path = self.put_on_disk("log", 64)
        self.cluster.processes[1].stop()
        copy = shutil.copytree(path.parent, Path(self.folder, "copy"), symlinks=True)
        self.cluster.start(1)
        done = run("node", "--data-dir", str(copy), "--listen", "/ip4/127.0.0.1/tcp/0")
        self.assertIn("log is in use by another node", done.stderr)
        self.must("query", "CREATE TABLE t(a)")


class Log(Case):
    def test_a_write_can_be_larger_than_its_disk(self):
        path = self.put_on_disk("log", 64)
        self.must("query", "CREATE TABLE big(b)")
        self.must("query", ROWS.format(70000))
        self.assert_health_names(path)


class Repair(Case):
    nodes = 3

    def test_files_move_to_differed(self):
        self.must("query", "CREATE TABLE t AS SELECT 'right' a")
        path = self.put_on_disk("db", 512)
        self.cluster.settle()
        self.cluster.processes[3].stop()
        (path / "default.db").unlink()
        with closing(sqlite3.connect(path / "default.db")) as db:
            db.execute("CREATE TABLE t AS SELECT randomblob(3000000) a")
        content = (path / "default.db").read_bytes()
        (path.parent / "image/photos").mkdir()
        self.cluster.start(3)
        read = (3, "query", "--level", "none", "SELECT a FROM t")
        eventually(lambda: "right" in self.cluster.run(*read).stdout)
        self.assertTrue((path.parent / "differed/default.db.foreign-1").read_bytes() == content)


if __name__ == "__main__":
    namespaces.enter()
    main()
