"""After the monkey patch of gevent, a call blocks only its greenlet."""

# ruff: noqa: E402
import pathlib
import sys

sys.path += map(str, pathlib.Path(__file__).parents[2].glob(".deps/check/lib/*/site-packages"))
from gevent import monkey

monkey.patch_all()

import contextlib
import unittest
import unittest.mock

import debros
import endings_test
import gevent
import package_test
import waiting_test
from debros import dbapi
from package_test import setUpModule  # noqa: F401  the same node

ENDLESS = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT count(*) FROM n"


class Greenlets(waiting_test.Blocking):
    def test_writers_wait_for_a_holder_that_sleeps(self) -> None:
        self.db.execute("CREATE TABLE counter AS SELECT 0 AS n")

        def add(_: int) -> None:
            with dbapi.connect(package_test.folder) as connection:
                cursor = connection.cursor().execute("BEGIN IMMEDIATE")
                [(n,)] = cursor.execute("SELECT n FROM counter").fetchall()
                gevent.sleep(0.02)
                cursor.execute("UPDATE counter SET n = ?", (n + 1,))

        list(self.pool.map(add, range(4)))
        self.assertEqual(list(self.db.stream("SELECT n FROM counter")), [(4,)])

    def test_a_timeout_ends_a_query_and_the_wait_for_a_lock(self) -> None:
        with self.assertRaises(gevent.Timeout), gevent.Timeout(0.02):
            self.db.execute(ENDLESS)
        with self.db.kv.lock("a"), self.assertRaises(gevent.Timeout), gevent.Timeout(0.02):
            self.db.kv.lock("a").__enter__()
        with self.db.kv.lock("a", wait=30) as lock:
            self.assertFalse(lock.lost)

    def test_a_transaction_goes_on_after_a_timeout(self) -> None:
        with dbapi.connect(package_test.folder, autocommit=False) as db:
            for n in range(20):
                with self.assertRaises(gevent.Timeout), gevent.Timeout(0.002):
                    db.execute(ENDLESS)
                self.assertEqual(db.execute("SELECT ?", (n,)).fetchall(), [(n,)])

    @unittest.mock.patch("debros._reply.SPARED", 60)
    def test_a_timeout_lets_a_short_commit_end(self) -> None:
        self.db.execute("CREATE TABLE spared(n)")
        with dbapi.connect(package_test.folder, autocommit=False) as db:
            for n in range(1, 21):
                db.execute("INSERT INTO spared VALUES (1)")
                with contextlib.suppress(gevent.Timeout), gevent.Timeout(0):
                    db.commit()
                self.assertEqual(self.db.fetch_value("SELECT count(*) FROM spared"), n)

    def test_a_second_timeout_does_not_replace_the_first(self) -> None:
        with dbapi.connect(package_test.folder, autocommit=False) as db:
            db.execute("SELECT 1")
            outer, inner = gevent.Timeout(0.01), gevent.Timeout(0.01001)
            with self.assertRaises(gevent.Timeout) as caught, outer, inner:
                db.execute(ENDLESS)
            self.assertIs(caught.exception, outer)

    def test_no_other_greenlet_runs_during_a_rollback(self) -> None:
        with dbapi.connect(package_test.folder, autocommit=False) as db:
            db.execute("CREATE TABLE undone(n)")
            other = gevent.spawn(int)
            db.rollback()
            self.assertFalse(other.ready())
            self.db.execute("CREATE TABLE undone(n)")

    def test_two_greenlets_share_one_reader(self) -> None:
        self.db.streams.create("orders")
        reader = self.db.streams.read("orders", follow=True)
        waits = [self.pool.submit(reader.receive, 5) for _ in range(2)]
        gevent.sleep(0.05)
        self.db.streams.append_many("orders", ["a", "b"])
        self.assertCountEqual([wait.result().payload for wait in waits], [b"a", b"b"])

    def test_a_loop_over_ready_keys_lets_other_greenlets_run(self) -> None:
        with self.db.kv.transaction() as tx:
            for i in range(10):
                tx.put(f"ready/{i}", "")
        entries = self.db.kv.list("ready/")
        next(entries)
        other = gevent.spawn(int)
        for _ in entries:
            monkey.get_original("time", "sleep")(0.006)
        self.assertTrue(other.dead)

    def test_close_ends_all_waits(self) -> None:
        messages = self.pool.submit(list, self.db.subscribe("a").__enter__())
        query = self.pool.submit(self.db.execute, ENDLESS)
        self.db.status()
        self.db.close()
        self.assertEqual(messages.result(), [])
        self.assertIsInstance(query.exception(), debros.Error)

    def test_real_threads_use_the_same_connection(self) -> None:
        def ask(n: int) -> int:
            return int(self.db.fetch_value("SELECT ?", (n,)))

        numbers = list(range(50))
        in_greenlets = self.pool.map(ask, numbers)
        self.assertEqual(gevent.get_hub().threadpool.map(ask, numbers), numbers)
        self.assertEqual(list(in_greenlets), numbers)

    def test_the_log_is_written(self) -> None:
        node = debros.Node(f"{package_test.folder}-logs", create=True)
        with self.assertLogs("debros", "INFO") as log, node, gevent.Timeout(30):
            while not log.records:
                gevent.sleep(0.01)

    def test_a_backup_reports_its_progress(self) -> None:
        self.db.kv.put("a", "1")
        sizes: list[int] = []
        path = f"{package_test.folder}.db"
        self.db.backup(path, progress=lambda done, _: sizes.append(done))
        self.assertGreater(sizes[-1], 0)


class Locks(unittest.TestCase):
    def test_a_timeout_at_the_end_of_a_block_hides_no_kill(self):
        def work(db):
            own = gevent.getcurrent()
            with contextlib.suppress(gevent.Timeout), db.kv.lock("killed", ttl=600):
                gevent.get_hub().loop.run_callback(own.throw, gevent.Timeout())
                gevent.spawn(own.kill)
            gevent.sleep(5)

        with debros.connect(package_test.folder) as db:
            self.assertIsInstance(gevent.spawn(work, db).get(), gevent.GreenletExit)
            with db.kv.lock("killed", wait=30):
                pass


class Endings(endings_test.Seeds):
    def test_greenlets_of_a_client(self):
        self.try_seeds(endings_test.with_threads, True)

    def test_greenlets_of_a_node(self):
        self.try_seeds(endings_test.with_threads, False)


if __name__ == "__main__":
    unittest.main()
