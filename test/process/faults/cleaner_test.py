"""Another program removes folders of running members."""

import contextlib
import os
import shutil
import signal
from pathlib import Path

from harness import FolderCase, run
from nodes import Nodes, NodesCase, eventually, main

FILL = (
    "INSERT INTO big WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "
    "LIMIT 25000) SELECT randomblob(1000) FROM n"
)
COUNT = "SELECT count(*) FROM big"


class EmptyFolders(NodesCase):
    env = staticmethod(lambda _: {"DEBROS_DATABASE_MAX_RETAINED_LOG": "1048576"})

    def clean(self):
        for n in self.cluster.numbers():
            for folder, _, _ in os.walk(self.cluster.dir(n), topdown=False):
                if os.path.basename(folder) == "tmp":
                    shutil.rmtree(folder, ignore_errors=True)
                elif os.path.basename(folder) == "image":
                    with contextlib.suppress(OSError):  # it is not empty
                        os.rmdir(folder)

    def must(self, *words):
        self.clean()
        done = self.cluster.run(1, *words, "--timeout", "60s")
        self.assertEqual(done.returncode, 0, (words, done.stderr))

    def has_rows(self, n, ns):
        return self.cluster.cell(n, COUNT, "-n", ns, "--level", "none") == 25000

    def assert_all_have(self, ns):
        for n in self.cluster.numbers():
            self.assertEqual(self.cluster.running(), [1, 2, 3], self.cluster.said(n))
            eventually(self.has_rows, n, ns, timeout=60)

    def installs_snapshot(self):
        self.clean()
        return "installed a snapshot" in self.cluster.said(3)

    def test_nothing_needs_them(self):
        file = os.path.join(self.folder, "backup.db")
        self.must("query", "CREATE TABLE big(a)")
        self.cluster.processes[3].stop()
        self.must("query", FILL)
        self.cluster.launch(3)
        eventually(self.installs_snapshot, timeout=60)
        self.assert_all_have("default")
        self.must("query", "CREATE INDEX sorted ON big(a)")
        self.must("query", "DROP INDEX sorted")
        self.must("backup", file)
        self.must("restore", file, "-n", "restored")
        self.must("ns", "move", "restored")
        self.assert_all_have("restored")
        self.clean()
        for path in Path(self.cluster.dir(2), "db").glob("default.db*"):
            path.unlink()
        self.must("query", "UPDATE big SET a = 1 WHERE rowid = 1")
        eventually(Path(self.cluster.dir(2), "db", "default.db").exists, timeout=60)
        self.assert_all_have("default")


class DeletedFolder(FolderCase):
    """The member 3 loses a folder, and then needs a new segment, or a snapshot."""

    def begin(self):
        folder = os.path.join(self.folder, "cluster")
        self.cluster = Nodes(folder, env=EmptyFolders.env)
        self.addCleanup(shutil.rmtree, folder)
        self.addCleanup(self.cluster.stop)
        self.cluster.create()
        self.cluster.run(1, "ns", "create", "own", "--group", "new").check_returncode()
        for ns in ("own", "default"):
            self.cluster.query(1, "CREATE TABLE big(a)", "-n", ns, "--timeout", "60s")
            eventually(self.has_rows, ns, 0)
        self.cluster.processes[3].stop()  # so that the table is in the files
        self.cluster.start(3)

    def has_rows(self, ns, n):
        if 3 not in self.cluster.running():
            raise RuntimeError(self.cluster.said(3))
        return self.cluster.cell(3, COUNT, "-n", ns, "--level", "none") == n

    def lose(self, pattern, ns, *, is_behind):
        self.begin()
        (folder,) = Path(self.cluster.dir(3)).glob(pattern)
        self.cluster.signal(signal.SIGSTOP, 3)
        shutil.rmtree(folder)
        if not is_behind:
            self.cluster.signal(signal.SIGCONT, 3)
        for _ in range(50):
            self.cluster.query(1, FILL.replace("25000", "2000"), "-n", ns, "--timeout", "60s")
        self.cluster.signal(signal.SIGCONT, 3)
        eventually(self.has_rows, ns, 100000)

    def lose_replica(self, *, is_behind):
        def has_new_replica():
            folders = set(Path(self.cluster.dir(3)).glob("groups/1-*[0-9]/log/vote"))
            return folders and self.cluster.run(3, "health").returncode == 0

        self.lose("groups/1-*", "own", is_behind=is_behind)
        self.cluster.processes[3].stop()
        self.cluster.start(3)
        eventually(has_new_replica)
        eventually(self.has_rows, "own", 100000)

    def lose_log(self, *, is_behind):
        self.lose("log", "default", is_behind=is_behind)
        eventually(lambda: self.cluster.run(3, "health").returncode != 0)
        self.cluster.stop()
        done = run("node", "--data-dir", self.cluster.dir(3))
        self.assertIn("has lost its votes", done.stderr)

    def test_a_replica_that_follows(self):
        self.lose_replica(is_behind=False)

    def test_a_replica_that_is_behind(self):
        self.lose_replica(is_behind=True)

    def test_the_log_of_a_member_that_follows(self):
        self.lose_log(is_behind=False)

    def test_the_log_of_a_member_that_is_behind(self):
        self.lose_log(is_behind=True)


if __name__ == "__main__":
    main()
