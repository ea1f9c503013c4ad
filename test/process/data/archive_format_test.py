"""The program writes the archive that disk-format.md describes."""

import contextlib
import sqlite3
import time
import unittest
from pathlib import Path

from archive_reader import Archive
from harness import Cluster, ClusterCase, run

STATE = "SELECT count(*) || ' ' || total(length(x)) || max(hex(substr(x, -9))) AS s FROM t"
ROWS = "WITH c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c LIMIT 300) SELECT n, {} FROM c"


class Format(ClusterCase):
    nodes = 1
    folder: str
    cluster: Cluster

    def test_another_reader_gets_each_state(self) -> None:
        folder, key, copy = (Path(self.folder, name) for name in ("archive", "key", "copy.db"))
        run("identity", "new", key)
        moments = []

        def write(*statements: str, archives: bool = False) -> None:
            for sql in statements:
                self.cluster.query(1, sql)
            if archives:
                done = self.cluster.run(1, "archive", "run", folder, "--key", key, "--once")
                self.assertEqual(done.returncode, 0, done.stderr)
            moments.append((time.time_ns() // 10**6, self.cluster.query(1, STATE)[0]["s"]))

        table = "CREATE TABLE t(id INTEGER PRIMARY KEY, x)"
        write(table, "INSERT INTO t " + ROWS.format("randomblob(900)"), archives=True)
        write("UPDATE t SET x = randomblob(50) WHERE id % 3 = 0")
        write("DELETE FROM t WHERE id > 200", "VACUUM")
        write("INSERT INTO t(x) VALUES (zeroblob(99999))", archives=True)
        write("INSERT INTO t(x) VALUES (randomblob(5000000))")
        write("INSERT INTO t(x) VALUES (zeroblob(9e6)), (zeroblob(9e6))", archives=True)
        write("DELETE FROM t WHERE id < 9", archives=True)

        archive = Archive(folder, key)
        self.assertTrue(any(one.since for one in archive.sets("default")))
        for time_ms, state in moments:
            copy.write_bytes(archive.database("default", time_ms))
            with contextlib.closing(
                sqlite3.connect(f"file:{copy}?immutable=1", uri=True)
            ) as db:
                self.assertEqual(db.execute("PRAGMA integrity_check").fetchall(), [("ok",)])
                self.assertEqual(db.execute(STATE).fetchall(), [(state,)])


if __name__ == "__main__":
    unittest.main(verbosity=2)
