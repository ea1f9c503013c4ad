"""More rows than one call takes, in debros.dbapi. scripts/soak also runs pandas with them."""

import contextlib
import itertools
import random
import sqlite3
import unittest
import warnings

import debros
from debros import _large, dbapi
from lease_test import ADD, READ, Counter
from package_test import setUpModule, soak  # noqa: F401  the same node

# About 17 MiB, in two columns with one name.
ROWS = 70_000
LARGE = f"""WITH r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r LIMIT {ROWS})
    SELECT n, i AS n, zeroblob(?) AS part FROM r, counter; """


def reader(db, most, params=()):
    """Reads from the module sqlite3, as from a node whose answers have at most `most` rows."""

    def read(sql):
        rows = debros.Rows(db.execute(sql, params))
        if len(rows) > most:
            error = debros.LimitError("too large")
            error.reason = debros.Reason.RESULT_TOO_LARGE
            raise error
        rows.columns, rows.types, rows.log_index = ("a", "b"), ("", ""), 0
        return rows

    return read


class Large(Counter):
    def assert_reads(self, connection, n):
        cursor = connection.execute(LARGE, (250,))
        self.assertEqual([column[0] for column in cursor.description], ["n", "n", "part"])
        self.assertTrue([row[:2] for row in cursor] == [(n, i + 1) for i in range(ROWS)])

    def test_a_result_outside_a_transaction(self):
        self.assert_reads(self.connect(), 0)
        self.assert_reads(self.connect(autocommit=False, isolation_level="READ COMMITTED"), 0)

    @soak
    def test_a_result_has_the_state_of_its_transaction(self):
        connection = self.connect(autocommit=False)
        connection.execute("SELECT 1")
        self.other.execute(ADD)
        self.assert_reads(connection, 0)
        self.assertRaises(dbapi.ConflictError, connection.execute, ADD)
        connection.rollback()
        connection.execute(ADD)
        self.assert_reads(connection, 2)
        with self.assertRaises(dbapi.DataError):
            connection.execute(LARGE.replace(";", " WHERE random() NOTNULL"), (250,))
        connection.execute(
            "CREATE TEMP VIEW mixed AS WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "
            "LIMIT 200) SELECT i, zeroblob(100000) FROM (SELECT i FROM n ORDER BY random())"
        )
        self.assertRaises(dbapi.DataError, connection.execute, "SELECT * FROM mixed")
        connection.execute("CREATE TEMP VIEW salt AS SELECT *, random() FROM mixed ORDER BY i")
        rows = connection.execute("SELECT * FROM salt").fetchall()
        self.assertEqual([row[0] for row in rows], [*range(1, 201)])
        connection.commit()
        self.assertEqual(self.other.fetch_value(READ), 2)

    def test_a_random_order_after_the_first_rows_is_an_error(self):
        connection = self.connect(autocommit=False)
        connection.execute(
            "CREATE TEMP VIEW mixed AS WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "
            "LIMIT 2000) SELECT i, zeroblob(10000) "
            "FROM (SELECT i FROM n ORDER BY iif(i <= 200, i, 201), random())"
        )
        self.assertRaises(dbapi.DataError, connection.execute, "SELECT * FROM mixed")
        connection.rollback()

    def test_a_shuffle_of_a_few_rows_is_right_or_an_error(self):
        db = sqlite3.connect(":memory:")
        self.addCleanup(db.close)
        db.create_function("dice", 0, random.Random(1).random)
        for n, most in ((2, 1), (3, 1), (3, 2), (5, 4), (18, 16)):
            values = "VALUES " + ", ".join(f"({i}, 0)" for i in range(n))
            query = f"SELECT * FROM ({values}) ORDER BY dice()"
            for _ in range(100):
                with contextlib.suppress(debros.LimitError):
                    rows = _large.read_pages(reader(db, most), query, debros.LimitError())
                    self.assertCountEqual(rows, db.execute(values))
            twice = f"{values} UNION ALL {values}"
            rows = _large.read_pages(reader(db, most), twice, debros.LimitError())
            self.assertEqual([*rows], db.execute(twice).fetchall())

    def test_a_random_column_beside_rows_that_are_equal_later(self):
        connection = self.connect(autocommit=False)
        connection.execute(
            "CREATE TEMP VIEW salt AS WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "
            "LIMIT 2000) SELECT min(i, 150), random(), zeroblob(10000) FROM n"
        )
        self.assertEqual(len(connection.execute("SELECT * FROM salt").fetchall()), 2000)
        connection.execute(
            "CREATE TEMP VIEW late AS WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "
            "LIMIT 2000) SELECT i, iif(i > 200, random(), 0), zeroblob(10000) FROM n"
        )
        self.assertEqual(len(connection.execute("SELECT * FROM late").fetchall()), 2000)
        connection.rollback()

    @soak
    def test_a_union_keeps_its_integers(self):
        connection = self.connect(autocommit=False)
        connection.execute("CREATE TEMP TABLE t(r REAL, i INTEGER)")
        connection.executemany("INSERT INTO t VALUES (?, ?)", [(i, 2**53 + i) for i in (1, 2)])
        union = "SELECT r, zeroblob(5000000) FROM t UNION SELECT i, zeroblob(5000000) FROM t"
        found = [row[0] for row in connection.execute(union)]
        self.assertEqual(repr(found), repr([1.0, 2.0, 2**53 + 1, 2**53 + 2]))
        connection.rollback()

    def test_pages_have_the_rows_of_each_form_of_a_query(self):
        db = sqlite3.connect(":memory:")
        self.addCleanup(db.close)
        db.execute("CREATE TABLE t(r REAL, offset INTEGER)")
        db.executemany("INSERT INTO t VALUES (?, ?)", [(i, i + 20) for i in range(20)])
        union = "SELECT r, 'LIMIT' FROM t UNION SELECT offset, (SELECT 1 LIMIT 1) FROM t"
        values = "VALUES " + ", ".join(f"({i}, 0)" for i in range(9))
        ends = ("", "; -- LIMIT", " /* open", " -- x\n;", " ORDER BY 1 DESC", " LIMIT 0",
                " limit 32", " LIMIT -1 OFFSET 3", " LIMIT '30' OFFSET -2", " LIMIT 3, 30.0",
                " LIMIT ? OFFSET ?", " LIMIT ?, ? -- x", " LIMIT max(1, :n) OFFSET :offset",
                f" LIMIT {2**63 - 1} OFFSET 1", f" UNION ALL {values}")  # fmt: skip
        queries = [union + end for end in ends]
        queries += [values, f"WITH v AS ({values}) {values}", f"{values} UNION {union} LIMIT 9"]
        for query, most in itertools.product(queries, (1, 4, 16)):
            params = {"n": 17, "offset": 11} if ":" in query else (17, 11)[: query.count("?")]
            with self.subTest(query, most=most), warnings.catch_warnings(action="ignore"):
                rows = _large.read_pages(reader(db, most, params), query, debros.LimitError())
                self.assertEqual(repr([*rows]), repr(db.execute(query, params).fetchall()))

    def test_pages_of_different_sizes_have_one_order(self):
        """With a very small LIMIT, SQLite would sort the rows instead of using the index."""
        db = sqlite3.connect(":memory:")
        self.addCleanup(db.close)
        db.executescript("CREATE TABLE t(a, b); CREATE INDEX a ON t(a); CREATE INDEX b ON t(b)")
        db.executemany("INSERT INTO t VALUES (?, 0)", [(-i,) for i in range(1, 41)])

        def read(sql):
            return reader(db, 16 if sql.endswith(" + 0") else 1)(sql)

        query = "SELECT * FROM t WHERE a < 0 ORDER BY b"
        rows = _large.read_pages(read, query, debros.LimitError())
        self.assertCountEqual(rows, db.execute(query))

    def test_an_error_names_the_row_of_the_whole_list(self):
        connection = self.connect(autocommit=False)
        insert, rows = "INSERT INTO counter VALUES (abs(?))", [(1,)] * 10_001
        self.assertEqual(connection.executemany(insert, rows).rowcount, len(rows))
        for last, text in ((-(2**63), "^statement 10002: "), ([], "^row 10002: ")):
            with self.assertRaisesRegex(dbapi.DatabaseError, text):
                connection.executemany(insert, [*rows, (last,)])
        # A call with a bad parameter has no effect. The table had one row before.
        count = connection.execute("SELECT count(*) FROM counter").fetchone()[0]
        self.assertEqual(count, 1 + 2 * len(rows))
        connection.rollback()

    def test_autocommit_writes_all_rows_or_none(self):
        connection = self.connect()
        add, rows = (
            "UPDATE counter SET n = n + abs(?) + 0 * length(?)",
            [(1, bytes(1 << 20))] * 17,
        )
        with self.assertRaisesRegex(dbapi.OperationalError, "^statement 18: "):
            connection.executemany(add, [*rows, (-(2**63), b"")])
        self.assertEqual(connection.executemany(add, rows).rowcount, 17)
        self.assertFalse(connection.in_transaction)
        self.assertEqual(self.other.fetch_value(READ), 17)


if __name__ == "__main__":
    unittest.main()
