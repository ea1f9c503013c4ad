"""Another program removes folders of running members."""

import contextlib
import os
import shutil
from pathlib import Path

from nodes import NodesCase, eventually, main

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


class ReplicaFolder(NodesCase):
    def test_the_steps_of_the_manual_give_a_new_replica(self):
        """The member stops by itself if it needs a snapshot first."""
        cluster = self.cluster
        cluster.run(1, "ns", "create", "own", "--group", "new").check_returncode()
        cluster.query(1, "CREATE TABLE t(a)", "-n", "own")
        written = []

        def has_noticed():
            written.append(cluster.query(1, "INSERT INTO t VALUES (1)", "-n", "own", *patience))
            return "was removed, cut or replaced" in cluster.said(3)

        def has_all_rows():
            count = cluster.cell(3, "SELECT count(*) FROM t", "-n", "own", "--level", "none")
            return files() and count == len(written)

        def files():
            return list(Path(cluster.dir(3)).glob("groups/1-*/db/own.db"))

        patience = ("--timeout", "60s")
        eventually(files)
        cluster.processes[3].stop()  # so that the table is in the files
        cluster.start(3)
        (folder,) = Path(cluster.dir(3)).glob("groups/1-*")
        shutil.rmtree(folder)
        eventually(has_noticed, timeout=60)
        cluster.processes[3].stop()
        shutil.rmtree(folder)
        cluster.start(3)
        eventually(has_all_rows, timeout=60)


if __name__ == "__main__":
    main()
