"""Rules for rows with debros_caller(). The schema is the one in docs/operate/security.md."""
import pathlib
import re

from nodes import main
from tenants import TenantsCase

PAGE = pathlib.Path(__file__).resolve().parents[3] / "docs/operate/security.md"
SCHEMA = re.search(r"^```sql\n(.*?)^```$", PAGE.read_text("utf-8"), re.M | re.S)[1]
ALL = "SELECT peer, name FROM user UNION ALL SELECT author, number || body FROM message"

# What Bob must not do. ?1 is the peer id of Alice.
AGAINST_RULES = [
    "INSERT INTO message VALUES (2, ?1, 'as alice')",
    "INSERT INTO message VALUES (2, NULL, 'as nobody')",
    "INSERT INTO message(number, body) VALUES (9, 'out of turn')",
    "INSERT OR REPLACE INTO message(number, body) VALUES (1, 'replaced')",
    "INSERT INTO message(number, body) VALUES (1, '') ON CONFLICT DO UPDATE SET body = ''",
    "UPDATE OR IGNORE message SET body = 'changed'",
    "DELETE FROM message",
    "WITH one AS (SELECT 1) DELETE FROM message WHERE number IN one",
    "INSERT INTO user VALUES ('somebody', 'carol')",
    "INSERT OR REPLACE INTO user(name) VALUES ('ALICE')",
    "INSERT OR REPLACE INTO user VALUES (?1, 'eve')",
    "UPDATE user SET name = 'eve' WHERE peer = ?1",
    "UPDATE OR REPLACE user SET name = 'Alice' WHERE name = 'bob'",
    "UPDATE OR REPLACE user SET peer = ?1 WHERE name = 'bob'",
    "DELETE FROM user",
]
AGAINST_ROLE = [
    "DROP TRIGGER message_delete",
    ";DROP TABLE message",
    "\ufeffDROP TABLE message",
    "/* INSERT */ DROP TABLE message",
    "ALTER TABLE message RENAME TO old",
    "PRAGMA ignore_check_constraints = ON",
    "WITH one AS (SELECT 1) DELETE FROM _debros_kv",
]


class RowRules(TenantsCase):

    def setUp(self):
        super().setUp()
        self.query = f"query -n {self.ns}"
        self.operator.ok("tx - -n", self.ns, stdin=SCHEMA)
        self.alice, self.bob = self.tenant("writer"), self.tenant("writer")
        self.alice.ok(self.query, "INSERT INTO user(name) VALUES ('alice')")
        self.alice.ok(self.query, "INSERT INTO message(number, body) VALUES (1, 'hello')")
        self.bob.ok(self.query, "INSERT INTO user(name) VALUES ('bob')")

    def has_first_rows(self, ns, n=1, level="linearizable"):
        rows = self.cluster.query(n, ALL, "-n", ns, "--level", level)
        self.assertCountEqual(
            [tuple(row.values()) for row in rows],
            [(self.alice.peer, "alice"), (self.bob.peer, "bob"), (self.alice.peer, "1hello")])

    def test_a_writer_changes_only_its_own_rows(self):
        self.bob.ok("kv put a b -n", self.ns)
        for sql in AGAINST_RULES + AGAINST_ROLE:
            with self.subTest(sql):
                done = self.bob.run(self.query, sql, *[self.alice.peer] * ("?1" in sql))
                self.fails(done, *((3,) if sql in AGAINST_ROLE else (1, "rule: ")))
        self.fails(self.bob.run(self.query, "REPLACE INTO user(rowid, name) VALUES (1, 'b')"),
                   1, "rowid")
        self.cluster.settle()
        for n in self.cluster.numbers():
            self.has_first_rows(self.ns, n, "none")
        self.bob.ok(self.query, "UPDATE user SET name = 'rob' WHERE name = 'bob'")
        self.assertEqual(self.bob.json(self.query, "SELECT name FROM me"), [{"name": "rob"}])

    def test_copies_keep_rows_and_rules(self):
        restored, dumped, loaded = (self.namespace() for _ in range(3))
        admin, backup, copied = self.tenant("admin", restored, dumped, loaded), self.path(), "copy"
        self.bob.ok("backup -n", self.ns, backup)
        admin.ok("restore -n", restored, backup)
        admin.ok("load -n", loaded, backup)
        admin.ok("load - -n", dumped, stdin=self.bob.ok("dump -n", self.ns))
        self.operator.ok("ns copy", self.ns, copied)
        for ns in restored, dumped, loaded, copied:
            self.has_first_rows(ns)
            self.fails(self.operator.run("query 'DELETE FROM user' -n", ns), 1, "rule: ")

    def test_loaded_rows_belong_to_the_caller(self):
        ns = self.namespace()
        admin = self.tenant("admin", ns)
        admin.ok("load - -n", ns, stdin=SCHEMA + "INSERT INTO user(name) VALUES ('root');")
        admin.ok("load -n", ns, self.file("number,body\n1,hi\n", "message.csv"))
        self.assertEqual([row["peer"] for row in admin.json("query -n", ns, ALL)],
                         [admin.peer] * 2)

    def test_an_admin_changes_a_schema_with_rules(self):
        for sql in ("ALTER TABLE message ADD seen INTEGER NOT NULL DEFAULT 0 CHECK (seen < 2)",
                    "ALTER TABLE message RENAME seen TO shown", "ALTER TABLE message DROP shown",
                    "CREATE TABLE mine AS SELECT * FROM me", "VACUUM", "ANALYZE",
                    "ALTER TABLE user RENAME TO person", "DROP VIEW me", "DROP TABLE message"):
            with self.subTest(sql):
                self.operator.ok(self.query, sql)
        self.fails(self.operator.run(self.query, "CREATE TABLE c(a CHECK (a = debros_caller()))"),
                   3, "use a trigger")

    def test_a_writer_uses_virtual_tables(self):
        self.operator.ok(self.query, "CREATE VIRTUAL TABLE words USING fts5(body)")
        self.operator.ok(self.query, "CREATE VIRTUAL TABLE boxes USING rtree(id, a, b)")
        self.operator.ok("cluster transfer")  # the new leader opens them for the writer
        self.bob.ok(self.query, "INSERT INTO words SELECT value FROM json_each('[1, 2]')")
        self.bob.ok(self.query, "INSERT INTO boxes VALUES (1, 2, 3)")
        self.assertEqual(self.bob.json(self.query, "SELECT rowid FROM words('2')"), [{"rowid": 2}])


if __name__ == "__main__":
    main()
