"""The data, the acts, and the checks of their results."""

import asyncio
import contextlib
import random
import signal
import time
from pathlib import Path

import debros

from .cluster import POLL, BenchError, Cluster, again
from .meter import OTHER, Meter

LARGE, COPY = "large", "copy"  # namespaces
ROW = 1024  # bytes: a page holds four rows, or four entries of the index
BATCH = 16_000  # rows
STEADY_MB, STEADY_SECONDS = 2, 0.1  # one write beside a new member: 20 MB/s
MISSED_MB = 50
LOG_KEPT = 12  # seconds, after which no member keeps a large change for an absent one
SMALL_WAL = 2 << 20  # bytes
REST = 30  # seconds that a member gets to cut its WALs

TABLE = "CREATE TABLE item(id INTEGER PRIMARY KEY, version INTEGER, data BLOB)"
LATEST = "CREATE TABLE latest AS SELECT 0 AS n, x'' AS data"
FILL = """WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {})
  INSERT INTO item(version, data) SELECT 1, randomblob(960) FROM n"""
# The last column depends on the random bytes of each row.
SUMS = "SELECT count(*), sum(id), sum(version), sum(instr(data, x'2a')) FROM item"


def rows_of(megabytes: int) -> int:
    """Returns how many rows have this size."""
    return megabytes * 1_000_000 // ROW


class Data:
    """The large namespace of a cluster, and what it must hold."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.rows = rows_of(cluster.setup.megabytes)
        self.version = 1
        self.content = 0
        self.writes = 0

    async def execute(self, sql: str) -> None:
        """Runs a statement in the large namespace."""
        await self.cluster.client.namespace(LARGE).execute(sql)

    async def fill(self) -> None:
        """Creates the namespaces and the rows."""
        for name in LARGE, OTHER:
            await self.cluster.client.create_namespace(name)
            await self.cluster.client.namespace(name).execute(LATEST)
        await self.execute(TABLE)
        for done in range(0, self.rows, BATCH):
            await self.execute(FILL.format(min(BATCH, self.rows - done)))
            await self.cluster.wait_applied()
        await self.read_content()

    async def read_content(self) -> None:
        """Learns the sum of the random bytes."""
        self.content = (await self.cluster.client.namespace(LARGE).execute(SUMS))[0][3]

    async def write(self) -> None:
        """Replaces one value beside the large table."""
        self.writes += 1
        sql = f"UPDATE latest SET n = {self.writes}, data = randomblob(1)"
        await again(lambda: self.execute(sql))

    async def expect(self, namespace: str, sql: str, *wanted: int) -> None:
        """Checks the answer of each member's own replica."""
        nodes = self.cluster.nodes
        answers = await asyncio.gather(*(node.read(namespace, sql) for node in nodes))
        for node, rows in zip(nodes, answers, strict=True):
            if rows != [wanted]:
                where = f"{node.folder.name}, namespace {namespace}"
                raise BenchError(f"{where}: `{sql}` gives {rows}, not {wanted}")

    async def check(self, namespace: str = LARGE, index: str = "") -> None:
        """Checks all rows on all members."""
        ids = self.rows * (self.rows + 1) // 2
        sums = self.rows, ids, self.rows * self.version, self.content
        await self.expect(namespace, SUMS + index, *sums)
        await self.expect(namespace, "SELECT n FROM latest", self.writes)

    async def wait_for_rest(self) -> None:
        """Waits for the checkpoints, which come some seconds after a write."""
        end = time.monotonic() + REST
        for node in self.cluster.nodes:
            for name in LARGE, COPY:
                wal = node.folder / f"db/{name}.db-wal"
                with contextlib.suppress(FileNotFoundError):
                    while wal.stat().st_size > SMALL_WAL and time.monotonic() < end:
                        await asyncio.sleep(POLL)


class Act:
    """Only run() is measured. Each act but the last leaves a namespace of the same size."""

    name = ""
    title = ""
    statement = ""
    """What run() does, unless the act has its own."""
    has_goal = True

    def __init__(self, data: Data) -> None:
        self.data, self.cluster = data, data.cluster
        self.program = data.cluster.setup.program

    @classmethod
    def in_sqlite(cls) -> list[list[str]]:
        """Returns runs of sqlite3 that do the same. Only the first one is measured."""
        return [[cls.statement]] if cls.statement else []

    async def prepare(self) -> None:
        """Runs before the measurement."""

    async def run(self) -> None:
        """Does the work."""
        await self.data.execute(self.statement)

    async def check(self) -> None:
        """Runs when all members have applied the work."""
        await self.data.check()

    async def remark(self, meter: Meter) -> str:
        """Returns figures that only this act has."""
        return ""

    async def clean(self) -> None:
        """Removes what the act has added."""


class Upgrade(Act):
    """One member after the other gets today's program. It must be the first act."""

    name, title = "upgrade", "update from 0.4"

    async def run(self) -> None:
        for node in self.cluster.nodes:
            await node.stop(signal.SIGTERM)
            await node.start(self.program)
            await self.cluster.wait_applied()
        # Interactive transactions are refused until the cluster uses the new format. From
        # then on, a write waits for the conversion of its namespace.
        await again(self._transaction, debros.StateError)
        await self.data.write()

    async def _transaction(self) -> None:
        async with self.cluster.client.namespace(OTHER).begin() as transaction:
            await transaction.execute("UPDATE latest SET data = x'00'")


class Idle(Act):
    """What the writer in the other namespace adds to each second of the other acts."""

    name, title = "idle", "nothing, for one second"
    has_goal = False

    async def run(self) -> None:
        await asyncio.sleep(1)

    async def check(self) -> None:
        pass


class Update(Act):
    """Replaces all bytes of all rows."""

    name, title = "update", "UPDATE of all rows"
    statement = "UPDATE item SET version = version + 1, data = randomblob(960)"

    async def check(self) -> None:
        self.data.version += 1
        await self.data.read_content()
        await self.data.check()


class Restart(Act):
    """The leader is killed, the others stop. All start, and the namespace takes a write."""

    name, title = "restart", "restart of all members"

    async def run(self) -> None:
        nodes = self.cluster.nodes
        leader = await self.cluster.leader()
        async with asyncio.TaskGroup() as tasks:
            for node in nodes:
                number = signal.SIGKILL if node is leader else signal.SIGTERM
                tasks.create_task(node.stop(number))
        async with asyncio.TaskGroup() as tasks:
            for node in nodes:
                tasks.create_task(node.start(self.program))
        await self.data.write()


class Index(Act):
    """The index is as large as the table, and has another order."""

    name, title = "index", "CREATE INDEX"
    statement = "CREATE INDEX by_data ON item(data, version)"

    @classmethod
    def in_sqlite(cls) -> list[list[str]]:
        return [[cls.statement], ["DROP INDEX by_data"]]

    async def check(self) -> None:
        await self.data.check(index=" INDEXED BY by_data WHERE data >= x''")

    async def clean(self) -> None:
        await self.data.execute("DROP INDEX by_data")


class Vacuum(Act):
    """Copies all rows. After the act "index", half of the file is free."""

    name, title = "vacuum", "VACUUM"
    statement = "VACUUM"

    async def prepare(self) -> None:
        # Free pages for the check, also without the act "index".
        await self.data.execute("CREATE TABLE spare AS SELECT zeroblob(100000)")
        await self.data.execute("DROP TABLE spare")

    async def check(self) -> None:
        await self.data.expect(LARGE, "PRAGMA freelist_count", 0)
        await self.data.check()


class Absent(Act):
    """A follower is down while single pages change all over the file, and comes back."""

    name, title = "absent", f"a member misses {MISSED_MB} MB"
    has_goal = False

    async def prepare(self) -> None:
        leader = await self.cluster.leader()
        self._absent = next(node for node in self.cluster.nodes[1:] if node is not leader)

    async def run(self) -> None:
        await self._absent.stop(signal.SIGTERM)
        step = 4 * max(1, self.cluster.setup.megabytes // MISSED_MB)
        await self.data.execute(f"UPDATE item SET data = randomblob(960) WHERE id % {step} = 0")
        await asyncio.sleep(LOG_KEPT)
        await self._absent.start(self.program)

    async def check(self) -> None:
        await self.data.read_content()
        await self.data.check()

    async def remark(self, meter: Meter) -> str:
        fetched = await self._absent.metric("debros_snapshot_bytes_total", direction="received")
        return f"it fetches {fetched / 1e6:.1f} MB"


class Join(Act):
    """A fourth member gets all data, while the large namespace takes steady writes."""

    name, title = "join", "new member, writes of 20 MB/s"

    async def prepare(self) -> None:
        self._leader = await self.cluster.leader()
        self._rate = 0.0

    async def run(self) -> None:
        async with asyncio.TaskGroup() as tasks:
            joining = tasks.create_task(self._join())
            begin, writes = time.monotonic(), 0
            while not joining.done():
                await again(self._write)
                writes += 1
                await asyncio.sleep(begin + writes * STEADY_SECONDS - time.monotonic())
            self._rate = writes * STEADY_MB / (time.monotonic() - begin)

    async def _write(self) -> None:
        rows = rows_of(STEADY_MB)
        first = random.randrange(max(1, self.data.rows - rows))
        where = f"id > {first} AND id <= {first + rows}"
        await self.data.execute(f"UPDATE item SET data = randomblob(960) WHERE {where}")

    async def _join(self) -> None:
        node = await self.cluster.add(self.program)
        while True:  # until it is at most two writes behind
            goal = await self.cluster.commit_index()
            await asyncio.sleep(2 * STEADY_SECONDS)
            status = await node.status()
            if status.applied_index >= goal and status.role == "standby":
                return

    async def check(self) -> None:
        await self.data.read_content()
        await self.data.check()

    async def remark(self, meter: Meter) -> str:
        disk = meter.disk[self._leader] / 1e6
        return f"{self._rate:.0f} MB/s were written; the leader needs {disk:.0f} MB"

    async def clean(self) -> None:
        await self.cluster.remove(self.cluster.nodes[-1])


class Restore(Act):
    """A backup to a file, and its restore into a new namespace."""

    name, title = "restore", "backup and restore"

    @classmethod
    def in_sqlite(cls) -> list[list[str]]:
        durable = "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL"
        return [[".backup backup.db", ".open copy.db", durable, ".restore backup.db"]]

    @property
    def _file(self) -> Path:
        return self.cluster.folder / "backup.db"

    async def run(self) -> None:
        await self.cluster.command("backup", "-n", LARGE, self._file)
        await self.cluster.command("restore", "-n", COPY, self._file)

    async def check(self) -> None:
        await self.data.check(COPY)

    async def clean(self) -> None:
        self._file.unlink()
        await self.cluster.client.drop_namespace(COPY, now=True)


class Drop(Act):
    """It must be the last act."""

    name, title = "drop", "DROP TABLE"
    statement = "DROP TABLE item"

    async def check(self) -> None:
        tables = "SELECT count(*) FROM sqlite_schema WHERE name = 'item'"
        await self.data.expect(LARGE, tables, 0)
        await self.data.expect(LARGE, "SELECT n FROM latest", self.data.writes)


# The restart follows the UPDATE, so that it meets a large log.
ACTS = [Upgrade, Idle, Update, Restart, Index, Vacuum, Absent, Join, Restore, Drop]
