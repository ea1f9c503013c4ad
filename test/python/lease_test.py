"""Which transactions take the lease on the writer, and when: native, and in debros.dbapi."""

import asyncio
import concurrent.futures
import contextvars
import itertools
import sqlite3
import threading
import time
import unittest

import debros
import package_test
from debros import dbapi
from package_test import setUpModule  # noqa: F401  the same node

READ = "SELECT n FROM counter"
ADD = "UPDATE counter SET n = n + 1"
ENDLESS = f"{ADD} + (WITH r AS (SELECT 1 UNION ALL SELECT 1 FROM r) SELECT count(*) FROM r)"
numbers = itertools.count()


def has_lease(namespace):
    return namespace.name in [lease.namespace for lease in package_test.node.status().leases]


class Counter(unittest.TestCase):
    """A new namespace with a counter. `other` is a second connection."""

    def setUp(self):
        name = f"counter{next(numbers)}"
        package_test.node.create_namespace(name)
        self.other = package_test.node.namespace(name)
        self.other.execute("CREATE TABLE counter AS SELECT 0 AS n")

    def connect(self, **options):
        connection = dbapi.connect(package_test.folder, namespace=self.other.name, **options)
        self.addCleanup(connection.close)
        self.addCleanup(connection.commit)
        return connection

    def leases(self, run, *statements):
        """Whether there is a lease after each statement."""
        self.other.execute(ADD)  # it waits for the last holder
        return [run(sql) is not None and has_lease(self.other) for sql in statements]


class Savepoints(Counter):
    def running_writes(self):
        return [x for x in package_test.node.requests(self.other.name) if x.state == "running"]

    def test_rows_of_a_failed_rollback_are_not_committed(self) -> None:
        package_test.node.set_namespace(self.other.name, max_pause=0.1)
        ours = self.connect(request_timeout=2)
        for sql in "BEGIN", "SAVEPOINT a", ADD:
            ours.execute(sql)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            rival = pool.submit(self.other.execute, ENDLESS, timeout=60)
            while not (running := self.running_writes()):
                self.assertFalse(rival.done())
                time.sleep(0.01)
            self.assertRaises(dbapi.Error, ours.execute, "ROLLBACK TO a")
            package_test.node.cancel_request(running[0].id)
        self.assertRaisesRegex(dbapi.Error, "rolled back", ours.commit)
        self.assertEqual(self.other.fetch_value(READ), 0)


class Native(Counter):
    def setUp(self):
        super().setUp()
        self.client = self.enterContext(debros.connect(package_test.folder))
        self.db = self.client.namespace(self.other.name)

    def test_modes(self):
        for mode, wanted in (
            ("optimistic", [False, False]),
            ("deferred", [False, True]),
            ("read_committed", [False, True]),
            ("immediate", [True, True]),
        ):
            with self.db.begin(mode=mode) as tx:
                self.assertEqual(self.leases(tx.execute, READ, ADD), wanted, mode)
        for wrong in ({"mode": "exclusive"}, {"mode": "deferred", "read_only": True}):
            self.assertRaises(debros.InvalidError, self.db.begin(**wrong).open)
        self.assertRaises(TypeError, self.db.transaction, mode="immediate")

    def test_for_update_and_the_status(self):
        async def main():
            async with (
                debros.connect(package_test.folder) as client,
                client.namespace(self.other.name).begin() as tx,
            ):
                self.assertEqual(await tx.fetch_value(READ, for_update=True), 0)
                leases = {one.namespace: one for one in (await client.status()).leases}
                lease = leases[self.other.name]
                self.assertEqual((lease.holder, lease.waiting), (client.peer_id, 0))
                lost = (await client.status()).leases_lost_idle
                await client.set_namespace(self.other.name, max_pause=0.1)
                await asyncio.to_thread(self.other.execute, ADD)
                self.assertGreater((await client.status()).leases_lost_idle, lost)

        asyncio.run(main())

    def test_a_function_takes_it_from_the_third_attempt(self):
        seen = []

        def work(tx):
            tx.execute(READ)
            seen.append(has_lease(self.other))
            if not seen[-1]:
                self.other.execute(ADD)
            tx.execute(ADD)

        self.db.transaction(work)
        self.assertEqual(seen, [False, False, True])

    def test_the_version(self):
        self.assertEqual(debros.__version__, debros.version())


class Pauses(Counter):
    """Only the holder's own writes pass it. Any other wait would end with a timeout."""

    def setUp(self) -> None:
        super().setUp()
        package_test.node.set_namespace(self.other.name, max_pause=300)
        self.other.execute("CREATE TABLE log(x)")

    def test_a_thread_writes_beside_its_transaction(self) -> None:
        holder, second = self.connect(autocommit=False), self.connect(autocommit=False)
        holder.execute(ADD + " RETURNING n").fetchall()
        stranger = threading.Thread(target=self.other.execute, args=(ADD,))
        stranger.start()
        while not any(one.blocks for one in package_test.node.requests()):
            self.assertTrue(stranger.is_alive())
            time.sleep(0.01)
        self.other.kv.put("key", "value")
        self.other.execute("INSERT INTO log VALUES(1)")
        second.execute("INSERT INTO log VALUES(2)")
        second.commit()
        holder.commit()
        stranger.join()
        self.assertEqual(self.other.fetch_value("SELECT n + sum(x) FROM counter, log"), 5)

    def test_a_task_writes_beside_its_transaction(self) -> None:
        async def work(db: debros.AsyncNamespace) -> None:
            async with db.begin(mode="immediate") as tx:
                if await tx.fetch_value(READ) == 0:
                    await db.execute("INSERT INTO log VALUES(1)")
                    await asyncio.gather(db.fetch_one("INSERT INTO log VALUES(2)"))
                await tx.execute(ADD)

        async def main() -> None:
            async with debros.connect(package_test.folder) as client:
                await asyncio.gather(*(work(client.namespace(self.other.name)) for _ in "abc"))

        asyncio.run(main())
        self.assertEqual(self.other.fetch_value("SELECT n + sum(x) FROM counter, log"), 6)

    def test_the_holder_does_not_wait_behind_those_that_wait_for_it(self) -> None:
        async def main() -> None:
            async with debros.connect(package_test.folder, max_pending=16) as client:
                db = client.namespace(self.other.name)
                async with db.begin(mode="immediate") as tx:
                    await tx.execute(READ)
                    writes = [contextvars.Context().run(db.execute, ADD) for _ in range(40)]
                    await tx.execute(ADD)
                await asyncio.gather(*writes)

        asyncio.run(main())
        self.assertEqual(self.other.fetch_value(READ), 41)

    def test_the_settings(self) -> None:
        package_test.node.set_namespace(self.other.name, rqlite_no_foreign_keys=True)
        info = package_test.node.show_namespace(self.other.name)
        self.assertEqual(info.limits["max_pause"].value, 300)
        self.assertTrue(info.rqlite_no_foreign_keys)


class Dbapi(Counter):
    def test_begin(self):
        for autocommit in (True, False):
            run = self.connect(autocommit=autocommit).execute
            for begin in ("BEGIN", "BEGIN DEFERRED", "BEGIN IMMEDIATE", "BEGIN EXCLUSIVE"):
                at_once = begin.endswith(("IMMEDIATE", "EXCLUSIVE"))
                self.assertEqual(self.leases(run, begin, READ, ADD), [False, at_once, True])
                run("COMMIT")

    def test_without_begin(self):
        for level in ("SERIALIZABLE", "READ COMMITTED"):
            connection = self.connect(autocommit=False, isolation_level=level)
            for last in (ADD, "SAVEPOINT s"):
                self.assertEqual(self.leases(connection.execute, READ, last), [False, True])
                connection.commit()

    def test_the_usual_settings_do_not_take_it(self):
        run = self.connect(autocommit=False).execute
        settings = ("foreign_keys = ON", "busy_timeout = 9", "case_sensitive_like = true")
        self.assertEqual(
            self.leases(run, *(f"PRAGMA {one};" for one in settings), READ), [False] * 4
        )

    def test_only_read_committed_sees_new_writes(self):
        def sees_more():
            [(before,)] = connection.execute(READ)
            self.other.execute(ADD)
            return connection.execute(READ).fetchone() != (before,)

        connection = self.connect(autocommit=False)
        connection.isolation_level = None  # programs do this for the module sqlite3
        self.assertFalse(sees_more())
        connection.isolation_level = "READ COMMITTED"
        self.assertTrue(sees_more())
        connection.execute("BEGIN")
        self.assertFalse(sees_more())
        connection.isolation_level = None
        self.assertTrue(connection.autocommit)
        self.assertRaises(dbapi.ProgrammingError, self.connect, isolation_level="CHAOS")

    def test_a_write_that_waits_too_long(self):
        holder, waiter = self.connect(autocommit=False), self.connect(request_timeout=0.4)
        # On a busy machine, the holder may lose its lease first, or the answer may be late.
        for _ in range(30):
            holder.execute(ADD)
            try:
                waiter.execute(ADD)
            except dbapi.OperationalError as error:
                if error.sqlite_errorcode == sqlite3.SQLITE_BUSY:
                    self.assertIn("database is locked", str(error))
                    return
            holder.rollback()
        self.fail("no write has failed with SQLITE_BUSY")

    def test_case_sensitive_like_lasts_for_the_connection(self):
        like = "SELECT 'a' LIKE 'A'"
        for autocommit in (True, False):
            connection = self.connect(autocommit=autocommit)
            for value, wanted in (("ON", 0), ("0", 1), ("true", 0)):
                connection.execute(f"PRAGMA case_sensitive_like = {value}")
                for _ in range(2):
                    connection.commit()
                    self.assertEqual(connection.execute(like).fetchall(), [(wanted,)])
            connection.executemany("UPDATE counter SET n = 5 + (? LIKE 'A')", [("a",)])
            connection.commit()
            self.assertEqual(self.other.fetch_value(READ), 5)
            self.assertEqual(self.other.fetch_value(like), 1)

    def test_a_python_function_fails_when_a_statement_uses_it(self):
        connection = self.connect()
        connection.create_function("floor", 1, None, deterministic=True)
        connection.create_function("Double", 1, lambda n: 2 * n)
        with self.assertWarnsRegex(UserWarning, "own floor"):
            self.assertEqual(connection.execute("SELECT floor(1.5)").fetchall(), [(1,)])
        with self.assertRaisesRegex(dbapi.OperationalError, "Python function double"):
            connection.execute("SELECT DOUBLE(1)")


if __name__ == "__main__":
    unittest.main()
