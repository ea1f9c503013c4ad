"""Who has turned foreign keys off loses no child row, on any stream or node."""

import itertools
import unittest
from typing import Any

from harness import soak
from hrana import CLOSE, Stream, batch, execute, sequence, transaction
from rqlite_case import RqliteCase

OFF, ON, ASK = "PRAGMA foreign_keys=OFF", "PRAGMA foreign_keys=ON", "PRAGMA foreign_keys"
REPLACE, ORPHAN = "REPLACE INTO p VALUES (1)", "INSERT INTO c VALUES (7)"
TURNS = itertools.count()


def rebuild(copy: str = "copy") -> tuple[str, ...]:
    return (
        f"CREATE TABLE {copy}(id INTEGER PRIMARY KEY)",
        f"INSERT INTO {copy} SELECT id FROM p",
        "/* old */ drop table if exists main.`p`;",
        f"ALTER TABLE {copy} RENAME TO p",
    )


class ForeignKeys(RqliteCase):
    def setUp(self) -> None:
        super().setUp()
        self.alive = [1, 2, 3]
        self.execute(
            "CREATE TABLE p(id INTEGER PRIMARY KEY); INSERT INTO p VALUES (1)",
            "CREATE TABLE c(p REFERENCES p ON DELETE CASCADE); INSERT INTO c VALUES (1)",
        )

    def stream(self, key: str = "") -> Stream:
        self.node = self.alive[next(TURNS) % len(self.alive)]
        return Stream(self.url(self.node), self.ns, key or self.key)

    def pool(self, *requests: Any, key: str = "") -> None:
        """Sends each on a stream of its own, to the next node."""
        for one in requests:
            request = execute(one) if isinstance(one, str) else one
            self.assertNotIn("message", str(self.stream(key).send(request, CLOSE)))

    def kept(self) -> None:
        self.assertEqual(self.rows("SELECT p FROM c"), [[1]])

    def deleted(self) -> None:
        self.assertEqual(self.rows("SELECT p FROM c"), [])
        self.execute("INSERT INTO c VALUES (1)")

    def test_each_form_of_off_lasts_until_on(self) -> None:
        forms = [f"{ASK}{value}" for value in ("=0", '("OFF")', "=-1", "=what")]
        forms += ['pragma main."Foreign_Keys"/**/= off; --', f"\ufeff-- x\n{OFF}"]
        for off in *forms, sequence(f"{OFF}; SELECT 1"), batch(OFF), transaction(OFF):
            self.pool(off, transaction(*rebuild()))
            self.kept()
            self.pool(ON, transaction(*rebuild()))
            self.deleted()

    def test_each_form_of_a_rebuild_keeps_the_rows(self) -> None:
        db = self.stream()
        db.run(OFF, *rebuild())
        self.pool(*rebuild(), sequence(";".join(rebuild())))
        db.send(CLOSE)
        self.stream().run("BEGIN", ON, *rebuild(), "COMMIT")
        self.pool(ON, *rebuild("__new_p"))
        self.kept()

    def test_an_off_in_a_batch_protects_the_drop_in_the_next_one(self) -> None:
        self.pool(transaction(OFF, *rebuild()[:2]), transaction(*rebuild()[2:]))
        self.kept()

    def test_an_off_does_not_wait_for_the_lease(self) -> None:
        leader = self.cluster.leader()
        lost = self.cluster.status(leader)["leases_lost_idle"]
        db = self.stream()
        db.run("BEGIN", *rebuild()[:2])
        self.pool(OFF)
        db.run(*rebuild()[2:], "COMMIT")
        self.assertEqual(self.cluster.status(leader)["leases_lost_idle"], lost)
        self.kept()

    def test_nothing_else_changes(self) -> None:
        other = self.token(self.ns)
        self.pool(OFF, REPLACE)
        self.deleted()
        self.pool(ON, *rebuild("__new_p"), key=other)
        self.deleted()
        self.pool(*rebuild())
        self.kept()
        self.pool(transaction(*rebuild(), REPLACE))
        self.deleted()
        self.assertIn("FOREIGN KEY", self.errors("/db/execute", [ORPHAN])[0] or "")
        self.pool(OFF, ON, key=self.token(self.ns, "reader"))

    def test_an_on_that_changes_nothing_is_no_write(self) -> None:
        self.pool(OFF, ON)
        db = self.stream()
        db.run("BEGIN IMMEDIATE", "INSERT INTO p VALUES (2)")
        before = self.cluster.status(self.cluster.leader())["commit_index"]
        self.pool(*[ON] * 20)
        after = self.cluster.status(self.cluster.leader())["commit_index"]
        self.assertLess(after, before + 20)
        db.run("COMMIT")

    @soak
    def test_the_next_leader_knows_it(self) -> None:
        self.pool(OFF)
        self.alive.remove(self.kill_leader())
        self.pool(*rebuild())
        self.kept()

    def test_drop_table_by_rqlite_deletes_nothing(self) -> None:
        for path in "/db/execute", "/db/execute?transaction", "/db/request":
            for body in rebuild(), [ON, ";".join(rebuild())], *([sql] for sql in rebuild()):
                self.assertEqual({*self.errors(path, body)}, {None})
            self.kept()
            self.errors(path, [*rebuild(), REPLACE])
            self.deleted()
        self.execute("BEGIN", "SAVEPOINT s", *rebuild(), "COMMIT", "VACUUM")
        self.kept()

    def test_an_off_by_rqlite_is_for_the_writes_that_follow(self) -> None:
        self.execute(OFF, REPLACE)
        self.kept()
        for path in "/db/execute", "/db/execute?transaction":
            self.execute(REPLACE)
            self.deleted()
            self.assertEqual(self.errors(path, [OFF]), [None])
            self.assertEqual(self.rows(ASK), [[0]])
            for _ in range(3):
                self.execute(REPLACE)
                self.assertIn("FOREIGN KEY", self.errors(path, [ORPHAN])[0] or "")
            self.kept()
            self.errors(path, [ON])
            self.assertEqual(self.rows(ASK), [[1]])
        self.assertIn("no effect", self.errors("/db/query", [OFF])[0] or "")
        writer = self.token(self.ns, "writer")
        self.assertIn("no effect", self.errors("/db/execute", [OFF], token=writer)[0] or "")

    def test_the_setting_gives_the_default_of_rqlite(self) -> None:
        self.debros("ns", "set", self.ns, "rqlite_no_foreign_keys=true")
        writer = self.token(self.ns, "writer")
        self.assertEqual(self.rows(ASK), [[0]])
        self.assertEqual(self.errors("/db/execute", [OFF], token=writer), [None])
        self.assertEqual({*self.errors("/db/execute", [REPLACE, ORPHAN], token=writer)}, {None})
        self.execute(OFF, "BEGIN", *rebuild(), "COMMIT", ON)
        self.assertIn("FOREIGN KEY", self.errors("/db/execute", [ON, ORPHAN])[1] or "")
        self.assertEqual(self.rows("SELECT p FROM c"), [[1], [7]])
        self.pool(REPLACE, OFF)
        self.debros("ns", "set", self.ns, "rqlite_no_foreign_keys=false")
        self.assertIn("FOREIGN KEY", self.errors("/db/execute", [ORPHAN])[0] or "")
        self.debros("ns", "copy", self.ns, "with-orphan")
        self.ns, self.key = "with-orphan", self.token("with-orphan")
        self.assertEqual(self.rows("SELECT p FROM c"), [[7]])


if __name__ == "__main__":
    unittest.main()
