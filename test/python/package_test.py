"""The package `debros` in a program: one node in this process, and clients of it."""
import array
import asyncio
import concurrent.futures
import contextlib
import datetime
import decimal
import enum
import fractions
import gc
import os
import pathlib
import pickle
import re
import signal
import socket
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import uuid
import warnings
import weakref

import debros
import debros.dbapi

soak = unittest.skipIf("DEBROS_BRIEF" in os.environ, "scripts/soak runs it")
with_pandas = unittest.skipUnless("DEBROS_PANDAS" in os.environ, "scripts/soak runs it")
with_fork = unittest.skipIf(os.name == "nt", "Windows has no fork()")
with_signals = unittest.skipIf(os.name == "nt", "Windows cannot send signals")

LISTEN = ["/ip4/127.0.0.1/tcp/0"]


def setUpModule():
    global folder, node
    place = tempfile.TemporaryDirectory(prefix="debros-python-")
    unittest.addModuleCleanup(place.cleanup)
    folder = os.path.join(place.name, "node")
    node = debros.Node(folder, create=True, listen=LISTEN).open()
    unittest.addModuleCleanup(node.close)


# A job in the background of a shell ignores the signal, and so would its children.
signal.signal(signal.SIGINT, signal.default_int_handler)


def press_ctrl_c():
    if os.name == "nt":  # the console also runs the handler on another thread
        signal.raise_signal(signal.SIGINT)
    else:
        os.kill(os.getpid(), signal.SIGINT)


class Blocking(unittest.TestCase):
    """Clients whose calls block."""

    def connect(self):
        return debros.connect(folder, request_timeout=20)

    def test_the_node_of_the_folder_is_down(self):
        with tempfile.TemporaryDirectory() as place:
            with debros.Node(os.path.join(place, "a"), create=True, listen=LISTEN) as down:
                pathlib.Path(place, "peer.info").write_text(down.addresses[0], "utf-8")
            pathlib.Path(place, "members.info").write_text(node.addresses[0], "utf-8")
            with debros.connect(place, identity=os.path.join(folder, "operator.key")) as db:
                self.assertEqual(db.fetch_value("SELECT 7"), 7)

    def test_a_row_has_the_hash_of_its_tuple(self):
        self.assertEqual(hash(node.fetch_one("SELECT 1, 'a'")), hash((1, "a")))

    def test_a_folder_can_have_any_letters(self):
        place = pathlib.Path(folder + " Grüße 数据")
        with debros.Node(place, create=True, listen=LISTEN), contextlib.chdir(place.parent):
            for name in place, place.as_posix(), place.name:
                with debros.connect(name) as db:
                    db.backup(place / "копия.db", replace=True)
        self.assertIn("копия.db", os.listdir(place))

    def test_strict_names(self):
        wrong = 'SELECT "text"'
        with debros.Node(folder + "-strict", create=True, strict_names=True) as own:
            self.assertEqual(own.fetch_value('SELECT "a" FROM (SELECT 1 a)', level="none"), 1)
            self.assertRaises(debros.SqlError, own.execute, wrong, level="none")
        with debros.connect(folder, strict_names=True) as db, db.begin() as tx:
            for call in (db.execute, tx.execute, lambda sql: list(db.stream(sql)),
                         lambda sql: db.execute(sql, level="none"),
                         lambda sql: db.execute(f"CREATE TABLE strict_copy AS {sql}")):
                self.assertRaisesRegex(debros.SqlError, "no such column: text", call, wrong)
            node.create_namespace("loose")
            node.namespace("loose").execute(f"CREATE VIEW v AS {wrong}")
            db.namespace("loose").backup(folder + "-loose.db")
            db.namespace("restored").restore(folder + "-loose.db")
            self.assertEqual(db.namespace("restored").fetch_value('SELECT * FROM "v"'), "text")
            self.assertEqual(len(db.namespace("restored").schema()), 1)

    def test_rows_read_like_those_of_sqlite3(self):
        with self.connect() as db:
            db.execute("CREATE TABLE book(title TEXT, year INTEGER, cover BLOB, price REAL)")
            done = db.execute("INSERT INTO book VALUES (?, ?, ?, ?)",
                              ("Grüße", 2**63 - 1, b"\0\xff", None))
            self.assertEqual((done.rowcount, done.lastrowid, list(done)), (1, 1, []))
            rows = db.execute("SELECT * FROM book")
            self.assertEqual(rows, [("Grüße", 2**63 - 1, b"\0\xff", None)])
            self.assertEqual(rows.columns, ("title", "year", "cover", "price"))
            self.assertEqual(rows.types, ("TEXT", "INTEGER", "BLOB", "REAL"))
            row = rows[0]
            title, year, _, price = row
            self.assertEqual((title, year, price), (row["title"], row["YEAR"], row[-1]))
            self.assertEqual(row.keys(), ["title", "year", "cover", "price"])
            self.assertEqual(pickle.loads(pickle.dumps(row)), row)
            self.assertEqual(pickle.loads(pickle.dumps(row))["title"], "Grüße")
            self.assertIn("title='Grüße'", repr(row))
            with self.assertRaisesRegex(IndexError, "no column 'colour'; there are: title"):
                row["colour"]

    def test_a_result_of_any_size_is_a_loop(self):
        sql = ("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < :n) "
               "SELECT i, hex(zeroblob(500)) FROM n")
        with self.connect() as db:
            self.assertEqual(sum(row[0] for row in db.stream(sql, {"n": 20_000})),
                             20_000 * 20_001 // 2)
            with db.stream(sql, {"n": 20_000}) as rows:
                self.assertEqual(next(rows)[0], 1)
            self.assertEqual(list(rows), [])

    def test_a_result_keeps_its_error(self) -> None:
        sql = ("WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n) "
               "SELECT iif(i < 50000, i, json('{')) FROM n")

        def read_twice(db):
            with db.stream(sql) as rows:
                for _ in range(2):
                    try:
                        self.fail(f"it has ended after {len(list(rows))} rows")
                    except debros.SqlError as error:
                        self.assertIn("JSON", str(error))
            return weakref.ref(rows)

        gc.disable()
        self.addCleanup(gc.enable)
        with self.connect() as db:
            self.assertIsNone(read_twice(db)())  # The error keeps nothing alive.

    def test_parameters_are_checked(self):
        with self.connect() as db:
            self.assertEqual(db.execute("SELECT ?, ?, ?", (True, 1.5, memoryview(b"a"))),
                             [(1, 1.5, b"a")])
            named = {"a": 1, "b": "x", "unused": 9}
            self.assertEqual(db.execute("SELECT :b, $a, ':c', :b", named), [("x", 1, ":c", "x")])
            with self.assertRaises(OverflowError):
                db.execute("SELECT ?", (2**63,))
            for wrong in ("abc", (object(),), 7, ([1],), ({},), (pathlib.Path("a"),)):
                with self.assertRaises(TypeError):
                    db.execute("SELECT ?", wrong)
            with self.assertRaises(debros.InvalidError):
                db.execute("SELECT ?")
            with self.assertRaisesRegex(ValueError, ":b"):
                db.execute("SELECT :b", {"a": 1})

    def test_what_python_has_beside_the_types_of_sql(self):
        moment = datetime.datetime(2024, 1, 31, 12, 30, 15, 250_000)
        stored = (
            (moment, "2024-01-31 12:30:15.250000"), (moment.date(), "2024-01-31"),
            (moment.time(), "12:30:15.250000"), (decimal.Decimal("1.10"), "1.10"),
            (uuid.UUID(int=10), "0" * 31 + "a"), (enum.IntEnum("N", "one").one, 1),
            (enum.Enum("Rate", {"low": "0.07"}, type=decimal.Decimal).low, "0.07"),
            (memoryview(b"abc"), b"abc"), (array.array("B", b"abc"), b"abc"))
        refused = (
            (array.array("d", [1]), "tobytes"), (memoryview(array.array("i", [1])), "tobytes"),
            (datetime.timedelta(1), "total_seconds"), (enum.Enum("N", "one").one, "its value"),
            (pathlib.Path("a"), r"Path.*str\(\)"), ([1], "list.*json"), (1j, "complex"))
        with self.connect() as db:
            for value, expected in stored:
                self.assertEqual(db.fetch_value("SELECT ?", (value,)), expected)
            self.assertEqual(db.fetch_value("SELECT unixepoch(?)", (moment,)), 1706704215)
            for value, hint in refused:
                with self.assertRaisesRegex(TypeError, hint):
                    db.execute("SELECT ?", (value,))

    @with_pandas
    def test_what_numpy_and_pandas_have(self):
        import numpy as np
        import pandas as pd
        stored = (
            (np.bool_(True), 1), (np.int16(-5), -5), (np.uint8(5), 5), (np.float32(1.5), 1.5),
            (np.float64(1.5), 1.5), (np.str_("a"), "a"), (np.bytes_(b"a"), b"a"), (pd.NA, None),
            (pd.NaT, None), (np.datetime64("NaT"), None),
            (np.datetime64("2024-01-31T12:30:15.000000001"), "2024-01-31 12:30:15.000000001"),
            (pd.Timestamp("2024-01-31 12:30"), "2024-01-31 12:30:00"))
        with self.connect() as db:
            for value, expected in stored:
                self.assertEqual(db.fetch_value("SELECT ?", (value,)), expected)
            for value in (np.array([1, 2]), np.array([1.5]), np.array([1], np.uint8),
                          np.timedelta64(5, "s"), np.complex64(1), pd.Series([1]),
                          np.ma.array(5, mask=True), np.array(np.datetime64("2024"))):
                with self.assertRaisesRegex(TypeError, "which SQL does not have: use|for a blob"):
                    db.execute("SELECT ?", (value,))
            for value in (np.int64(5), np.array(["a"], object)):
                with self.assertRaisesRegex(TypeError, "str()"):
                    db.kv.put("number", value)
                with self.assertRaisesRegex(TypeError, "str()"), db.kv.transaction() as tx:
                    tx.put("number", value)
            for value in (np.datetime64("2024"), np.timedelta64(5, "s")):
                db.kv.put(value, value)
                with db.kv.transaction() as tx:
                    tx.put("time", value)
                self.assertEqual([db.kv.get(value), db.kv.get("time")], [value.tobytes()] * 2)
            with warnings.catch_warnings(action="error"):
                self.assertEqual(db.fetch_value("SELECT ?", (np.datetime64("2024-01-31", "ns"),)),
                                 "2024-01-31 00:00:00.000000000")
            if np.finfo(np.longdouble).maxexp > 1024:
                self.assertRaises(OverflowError, db.execute, "SELECT ?", (np.longdouble("1e400"),))
            frame = pd.DataFrame({"b": [1], "a": [2]})
            for sql, expected in ((":a, :b", (2, 1)), ("?, ?", (1, 2)), (":x, :y", (1, 2))):
                self.assertEqual(db.fetch_one(f"SELECT {sql}", frame.iloc[0]), expected)
            with self.assertRaisesRegex(TypeError, r"itertuples\(index=False"):
                db.execute("SELECT ?, ?", frame)
            db.executemany("SELECT ?, ?", frame.itertuples(index=False))

    def test_an_empty_list_does_nothing(self):
        with self.connect() as db:
            self.assertEqual(db.executemany("INSERT INTO nowhere VALUES (?)", iter(())), [])
            with db.begin() as tx:
                self.assertEqual(tx.executemany("INSERT INTO nowhere VALUES (?)", []), [])
            self.assertEqual(db.kv.get_many([]), [])
            self.assertRaises(TypeError, db.kv.get_many, "key")
            self.assertRaises(ValueError, db.kv.list, limit=-1)
            db.publish_all([])
        with debros.dbapi.connect(folder) as connection:
            self.assertEqual(connection.executemany("DELETE FROM nowhere", []).rowcount, 0)

    def test_no_argument_becomes_another_one(self):
        with self.connect() as db:
            for delta in (decimal.Decimal("9.99"), fractions.Fraction(1, 2), 0.5):
                self.assertRaises(TypeError, db.kv.add, "cents", delta)
                with self.assertRaises(TypeError), db.kv.transaction() as tx:
                    tx.add("cents", delta)
            self.assertEqual(db.kv.add("cents", decimal.Decimal("9.00")), 9)
            self.assertRaises(ValueError, db.kv.list, limit=float("nan"))
            message = {"topic": "t", "payload": "x"}
            for wrong in (message, {"t", "x"}, "tx"):
                self.assertRaises(TypeError, db.publish_all, [wrong])
            db.publish_all([["t", "x"]])
            self.assertRaises(TypeError, db.streams.append_many, "s", message)
            with self.assertWarnsRegex(UserWarning, "any order"):
                db.execute("SELECT ?, ?", {"a", "b"})

    def test_an_error_names_the_parameter(self):
        with self.connect() as db, db.begin() as tx:
            for target in (db, tx):
                with self.assertRaisesRegex(TypeError, "^parameter 2 is of the type list"):
                    target.execute("SELECT ?, ?", (1, []))
                with self.assertRaisesRegex(OverflowError, "^parameter :b is 1844674407370955"):
                    target.execute("SELECT :a, :b", {"b": 1 << 64, "a": 1})
                with self.assertRaisesRegex(UnicodeError, r"\(parameter 1\)"):
                    target.execute("SELECT ?", ("\ud800",))
                for rows, words in (([{"a": 1}, {"a": {}}], "parameter @a is of the type dict"),
                                    ([{"a": 1}, {}], "there is no value for the parameter @a"),
                                    ([(1,), "x"], "parameters are a sequence")):
                    with self.assertRaisesRegex((TypeError, debros.Error), "^row 2: " + words):
                        target.executemany("SELECT @a", rows)
            with self.assertRaisesRegex(TypeError, "^statement 2: parameter 1 is of the type"):
                with db.transaction() as batch:
                    batch.execute("SELECT 1")
                    batch.execute("SELECT ?", (object(),))

    def test_subsec_may_be_a_parameter(self):
        with self.connect() as db:
            for time_value, size in (("01:02", 8), ("subsec", 12)) * 3:
                self.assertEqual(db.fetch_value("SELECT length(time(?))", (time_value,)), size)

    def test_the_status_names_the_version_of_sqlite(self):
        with self.connect() as db:
            version = db.fetch_value("SELECT sqlite_version()")
            self.assertEqual([db.status().sqlite_version, node.status().sqlite_version],
                             [version, version])

    def test_one_call_gives_one_row_or_one_value(self):
        with self.connect() as db:
            db.execute("CREATE TABLE single_row(a, b)")
            self.assertIsNone(db.fetch_one("SELECT * FROM single_row"))
            self.assertIsNone(db.fetch_value("SELECT * FROM single_row"))
            added = db.fetch_value("INSERT INTO single_row VALUES (1, 2) RETURNING b")
            self.assertEqual(added, 2)
            row = db.fetch_one("SELECT * FROM single_row WHERE a = :a", {"a": 1})
            self.assertEqual(row["b"], 2)

    def test_threads_wait_for_their_turn(self):
        with debros.connect(folder, max_pending=2) as db:
            with concurrent.futures.ThreadPoolExecutor(16) as threads:
                done = threads.map(lambda i: db.fetch_value("SELECT ?", (i,)), range(200))
                self.assertEqual(list(done), list(range(200)))

    def test_the_node_answers_as_its_clients_do(self):
        self.assertEqual(node.execute("SELECT 'here'"), [("here",)])
        with node.subscribe("node") as subscription:
            node.publish("node", "x")
            self.assertEqual(next(subscription).author, node.peer_id)
        with self.assertRaisesRegex(debros.BusyError, re.escape(folder)):
            debros.Node(folder, create=True).open()

    def test_the_library_logs_where_python_does(self):
        with tempfile.TemporaryDirectory() as other, self.assertLogs("debros", "INFO") as log:
            with debros.Node(other, create=True):
                while not log.output:
                    time.sleep(0.01)
        self.assertIn(f"INFO:debros.node:starts: version {debros.version()}", log.output[0])

    def test_each_error_has_its_class(self):
        with self.connect() as db:
            with self.assertRaisesRegex(debros.SqlError, "no such table: nowhere") as caught:
                db.execute("SELECT * FROM nowhere")
            self.assertEqual(caught.exception.code, "ESQL")
            self.assertEqual(caught.exception.sqlite_errorcode, sqlite3.SQLITE_ERROR)
            with self.assertRaises(debros.NotFoundError):
                db.namespace("nowhere").execute("SELECT 1")
            with self.assertRaises(debros.NotFoundError) as caught:
                db.kv.touch("no such key", 5)
            self.assertEqual(caught.exception.reason, debros.Reason.NO_SUCH_KEY)
            self.assertEqual(caught.exception.sqlite_errorcode, 0)
            with self.assertRaises(debros.NotFoundError):
                db.namespace("nowhere").kv.get("a")  # no missing key
            with self.assertRaises(debros.ExistsError):
                db.create_namespace("default")

    def test_a_transaction_is_sent_where_its_block_ends(self):
        with self.connect() as db:
            with db.transaction() as tx:
                tx.execute("CREATE TABLE t(x UNIQUE)")
                tx.executemany("INSERT INTO t VALUES (?)", [(1,), (2,)])
                tx.execute("SELECT sum(x) AS s FROM t")
                self.assertEqual(tx.results, [])
            self.assertEqual(tx.results[-1][0]["s"], 3)
            with self.assertRaises(debros.SqlError) as caught:
                with db.transaction() as tx:
                    tx.execute("INSERT INTO t VALUES (3)")
                    tx.execute("INSERT INTO t VALUES (1)")
            self.assertEqual(caught.exception.statement, 2)
            with self.assertRaises(KeyError):
                with db.transaction() as tx:
                    tx.execute("DELETE FROM t")
                    raise KeyError
            self.assertEqual([r.rowcount for r in
                              db.executemany("INSERT INTO t VALUES (?)", [(4,), (5,)])], [1, 1])
            self.assertEqual(db.execute("WITH a AS (SELECT 1) SELECT count(*) FROM t"), [(4,)])
            written = db.execute("WITH a AS (SELECT 9) INSERT INTO t SELECT * FROM a")
            self.assertEqual(written.rowcount, 1)
            self.assertIn(("t", "column", "x"), [row[:3] for row in db.schema()])

    def test_keys_and_values(self):
        with self.connect() as db:
            kv = db.kv
            self.assertIsNone(kv.get("users/0"))
            first = kv.put("users/1", "Ada")
            self.assertEqual(kv.entry("users/1"), (b"users/1", b"Ada", first, None))
            second = kv.cas("users/1", first, b"\0")
            with self.assertRaises(debros.ConflictError):
                kv.cas("users/1", first, "x")
            with self.assertRaises(debros.ExistsError):
                kv.create("users/1", "x")
            kv.create("users/2", bytearray(b"Grace"))
            self.assertEqual([(e.key, e.value) for e in kv.list("users/")],
                             [(b"users/1", b"\0"), (b"users/2", b"Grace")])
            self.assertEqual(next(kv.list("users/")).version, second)
            self.assertEqual((kv.take("users/2"), kv.take("users/2")), (b"Grace", None))
            kv.delete("users/2")
            kv.delete("users/1")
            self.assertEqual(list(kv.list("users/")), [])
            with self.assertRaises(ValueError):
                kv.put("", "x")

    def test_keys_that_expire_count_and_change_together(self):
        with self.connect() as db:
            kv = db.kv
            kv.put("more/short", "x", ttl=0.05)
            kv.create("more/long", "x", ttl=60)
            self.assertAlmostEqual(kv.entry("more/long").ttl, 60, delta=30)
            kv.touch("more/long", 0)
            self.assertIsNone(kv.entry("more/long").ttl)
            self.assertEqual((kv.add("more/n"), kv.add("more/n", -5)), (1, -4))
            with kv.transaction() as tx:
                tx.put("more/a", "1")
                tx.add("more/n", 10)
                tx.delete("more/long")
                tx.check("more/none")
            self.assertEqual(tx.results[1].value, b"6")
            version = tx.results[0].version
            with self.assertRaises(debros.ConflictError):
                with kv.transaction() as tx:
                    tx.put("more/a", "2")
                    tx.create("more/n", "")
            a, none = kv.get_many(["more/a", "more/long"])
            self.assertEqual((a.value, a.version, none), (b"1", version, None))
            while kv.get("more/short") is not None:
                time.sleep(0.02)
            self.assertEqual((kv.clear("more/"), kv.clear("more/")), (2, 0))
            with self.assertRaises(ValueError):
                kv.put("more/a", "", ttl=-1)

    def test_who_has_lost_a_lock_is_told(self):
        with self.connect() as db:
            with self.assertRaises(debros.LockLostError):
                with db.kv.lock("broken") as lock:
                    self.assertFalse(lock.lost)
                    db.kv.delete("broken")
                    while not lock.lost:
                        time.sleep(0.01)
            with self.assertRaisesRegex(KeyError, "own") as caught:
                with db.kv.lock("broken", wait=5):
                    db.kv.delete("broken")
                    raise KeyError("own")
            self.assertIn("lost", caught.exception.__notes__[0])
            db.kv.put("broken", "a value")
            with db.kv.lock("broken", wait=5):
                db.kv.put("broken", "another")
            self.assertEqual(db.kv.get("broken"), b"another")

    @with_signals
    def test_a_lock_is_lost_at_once_after_a_suspension(self) -> None:
        program = ("import debros, os, signal, sys\n"
                   "with debros.connect(sys.argv[1]) as db, db.kv.lock('s', ttl=0.5) as lock:\n"
                   "    os.kill(os.getpid(), signal.SIGSTOP)\n"
                   "    os._exit(7 * lock.lost)")
        with subprocess.Popen([sys.executable, "-c", program, folder]) as child:
            os.waitpid(child.pid, os.WUNTRACED)
            time.sleep(0.6)
            child.send_signal(signal.SIGCONT)
            self.assertEqual(child.wait(60), 7)

    def test_lists_of_any_size(self):
        with self.connect() as db:
            large = b"x" * 1000000
            keys = [b"large/%02d" % i for i in range(18)]
            for key in keys:
                db.kv.put(key, large)
            self.assertEqual([entry.key for entry in db.kv.list("large/")], keys)
            self.assertEqual([entry.value for entry in db.kv.get_many(keys)], [large] * 18)
            few = db.kv.list("large/", limit=2, values=False)
            self.assertEqual([entry.key for entry in few], keys[:2])
            self.assertEqual(len(list(db.kv.list("large/", limit=2.5, values=False))), 2)
            self.assertTrue(db.kv.exists(keys[0]))
            self.assertFalse(db.kv.exists("large/"))
            db.kv.clear("large/")

    def test_one_at_a_time_has_a_lock(self):
        with self.connect() as db, self.connect() as other:
            with db.kv.lock("one") as lock:
                self.assertGreater(lock.left, 5)
                with self.assertRaisesRegex(debros.TimedOutError, "others hold the lock one"):
                    other.kv.lock("one", wait=0.05).__enter__()
                threading.Timer(0.05, lock.release).start()
                with other.kv.lock("one", wait=20) as second:
                    self.assertGreater(second.number, lock.number)
                    self.assertEqual(lock.left, 0)
                    lock.release()
                    self.assertGreater(second.left, 5)
            self.assertIsNone(db.kv.get("one"))
            with self.assertRaisesRegex(ValueError, "lock one is held for 1 ms"):
                db.kv.lock("one", ttl=0.001).__enter__()

    def test_an_outer_block_does_not_release_the_lock_of_another_thread(self):
        with self.connect() as db, concurrent.futures.ThreadPoolExecutor(1) as other:
            lock = db.kv.lock("outer")
            with lock:
                lock.release()
                with lock:
                    pass
                other.submit(lock.__enter__).result()
            self.assertIsNotNone(db.kv.get("outer"))
            other.submit(lock.__exit__, None, None, None).result()
            self.assertIsNone(db.kv.get("outer"))

    def test_a_lock_goes_with_its_connection(self):
        with self.connect() as db:
            lock = db.kv.lock("gone").__enter__()
        self.assertEqual(lock.left, 0)
        self.assertIsNone(node.kv.get("gone"))
        lock.release()
        self.assertTrue(lock.lost)
        self.assertRaises(debros.LockLostError, lock.__exit__, None, None, None)

    def test_ctrl_c_ends_waiting_for_a_lock(self):
        with node.kv.lock("busy"), self.connect() as db:
            threading.Timer(0.1, press_ctrl_c).start()
            with self.assertRaises(KeyboardInterrupt):
                db.kv.lock("busy").__enter__()

    def test_a_namespace_becomes_a_file_and_comes_back(self):
        with tempfile.TemporaryDirectory() as place, self.connect() as db:
            copy = os.path.join(place, "copy.db")
            db.create_namespace("from")
            db.namespace("from").execute("CREATE TABLE t AS SELECT 'kept' AS x")
            db.namespace("from").kv.put("a", "1")
            seen = []
            made = db.namespace("from").backup(copy, progress=lambda *n: seen.append(n))
            self.assertEqual((made.size, seen[-1]), (os.path.getsize(copy), (made.size,) * 2))
            with contextlib.closing(sqlite3.connect(copy)) as file:
                self.assertEqual(file.execute("SELECT x FROM t").fetchall(), [("kept",)])
            with self.assertRaisesRegex(debros.ExistsError, "copy.db exists already"):
                db.namespace("from").backup(copy)
            db.namespace("from").backup(pathlib.Path(copy), replace=True)
            self.assertGreater(db.namespace("to").restore(copy).log_index, made.log_index)
            self.assertEqual(db.namespace("to").execute("SELECT x FROM t"), [("kept",)])
            self.assertEqual(db.namespace("to").kv.get("a"), b"1")
            foreign = sqlite3.connect(copy, isolation_level=None)
            foreign.execute("UPDATE _debros_backup SET cluster_id = ''")
            foreign.close()
            self.assertTrue(db.namespace("elsewhere").restore(copy).numbers_may_fall)
            with self.assertRaises(ZeroDivisionError):
                db.backup(f"{place}/other.db", progress=lambda *n: 1 // 0)
            with self.assertRaises(debros.CanceledError):
                db.backup(f"{place}/other.db", progress=lambda *n: False)
            self.assertEqual(os.listdir(place), ["copy.db"])

    def test_changes_of_keys_are_told(self):
        with self.connect() as db:
            kv = db.kv
            with kv.watch("seen/") as changes, kv.watch("seen", exact=True) as one:
                first = kv.put("seen/a", "1")
                kv.put("unseen", "1")
                kv.delete("seen/a")
                kv.put("seen/b", "")
                kv.put("seen", "2")
                self.assertEqual(next(changes), (b"seen/a", b"1", first))
                gone = next(changes)
                self.assertEqual((gone.key, gone.value), (b"seen/a", None))
                self.assertEqual(next(changes).value, b"")
                self.assertEqual(next(one).value, b"2")
                changes.close()
                self.assertEqual(list(changes), [])
            with kv.watch("seen/", after=gone.version) as changes:
                self.assertEqual(next(changes).key, b"seen/b")
            with self.assertRaisesRegex(ValueError, "version"):
                next(kv.watch("seen/", after=b"?"))

    def test_changes_that_nobody_remembers_end_a_loop(self):
        with self.connect() as db, db.kv.watch("old/", after=bytes(12)) as changes:
            with self.assertRaisesRegex(debros.ListAgainError, "list the keys again"):
                list(changes)
            db.kv.put("old/a", "1")
            self.assertEqual(next(changes).key, b"old/a")

    def test_messages(self):
        with self.connect() as db, db.subscribe("shop.>") as orders:
            reached = db.publish("shop.eu.new", "three cups", {"k": "v"})
            self.assertEqual(reached.subscribers + reached.peers, 1)
            db.publish_all([("shop.x", "1"), ("elsewhere", "2"), ("shop.y", b"3")])
            first = next(orders)
            self.assertEqual((first.topic, first.payload, first.headers, first.author),
                             ("shop.eu.new", b"three cups", {"k": b"v"}, db.peer_id))
            self.assertLess(abs(first.time - time.time()), 60)
            self.assertEqual([next(orders).payload for _ in range(2)], [b"1", b"3"])
            self.assertEqual([t.pattern for t in db.topics()], ["shop.>"])
            threading.Timer(0.05, orders.close).start()
            self.assertEqual(list(orders), [])

    def test_questions(self):
        def answer():
            with self.connect() as other, other.subscribe("question") as questions:
                ready.set()
                question = next(questions)
                other.publish(question.reply_to, question.payload * 2)
        ready = threading.Event()
        thread = threading.Thread(target=answer)
        thread.start()
        ready.wait(20)
        with self.connect() as db:
            self.assertEqual(db.ask("question", "ab", timeout=20).payload, b"abab")
            with self.assertRaises(debros.NotFoundError):
                db.ask("nobody", "?")
        thread.join(20)

    def test_metrics(self) -> None:
        with self.connect() as db:
            got = db.metrics()
        self.assertEqual(got.node_id, node.peer_id)
        by_name = {metric.name: metric for metric in got.metrics}
        self.assertEqual(by_name["debros_raft_is_leader"].samples,
                         [debros.Sample("debros_raft_is_leader", {}, 1.0)])
        lag = by_name["debros_loop_lag_seconds"]
        self.assertEqual((lag.type, lag.samples[0].labels), ("histogram", {"le": "0.00005"}))
        self.assertIn(f"# HELP {lag.name} {lag.help}\n", got.text)

    def test_the_network(self):
        with self.connect() as db:
            status = db.status()
            self.assertEqual((status.hubs, status.hub), (status.members, status.node_id))
            self.assertEqual((status.node_id, status.role, status.members),
                             (node.peer_id, "leader", 1))
            self.assertEqual([m.id for m in db.members()], [node.peer_id])
            self.assertEqual([(len(m), m.http_url, m.rtt) for m in db.members()], [(6, "", 0.0)])
            self.assertEqual([(m.route, m.needs_relay) for m in db.members()], [("", False)])
            self.assertEqual([(m.name, m.zone) for m in db.members()],
                             [(socket.gethostname()[:63], "")])
            self.assertEqual({(len(p), p.route) for p in db.peers() if p.connected}, {(12, "tcp")})
            self.assertIn("quorum", [c.name for c in db.health().checks])
            self.assertIn(db.peer_id, [peer.id for peer in db.peers()])
            self.assertGreater(db.ping(node.addresses[0]), 0)
            self.assertEqual(db.identify(node.addresses[0]).id, node.peer_id)
            self.assertIn("default", db.namespaces())
            self.assertTrue(db.invite(60).startswith("debros-invite-"))
            self.assertEqual(db.dht.put("a", "b").record.key,
                             f"/debros/app/{db.peer_id}/a")
            self.assertEqual(db.dht.get("a").value, b"b")
            self.assertEqual(db.dht.table().values, 1)

    def test_ctrl_c_ends_a_call_and_a_loop(self):
        with self.connect() as db, db.subscribe("silence") as silence:
            slow = ("WITH RECURSIVE n(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM n) "
                    "SELECT count(*) FROM n")
            for wait in (lambda: db.execute(slow), lambda: node.execute(slow),
                         lambda: next(silence)):
                threading.Timer(0.1, press_ctrl_c).start()
                with self.assertRaises(KeyboardInterrupt):
                    wait()
            self.assertEqual(db.execute("SELECT 1"), [(1,)])

    @with_signals
    def test_a_signal_handler_can_use_the_connection_that_waits(self):
        slow = ("WITH RECURSIVE n(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM n) "
                "SELECT count(*) FROM n")
        seen = []

        def handle(*_):
            seen.append(db.fetch_value("SELECT 2"))
            raise InterruptedError

        self.addCleanup(signal.signal, signal.SIGUSR1, signal.signal(signal.SIGUSR1, handle))
        with self.connect() as db:
            for i in range(3):  # from now on this thread runs the loop of the client
                self.assertEqual(db.fetch_value("SELECT ?", (i,)), i)
            with self.assertRaises(InterruptedError):
                threading.Timer(0.02, os.kill, [os.getpid(), signal.SIGUSR1]).start()
                db.execute(slow)
            self.assertEqual((seen, db.fetch_value("SELECT 3")), ([2], 3))

    @with_signals
    def test_a_signal_handler_cannot_commit_within_a_statement(self) -> None:
        slow = ("WITH RECURSIVE n(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM n) "
                "SELECT count(*) FROM n")
        with debros.dbapi.connect(folder, autocommit=False) as connection:
            before = signal.signal(signal.SIGUSR1, lambda *_: connection.commit())
            self.addCleanup(signal.signal, signal.SIGUSR1, before)
            connection.execute("SELECT 1")
            with self.assertRaisesRegex(debros.dbapi.ProgrammingError, "signal handler"):
                timer = threading.Timer(0.5, os.kill, [os.getpid(), signal.SIGUSR1])
                timer.start()
                connection.execute(slow)
            connection.rollback()

    def test_a_close_ends_the_calls_of_other_threads(self):
        db, has_run = self.connect().open(), threading.Barrier(4)

        def work():
            with self.assertRaises((debros.StateError, debros.CanceledError)):
                for i in range(1_000_000):
                    self.assertEqual(db.fetch_value("SELECT ?", (i,)), i)
                    if i == 10:
                        has_run.wait(30)

        with concurrent.futures.ThreadPoolExecutor(3) as threads:
            ends = [threads.submit(work) for _ in range(3)]
            has_run.wait(30)
            db.execute("SELECT 1")
            db.close()
            for end in ends:
                end.result()

    def test_use_after_close(self):
        db = self.connect().open()
        subscription = db.subscribe("a").__enter__()
        db.close()
        db.close()
        for use in (lambda: db.execute("SELECT 1"), lambda: db.kv.get("a"), db.status,
                    lambda: db.peer_id, db.check):
            with self.assertRaisesRegex(debros.StateError, "open a new connection"):
                use()
        self.assertEqual(list(subscription), [])
        subscription.close()

    @with_fork
    def test_a_forked_child_opens_its_own(self):
        with self.connect() as db, db.subscribe("a") as subscription:
            child = os.fork()
            if child == 0:
                code = 1
                try:
                    for use in (lambda: db.execute("SELECT 1"), lambda: next(subscription)):
                        try:
                            use()
                        except debros.StateError as error:
                            code = 0 if "open a new connection" in str(error) else 2
                        if code != 0:
                            break
                    db.close()
                    subscription.close()
                    with debros.connect(folder) as own:
                        code = code or int(own.execute("SELECT 1") != [(1,)])
                finally:
                    os._exit(code)
            self.assertEqual(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), 0)
            self.assertEqual(db.execute("SELECT 2"), [(2,)])


if __name__ == "__main__":
    unittest.main()
