"""An exception of a signal handler at each place where Python can run the handler."""

import contextlib
import functools
import itertools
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

    def count(frame, event, _):
        nonlocal left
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
