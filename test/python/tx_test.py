"""Interactive transactions: blocking, with asyncio, and in debros.dbapi."""
import asyncio
import concurrent.futures
import contextlib
import subprocess
import sys
import time
import unittest
from collections.abc import Awaitable

import debros
import package_test
from debros import dbapi
from lease_test import has_lease
from package_test import setUpModule  # noqa: F401  the same node

READ = "SELECT n FROM counter"
ADD = "UPDATE counter SET n = n + 1"
SET = "UPDATE counter SET n = ?"
NOTE = "INSERT INTO note VALUES (?)"


class Tables:
    """Fresh tables, and `other`: a connection outside the transaction."""

    def setUp(self):
        self.other = package_test.node
        with self.other.transaction() as batch:
            for sql in ("DROP TABLE IF EXISTS counter", "DROP TABLE IF EXISTS note",
                        "CREATE TABLE counter AS SELECT 0 AS n", "CREATE TABLE note(x UNIQUE)"):
                batch.execute(sql)

    def assert_stored(self, n, notes=""):
        self.assertEqual(self.other.fetch_value(READ), n)
        self.assertEqual("".join(x for x, in self.other.execute("SELECT x FROM note")), notes)


class Blocking(Tables, unittest.TestCase):

    def setUp(self):
        super().setUp()
        self.db = self.enterContext(debros.connect(package_test.folder))

    def test_a_read_waits_for_one_that_was_given_up(self):
        slow = "SELECT length(randomblob(15000000)), " + "length(hex(randomblob(7000000))), " * 9
        with self.other.begin() as tx:  # a client would repeat the read by itself
            tx.execute(READ)
            with contextlib.suppress(debros.TimedOutError):  # a function cannot be stopped
                tx.execute(slow + "1", timeout=0.01)
            self.assertEqual(tx.fetch_value(READ), 0)

    def test_only_the_transaction_sees_its_writes_before_the_commit(self):
        with self.db.begin() as tx:
            tx.execute("UPDATE counter SET n = :n", {"n": 5})
            self.assertEqual(tx.execute(NOTE, ("a",)).lastrowid, 1)
            self.assertEqual(tx.executemany(NOTE, []), [])
            with self.assertRaises(debros.SqlError) as caught:
                tx.executemany(NOTE, [("b",), ("a",), ("c",)])
            self.assertEqual(caught.exception.statement, 2)
            self.assertEqual(tx.fetch_one(READ)["n"], 5)
            self.assert_stored(0)
        self.assert_stored(5, "ab")
        self.assertRaises(debros.StateError, tx.execute, ADD)
        tx.rollback()

    def test_describe_runs_nothing_and_sees_the_tables_of_the_transaction(self):
        described = self.db.describe("UPDATE counter SET n = ? + :more RETURNING n")
        self.assertEqual(described, (("n",), ("",), (None, ":more"), False, False))
        with self.db.begin() as tx:
            tx.execute("CREATE TEMP TABLE own(x REAL)")
            self.assertEqual(tx.describe("SELECT * FROM own").types, ("REAL",))
            self.assertRaises(debros.SqlError, self.db.describe, "SELECT * FROM own")
        self.assert_stored(0)

    def test_an_exception_or_rollback_undoes_it(self):
        with self.db.begin() as tx:
            tx.execute(ADD)
            tx.rollback()
        with self.assertRaises(KeyError), self.db.begin() as tx:
            tx.execute(ADD)
            self.db.close()
            raise KeyError
        self.assert_stored(0)

    def test_a_read_only_transaction_sees_one_state(self):
        with self.db.begin(read_only=True) as tx:
            self.assertEqual(tx.fetch_value(READ), 0)
            self.other.execute(ADD)
            self.assertEqual(tx.fetch_value(READ), 0)
            self.assertRaises(debros.AccessError, tx.execute, ADD)
        with self.assertRaises(debros.AccessError):
            self.db.transaction(lambda tx: tx.execute(ADD), read_only=True)
        self.assertRaises(TypeError, self.db.transaction, read_only=True)

    def test_only_a_rowid_that_was_seen_conflicts(self):
        seen, unseen = self.db.begin().open(), self.db.begin().open()
        seen.execute(NOTE, ("c",))
        unseen.execute(NOTE, ("b",), lastrowid=False)
        unseen.execute(ADD)
        index = self.other.execute(NOTE, ("a",)).log_index
        self.assertRaises(debros.ConflictError, seen.commit)
        self.assertGreater(unseen.commit(), index)
        self.assert_stored(1, "ab")

    def test_a_function_runs_again_but_not_for_ever(self):
        seen = []

        def work(tx):
            seen.append(tx.fetch_value(READ))
            if len(seen) < 5:
                self.other.execute(ADD)
            return tx.execute(SET, (seen[-1] * 10,)).rowcount
        self.assertRaises(debros.ConflictError, self.db.transaction, work, attempts=3)
        self.assertEqual(seen, [0, 1, 2])
        self.assertEqual(self.db.transaction(work), 1)
        self.assert_stored(40)
        self.assertRaises(debros.InvalidError, self.db.transaction, work, attempts=0)

    def test_a_function_runs_again_only_until_its_own_commit(self) -> None:
        def work(tx: debros.Tx) -> None:
            tx.execute(SET, ((n := tx.fetch_value(READ)) + 10,))
            if n == 0:
                self.other.execute(ADD)
            tx.commit()
            raise debros.ConflictError("of another call")
        self.assertRaises(debros.ConflictError, self.db.transaction, work, attempts=3)
        self.assert_stored(11)

    def test_a_coroutine_function_is_refused(self):
        async def work(tx):
            tx.execute(ADD)
        self.assertRaisesRegex(TypeError, "coroutine", self.db.transaction, work)


class Asyncio(Tables, unittest.IsolatedAsyncioTestCase):

    async def asyncSetUp(self):
        self.db = await self.enterAsyncContext(debros.connect(package_test.folder))

    async def test_tasks_lose_no_update(self):
        async def work(tx):
            n = await tx.fetch_value(READ)
            await tx.executemany(NOTE, [])
            await tx.execute(SET, (n + 1,))
            return n
        seen = await asyncio.gather(*(self.db.transaction(work) for _ in range(10)))
        self.assertEqual(sorted(seen), list(range(10)))
        self.assert_stored(10)

    async def test_a_canceled_task_writes_nothing(self):
        with self.assertRaises(asyncio.CancelledError):
            async with self.db.begin() as tx:
                await tx.execute(ADD)
                asyncio.current_task().cancel()
                await tx.execute(ADD)
        self.assertFalse(tx.is_open)
        self.assert_stored(0)

    async def test_a_canceled_write_is_never_committed(self) -> None:
        async def cancel(call: Awaitable[object], turns: int) -> bool:
            """The answer is on its way, in the library, in the future or in the task."""
            async def wait() -> None:
                await call
            task = asyncio.create_task(wait())
            await asyncio.sleep(0)
            if turns >= 0:
                time.sleep(0.05)
            for _ in range(turns):
                await asyncio.sleep(0)
            task.cancel()
            await asyncio.wait([task])
            return task.cancelled()

        expected = 0
        for turns in range(-1, 5):
            with contextlib.suppress(debros.StateError):
                async with self.db.begin() as tx:
                    is_canceled = await cancel(tx.execute(ADD), turns)
                expected += not is_canceled
            self.assert_stored(expected)
        self.assertGreater(expected, 0)

    async def test_it_goes_on_at_once_after_a_write_that_was_stopped(self) -> None:
        endless = "WITH RECURSIVE r(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM r) "
        for start in "UPDATE counter SET n =", "SELECT":
            async with self.db.begin() as tx:
                with self.assertRaises(TimeoutError):
                    async with asyncio.timeout(0.05):
                        await tx.execute(f"{start} ({endless}SELECT max(i) FROM r)")
                await tx.execute(ADD)
        self.assert_stored(2)

    async def test_a_canceled_begin_leaves_no_transaction(self) -> None:
        asyncio.get_running_loop().set_debug(False)
        for _ in range(4200):  # more than a connection can have
            task = asyncio.create_task(self.db.begin().open())
            await asyncio.sleep(0)
            time.sleep(0.0001)
            task.cancel()
            await asyncio.wait([task])
        async with self.db.begin() as tx:
            await tx.execute(ADD)
        self.assert_stored(1)

    async def test_a_function_runs_again_if_its_forgotten_commit_fails(self) -> None:
        async def work(tx: debros.AsyncTx) -> None:
            await tx.execute(SET, ((n := await tx.fetch_value(READ)) + 10,))
            if n == 0:
                self.other.execute(ADD)
            await asyncio.wait([tx.commit()], timeout=patience)
        for patience in 0, 20:
            self.other.execute(SET, (0,))
            await self.db.transaction(work)
            self.assert_stored(11)

    async def test_only_a_missed_write_ends_it(self) -> None:
        async def miss(call: asyncio.Future[object]) -> None:
            while not call.done():
                await asyncio.sleep(0.001)
            task = asyncio.create_task(call)
            task.cancel()
            await asyncio.wait([task])

        with self.assertRaisesRegex(debros.StateError, "canceled write"):
            async with self.db.begin() as tx:
                await miss(tx.executemany(NOTE, [("a",), ("b",), ("a",)]))
        async with self.db.begin() as tx:
            await miss(tx.execute("WITH a AS (SELECT 1) SELECT * FROM a"))
            await miss(tx.describe(ADD))
            await tx.execute(ADD)
        self.assert_stored(1)

    async def test_a_function_runs_again_only_until_its_own_commit(self) -> None:
        async def work(tx: debros.AsyncTx) -> None:
            await tx.execute(SET, ((n := await tx.fetch_value(READ)) + 10,))
            if n == 0:
                self.other.execute(ADD)
            await tx.commit()
            raise debros.ConflictError("of another call")
        with self.assertRaises(debros.ConflictError):
            await self.db.transaction(work, attempts=3)
        self.assert_stored(11)

    async def assert_lease_ends(self) -> None:
        async with asyncio.timeout(4):
            while has_lease(self.other):
                await asyncio.sleep(0.01)

    async def test_a_refused_commit_frees_the_lease(self) -> None:
        with self.assertRaisesRegex(debros.StateError, "await"):
            async with self.db.begin(mode="immediate") as tx:
                await tx.execute(ADD)
                tx.execute(ADD)
        await self.assert_lease_ends()
        async with tx:
            await tx.execute(ADD)
            self.assertRaises(debros.InvalidError, tx.commit, timeout=-1)
        await self.assert_lease_ends()
        self.assert_stored(0)

    async def test_a_commit_that_is_canceled_before_its_turn_frees_the_lease(self) -> None:
        async with (debros.connect(package_test.folder, max_pending=2) as db,
                    db.begin(mode="immediate") as tx):
            await tx.execute(ADD)
            status = db.status()
            tx.commit().cancel()
            await status
            await self.assert_lease_ends()
        self.assert_stored(0)

    async def test_a_forgotten_await_commits_nothing(self):
        with self.assertRaisesRegex(debros.StateError, "await"):
            async with self.db.begin() as tx:
                tx.execute(ADD)
                tx.execute(NOTE, ("a",))
        self.assert_stored(0)


class Dbapi(Tables, unittest.TestCase):

    def connect(self, autocommit=False):
        connection = dbapi.connect(package_test.folder, autocommit=autocommit)
        self.addCleanup(connection.close)
        return connection

    def test_by_default_writes_need_no_commit(self):
        connection = dbapi.connect(package_test.folder)
        connection.cursor().execute(ADD)
        connection.close()
        self.assert_stored(1)

    def test_commit_and_rollback(self):
        connection = self.connect()
        connection.execute(ADD)
        connection.execute("DROP TABLE note")
        connection.rollback()
        self.assertEqual(connection.execute(NOTE, ("a",)).lastrowid, 1)
        self.assertRaises(connection.IntegrityError, connection.execute, NOTE, ("a",))
        connection.execute("SAVEPOINT s")
        self.assertEqual(connection.executemany(NOTE, [("b",), ("c",)]).rowcount, 2)
        connection.execute("ROLLBACK TRANSACTION TO s")
        self.assert_stored(0)
        connection.commit()
        self.assert_stored(0, "a")
        with connection.execute("VACUUM") as cursor:
            self.assertFalse(connection.in_transaction)
        self.assertRaises(dbapi.ProgrammingError, cursor.execute, READ)

    def test_statements_begin_and_end_a_transaction(self):
        connection = self.connect(autocommit=True)
        for sql in (ADD, "/* a */ begin immediate;", ADD, "ROLLBACK", "BEGIN", ADD):
            connection.execute(sql)
        self.assertRaises(dbapi.OperationalError, connection.execute, "BEGIN")
        self.assert_stored(1)
        connection.execute("END TRANSACTION -- b")
        self.assert_stored(2)

    def test_the_usual_settings_of_sqlite_are_no_conflict(self):
        with self.connect() as connection:
            for pragma in ("journal_mode = WAL", "busy_timeout = 5000", "synchronous = NORMAL",
                           "temp.table_info(note)", "foreign_keys = ON"):
                connection.execute("PRAGMA " + pragma)
            connection.execute(ADD)
        self.assert_stored(1)

    def test_nothing_is_committed_after_a_conflict(self):
        connection = self.connect()
        connection.execute(READ)
        self.other.execute(ADD)
        for _ in range(2):
            self.assertRaises(dbapi.ConflictError, connection.execute, SET, (7,))
        self.assertRaises(dbapi.ConflictError, connection.commit)
        connection.execute(ADD)
        connection.autocommit = True
        self.assert_stored(2)

    def test_a_block_commits_the_writes_of_all_threads(self):
        with self.connect() as connection, concurrent.futures.ThreadPoolExecutor(4) as threads:
            list(threads.map(connection.execute, [ADD] * 12))
        with self.assertRaises(KeyError), self.connect() as connection:
            connection.execute(ADD)
            raise KeyError
        self.assert_stored(12)

    def test_a_missing_commit_is_reported(self):
        connection = self.connect()
        connection.execute(ADD)
        self.assertWarnsRegex(UserWarning, "without commit", connection.close)
        program = ("import sys, debros.dbapi; c = debros.dbapi.connect(sys.argv[1]);"
                   "c.autocommit = False; c.execute(sys.argv[2])")
        done = subprocess.run([sys.executable, "-c", program, package_test.folder, ADD],
                              capture_output=True, text=True, timeout=50, check=True)
        self.assertIn("without commit", done.stderr)
        self.assert_stored(0)


if __name__ == "__main__":
    unittest.main()
