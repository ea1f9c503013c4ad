"""A restore beside an application that writes keys, and copies beside an erasure."""

import contextlib
import functools
import itertools
import os
import sqlite3
import tempfile
import unittest

import debros
import package_test
from package_test import setUpModule, soak  # noqa: F401  the same node

MARKER = "SELECT count(*) FROM sqlite_schema WHERE name = 'restore_is_not_finished'"


def write(target: debros.Namespace, key: str, *_: int) -> None:
    if target.fetch_value(MARKER) and target.kv.get(key) is None:
        target.kv.put(key, "mine")


class Keys(unittest.TestCase):
    def test_a_key_that_is_written_meanwhile_stays(self) -> None:
        db = package_test.node
        path = self.enterContext(tempfile.TemporaryDirectory()) + "/backup.db"
        db.execute("CREATE TABLE before_the_keys(a)")
        for n in range(8):
            db.kv.put(f"k{n}", "old")
        db.kv.put("expires", "old", ttl=600)
        db.backup(path)
        for partitions, key in itertools.product((0, 2), ("other", "k5", "expires")):
            with self.subTest(name := f"{key}{partitions}"):
                db.create_namespace(name, partitions=partitions)
                target = db.namespace(name)
                progress = functools.partial(write, target, key)
                if key == "other":
                    target.restore(path, progress=progress)
                    self.assertEqual(target.kv.get("k5"), b"old")
                else:
                    with self.assertRaisesRegex(debros.ExistsError, f"{key} .*during"):
                        target.restore(path, progress=progress)
                self.assertEqual(target.kv.get(key), b"mine")


class AtStep:
    """A progress function that acts at its nth call."""

    def __init__(self, n, action):
        self.left, self.action = n, action

    def __call__(self, *_):
        self.left -= 1
        if self.left == 0:
            self.action()


class Lives(unittest.TestCase):
    def setUp(self):
        self.db = package_test.node
        self.path = self.enterContext(tempfile.TemporaryDirectory()) + "/backup.db"
        self.target = self.db.namespace("lives")
        self.db.create_namespace("lives", partitions=2)
        self.addCleanup(self.db.drop_namespace, "lives", now=True)

    def fill(self):
        for n in range(8):
            self.target.kv.put(f"k{n}", "old")

    def begin_again(self):
        self.db.drop_namespace("lives", now=True)
        self.db.create_namespace("lives", partitions=2)

    def test_a_backup_has_one_life_at_each_step(self):
        for n in range(1, 100):
            self.fill()
            step = AtStep(n, self.begin_again)
            try:
                self.target.backup(self.path, progress=step)
            except debros.Error:
                self.assertFalse(os.path.exists(self.path))
            else:
                break
        self.assertGreater(step.left, 0)
        self.assertGreater(n, 3)

    def test_a_restore_does_not_finish_another_one(self):
        def begin_another():
            self.begin_again()
            self.target.execute("CREATE TABLE restore_is_not_finished(since)")

        for n in range(600):  # more than waits for one batch
            self.target.kv.put(f"k{n}", "old")
        self.target.backup(self.path)
        for n in range(1, 100):
            self.begin_again()
            step = AtStep(n, begin_another)
            try:
                self.target.restore(self.path, progress=step)
            except debros.Error:
                self.target.execute("SELECT * FROM restore_is_not_finished")
            else:
                break
        self.assertGreater(step.left, 0)
        self.assertEqual(self.db.show_namespace("lives").keys, 600)

    def restore_beside_another(self, path, tables):
        def begin_another():
            self.begin_again()
            self.target.execute("CREATE TABLE restore_is_not_finished(since)")
            for name in tables:
                self.target.execute(f"CREATE TABLE {name}(a)")

        for n in range(1, 100):
            self.begin_again()
            step = AtStep(n, begin_another)
            try:
                self.target.restore(path, progress=step)
                break
            except debros.Error:
                has_t = "SELECT count(*) FROM sqlite_schema WHERE name = 't'"
                self.assertEqual(self.target.fetch_value(has_t), len(tables), n)
                for name in tables:
                    self.assertEqual(self.target.fetch_value(f"SELECT count(*) FROM {name}"), 0)
        self.assertGreater(step.left, 0)
        self.assertGreater(n, 3)

    @soak
    def test_no_row_goes_into_the_next_namespace(self):
        plain = self.path + ".sqlite"
        with contextlib.closing(sqlite3.connect(plain)) as file, file:
            file.execute("CREATE TABLE t(a)")
            file.executemany("INSERT INTO t VALUES (zeroblob(?))", [(600_000,)] * 6)
        self.target.restore(plain)
        self.target.backup(self.path)
        for path, tables in itertools.product((plain, self.path), ([], ["t"])):
            self.restore_beside_another(path, tables)


class KeysOnTheirWay(unittest.TestCase):
    """Something happens to the namespace at one step of a restore of its keys."""

    KEYS = 12  # of 600 kB: more batches than are on their way at once

    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.db = self.enterContext(
            debros.Node(folder + "/node", create=True, listen=package_test.LISTEN)
        )
        self.path = folder + "/backup.db"
        for n in range(self.KEYS):
            self.db.kv.put(f"k{n}", bytes(600_000))
        self.db.backup(self.path)

    def create_again(self, name, options):
        self.db.drop_namespace(name, now=True)
        self.db.create_namespace(name, **options)

    def restore(self, name, step):
        def count_after_the_marker(*_):
            if step.left > 0 and self.db.namespace(name).fetch_value(MARKER):
                step()

        self.db.namespace(name).restore(self.path, progress=count_after_the_marker)

    def none_reaches_the_next(self, first, second, steps):
        for n in steps:
            name = f"step{n}"
            self.db.create_namespace(name, **first)
            step = AtStep(n, functools.partial(self.create_again, name, second))
            try:
                self.restore(name, step)
            except debros.Error as error:
                self.assertRegex(str(error), "dropped meanwhile", n)
                self.assertEqual(self.db.show_namespace(name).keys, 0, n)
            else:
                self.assertGreater(step.left, 0, n)
                self.assertGreater(n, 6)
                return
        self.fail("each restore has failed")

    def test_none_reaches_the_next_namespace(self):
        self.none_reaches_the_next({}, {}, range(1, 100, 3))

    @soak
    def test_none_reaches_the_next_partitions(self):
        self.none_reaches_the_next({"partitions": 2}, {"partitions": 2}, range(1, 100))

    @soak
    def test_none_reaches_the_next_namespace_in_another_group(self):
        self.db.create_namespace("first_of_group", group="new")
        group = self.db.show_namespace("first_of_group").group
        self.none_reaches_the_next({"group": 0}, {"group": group}, range(1, 100))

    def test_none_reaches_the_next_namespace_after_the_check_of_the_file(self):
        self.db.create_namespace("early")
        step = AtStep(1, functools.partial(self.create_again, "early", {}))
        with self.assertRaisesRegex(debros.ConflictError, "dropped meanwhile"):
            self.db.namespace("early").restore(self.path, progress=step)
        self.assertEqual(self.db.show_namespace("early").keys, 0)

    def test_they_follow_a_move(self):
        self.db.create_namespace("moves")
        step = AtStep(2, lambda: self.db.move_namespaces("moves"))
        self.restore("moves", step)
        self.assertEqual(step.left, 0)
        self.assertEqual(self.db.show_namespace("moves").keys, self.KEYS)


if __name__ == "__main__":
    unittest.main()
