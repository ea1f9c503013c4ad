#!/usr/bin/env python3
"""What programs hold while their namespace or a replica moves. A part of the soak.

Each test holds its thing at five members and two clients together. A group has three replicas,
so there are members with and without one, before and after the move.
"""

import contextlib
import functools
import itertools
import sqlite3
import tempfile
import threading
import time
import unittest
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any, ClassVar

import debros

MEMBERS = 5
PATIENCE = 120.0
ROWS = 1500
FILL = (
    f"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {ROWS}) "
    "INSERT INTO t SELECT i, zeroblob(4000) FROM n"
)
KEYS = [f"k/{i}" for i in range(12)]
_numbers = itertools.count()


def until(condition: Callable[[], object]) -> None:
    end = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < end, "waited in vain"
        time.sleep(0.05)


class Mirror:
    """Follows the keys as docs/use/kv.md says."""

    def __init__(self, kv: debros.Kv) -> None:
        self.kv = kv
        self.watch = kv.watch("k/").__enter__()
        self.values = self._list()
        self.error: debros.Error | None = None
        self.thread = threading.Thread(target=self._follow)
        self.thread.start()

    def _list(self) -> dict[bytes, bytes | None]:
        return {entry.key: entry.value for entry in self.kv.list("k/")}

    def _follow(self) -> None:
        while self.error is None:
            try:
                for change in self.watch:
                    self.values[change.key] = change.value
                return
            except debros.ListAgainError:
                self.values = self._list()
            except debros.Error as error:
                self.error = error

    def has(self, value: bytes) -> bool:
        assert self.error is None, self.error
        return self.values == {key.encode(): value for key in KEYS}

    def close(self) -> None:
        self.watch.close()
        self.thread.join()


class NamespaceMoves(unittest.TestCase):
    folder: ClassVar[str]
    admin: ClassVar[debros.Connection]
    doors: ClassVar[list[debros.Connection]]

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        settings: Any = {"listen": ["/ip4/127.0.0.1/tcp/0"], "request_timeout": PATIENCE}
        first = debros.Node(f"{cls.folder}/0", create=True, **settings)
        cls.admin = cls.enterClassContext(first)
        cls.doors = [cls.admin]
        for n in range(1, MEMBERS):
            node = debros.Node(f"{cls.folder}/{n}", invite=cls.admin.invite(), **settings)
            cls.doors.append(cls.enterClassContext(node))
        until(lambda: cls.admin.status().voters == 3)
        # The first client dials the leaders, and the second one stays with a member.
        for connections in (3, 1):
            key = f"{cls.folder}/client{connections}.key"
            cls.admin.grant("*", "admin", debros.new_identity(key))
            client = debros.connect(
                cls.doors[MEMBERS - 1].addresses,
                identity=key,
                client_connections=connections,
                request_timeout=PATIENCE,
            )
            cls.doors.append(cls.enterClassContext(client))

    def create(self, *, group: Any = "new", partitions: int = 0) -> str:
        name = f"ns{next(_numbers)}"
        self.admin.create_namespace(name, group=group, partitions=partitions)
        self.addCleanup(self.admin.drop_namespace, name, now=True)
        return name

    def create_with_rows(self) -> str:
        name = self.create()
        self.admin.namespace(name).execute("CREATE TABLE t(id INTEGER PRIMARY KEY, pad)")
        self.admin.namespace(name).execute(FILL)
        return name

    def spaces(self, name: str) -> list[debros.Namespace]:
        return [door.namespace(name) for door in self.doors]

    def group_of(self, name: str) -> int:
        parent, _, number = name.partition("~")
        info = self.admin.show_namespace(parent)
        return info.partition_groups[int(number)] if number else info.group

    def move(self, *names: str) -> None:
        self.admin.move_namespaces(*names)

    @contextlib.contextmanager
    def moving(self, *names: str) -> Iterator[Callable[[], bool]]:
        """Gives a function that tells whether the move has ended."""
        with ThreadPoolExecutor(1) as pool:
            move = pool.submit(self.move, *names)
            yield move.done
            move.result()

    def at_all(self, work: Callable[[int], Any]) -> list[Any]:
        with ThreadPoolExecutor(len(self.doors)) as pool:
            return list(pool.map(work, range(len(self.doors))))

    def test_a_new_namespace_has_watches_and_streams_at_once(self) -> None:
        # Followers of group 0 learn of it later than the member that has created it.
        group = self.group_of(self.create())

        def use(space: debros.Namespace) -> Mirror:
            mirror = self.enterContext(contextlib.closing(Mirror(space.kv)))
            self.assertEqual([row[0] for row in space.stream("SELECT 7")], [7])
            return mirror

        for partitions in (0, 2):
            spaces = self.spaces(self.create(group=group, partitions=partitions))
            with ThreadPoolExecutor(len(spaces)) as pool:
                mirrors = list(pool.map(use, spaces))
            for key in KEYS:
                spaces[0].kv.put(key, "v")
            for mirror in mirrors:
                until(functools.partial(mirror.has, b"v"))

    def test_a_stream_is_whole_or_fails(self) -> None:
        name = self.create_with_rows()
        query = "SELECT id, pad FROM t ORDER BY id"
        streams = [self.enterContext(space.stream(query)) for space in self.spaces(name)]
        for stream in streams:
            self.assertEqual(next(stream)[0], 1)
        self.move(name)
        self.admin.namespace(name).execute("DELETE FROM t WHERE id % 2")
        for stream, space in zip(streams, self.spaces(name), strict=True):
            try:
                self.assertEqual([row[0] for row in stream], list(range(2, ROWS + 1)))
            except debros.NotFoundError as error:
                self.assertNotEqual(error.reason, debros.Reason.NO_SUCH_NAMESPACE)
            self.assertEqual(len(list(space.stream(query))), ROWS // 2)

    def test_a_transaction_is_applied_once_or_conflicts(self) -> None:
        cases: list[tuple[debros.Namespace, debros.Tx]] = []
        group = self.group_of(self.create())
        for door, mode in itertools.product(self.doors, ("immediate", "optimistic")):
            space = door.namespace(self.create(group=group))
            space.execute("CREATE TABLE t AS SELECT 0 AS n")
            cases.append((space, space.begin(mode=mode)))  # type: ignore[arg-type]
        for _, tx in cases:
            tx.open().execute("UPDATE t SET n = n + 1")
            self.assertEqual(tx.fetch_value("SELECT n FROM t"), 1)
        self.move(*(space.name for space, _ in cases))
        for i, (space, tx) in enumerate(cases):
            if i % 4 < 2:
                self.assertEqual(tx.fetch_value("UPDATE t SET n = n + 1 RETURNING n"), 2)
                tx.commit()
                self.assertEqual(space.fetch_value("SELECT n FROM t"), 2)
            else:
                space.execute("UPDATE t SET n = n + 10")
                self.assertRaises(debros.ConflictError, tx.commit)
                self.assertEqual(space.fetch_value("SELECT n FROM t"), 10)

    def test_transactions_with_the_lease_lose_no_update(self) -> None:
        name = self.create()
        spaces = self.spaces(name)
        spaces[0].execute("CREATE TABLE t AS SELECT 0 AS n")

        def add(tx: debros.Tx) -> None:
            tx.execute("UPDATE t SET n = ?", (tx.fetch_value("SELECT n FROM t") + 1,))

        def work(i: int) -> int:
            for count in itertools.count(1):
                is_last = has_ended()
                spaces[i].transaction(add, mode="immediate")
                if is_last:
                    return count
                time.sleep(0.02)
            raise AssertionError

        with self.moving(name) as has_ended:
            total = sum(self.at_all(work))
        self.assertEqual(spaces[0].fetch_value("SELECT n FROM t"), total)

    def test_a_reading_transaction_keeps_its_state_or_conflicts(self) -> None:
        name = self.create_with_rows()
        same, other = (
            [self.enterContext(space.begin(read_only=True)) for space in self.spaces(name)]
            for _ in range(2)
        )
        count = "SELECT count(*) FROM t"
        for tx in same + other:
            self.assertEqual(tx.fetch_value(count), ROWS)
        self.move(name)
        for tx in same:
            self.assertEqual(tx.fetch_value(count), ROWS)
        self.admin.namespace(name).execute("DELETE FROM t")
        for tx in other:
            with self.assertRaises(debros.ConflictError):
                tx.fetch_value(count)
            tx.rollback()

    def check_seal(self, name: str, moved: str) -> None:
        owner = self.admin.namespace(name).sealed("cards")
        seal = owner.create(*(door.peer_id for door in self.doors[1:])).name
        sealed = [space.sealed(seal) for space in self.spaces(name)]
        mirrors = [self.enterContext(contextlib.closing(Mirror(s.kv))) for s in sealed]

        def put_all(value: bytes) -> None:
            self.at_all(lambda i: [sealed[i].kv.put(k, value) for k in KEYS[i :: len(sealed)]])
            until(lambda: all(mirror.has(value) for mirror in mirrors))

        put_all(b"before")
        with self.moving(moved) as has_ended:
            epoch = owner.rotate().epoch
            for turn in itertools.count():
                put_all(b"meanwhile %d" % turn)
                if has_ended():
                    break
        self.assertEqual(owner.rotate().epoch, epoch + 1)
        put_all(b"after")
        owner.remove(self.doors[-1].peer_id)
        owner.kv.put(KEYS[0], b"secret")
        until(lambda: mirrors[-1].error)
        self.assertIsInstance(mirrors[-1].error, debros.AccessError)

    def test_a_seal_with_its_watches_and_new_keys(self) -> None:
        name = self.create()
        self.check_seal(name, name)

    def test_a_seal_whose_partition_moves(self) -> None:
        name = self.create(partitions=4)
        self.check_seal(name, f"{name}~03")

    def test_a_seal_whose_keyring_leaves_the_partitions(self) -> None:
        name = self.create(partitions=4)
        self.check_seal(name, name)

    def check_locks(self, name: str, *moved: str) -> None:
        spaces = self.spaces(name)
        numbers: list[int] = []
        with contextlib.ExitStack() as stack:
            held = [
                stack.enter_context(space.kv.lock(f"own{i}", ttl=PATIENCE))
                for i, space in enumerate(spaces)
            ]

            def take_turns(i: int) -> None:
                is_last = False
                while not is_last:
                    is_last = has_ended()
                    with spaces[i].kv.lock("shared", ttl=PATIENCE, wait=PATIENCE) as lock:
                        numbers.append(lock.number)
                        time.sleep(0.02)
                        self.assertEqual(numbers[-1], lock.number)

            with self.moving(*moved) as has_ended:
                self.at_all(take_turns)
            self.assertEqual(numbers, sorted(set(numbers)))
            for i, lock in enumerate(held):
                self.assertFalse(lock.lost)
                with self.assertRaises(debros.TimedOutError):
                    stack.enter_context(spaces[i - 1].kv.lock(f"own{i}", wait=0))
            self.admin.namespace(name).kv.delete("own0")
            self.admin.namespace(name).kv.delete("_lock/own0")
            until(lambda: held[0].lost)
            for lock in held[1:]:
                lock.release()
            self.assertRaises(debros.LockLostError, stack.close)

    def test_locks(self) -> None:
        name = self.create()
        self.check_locks(name, name)

    def test_locks_in_partitions(self) -> None:
        name = self.create(partitions=2)
        self.check_locks(name, f"{name}~00", f"{name}~01")

    def three_doors(self, name: str) -> list[debros.Connection]:
        """A member with a replica of the namespace, one without, and a client."""
        number = self.group_of(name)
        replicas = next(g.replicas for g in self.admin.groups() if g.id == number)
        holders = {replica.peer for replica in replicas}
        members = sorted(self.doors[:MEMBERS], key=lambda door: door.peer_id not in holders)
        return [members[0], members[-1], self.doors[MEMBERS]]

    def back_up(self, door: int, name: str, moved: str, table: str) -> int:
        """Moves in the middle of the backup, and returns the rows of the table in it."""
        path = f"{self.folder}/{name}.db"
        has_moved = False

        def move_once(done: int, total: int) -> None:
            nonlocal has_moved
            if 0 < done < total and not has_moved:
                has_moved = True
                self.move(moved)

        self.three_doors(moved)[door].namespace(name).backup(path, progress=move_once)
        self.assertTrue(has_moved)
        with contextlib.closing(sqlite3.connect(path)) as file:
            self.assertEqual(file.execute("PRAGMA integrity_check").fetchone(), ("ok",))
            return int(file.execute(f"SELECT count(*) FROM {table}").fetchone()[0])

    def test_a_backup_begins_again(self) -> None:
        for door in range(3):
            name = self.create_with_rows()
            self.assertEqual(self.back_up(door, name, name, "t"), ROWS)

    def test_a_backup_with_partitions_begins_again(self) -> None:
        for door in range(3):
            name = self.create(partitions=2)
            for key in KEYS:
                self.admin.namespace(name).kv.put(key, bytes(1_000_000))
            self.assertEqual(self.back_up(door, name, f"{name}~00", "_debros_kv"), len(KEYS))

    def test_a_copy_is_whole(self) -> None:
        name = self.create_with_rows()
        with self.moving(name) as has_ended:
            for turn, door in enumerate(itertools.cycle(reversed(self.doors))):
                copy = f"{name}-{turn}"
                door.copy_namespace(name, copy)
                rows = door.namespace(copy).fetch_value("SELECT count(*) FROM t")
                self.assertEqual(rows, ROWS)
                door.drop_namespace(copy, now=True)
                if has_ended():
                    break

    def test_reads_of_level_none_find_their_namespace(self) -> None:
        name = self.create()
        spaces = self.spaces(name)
        spaces[0].kv.put("k", "old")

        def has_arrived(space: debros.Namespace) -> bool:
            with contextlib.suppress(debros.NotFoundError):
                return space.kv.get("k", level="none") == b"old"
            return False

        def work(i: int) -> None:
            while not has_ended():
                self.assertEqual(spaces[i].kv.get("k", level="none"), b"old")
                self.assertEqual(spaces[i].fetch_value("SELECT 1", level="none"), 1)
                time.sleep(0.005)

        until(lambda: all(map(has_arrived, spaces)))
        with self.moving(name) as has_ended:
            self.at_all(work)
        spaces[0].kv.put("k", "new")
        until(lambda: all(space.kv.get("k", level="none") == b"new" for space in spaces))


class ReplicaMoves(NamespaceMoves):
    """The replica that leads goes to another member, so each route changes too."""

    def move(self, *names: str) -> None:
        number = self.group_of(names[0])

        def group() -> debros.Group:
            return next(group for group in self.admin.groups() if group.id == number)

        def holders() -> set[str]:
            return {replica.peer for replica in group().replicas}

        until(lambda: group().leader)
        leader = group().leader
        heir = min({door.peer_id for door in self.doors[:MEMBERS]} - holders())
        self.admin.move_replica(number, leader, heir)
        until(lambda: leader not in holders())


if __name__ == "__main__":
    unittest.main()
