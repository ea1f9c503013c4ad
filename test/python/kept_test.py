"""A program can change its objects after it has handed them over."""

import array
import sqlite3
import unittest
from collections.abc import Iterator
from typing import Any

import debros
import package_test
from debros import dbapi
from package_test import setUpModule  # noqa: F401  the same node

INSERT = "INSERT INTO kept VALUES (:x)"
DIGITS = [b"0", b"1", b"2"]


def reused(holder: Any, place: Any = 0, values: Any = b"012") -> Iterator[Any]:
    for value in values:
        holder[place] = value
        yield holder


def buffers() -> Iterator[bytearray]:
    return reused(bytearray(1))


def rows() -> Iterator[Any]:
    """DIGITS in five forms."""
    yield from reused([None], 0, DIGITS)
    yield from reused({}, "x", DIGITS)
    yield from ({"x": buffer} for buffer in buffers())
    yield from zip(map(memoryview, buffers()))
    yield from zip(reused(array.array("B", [0])))


class Kept(unittest.TestCase):
    def setUp(self) -> None:
        self.db = package_test.node
        self.db.execute("DROP TABLE IF EXISTS kept")
        self.db.execute("CREATE TABLE kept(x)")

    def stored(self) -> list[bytes]:
        return [x for (x,) in self.db.execute("SELECT x FROM kept")]

    def test_rows(self) -> None:
        self.db.executemany(INSERT, rows())
        self.db.transaction(lambda tx: tx.executemany(INSERT, rows()))
        with self.db.transaction() as batch:
            batch.executemany(INSERT, rows())
            for row in rows():
                batch.execute(INSERT, row)
        self.assertEqual(self.stored(), DIGITS * 20)

    def test_a_write_after_its_block_warns(self) -> None:
        db = package_test.node
        for begin, write in (
            (db.transaction, lambda tx: tx.execute("SELECT 1")),
            (db.kv.transaction, lambda tx: tx.delete("late")),
        ):
            with begin() as tx:
                write(tx)
            write(tx)
            with self.assertWarnsRegex(UserWarning, "never sent"):
                del tx

    def test_the_parameters_of_a_stream(self) -> None:
        streams = [self.db.stream("SELECT :x", row) for row in rows()]
        self.assertEqual([x for [(x,)] in streams], DIGITS * 5)

    def test_an_adapter_gets_each_state_of_an_object(self) -> None:
        class Own(bytearray):
            pass

        dbapi.register_adapter(Own, lambda own: own * 2)
        self.addCleanup(sqlite3.adapters.pop, (Own, sqlite3.PrepareProtocol))
        with dbapi.connect(package_test.folder) as connection:
            connection.executemany(INSERT, zip(reused(Own(1))))
            connection.executemany(INSERT, rows())
        self.assertEqual(self.stored(), [b"00", b"11", b"22", *DIGITS * 5])

    def test_an_error_names_its_place(self) -> None:
        for row, text in (({"x": []}, "parameter :x"), ("a", "parameters"), (7, "parameters")):
            with self.assertRaisesRegex(TypeError, f"row 2: {text}"):
                self.db.executemany(INSERT, iter([(1,), row]))

    def test_keys(self) -> None:
        kv = self.db.kv
        watch, *_ = map(kv.watch, buffers())
        lock, *_ = map(kv.lock, buffers())
        entries, *_ = map(kv.list, buffers())
        with watch:
            with kv.transaction() as batch:
                for buffer in buffers():
                    batch.put(buffer, memoryview(buffer))
            self.assertEqual(watch.receive(30).key, b"0")
        self.assertEqual([entry.value for entry in kv.get_many(buffers())], DIGITS)
        self.assertEqual([entry.key for entry in entries], [b"0"])
        kv.delete("0")
        with lock:
            self.assertRaises(debros.TimedOutError, kv.lock("0", wait=0).__enter__)

    def test_messages(self) -> None:
        with self.db.subscribe("kept") as messages:
            self.db.publish_all(("kept", buffer) for buffer in buffers())
            self.assertEqual([next(messages).payload for _ in DIGITS], DIGITS)
        self.db.streams.create("kept")
        self.db.streams.append_many("kept", buffers())
        self.db.streams.append_many("kept", map(debros.StreamPost, buffers()))
        self.assertEqual([one.payload for one in self.db.streams.read("kept")], DIGITS * 2)


if __name__ == "__main__":
    unittest.main()
