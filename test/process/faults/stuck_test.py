"""A leader that cannot stop a write hands over.

test/services/sql/deaths_test.c has the rules.
"""

from nodes import NodesCase, main

# SQLite does not tell which functions a CHECK calls, so this one stays on the applier.
TABLE = "CREATE TABLE t(doc, n CHECK (n = 0 OR json_patch(doc, doc) NOTNULL))"
FILL = (
    "WITH c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c LIMIT 50000) "
    "INSERT INTO t SELECT json_group_object(i || '', 0), 0 FROM c"
)


class Stuck(NodesCase):
    """Three real members."""

    def test_the_others_go_on(self) -> None:
        """The write fails, and takes no second leader."""
        cluster = self.cluster
        cluster.query(1, TABLE)
        cluster.query(1, FILL)
        leader = cluster.leader()
        other = leader % 3 + 1
        self.addCleanup(cluster.kill, leader)
        for _ in range(5):  # on a busy machine, its budget can end before the call
            done = cluster.run(other, "query", "--timeout", "5m", "UPDATE t SET n = 1")
            if done.returncode != 0:
                break
        self.assertIn("another voter takes over", done.stderr)
        self.assertIn("stuck in one write", cluster.run(leader, "health").stdout)
        self.assertTrue(cluster.writes(other))
        self.assertNotEqual(cluster.leader(), leader)
        self.assertEqual(cluster.run(other, "query", "SELECT n FROM t").returncode, 0)


if __name__ == "__main__":
    main()
