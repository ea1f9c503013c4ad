"""The package `debros` with asyncio."""
import asyncio
import contextlib
import ctypes
import gc
import logging
import os
import signal
import socket
import sys
import tempfile
import threading
import time
import unittest

import debros
import package_test
from package_test import setUpModule  # noqa: F401  the same node


def peak_kib():
    if os.name == "nt":
        counters = (ctypes.c_size_t * 9)()  # PROCESS_MEMORY_COUNTERS
        assert ctypes.windll.psapi.GetProcessMemoryInfo(ctypes.c_void_p(-1), counters, 72)
        return counters[1] >> 10
    import resource
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return peak >> 10 if sys.platform == "darwin" else peak


class Async(unittest.IsolatedAsyncioTestCase):

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)  # it takes most of the time

    def connect(self, **settings):
        return debros.connect(package_test.folder, **settings)

    async def test_a_clear_that_fails_after_its_first_step_says_so(self):
        async with self.connect() as db:
            await db.create_namespace("steps")
            kv = db.namespace("steps").kv
            for _ in range(20):  # until the setting comes between two steps
                await db.set_namespace("steps", read_only=False)
                await asyncio.gather(*(kv.put(f"k/{i}", "") for i in range(3000)))
                both = kv.clear("k/"), db.set_namespace("steps", read_only=True)
                error, _ = await asyncio.gather(*both, return_exceptions=True)
                if 0 < len([entry async for entry in kv.list("k/")]) < 3000:
                    break
            self.assertIsInstance(error, debros.AccessError)
            self.assertEqual(error.reason, debros.Reason.OUTCOME_UNKNOWN)
            with self.assertRaises(debros.AccessError) as refused:
                await kv.clear("k/")
            self.assertEqual(refused.exception.reason, debros.Reason.READ_ONLY)

    async def test_the_same_calls_are_awaited(self):
        async with self.connect() as db:
            await db.execute("CREATE TABLE async_book(title, year)")
            async with db.transaction() as tx:
                tx.execute("INSERT INTO async_book VALUES (?, ?)", ("a", 1))
                tx.execute("INSERT INTO async_book VALUES (:t, :y)", {"t": "b", "y": 2})
            self.assertEqual([row["title"] for row in
                              await db.execute("SELECT * FROM async_book")], ["a", "b"])
            self.assertEqual(await db.execute("WITH a AS (SELECT 1) SELECT * FROM a"), [(1,)])
            self.assertEqual(await db.executemany("DELETE FROM async_book", []), [])
            await db.kv.put("async/1", "x")
            self.assertEqual(await db.kv.get("async/1"), b"x")
            self.assertIsNone(await db.kv.get("async/2"))
            self.assertEqual([e.key async for e in db.kv.list("async/")], [b"async/1"])
            self.assertEqual((await db.status()).role, "leader")
            with self.assertRaises(debros.SqlError):
                await db.execute("nonsense")
        with self.assertRaises(debros.StateError):
            await db.execute("SELECT 1")
        await db.close()

    async def test_a_call_can_be_a_task(self):
        async with self.connect() as db:
            task = asyncio.create_task(db.execute("SELECT 1"))
            async with asyncio.TaskGroup() as group:
                other = group.create_task(db.kv.put("task", "x"))
                value = group.create_task(db.fetch_value("SELECT 2"))
            self.assertEqual((await task, len(other.result()) > 0, value.result()),
                             ([(1,)], True, 2))
            endless = ("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i FROM n) "
                       "SELECT sum(i) FROM n")
            task = asyncio.create_task(db.execute(endless))
            await asyncio.sleep(0.05)
            task.cancel()
            with self.assertRaises(asyncio.CancelledError):
                await task
            with self.assertRaises(debros.SqlError):
                await asyncio.create_task(db.execute("nonsense"))

    async def test_calls_can_be_waited_for_together(self):
        async with self.connect() as db:
            for _ in range(2):  # asyncio remembers which types are coroutines
                calls = [db.execute("SELECT ?", [i]) for i in range(3)]
                done, pending = await asyncio.wait(calls, timeout=30)
                self.assertEqual((done, pending), (set(calls), set()))
                self.assertEqual([call.result() for call in calls], [[(0,)], [(1,)], [(2,)]])
                call = db.execute("SELECT 4")
                task = asyncio.create_task(call)
                self.assertEqual(len({call, task}), 2)  # also while a task waits for it
                self.assertEqual(await task, [(4,)])
                self.assertEqual(await asyncio.wait_for(db.execute("SELECT 5"), 30), [(5,)])
                for reply in asyncio.as_completed([db.execute("SELECT 6")]):
                    self.assertEqual(await reply, [(6,)])

    @package_test.with_fork
    async def test_what_a_forked_child_closes_stays_open_for_its_parent(self):
        async with (self.connect() as db, db.kv.lock("forked") as lock, db.subscribe("f") as feed,
                    db.kv.lock("held until close()")):
            child = os.fork()
            if child == 0:
                code = 1
                try:
                    signal.alarm(10)
                    await lock.release()
                    feed.close()
                    await db.close()
                    del db, feed
                    gc.collect()
                    code = 0
                finally:
                    os._exit(code)
            self.assertEqual(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), 0)
            async with asyncio.timeout(10):
                self.assertEqual(await db.fetch_value("SELECT 2"), 2)
                await db.publish("f", "x")
                self.assertEqual((await anext(feed)).payload, b"x")
            self.assertGreater(lock.left, 0)

    async def test_a_result_of_any_size_is_a_loop(self):
        sql = ("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?) "
               "SELECT i, hex(zeroblob(500)) AS text FROM n")
        async with self.connect() as db:
            rows = db.stream(sql, (30_000,))
            total = 0
            async for i, text in rows:
                total += i * (len(text) == 1000)
            self.assertEqual(total, 30_000 * 30_001 // 2)  # of 30 MB
            self.assertEqual(rows.columns, ("i", "text"))
            async with db.stream(sql, (30_000,)) as rows:
                self.assertEqual((await anext(rows)).keys(), ["i", "text"])
                with self.assertRaises(TimeoutError):  # a wait may be given up
                    async with asyncio.timeout(0):
                        while True:
                            await anext(rows)
                self.assertLess(1, (await anext(rows))["i"])
            with self.assertRaises(debros.SqlError):
                await anext(db.stream("nonsense"))
            self.assertEqual([row async for row in db.stream("SELECT 1 WHERE 0")], [])

    async def test_tasks_that_share_a_result_get_each_row_once(self):
        sql = ("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 3000) "
               "SELECT i, zeroblob(2000) FROM n")
        got = []

        async def work(rows):
            async for i, _ in rows:
                got.append(i)
                await asyncio.sleep(0.001 * (i % 100 == 1))
        async with self.connect() as db, db.stream(sql) as rows:
            await asyncio.gather(*(work(rows) for _ in range(8)))
        self.assertEqual(len(got), 3000)
        self.assertEqual(got, list(range(1, 3001)))

    async def test_a_reader_can_go_while_a_canceled_close_ends(self):
        package_test.node.streams.create("going")
        db = await self.connect()
        readers = [db.streams.read("going", follow=True) for _ in range(5)]
        for i in range(5):
            with self.assertRaises(debros.TimedOutError):
                await readers[i].receive(0.01)
        gc.collect()
        is_ending = threading.Event()
        other = threading.Thread(target=lambda: is_ending.wait(30) and readers.clear())
        other.start()
        closing = asyncio.create_task(db.close())
        await asyncio.sleep(0)
        closing.cancel()
        is_ending.set()
        await asyncio.wait([closing])
        other.join()
        self.assertEqual(readers, [])

    async def test_messages_are_a_loop(self):
        db = await self.connect()
        got = []
        async with db.subscribe("loop.*") as messages:
            await asyncio.gather(*(db.publish("loop.x", str(i)) for i in range(3000)))
            async for message in messages:
                got.append(int(message.payload))
                if len(got) == 3000:
                    break
        self.assertEqual(got, list(range(3000)))
        self.assertEqual([m async for m in messages], [])
        await db.close()

    async def test_a_loop_over_events_that_are_ready_lets_timers_run(self):
        async with self.connect() as db, db.subscribe("ready") as messages:
            await asyncio.gather(*(db.publish("ready", str(i)) for i in range(200)))
            await asyncio.sleep(0.2)
            got = []
            with self.assertRaises(TimeoutError):
                async with asyncio.timeout(0.02):
                    async for message in messages:
                        got.append(int(message.payload))
                        time.sleep(0.01)
            self.assertLess(len(got), 10)
            got.append(int((await anext(messages)).payload))
            self.assertEqual(got, list(range(len(got))))

    async def test_so_does_a_loop_over_rows_keys_or_taken_messages(self):
        fill = "WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 49)"
        async with self.connect() as db:
            await db.streams.create("ready")
            await db.streams.create_consumer("ready", "worker")
            await db.streams.append_many("ready", [str(i) for i in range(50)])
            await asyncio.gather(*(db.kv.put(f"ready/{i:02}", str(i)) for i in range(50)))
            for items, field in (
                (db.stream(f"{fill} SELECT i FROM n"), lambda row: row[0]),
                (db.kv.list("ready/"), lambda entry: entry.value),
                (db.streams.consume("ready", "worker", count=50), lambda taken: taken.payload),
            ):
                with self.subTest(type(items).__name__):
                    got = [await anext(items)]
                    with self.assertRaises(TimeoutError):
                        async with asyncio.timeout(0.001):
                            while len(got) < 10:
                                got.append(await anext(items))
                                time.sleep(0.01)
                    got += [await anext(items) for _ in range(50 - len(got))]
                    self.assertEqual([int(field(item)) for item in got], list(range(50)))

    async def test_a_ready_event_wins_against_a_timeout_of_zero(self):
        async with self.connect() as db, db.subscribe("polled") as messages:
            await db.publish_all([("polled", str(i)) for i in range(3)])
            await anext(messages)
            await db.kv.get("after the messages")
            for i in (1, 2):
                await asyncio.sleep(0.1)
                async with asyncio.timeout(0):
                    self.assertEqual(int((await anext(messages)).payload), i)

    async def test_a_canceled_wait_loses_no_message(self):
        async with self.connect() as db, db.subscribe("patient") as messages:
            for i in range(5):
                with self.assertRaises(TimeoutError):
                    async with asyncio.timeout(0.01):
                        await anext(messages)
                await db.publish("patient", str(i))
                self.assertEqual((await anext(messages)).payload, str(i).encode())

    async def test_what_a_slow_reader_loses_is_told(self):
        async with (self.connect() as db, db.subscribe("slow", queue_events=10) as newest,
                    db.subscribe("slow", queue_events=10, overflow="drop_newest") as oldest,
                    db.subscribe("slow") as every):
            await db.publish_all([("slow", str(i)) for i in range(100)])
            for i in range(100):
                self.assertEqual((await anext(every)).payload, str(i).encode())
            for messages, edge in ((newest, b"99"), (oldest, b"0")):
                got = []
                while len(got) + messages.lost < 100:
                    event = await messages.event()
                    if isinstance(event, debros.Message):
                        got.append(event.payload)
                self.assertIn(edge, got)
                self.assertLessEqual(len(got), 20)

    async def test_a_full_queue_can_end_the_subscription(self) -> None:
        small = {"queue_events": 3, "overflow": "close"}
        async with (self.connect() as db, db.subscribe("full.a", **small) as slow,
                    db.subscribe("full.a", **small) as closed, db.subscribe("full.*") as every):
            for i in range(6):
                await db.publish("full.a", str(i))
                await anext(every)
            self.assertEqual([int((await anext(slow)).payload) for _ in range(3)], [0, 1, 2])
            async with asyncio.timeout(30):
                while "full.a" in [topic.pattern for topic in await db.topics()]:
                    await asyncio.sleep(0.01)
            closed.close()
            for messages in (slow, closed):
                with self.assertRaisesRegex(debros.BusyError, "queue was full"):
                    await messages.receive(30)
                self.assertIsNone(await messages.receive(30))

    async def test_changes_of_keys_are_a_loop(self):
        async with self.connect() as db, db.kv.watch("async-seen/") as changes:
            for value in ("1", "2", "end"):
                await db.kv.put(f"async-seen/{value}", value)
            got = []
            async for change in changes:
                got.append(change.value)
                if change.value == b"end":
                    break
            self.assertEqual(got, [b"1", b"2", b"end"])

    async def test_who_is_too_slow_for_changes_lists_again(self):
        async with self.connect() as db, db.kv.watch("big/") as changes:
            with self.assertRaises(debros.ListAgainError):
                for _ in range(10):  # more comes than is taken: beyond 8 MiB
                    await asyncio.gather(
                        *(db.kv.put(f"big/{i}", bytes(1_000_000)) for i in range(10)))
                    await anext(changes)
            keys = []
            while b"big/end" not in keys:
                await db.kv.put("big/end", "")
                try:
                    keys.append((await anext(changes)).key)
                except debros.ListAgainError:  # its queue was still full
                    keys = []

    async def test_a_lock_lets_one_task_in(self):
        inside = []

        async def work(db, name):
            async with db.kv.lock("async-one"):
                inside.append(name)
                await asyncio.sleep(0.01)
                self.assertEqual(inside, [name])
                inside.remove(name)
        async with self.connect() as one, self.connect() as two:
            await asyncio.gather(*(work(db, i) for i, db in enumerate([one, two] * 3)))
            self.assertIsNone(await one.kv.get("async-one"))

    async def test_a_lost_lock_ends_its_task(self):
        async with self.connect() as db:
            with self.assertRaises(debros.LockLostError):
                async with db.kv.lock("async-lost"):
                    await db.kv.delete("async-lost")
                    await asyncio.sleep(60)
            self.assertEqual(asyncio.current_task().cancelling(), 0)
            with self.assertRaises(debros.LockLostError):  # without a wait in the block
                async with db.kv.lock("async-lost", wait=5):
                    package_test.node.kv.delete("async-lost")
                    time.sleep(0.5)

            async def work():
                async with db.kv.lock("async-lost", wait=5):
                    await asyncio.sleep(60)
            task = asyncio.create_task(work())
            await asyncio.sleep(0.2)
            task.cancel()  # by somebody else
            with self.assertRaises(asyncio.CancelledError):
                await task

    async def test_a_lock_is_lost_with_its_connection(self) -> None:
        async with self.connect() as db:
            with self.assertRaises(debros.LockLostError):
                async with db.kv.lock("async-closed") as lock:
                    closing = asyncio.ensure_future(db.close())
                    await asyncio.sleep(60)
            self.assertTrue(lock.lost)
            await closing

    async def test_a_lock_is_held_while_the_loop_stands_still(self):
        async with self.connect() as db, db.kv.lock("still", ttl=2.0) as lock:
            time.sleep(2.3)
            self.assertGreater(lock.left, 0)
            with self.assertRaises(debros.TimedOutError):
                package_test.node.kv.lock("still", wait=0).__enter__()

    async def test_a_close_at_any_moment_leaves_no_lock(self):
        async def take(db, name):
            with contextlib.suppress(
                debros.CanceledError, debros.StateError, debros.LockLostError
            ):
                async with db.kv.lock(name, ttl=600):
                    pass

        for pause in range(24):
            async with self.connect() as db:
                await db.kv.get("connected")
                taking = asyncio.create_task(take(db, f"brief-{pause}"))
                await asyncio.sleep(0)
                end = time.monotonic() + pause / 6000
                while time.monotonic() < end:
                    await asyncio.sleep(0)
            await taking
            if time.monotonic() - end < 1:  # close() waits no longer
                with package_test.node.kv.lock(f"brief-{pause}", wait=20):
                    pass

    async def test_who_gives_up_gets_no_lock(self):
        async with self.connect() as db:
            async with db.kv.lock("late"):
                with self.assertRaises(TimeoutError):
                    async with asyncio.timeout(0.1):
                        await db.kv.lock("late").__aenter__()
            async with asyncio.timeout(20):
                async with db.kv.lock("late"):
                    pass
            with package_test.node.kv.lock("late"):
                waiting = asyncio.create_task(db.kv.lock("late").__aenter__())
                await asyncio.sleep(0.05)
                await db.close()
                with self.assertRaises((debros.StateError, debros.CanceledError)):
                    await waiting

    async def test_backups(self):
        with tempfile.TemporaryDirectory() as place:
            copy = os.path.join(place, "copy.db")
            async with self.connect() as db:
                await db.create_namespace("async-from")
                await db.namespace("async-from").kv.put("a", "1")
                seen = []
                made, _ = await asyncio.gather(
                    db.namespace("async-from").backup(copy, progress=lambda *n: seen.append(n)),
                    db.execute("SELECT 1"))
                self.assertEqual(seen[-1], (made.size, made.size))
                await db.namespace("async-to").restore(copy)
                self.assertEqual(await db.namespace("async-to").kv.get("a"), b"1")
                with self.assertRaises(ZeroDivisionError):
                    await db.backup(f"{place}/other.db", progress=lambda *n: 1 // 0)
                with self.assertRaises(debros.NotFoundError):
                    await db.backup(f"{place}/nowhere/other.db")

    async def test_cancellation_reaches_the_library(self):
        slow = ("WITH RECURSIVE n(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM n) "
                "SELECT count(*) FROM n")
        async with self.connect(request_timeout=60) as db:
            with self.assertRaises(TimeoutError):
                async with asyncio.timeout(0.1):
                    await db.execute(slow)
            self.assertEqual(await db.execute("SELECT 1"), [(1,)])

    async def test_bursts_wait_for_their_turn_and_leave_nothing(self):
        bursts = 100 if os.environ.get("DEBROS_LONG") else 5  # of 10,000
        peaks = []
        async with self.connect() as db:
            for _ in range(bursts):
                rows = await asyncio.gather(
                    *(db.execute("SELECT ?", (i,), level="none") for i in range(10_000)))
                self.assertEqual([row[0][0] for row in rows], list(range(10_000)))
                peaks.append(peak_kib())
        self.assertLess(peaks[-1] - peaks[2], 16 << 10, peaks)  # KiB

    async def test_close_ends_what_is_pending(self):
        db = await self.connect()
        pending = [db.execute("SELECT 1", level="none") for _ in range(5000)]
        subscription = await db.subscribe("x").__aenter__()
        waiting = asyncio.create_task(anext(subscription, "ended"))
        await asyncio.sleep(0)
        await db.close()
        self.assertEqual(await waiting, "ended")
        for answer in await asyncio.gather(*pending, return_exceptions=True):
            if isinstance(answer, Exception):
                self.assertIsInstance(answer, (debros.CanceledError, debros.StateError))
            else:
                self.assertEqual(answer, [(1,)])

    async def test_nobody_answers(self):
        peer = package_test.node.peer_id
        with socket.socket() as deaf:
            deaf.bind(("127.0.0.1", 0))
            port = deaf.getsockname()[1]
            with self.assertRaisesRegex(ConnectionError, f"connecting to .*/tcp/{port}/p2p/"):
                async with debros.connect(f"/ip4/127.0.0.1/tcp/{port}/p2p/{peer}",
                                          connect_timeout=0.2):
                    pass

    def test_a_connection_may_be_forgotten_with_its_loop(self):
        async def forget():
            db = await self.connect()
            db.execute("SELECT 1")
        logging.disable(logging.CRITICAL)  # asyncio tells of the call that was forgotten
        self.addCleanup(logging.disable, logging.NOTSET)
        asyncio.run(forget())
        gc.collect()


class LoopWithoutReaders(asyncio.SelectorEventLoop):
    """As the default loop of Windows."""

    add_reader = asyncio.AbstractEventLoop.add_reader


class WithoutReaders(unittest.TestCase):

    def test_a_thread_wakes_the_loop_until_one_of_them_is_closed(self):
        async def use():
            before = set(threading.enumerate())
            db = await debros.connect(package_test.folder)
            calls = [db.fetch_value("SELECT ?", (i,), level="none") for i in range(600)]
            self.assertEqual(await asyncio.gather(*calls), list(range(600)))
            (watcher,) = set(threading.enumerate()) - before
            return db, watcher

        with asyncio.Runner(loop_factory=LoopWithoutReaders) as runner:
            db, watcher = runner.run(use())
            runner.run(db.close())
            self.assertFalse(watcher.is_alive())
            db, watcher = runner.run(use())
        watcher.join(20)
        self.assertFalse(watcher.is_alive())


if __name__ == "__main__":
    unittest.main()
