"""An exception of a signal handler at each place where Python can run the handler."""

import asyncio
import contextlib
import contextvars
import functools
import gc
import itertools
import os
import sys
import unittest
import warnings
from collections.abc import Callable, Iterator

import debros
import lease_test
import package_test
from package_test import setUpModule  # noqa: F401  the same node


class Interrupt(BaseException):
    pass


def places() -> Iterator[Callable[[Callable[[], object]], None]]:
    """Each one runs a call, and interrupts it a little later, until a call is too short.

    The handlers run when a function begins, and after a compiled one.
    """
    left = 0

    def count(frame, event, function):
        nonlocal left
        # Python 3.14 reports this one too, and no program could release such a lock.
        if event == "c_return" and function.__name__ == "__enter__":
            return
        if event in ("call", "c_return") and (left := left - 1) == 0:
            raise Interrupt  # this also ends the counting

    def run(call):
        sys.setprofile(count)
        try:
            call()
        finally:
            sys.setprofile(None)

    for place in itertools.count(1):
        left = place
        yield run
        if left > 0:
            assert place > 10
            return


class Dbapi(lease_test.Counter):
    def count(self) -> int:
        """Without a pause of the holder, it fails if a transaction has kept the lease."""
        sql = "UPDATE counter SET n = n RETURNING n"
        return self.other.execute(sql, timeout=10)[0][0]

    def test_a_second_commit_has_stored_the_writes_or_warns(self):
        db = self.connect(autocommit=False)
        for n, interrupt in enumerate(places(), 1):
            db.execute("UPDATE counter SET n = ?", (n,))
            with contextlib.suppress(Interrupt):
                interrupt(db.commit)
            with warnings.catch_warnings(record=True, action="always") as said:
                db.commit()
            self.assertEqual(len(said), self.count() != n, n)

    def test_an_interrupted_rollback_is_done_or_has_not_begun(self):
        db = self.connect(autocommit=False)
        for interrupt in places():
            db.execute("UPDATE counter SET n = 1")
            with contextlib.suppress(Interrupt):
                interrupt(db.rollback)
            if db.in_transaction:
                self.assertEqual(db.execute("SELECT n FROM counter").fetchall(), [(1,)])
                db.rollback()
            self.assertEqual(self.count(), 0)

    @package_test.with_fork
    def test_a_forked_child_does_not_warn_of_the_writes_of_its_parent(self):
        db = self.connect(autocommit=False)
        db.execute("UPDATE counter SET n = 7")
        if (child := os.fork()) == 0:
            try:
                with warnings.catch_warnings(action="error"):
                    db.close()
                os._exit(0)
            finally:
                os._exit(1)
        self.assertEqual(os.waitpid(child, 0)[1], 0)
        db.commit()
        self.assertEqual(self.count(), 7)


class Locks(unittest.TestCase):
    def test_a_lock_is_free_if_its_block_does_not_begin(self):
        with debros.connect(package_test.folder) as db:
            lock = db.kv.lock("interrupted")
            for interrupt in places():
                entered = []
                with contextlib.suppress(Interrupt):
                    interrupt(lambda entered=entered: entered.extend([lock.__enter__()]))
                if entered:
                    lock.__exit__(None, None, None)
                self.assertIsNone(db.kv.get("interrupted"))

    def test_a_lock_is_free_after_its_block(self):
        def block():
            with lock:
                pass

        with debros.connect(package_test.folder) as db:
            lock = db.kv.lock("left")
            for interrupt in places():
                with contextlib.suppress(Interrupt):
                    interrupt(block)
                self.assertIsNone(db.kv.get("left"))


class Transactions(lease_test.Counter):
    def setUp(self):
        super().setUp()
        self.db = self.enterContext(debros.connect(package_test.folder))

    def begin(self, mode="immediate"):
        return self.db.namespace(self.other.name).begin(mode=mode)

    def write_beside(self):
        """In the context of the transaction, a write would pass it."""
        contextvars.Context().run(self.other.execute, lease_test.ADD, timeout=10)

    def test_the_lease_is_free_after_a_block(self):
        def block(tx):
            with tx:
                tx.execute(lease_test.ADD)

        for interrupt in places():
            tx = self.begin()
            with contextlib.suppress(Interrupt):
                interrupt(functools.partial(block, tx))
            self.write_beside()

    def test_a_commit_that_fails_hides_no_interrupt(self):
        def block(tx):
            with tx:
                tx.execute(f"{lease_test.ADD} RETURNING n")
                self.other.execute(lease_test.ADD)

        n_conflicts = 0
        # The first use of a text drops a generator, which would swallow the exception.
        self.assertRaises(debros.ConflictError, block, self.begin("optimistic"))
        for interrupt in places():
            try:
                interrupt(functools.partial(block, self.begin("optimistic")))
            except Interrupt:
                pass
            except debros.ConflictError:
                n_conflicts += 1
        self.assertEqual(n_conflicts, 1)  # the last round has no interrupt

    def test_one_that_a_task_has_dropped_is_rolled_back(self):
        async def drop():
            async with debros.connect(package_test.folder) as db:
                tx = await db.namespace(self.other.name).begin(mode="immediate").open()
                await tx.execute(lease_test.ADD)
                del tx
                await asyncio.sleep(0)
                self.write_beside()

        gc.disable()
        self.addCleanup(gc.enable)
        asyncio.run(drop())

    def test_one_that_nobody_has_is_rolled_back(self):
        self.begin().open().execute(lease_test.ADD)
        self.write_beside()
        self.assertEqual(self.other.fetch_value(lease_test.READ), 1)


class Loops(unittest.TestCase):
    def test_the_next_loop_gives_the_rest_or_an_error(self):
        with debros.connect(package_test.folder) as db:
            for key in "abc":
                db.kv.put(f"loop/{key}", "")
            for make in lambda: db.kv.list("loop/"), lambda: db.stream("VALUES (1), (2), (3)"):
                for interrupt in places():
                    items, got = make(), []
                    with contextlib.suppress(Interrupt):
                        interrupt(functools.partial(got.extend, items))
                    with contextlib.suppress(debros.StateError):
                        self.assertEqual(len([*got, *items]), 3)


if __name__ == "__main__":
    unittest.main()
