"""A part of a data folder is an old copy, or shares its files with a copy."""

import os
import shutil
import signal
from pathlib import Path

from harness import run, soak
from nodes import NodesCase, PoorNodes, eventually, main

COUNT = "SELECT count(*) FROM t"


class Case(NodesCase):
    def make(self, ns, *flags):
        self.cluster.run(1, "ns", "create", ns, *flags).check_returncode()
        self.cluster.query(1, "CREATE TABLE t(a)", "-n", ns, "--timeout", "60s")

    def insert(self, ns):
        self.cluster.query(1, "INSERT INTO t VALUES (1)", "-n", ns, "--timeout", "60s")

    def has_rows(self, n, ns, count):
        return self.cluster.cell(n, COUNT, "-n", ns) == count

    def put_back(self, n, pattern, ns):
        """The member has an insert, which this part of its folder then lacks."""
        (part,) = Path(self.cluster.dir(n)).glob(pattern)
        self.cluster.processes[n].stop()
        copy = shutil.copytree(part, Path(self.folder, f"copy-{n}"))
        self.cluster.start(n)
        self.insert(ns)
        self.cluster.kill(n)
        shutil.rmtree(part)
        copy.rename(part)

    def go_back(self, n, pattern, ns):
        self.put_back(n, pattern, ns)
        self.cluster.start(n)
        eventually(lambda: "is an old copy" in self.cluster.said(n))


class OldGroupsAlone(Case):
    nodes = 1

    def test_the_old_rows_are_served_only_after_a_recovery(self):
        self.make("own", "--group", "new")
        self.insert("own")
        self.go_back(1, "groups", "own")
        done = self.cluster.run(1, "query", COUNT, "-n", "own", "--timeout", "1s")
        self.assertNotEqual(done.returncode, 0, done.stdout)
        eventually(lambda: self.cluster.run(1, "health").returncode != 0)
        (folder,) = Path(self.cluster.dir(1)).glob("groups/1-*/")
        words = ["cluster", "recover", "--group", "1", "--replica", folder.name[2:]]
        eventually(lambda: " ".join(words) in self.cluster.run(1, "cluster", "doctor").stdout)
        self.cluster.processes[1].stop()
        run(*words, "--data-dir", self.cluster.dir(1)).check_returncode()
        self.cluster.start(1)
        eventually(self.has_rows, 1, "own", 1)
        self.insert("own")


class OldLogsAlone(Case):
    nodes = 1

    @soak
    def test_that_of_a_replica_stops_it(self):
        self.make("own", "--group", "new")
        self.go_back(1, "groups/*/log", "own")

    def test_that_of_group_0_stops_the_start(self):
        self.make("plain")
        self.put_back(1, "log", "plain")
        self.cluster.launch(1)
        eventually(lambda: "delete db/runs" in self.cluster.said(1))
        self.assertNotEqual(self.cluster.processes[1].stop(), 0)
        Path(self.cluster.dir(1), "db/runs").unlink()
        self.cluster.start(1)
        eventually(self.has_rows, 1, "plain", 0)


@soak
class NewLog(Case):
    nodes = 1

    def test_it_is_not_older_than_what_a_failed_join_has_left(self):
        token = run("invite", "--node", self.cluster.dir(1)).stdout.strip()
        self.cluster.stop()
        folder = Path(self.cluster.dir(2))
        run("join", token, "--data-dir", folder, "--timeout", "200ms")
        self.assertTrue((folder / "db/runs").exists())
        shutil.rmtree(folder / "log")
        run("init", "--data-dir", folder).check_returncode()
        for _ in range(2):
            self.cluster.start(2)
            self.cluster.stop()


@soak
class CopyOfRunningGroups(Case):
    nodes = 1

    def go_back_in_one_run(self, ns, *, is_stopped):
        groups = Path(self.cluster.dir(1), "groups")
        self.make(ns, "--group", "new")
        self.cluster.signal(signal.SIGSTOP)
        copy = shutil.copytree(groups, Path(self.folder, "copy"))
        self.cluster.signal(signal.SIGCONT)
        self.insert(ns)
        shutil.rmtree(groups)
        if is_stopped:
            self.cluster.stop()
            shutil.rmtree(groups, ignore_errors=True)
        shutil.copytree(copy, groups, dirs_exist_ok=True)
        shutil.rmtree(copy)
        self.cluster.stop()
        self.cluster.start(1)
        done = self.cluster.run(1, "query", COUNT, "-n", ns, "--timeout", "1s")
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn("is an old copy", self.cluster.said(1))

    def test_it_returns_after_the_stop(self):
        self.go_back_in_one_run("after", is_stopped=True)

    def test_it_returns_before_the_stop(self):
        self.go_back_in_one_run("before", is_stopped=False)


@soak
class OldReplica(Case):
    def test_the_member_gets_a_new_one(self):
        def files():
            return set(Path(self.cluster.dir(3)).glob("groups/1-*/db/own.db"))

        self.make("own", "--group", "new")
        old = eventually(files)
        self.go_back(3, "groups/1-*", "own")
        eventually(lambda: files() - old)
        eventually(lambda: self.cluster.run(3, "health").returncode == 0)
        eventually(self.has_rows, 3, "own", 1)


class LinkCase(Case):
    nodes = 1

    def link_all(self, pattern):
        """As `cp -al` does. Returns the bytes of such files in the logs and databases."""
        copy = Path(self.folder, "copy")
        shutil.copytree(self.cluster.dir(1), copy, copy_function=os.link)
        paths = [*copy.rglob(f"db/{pattern}"), *copy.rglob(f"log/{pattern}")]
        return {path: path.read_bytes() for path in paths}

    def assert_writes_stay_inside(self, linked, *names):
        for ns in names:
            self.insert(ns)
        self.cluster.stop()
        self.assertTrue(linked)
        self.assertEqual([x for x, data in linked.items() if x.read_bytes() != data], [])
        self.assertIn("had a hard link", self.cluster.said(1))
        self.cluster.start(1)
        for ns in names:
            eventually(self.has_rows, 1, ns, 1)


class LinksAtStart(LinkCase):
    def test_no_write_reaches_the_other_name(self):
        self.make("plain")
        self.make("own", "--group", "new")
        self.cluster.stop()
        linked = self.link_all("*")
        cache = Path(self.folder, "copy/network.db")
        linked[cache] = cache.read_bytes()
        unfinished = Path(self.cluster.dir(1), "db/_system.db.1.unfinished")
        unfinished.write_text("of a crash")
        self.cluster.start(1)
        self.assertFalse(unfinished.exists())
        self.assert_writes_stay_inside(linked, "plain", "own")


class LinksWhileIdle(LinkCase):
    kind = PoorNodes  # so that the partitions make `plain` idle

    def test_no_write_reaches_the_other_name(self):
        self.make("plain")
        self.cluster.run(1, "ns", "create", "keys", "--partitions", "128").check_returncode()
        self.assertFalse(Path(self.cluster.dir(1), "db/plain.db-wal").exists())
        self.assert_writes_stay_inside(self.link_all("plain.*"), "plain")


if __name__ == "__main__":
    main()
