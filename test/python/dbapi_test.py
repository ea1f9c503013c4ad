"""debros.dbapi, as PEP 249 describes it and as pandas uses it."""
import collections
import sqlite3
import unittest
import warnings
from datetime import date

import package_test
from debros import dbapi
from package_test import setUpModule  # noqa: F401  the same node


class Dbapi(unittest.TestCase):

    def test_a_node_of_a_wrong_type_is_explained(self):
        for node in (4001, [4001], object()):
            with self.assertRaisesRegex(TypeError, "`node` must be a folder"):
                dbapi.connect(node)

    def test_a_cursor_hands_out_rows(self):
        with dbapi.connect(package_test.folder) as connection:
            cursor = connection.cursor()
            self.assertIsNone(cursor.description)
            with self.assertRaises(dbapi.ProgrammingError):
                cursor.fetchone()
            cursor.execute("CREATE TABLE item(id INTEGER PRIMARY KEY, name TEXT NOT NULL)")
            cursor.executemany("INSERT INTO item(name) VALUES (?)", [("a",), ("b",), ("c",)])
            self.assertEqual((cursor.rowcount, cursor.lastrowid), (3, 3))
            connection.commit()
            cursor.execute("SELECT name, id FROM item WHERE id < ?", (9,))
            self.assertEqual([column[0] for column in cursor.description], ["name", "id"])
            self.assertEqual(cursor.description[0][1], dbapi.STRING)
            self.assertEqual(cursor.description[1][1], dbapi.NUMBER)
            self.assertNotEqual(cursor.description[1][1], dbapi.STRING)
            self.assertEqual((cursor.fetchone(), cursor.fetchmany(1), cursor.fetchall()),
                             (("a", 1), [("b", 2)], [("c", 3)]))
            self.assertIsNone(cursor.fetchone())

    def test_the_iterator_of_executemany_sees_its_earlier_rows(self):
        def run(db):
            db.execute("CREATE TABLE letter(x CHECK (x <> '!'))")
            db.execute("BEGIN")
            insert, find = "INSERT INTO letter VALUES (?)", "SELECT 1 FROM letter WHERE x = ?"

            def new(letters):
                return ((x,) for x in letters if not db.execute(find, (x,)).fetchone())

            count = db.executemany(insert, new("aabcb")).rowcount
            with self.assertRaises(sqlite3.IntegrityError):
                db.executemany(insert, new("d!e"))

            def with_ends():
                for letter, end in ("x", db.commit), ("y", db.rollback):
                    yield (letter,)
                    end()
                    db.execute("BEGIN")

            db.executemany(insert, with_ends())
            return count, db.execute("SELECT x FROM letter").fetchall()

        with dbapi.connect(package_test.folder) as ours:
            plain = sqlite3.connect(":memory:")
            self.addCleanup(plain.close)
            self.assertEqual(run(ours), run(plain))

    def test_a_repeated_commit_warns(self):
        with dbapi.connect(package_test.folder) as db:
            db.execute("CREATE TABLE kin(id UNIQUE, up REFERENCES kin(id) "
                       "DEFERRABLE INITIALLY DEFERRED)")
            for between, n in ("SELECT 1", 1), ("ROLLBACK", 0), ("BEGIN", 0):
                db.execute("BEGIN")
                db.execute("INSERT INTO kin VALUES (1, 2)")
                self.assertRaises(dbapi.IntegrityError, db.commit)
                db.execute(between)
                with warnings.catch_warnings(record=True, action="always") as said:
                    db.commit()
                    db.commit()
                self.assertEqual(len(said), n)

    def test_a_level_that_begins_no_transaction_warns(self):
        with self.assertWarnsRegex(UserWarning, "autocommit=False"):
            dbapi.connect(package_test.folder, isolation_level="IMMEDIATE").close()

    def test_errors_are_those_of_the_standard(self):
        connection = dbapi.connect(package_test.folder)
        cursor = connection.cursor()
        cursor.execute("CREATE TABLE single(x UNIQUE)")
        cursor.execute("INSERT INTO single VALUES (1)")
        cursor.execute("CREATE TRIGGER t BEFORE INSERT ON single WHEN new.x = 2 BEGIN "
                       "SELECT RAISE(ABORT, 'not two'); END")
        for sql, kind in (("INSERT INTO single VALUES (1)", dbapi.IntegrityError),
                          ("INSERT INTO single VALUES (2)", dbapi.IntegrityError),
                          ("SELECT * FROM no_constraint_here", dbapi.OperationalError),
                          ("SELECT ?", dbapi.ProgrammingError)):
            with self.assertRaises(kind):
                cursor.execute(sql)
        for value, kind in (([1], TypeError), (2**63, OverflowError)):
            with self.assertRaises(dbapi.DatabaseError) as caught:
                cursor.execute("SELECT ?", (value,))
            self.assertIsInstance(caught.exception, kind)
        connection.close()
        connection.close()
        with self.assertRaises(dbapi.ProgrammingError):
            cursor.execute("SELECT 1")
        self.assertEqual(dbapi.DateFromTicks(86400 * 365.5).year, date(1971, 1, 1).year)

    def test_rollback_hides_no_error(self):
        connection = dbapi.connect(package_test.folder)
        connection.cursor().execute("WITH replace AS (SELECT 1) SELECT * FROM replace")
        connection.cursor().execute("PRAGMA user_version")
        connection.rollback()  # there is nothing to take back

        def write(sql):
            try:
                connection.cursor().execute(sql)
                connection.cursor().execute("INSERT INTO nowhere VALUES (1)")
            except dbapi.Error:
                connection.rollback()
                raise
        with self.assertRaisesRegex(dbapi.OperationalError, "nowhere"):
            write("SELECT 1")
        with self.assertRaisesRegex(dbapi.OperationalError, "nowhere"):
            with self.assertWarnsRegex(UserWarning, "what was written stays"):
                write("CREATE TABLE kept(x)")
        connection.cursor().execute("INSERT INTO kept VALUES (1)")
        with self.assertRaisesRegex(dbapi.NotSupportedError, "what was written stays"):
            connection.rollback()
        connection.cursor().execute("DELETE FROM kept")
        connection.commit()
        connection.rollback()
        connection.close()

    def test_the_constructors_make_parameters(self):
        with dbapi.connect(package_test.folder) as connection:
            cursor = connection.cursor()
            cursor.execute("SELECT date(?), time(?), datetime(?), ?", (
                dbapi.Date(2024, 1, 2), dbapi.Time(3, 4, 5), dbapi.Timestamp(2024, 1, 2, 3, 4, 5),
                dbapi.Binary(b"a")))
            self.assertEqual(cursor.fetchone(),
                             ("2024-01-02", "03:04:05", "2024-01-02 03:04:05", b"a"))

    def test_binary_is_bytes(self):
        self.assertIs(dbapi.Binary, bytes)

    def test_adapters_work_in_each_kind_of_sequence(self):
        class Own(str):
            def __conform__(self, protocol):
                return "adapted"
        with dbapi.connect(package_test.folder) as connection:
            for kind in (tuple, list, collections.deque, iter):
                self.assertEqual(connection.execute("SELECT ?", kind([Own()])).fetchall(),
                                 [("adapted",)])

    @package_test.with_pandas
    def test_pandas_reads_a_query(self):
        import pandas
        with dbapi.connect(package_test.folder) as connection:
            with self.assertWarnsRegex(UserWarning, "SQLAlchemy"):
                frame = pandas.read_sql("SELECT 1 AS a, 'x' AS b UNION SELECT 2, NULL",
                                        connection)
        self.assertEqual(list(frame.columns), ["a", "b"])
        self.assertEqual(frame["a"].tolist(), [1, 2])


if __name__ == "__main__":
    unittest.main()
