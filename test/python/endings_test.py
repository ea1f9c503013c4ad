"""Seeded programs in which a connection, a task or a feed ends at any moment.

Each program has some users of one connection: tasks, threads or greenlets. After it, no user
hangs, each answer that it got is true, and the cluster keeps nothing of the connection.
`scripts/test bindings` runs more seeds, under the address sanitizer.

    DEBROS_FIRST_SEED=7 DEBROS_SEEDS=1 endings_test.py Endings.test_tasks_of_a_client
"""

import asyncio
import concurrent.futures
import contextlib
import gc
import inspect
import os
import random
import tempfile
import time
import unittest

import debros
import package_test
from package_test import setUpModule  # noqa: F401  the same node

FIRST_SEED = int(os.environ.get("DEBROS_FIRST_SEED", "0"))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("DEBROS_SEEDS", "15")))
HANGS = 60  # seconds
N_ROWS = 300
ROWS = f"""WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {N_ROWS})
           SELECT i, zeroblob(2000) FROM n"""
ENDLESS = "WITH RECURSIVE n AS (SELECT 1 UNION ALL SELECT 1 FROM n) SELECT count(*) FROM n"
ENDED = (debros.CanceledError, debros.StateError, debros.LockLostError)


# With these three, a user is written once, for both kinds of connection.


async def answer(result):
    return await result if inspect.isawaitable(result) else result


@contextlib.asynccontextmanager
async def block(manager):
    async with contextlib.AsyncExitStack() as stack:
        if hasattr(manager, "__aenter__"):
            yield await stack.enter_async_context(manager)
        else:
            yield stack.enter_context(manager)


async def following(feed):
    return await anext(feed, None) if hasattr(feed, "__anext__") else next(feed, None)


class Program:
    """Each method `use_*` is a round of a user, who repeats it until an error."""

    def __init__(self, seed, db, place):
        self.random = random.Random(seed)
        self.name = f"seed{seed}"
        self.db = db
        self.place = place
        self.feeds, self.closed_feeds = [], []
        self.sent, self.stored = 0, set()
        self.may_keep_lock = False
        uses = [getattr(self, name) for name in dir(self) if name.startswith("use_")]
        self.uses = self.random.choices(uses, k=self.random.randint(1, 5))

    def pause(self):
        return self.random.random() * self.random.choice([0.0003, 0.003, 0.02])

    async def user(self, use):
        end = time.monotonic() + HANGS
        with contextlib.suppress(*ENDED):
            while time.monotonic() < end:
                await use()
            raise AssertionError(f"{use.__name__} goes on")

    def close_a_feed(self):
        if self.feeds:
            feed = self.feeds[-1]
            self.closed_feeds.append(feed)
            feed.close()

    def opened(self, feed):
        self.feeds = [*self.feeds[-2:], feed]
        return block(feed)

    def new_number(self):
        self.sent += 1
        return f"{self.name}/{self.sent}/{self.random.random()}"

    async def use_lock(self):
        async with block(self.db.kv.lock(self.name, ttl=600)):
            pass

    async def use_write(self):
        n = self.new_number()
        await answer(self.db.execute("INSERT INTO pair VALUES (?1, 1), (?1, 2)", (n,)))
        self.stored.add(n)

    async def use_transaction(self):
        n = self.new_number()
        async with block(self.db.begin(mode="immediate")) as tx:
            for half in 1, 2:
                await answer(tx.execute("INSERT INTO pair VALUES (?, ?)", (n, half)))
        self.stored.add(n)

    async def use_impatient_read(self):
        await answer(self.db.execute("SELECT 1"))  # now there is a leader
        async with block(self.db.begin(read_only=self.random.random() < 0.5)) as tx:
            for _ in range(3):
                with contextlib.suppress(debros.TimedOutError):
                    await answer(tx.execute(ENDLESS, timeout=0.001 + self.pause()))
                assert await answer(tx.fetch_value("SELECT 7")) == 7

    async def use_rows(self):
        async with self.opened(self.db.stream(ROWS)) as rows:
            n = 0
            while row := await following(rows):
                n += 1
                assert row[0] == n or rows in self.closed_feeds
            assert n == N_ROWS or rows in self.closed_feeds, f"only {n} rows, and no error"

    async def use_keys(self):
        keys, n = self.db.kv.list("three/"), 0
        for errors in (BaseException, ()):  # the loop after an error must not just end
            with contextlib.suppress(errors):
                while await following(keys):
                    n += 1
                break
        assert n == 3, f"only {n} keys, and no error"

    async def use_reader(self):
        async with self.opened(self.db.streams.read("three")) as reader:
            n = 0
            while await following(reader):
                n += 1
            assert n == 3 or reader in self.closed_feeds, f"only {n} messages, and no error"

    async def use_subscription(self):
        async with self.opened(self.db.subscribe(self.name)) as messages:
            await answer(self.db.publish(self.name, ""))
            await following(messages)

    async def use_watch(self):
        async with self.opened(self.db.kv.watch(f"{self.name}/")) as changes:
            await answer(self.db.kv.put(f"{self.name}/key", ""))
            await following(changes)

    async def use_silent_feed(self):
        subscribe, read = self.db.subscribe, self.db.streams.read
        feed = subscribe("silent") if self.sent % 2 else read("silent", follow=True)
        async with self.opened(feed):
            assert await following(feed) is None

    async def use_consumer(self):
        await following(self.db.streams.consume("silent", "worker"))

    async def use_backup(self):
        path = os.path.join(self.place, self.new_number().replace("/", "-"))
        try:
            await answer(self.db.backup(path))
            os.remove(path)
        except debros.BusyError as error:
            assert error.reason == debros.Reason.QUOTA, error


async def with_tasks(seed, opening, place):
    program = Program(seed, await opening, place)
    tasks = [asyncio.create_task(program.user(use)) for use in program.uses]
    endings = [program.close_a_feed, gc.collect, *(task.cancel for task in tasks)]
    closes = []

    def close():
        closes.append(asyncio.create_task(program.db.close()))

    def cancel_close():
        program.may_keep_lock |= closes[-1].cancel()

    ends = [*program.random.choices([*endings, close], k=seed % 4), close]
    for end in [*ends, cancel_close, close] if seed % 5 == 0 else ends:
        until = time.monotonic() + program.pause()
        while time.monotonic() < until:
            await asyncio.sleep(0)
        end()
    program.closed_at = time.monotonic()
    _, pending = await asyncio.wait([*tasks, *closes], timeout=HANGS)
    assert not pending, pending
    for task in [*tasks, *closes]:
        assert task.cancelled() or task.result() is None
    return program


def with_threads(seed, opening, place):
    def run(use):
        with contextlib.suppress(StopIteration):  # no call of it waits for a loop
            program.user(use).send(None)

    program = Program(seed, opening.open(), place)
    threads = concurrent.futures.ThreadPoolExecutor(10)
    jobs = [threads.submit(run, use) for use in program.uses]
    endings = [program.close_a_feed, gc.collect, program.db.close]
    for end in [*program.random.choices(endings, k=seed % 4), program.db.close]:
        time.sleep(program.pause())
        jobs.append(threads.submit(end))
    program.closed_at = time.monotonic()
    for job in jobs:
        job.result(HANGS)
    threads.shutdown()
    return program


def prepare(db):
    db.execute("CREATE TABLE pair(n, half, PRIMARY KEY (n, half))")
    for name in "three", "silent":
        db.streams.create(name)
    db.streams.create_consumer("silent", "worker")
    for key in "abc":
        db.streams.append("three", key)
        db.kv.put(f"three/{key}", "")


class Seeds(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        prepare(package_test.node)
        gc.freeze()  # or each collection takes longer than a program
        cls.addClassCleanup(gc.unfreeze)

    def setUp(self):
        self.place = self.enterContext(tempfile.TemporaryDirectory())

    def judge(self, program, db, seconds):
        """`seconds` have passed since the last close() began."""
        halves = "SELECT n, count(*) FROM pair WHERE n GLOB ? GROUP BY n"
        found = dict(db.execute(halves, (f"{program.name}/*",)))
        self.assertLessEqual(program.stored, found.keys())
        self.assertLessEqual(set(found.values()), {2})
        db.execute("DELETE FROM pair")
        if seconds < 1 and not program.may_keep_lock:  # close() waits no longer for a lock
            self.assertIsNone(db.kv.get(program.name), "the lock is still held")
        for prefix in "seed", "_lock/":
            db.kv.clear(prefix)
        end = time.monotonic() + HANGS
        while left := [*db.topics(), *db.status().leases]:
            self.assertLess(time.monotonic(), end, left)
            time.sleep(0.001)

    def try_seeds(self, run, is_client):
        folder = os.path.join(self.place, "node")
        with debros.Node(folder, create=True) as db:
            prepare(db)
        for seed in SEEDS:
            with self.subTest(seed=seed), contextlib.ExitStack() as stack:
                client = debros.connect(package_test.folder)
                opening = client if is_client else debros.Node(folder)
                program = run(seed, opening, self.place)
                seconds = time.monotonic() - program.closed_at
                db = package_test.node if is_client else stack.enter_context(opening)
                self.judge(program, db, seconds)


class Endings(Seeds):
    def test_tasks_of_a_client(self):
        self.try_seeds(lambda *args: asyncio.run(with_tasks(*args)), True)

    def test_tasks_of_a_node(self):
        self.try_seeds(lambda *args: asyncio.run(with_tasks(*args)), False)

    def test_threads_of_a_client(self):
        self.try_seeds(with_threads, True)

    def test_threads_of_a_node(self):
        self.try_seeds(with_threads, False)


if __name__ == "__main__":
    unittest.main()
