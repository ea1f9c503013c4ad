"""Streams: blocking, and with asyncio."""

import asyncio
import contextlib
import itertools
import json
import math
import sqlite3
import tempfile
import time
import unittest
from collections.abc import Iterable

import debros
import package_test
from debros import Reason, StreamPost, dbapi
from package_test import setUpModule  # noqa: F401  the same node


def payloads(messages: Iterable[debros.StreamMessage]) -> list[bytes]:
    return [message.payload for message in messages]


def reset() -> None:
    node = package_test.node
    for stream in node.streams.list():
        node.streams.drop(stream.name)
    node.execute("DROP TABLE IF EXISTS invoice")
    node.execute("CREATE TABLE invoice(n INTEGER PRIMARY KEY)")
    node.streams.create("orders")
    node.streams.create_consumer("orders", "billing", ack_wait=600)


def block_until_pending() -> None:
    """The event loop stands still, so the answer of the take cannot arrive."""
    for _ in range(3000):
        if package_test.node.streams.show("orders").consumers[0].pending:
            return
        time.sleep(0.01)
    raise AssertionError("no message was taken")


class Blocking(unittest.TestCase):
    def setUp(self) -> None:
        reset()
        self.db = self.enterContext(debros.connect(package_test.folder))
        self.streams = self.db.streams

    def test_messages_return_as_they_were_appended(self) -> None:
        self.assertEqual(self.streams.append("orders", "ä", topic="t", id="a")[:2], (1, 0))
        posts = [StreamPost("again", id="a"), b"\xff\0", ""]
        self.assertEqual(self.streams.append_many("orders", posts)[:2], (3, 1))
        first, *others = self.streams.read("orders")
        self.assertEqual((first.seq, first.topic, first.id), (1, "t", "a"))
        self.assertEqual(payloads([first, *others]), ["ä".encode(), b"\xff\0", b""])
        for after in (first.position, 1):
            self.assertEqual([*self.streams.read("orders", after=after)], others)

    def test_a_reader_goes_on_after_a_gap_and_a_resync(self) -> None:
        self.streams.append_many("orders", ["a", "b", "c"])
        self.streams.drop_consumer("orders", "billing")
        self.assertEqual(self.streams.trim("orders", keep=0), 2)
        reader = self.streams.read("orders", after=0)
        with self.assertRaises(debros.GapError) as caught:
            next(reader)
        self.assertEqual((caught.exception.count, payloads(reader)), (2, [b"c"]))
        with self.streams.read("orders", after=9, follow=True) as reader:
            self.assertRaises(debros.ResyncError, reader.receive)
            self.assertRaises(debros.TimedOutError, reader.receive, 0)
            self.streams.append("orders", "d")
            message = next(reader)
            self.assertEqual((message.payload, message.position), (b"d", reader.position))

    def test_a_reader_that_cannot_begin_keeps_its_position(self) -> None:
        reader = self.streams.read("absent", after="7-1")
        self.assertRaises(debros.NotFoundError, next, reader)
        self.assertEqual(reader.position, "7-1")

    def test_settings_stay_unless_they_are_given(self) -> None:
        self.streams.create("orders", keep=math.inf)
        self.streams.create("orders", max_messages=2)
        self.streams.create_consumer("orders", "billing", attempts=0)
        self.streams.append_many("orders", ["a", "b", "c"])
        self.streams.create_consumer("orders", "late", only_new=True, max_pending=3)
        consumers = [("billing", 2, 0, 600, 0, 1000), ("late", 0, 0, 30, 5, 3)]
        self.assertEqual(self.streams.list(), [("orders", 2, 2, 3, None, 2, [], consumers)])
        worker = self.streams.consume("orders", "billing", count=5)
        with self.assertLogs("debros", "WARNING"):
            self.assertEqual(payloads(itertools.islice(worker, 2)), [b"b", b"c"])
        self.assertEqual(worker.lost, 1)

    def test_a_stale_receipt_ends_the_transaction_and_is_not_repeated(self) -> None:
        self.streams.append("orders", "a")
        [stale] = self.streams.take("orders", "billing").messages
        self.streams.retry(stale)
        [fresh] = self.streams.take("orders", "billing", wait=30).messages
        calls = []

        def bill(tx: debros.Tx, message: debros.StreamMessage) -> None:
            calls.append(message.attempt)
            tx.execute("INSERT INTO invoice VALUES (NULL)")
            tx.append("orders", b"\xff")
            with contextlib.suppress(debros.ConflictError):
                tx.ack(message)

        with self.assertRaises(debros.ConflictError) as caught:
            self.db.transaction(lambda tx: bill(tx, stale))
        self.assertEqual(caught.exception.reason, Reason.STALE_RECEIPT)
        self.db.transaction(lambda tx: bill(tx, fresh))
        self.assertEqual(calls, [1, 2])
        self.assertEqual(self.db.fetch_value("SELECT count(*) FROM invoice"), 1)
        self.assertEqual(payloads(self.streams.read("orders")), [b"a", b"\xff"])
        self.assertRaises(debros.ConflictError, self.streams.ack, fresh.receipt)

    def test_a_driver_commits_nothing_after_a_stale_receipt(self) -> None:
        with contextlib.closing(dbapi.connect(package_test.folder)) as driver:
            driver.execute("BEGIN")
            driver.execute("INSERT INTO invoice VALUES (1)")
            with self.assertRaises(dbapi.ConflictError):
                driver.execute("INSERT INTO debros_ack VALUES ('1-1-1')")
            self.assertRaises(dbapi.Error, driver.execute, "INSERT INTO invoice VALUES (2)")
            self.assertRaises(dbapi.ConflictError, driver.commit)
        self.assertEqual(self.db.fetch_value("SELECT count(*) FROM invoice"), 0)

    def test_row_changes(self) -> None:
        self.streams.capture("orders", "invoice")
        self.assertEqual(self.streams.show("orders").tables, ["invoice"])
        self.db.execute("INSERT INTO invoice VALUES (7)")
        self.streams.drop_capture("orders", "invoice")
        self.db.execute("INSERT INTO invoice VALUES (8)")
        [change] = self.streams.read("orders")
        self.assertEqual(json.loads(change.payload)["after"], {"n": 7})

    def test_a_write_at_any_step_of_a_restore_has_all_its_effects_or_fails(self) -> None:
        for name in ("source", "target"):
            self.db.create_namespace(name)
        source, target = self.db.namespace("source"), self.db.namespace("target")
        source.execute("CREATE TABLE audit(op)")
        writes = []
        for table in ("captured", "audited"):
            source.execute(f"CREATE TABLE {table} AS SELECT key FROM json_each('{[0] * 99}')")
            writes += [
                f"INSERT INTO {table}(rowid) VALUES (random())",
                f"UPDATE {table} SET key = 1 WHERE rowid = 99",
                f"DELETE FROM {table} WHERE rowid = (SELECT min(rowid) FROM {table})",
            ]
        for op in ("INSERT", "UPDATE", "DELETE"):
            body = "BEGIN INSERT INTO audit VALUES (1); END"
            source.execute(f"CREATE TRIGGER on_{op} AFTER {op} ON AUDITED {body}")
        source.streams.create("changes")
        source.streams.capture("changes", "Captured")
        path = self.enterContext(tempfile.TemporaryDirectory()) + "/backup.db"
        source.backup(path)
        with contextlib.closing(sqlite3.connect(path)) as file:
            file.execute("VACUUM")  # so it travels by rows
        changed, errors = [], []

        def write(*_: int) -> None:
            for sql in writes:
                try:
                    changed.append(target.execute(sql).rowcount)
                except debros.SqlError as error:
                    errors.append(str(error))

        target.restore(path, progress=write)
        write()
        self.assertEqual(changed[-6:], [1] * 6)
        audited = target.fetch_value("SELECT count(*) FROM audit")
        self.assertEqual(audited + target.streams.show("changes").messages, sum(changed))
        self.assertIn("restore is not finished", errors[-1])

    def test_wrong_arguments(self) -> None:
        for call in (
            lambda: self.streams.append("orders", "x", id="a\0b"),
            lambda: self.streams.create("orders", keep=math.nan),
            lambda: self.streams.take("orders", "billing", count=-1),
            lambda: self.streams.ack(""),
            lambda: self.db.transaction().append("a; b", "x"),
            lambda: self.db.sealed("s").streams.append("orders", "secret"),
        ):
            self.assertRaises(debros.InvalidError, call)
        self.assertRaises(TypeError, self.streams.append_many, "orders", "abc")
        self.assertEqual(self.streams.show("orders").messages, 0)


class Asyncio(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        reset()
        self.db = await self.enterAsyncContext(debros.connect(package_test.folder))

    async def test_two_tasks_share_one_reader(self) -> None:
        await self.db.streams.append_many("orders", ["a", "b"])
        reader = self.db.streams.read("orders", follow=True)
        got = await asyncio.gather(anext(reader), anext(reader))
        self.assertCountEqual(payloads(got), [b"a", b"b"])
        self.assertEqual(reader.position, max(got, key=lambda one: one.seq).position)
        waits = [reader._feed.ready(math.inf) for _ in range(2)]
        self.assertFalse(waits[0].done())  # or they wake each other without an end
        await self.db.streams.append("orders", "c")
        await asyncio.gather(*waits)

    async def test_workers_bill_each_order_once(self) -> None:
        async def work() -> None:
            async for message in self.db.streams.consume("orders", "billing"):
                async with self.db.transaction() as tx:
                    tx.execute("INSERT INTO invoice VALUES (?)", (int(message.payload),))
                    tx.append("mails", message.payload)
                    tx.ack(message)

        await self.db.streams.create("mails")
        async with (
            asyncio.TaskGroup() as group,
            self.db.streams.read("mails", after="now", follow=True) as mails,
        ):
            workers = [group.create_task(work()) for _ in range(3)]
            for n in range(10):
                await self.db.streams.append("orders", str(n))
            got = [int((await anext(mails)).payload) for _ in range(10)]
            for worker in workers:
                worker.cancel()
        self.assertCountEqual(got, range(10))
        self.assertEqual((await self.db.streams.show("orders")).consumers[0][1:3], (0, 0))

    async def test_a_canceled_step_of_a_consumer_loses_no_message(self) -> None:
        await self.db.streams.append_many("orders", ["a", "b"])
        consumer = self.db.streams.consume("orders", "billing")
        for payload in (b"a", b"b"):
            step = asyncio.ensure_future(anext(consumer))
            await asyncio.sleep(0)
            block_until_pending()
            step.cancel()
            await asyncio.wait([step])
            message = await asyncio.wait_for(anext(consumer), 10)
            self.assertEqual((message.payload, message.attempt), (payload, 1))
            await self.db.streams.ack(message)

    async def test_a_canceled_worker_stops_taking(self) -> None:
        streams = self.db.streams

        async def work(consumer: debros.AsyncConsumer | None) -> None:
            async for _ in consumer or streams.consume("orders", "billing"):
                pass

        for kept, pause in (None, 0), (streams.consume("orders", "billing"), 1.1):
            worker = asyncio.create_task(work(kept))
            await streams.list()
            worker.cancel()
            await asyncio.wait([worker])
            await asyncio.sleep(pause)
            await streams.append("orders", "a")
            await asyncio.sleep(0.1)
            self.assertEqual(len((await streams.take("orders", "billing")).messages), 1)

    async def test_takes_that_wait_leave_room_for_other_calls(self) -> None:
        async with debros.connect(package_test.folder, max_pending=8) as db:
            for _ in range(2):
                takes = [db.streams.take("orders", "billing", wait=30) for _ in range(2)]
                with self.assertRaises(debros.BusyError):
                    await db.streams.take("orders", "billing", wait=1)
                await db.streams.append_many("orders", ["a", "b"])
                self.assertEqual([len((await take).messages) for take in takes], [1, 1])

    async def test_close_ends_those_who_wait(self) -> None:
        async with self.db.streams.read("orders", follow=True) as reader:
            reading = asyncio.create_task(reader.receive())
            taking = self.db.streams.take("orders", "billing", wait=math.inf)
            await self.db.streams.list()
            await self.db.close()
            self.assertIsNone(await reading)
        with self.assertRaises(debros.CanceledError):
            await taking


if __name__ == "__main__":
    unittest.main()
