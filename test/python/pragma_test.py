"""Runs scripts with PRAGMAs here and in SQLite itself, and compares the rows that are left."""
import contextlib
import random
import sqlite3
import unittest

import debros
import package_test
from debros import dbapi
from package_test import setUpModule  # noqa: F401  the same node

OFF, ON, ASK = "PRAGMA foreign_keys=OFF", "PRAGMA foreign_keys=ON", "PRAGMA foreign_keys"
PARENTS = range(8)
TABLES = ["DROP TABLE IF EXISTS child", "DROP TABLE IF EXISTS parent",
          "CREATE TABLE parent(id INTEGER PRIMARY KEY)",
          "CREATE TABLE child(id REFERENCES parent ON DELETE CASCADE)",
          "INSERT INTO parent VALUES " + ", ".join(f"({n})" for n in PARENTS),
          "INSERT INTO child SELECT id FROM parent"]
REBUILD = ["CREATE TABLE new(id INTEGER PRIMARY KEY)", "INSERT INTO new SELECT id FROM parent",
           "DROP TABLE parent", "ALTER TABLE new RENAME TO parent"]
LEFT = "SELECT id FROM child"
ALL = set(PARENTS)


def replace(n):
    """Deletes the child `n` if foreign keys are on."""
    return f"REPLACE INTO parent VALUES ({n})"


def of_sqlite(script, query=LEFT):
    with contextlib.closing(sqlite3.connect(":memory:", isolation_level=None)) as db:
        for sql in [ON, *TABLES, *script]:
            db.execute(sql)
        return {value for value, in db.execute(query)}


def batch(script):
    with package_test.node.transaction() as statements:
        for sql in script:
            statements.execute(sql)


def interactive(script):
    with package_test.node.begin() as tx:
        for sql in script:
            tx.execute(sql)


def pep249(script):
    with dbapi.connect(package_test.folder, autocommit=False) as connection:
        for sql in script:
            connection.execute(sql)


def of_ours(door, script):
    batch(TABLES)
    door(script)
    return {value for value, in package_test.node.execute(LEFT)}


def random_script(rng, anywhere):
    """Transactions. Unless `anywhere`, OFF is between them, and a transaction follows it."""
    script = []
    for n in PARENTS[::2]:
        script += rng.choice([[], [OFF], [ON], [ON, OFF], *([[OFF, ON]] if anywhere else [])])
        script += ["BEGIN", *rng.choice([[], [ON], *([[OFF], [OFF, ON]] if anywhere else [])])]
        script += [replace(n), rng.choice(["COMMIT", "COMMIT", "ROLLBACK"])]
        script += [*rng.choice([[], [ON]]), replace(n + 1)]
    return script


class ForeignKeys(unittest.TestCase):

    def test_on_has_no_effect_inside_a_transaction(self):
        for door in (batch, interactive, pep249):
            begin = ["BEGIN"] if door is pep249 else []
            for rest in ([*REBUILD, ON, *REBUILD], [ON, replace(1)], [OFF, ON, replace(1)],
                         ["SAVEPOINT a", ON, "RELEASE a", replace(1)],
                         ["PRAGMA defer_foreign_keys=ON", *REBUILD, ON,
                          "PRAGMA defer_foreign_keys=OFF", *REBUILD]):
                with self.subTest(door=door.__name__, rest=rest):
                    self.assertEqual(of_sqlite([OFF, "BEGIN", *rest, "COMMIT"]), ALL)
                    self.assertEqual(of_ours(door, [OFF, *begin, *rest]), ALL)

    def test_scripts_with_their_own_transactions(self):
        rng = random.Random(1)
        for _ in range(30):
            script = random_script(rng, anywhere=False)
            self.assertEqual(of_ours(batch, script), of_sqlite(script), script)

    def test_an_off_that_sqlite_ignores_only_keeps_rows(self):
        rng = random.Random(2)
        for _ in range(30):
            script = random_script(rng, anywhere=True)
            self.assertGreaterEqual(of_ours(batch, script), of_sqlite(script), script)
        script = ["BEGIN", OFF, *REBUILD, ON, *REBUILD, "COMMIT", replace(1)]
        self.assertEqual(of_ours(batch, script), ALL - {1})

    def test_who_has_read_the_setting_can_put_it_back(self):
        for door in (batch, interactive):
            script = [ASK, OFF, *REBUILD, ON, replace(1), ASK, OFF, *REBUILD, ON]
            self.assertEqual(of_ours(door, script), of_sqlite(script))

    def test_a_delete_that_counts_on_it_is_refused(self):
        with self.assertRaisesRegex(debros.SqlError, "ON has no effect inside a transaction"):
            of_ours(batch, [OFF, ON, "DELETE FROM parent"])

    def test_a_connection_of_pep_249_keeps_rows_after_its_commit(self):
        script = [OFF, *REBUILD, "COMMIT", *REBUILD, "COMMIT", ON, replace(1)]
        self.assertEqual(of_ours(pep249, script), ALL - {1})
        self.assertEqual(of_ours(pep249, [OFF, "COMMIT", ON, "COMMIT", *REBUILD]), set())


class Others(unittest.TestCase):

    def test_settings_read_as_in_sqlite(self):
        for name, script in [
                ("foreign_keys", [OFF, "BEGIN", ON]),
                ("foreign_keys", ["PRAGMA main.foreign_keys('no')", "BEGIN", "COMMIT"]),
                ("defer_foreign_keys", ["BEGIN", "PRAGMA defer_foreign_keys=1"]),
                ("defer_foreign_keys", ["BEGIN", "PRAGMA defer_foreign_keys=1", "COMMIT"]),
                ("defer_foreign_keys", ["BEGIN", "PRAGMA defer_foreign_keys=1", "ROLLBACK"]),
                ("legacy_alter_table", ["BEGIN", "PRAGMA legacy_alter_table=1", "ROLLBACK"]),
                ("user_version", ["BEGIN", "PRAGMA user_version=5", "ROLLBACK"]),
                ("application_id", ["BEGIN", "PRAGMA application_id=-5", "COMMIT"])]:
            with self.subTest(script=script), package_test.node.begin() as tx:
                for sql in script:
                    tx.execute(sql)
                ours = {tx.fetch_value(f"PRAGMA {name}")}
                tx.rollback()
                self.assertEqual(ours, of_sqlite(script, f"PRAGMA {name}"))

    def test_the_table_of_a_setting_gives_no_wrong_value(self):
        for name, default in (("foreign_keys", 1), ("legacy_alter_table", 0)):
            with contextlib.closing(dbapi.connect(package_test.folder, autocommit=True)) as db:
                ask = f'SELECT * FROM "Pragma_{name}"'
                self.assertEqual(db.execute(ask).fetchone()[0], default)
                for sql in (f"PRAGMA {name} = {1 - default}", "BEGIN"):
                    db.execute(sql)
                    with self.assertRaisesRegex(dbapi.Error, f"use PRAGMA {name}"):
                        db.execute(ask)
                db.execute("CREATE TABLE undone(a)")
                self.assertEqual(db.execute(ask).fetchone()[0], 1 - default)
                for sql in ("ROLLBACK", f"PRAGMA {name} = {default}", "BEGIN",
                            f"PRAGMA {name} = {1 - default}", "CREATE TABLE undone(a)"):
                    db.execute(sql)
                self.assertEqual(db.execute(ask).fetchone()[0], 1 - default)
                db.execute("ROLLBACK")


if __name__ == "__main__":
    unittest.main()
