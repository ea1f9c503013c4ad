"""A leader that cannot stop a write hands over.

test/services/sql/deaths_test.c has the rules.
"""

import os
from pathlib import Path

from nodes import NodesCase, main

MARK = "this sector hangs"
# More than the cache holds, so that the next write reads its page from the disk.
FILL = (
    "CREATE TABLE ballast AS WITH c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c LIMIT 9000) "
    "SELECT randomblob(3000) FROM c"
)


class Stuck(NodesCase):
    """Three real members."""

    @classmethod
    def env(cls, n: int) -> dict[str, str]:
        return {
            "LD_PRELOAD": os.environ["DEBROS_HANGING_DISK"],
            "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0",
            "DEBROS_HANG_AT": MARK,
            "DEBROS_HANG_WHILE": f"{cls.folder}/hangs{n}",
        }

    def test_the_others_go_on(self) -> None:
        """The write fails, and takes no second leader."""
        cluster = self.cluster
        cluster.query(1, "CREATE TABLE t(doc, n)")
        cluster.query(1, f"INSERT INTO t VALUES ('{MARK}', 0)")
        cluster.query(1, FILL)
        leader = cluster.leader()
        other = leader % 3 + 1
        self.addCleanup(cluster.kill, leader)
        Path(self.env(leader)["DEBROS_HANG_WHILE"]).touch()
        done = cluster.run(other, "query", "--timeout", "1m", "UPDATE t SET n = 1")
        self.assertIn("another voter takes over", done.stderr)
        self.assertIn("stuck in one write", cluster.run(leader, "health").stdout)
        self.assertTrue(cluster.writes(other))
        self.assertNotEqual(cluster.leader(), leader)
        self.assertEqual(cluster.run(other, "query", "SELECT n FROM t").returncode, 0)


if __name__ == "__main__":
    main()
