# mypy: disable-error-code="no-any-return, redundant-cast"
"""Keys, values and locks, for asyncio. The build creates the blocking version."""

from __future__ import annotations

import asyncio
import math
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Iterator
from types import TracebackType
from typing import Any, Literal, Self

from . import _native
from ._async_feeds import AsyncWatch
from ._errors import Error, LockLostError, Reason
from ._holders import Holders
from ._kept import Unsent, kept_data
from ._reply import Reply
from ._values import Entry
from ._wait import AsyncTurn, AsyncWait

Level = Literal["linearizable", "weak", "none", "strong", "auto"]
Data = str | bytes | bytearray | memoryview
Scope = str | tuple[str, str]
"""A namespace, or a namespace and a seal."""

_Change = tuple[str, Data, Data, bytes, float, int]
_PAGE = 1000  # keys that list() reads at once
_LOST = "the lock was lost while it was held: others may have had it"


def _whole(delta: int) -> int:
    """The compiled part refuses a float, but would cut a Decimal or a Fraction."""
    if type(delta) is not int and hasattr(delta, "__int__") and int(delta) != delta:
        raise TypeError(f"delta is {delta!r}: use a whole number, such as cents")
    return delta


class AsyncKv:
    """The key-value store of one namespace: `db.kv`. A str is converted to UTF-8."""

    def __init__(self, native: _native.Connection, scope: Scope) -> None:
        self._native = native
        self._scope = scope

    def get(self, key: Data, *, level: Level = "linearizable") -> Reply[bytes | None]:
        """Returns the value of `key`; None if the key does not exist."""
        return self._native.kv_get(self._scope, key, level)

    def entry(self, key: Data, *, level: Level = "linearizable") -> Reply[Entry | None]:
        """Returns the value together with its version, for cas()."""
        return self._native.kv_entry(self._scope, key, level)

    def exists(self, key: Data, *, level: Level = "linearizable") -> Reply[bool]:
        """Checks whether `key` exists, without reading its value."""
        return self._native.kv_exists(self._scope, key, level)

    def get_many(self, keys: Iterable[Data]) -> Reply[list[Entry | None]]:
        """Reads up to 128 keys, from one consistent state."""
        if isinstance(keys, str):
            raise TypeError("keys is one key: put it into a list, or use entry()")
        return self._native.kv_get_many(self._scope, [*map(kept_data, keys)])

    def put(self, key: Data, value: Data, *, ttl: float = 0.0) -> Reply[bytes]:
        """Writes a value. The key expires after `ttl` seconds; 0: never.

        Returns the new version of the key.
        """
        return self._native.kv_put(self._scope, key, value, ttl)

    def create(self, key: Data, value: Data, *, ttl: float = 0.0) -> Reply[bytes]:
        """Writes a key that does not exist. ExistsError: it exists."""
        return self._native.kv_create(self._scope, key, value, ttl)

    def cas(self, key: Data, version: bytes, value: Data, *, ttl: float = 0.0) -> Reply[bytes]:
        """Writes a key that still has `version`. ConflictError: it does not."""
        return self._native.kv_cas(self._scope, key, version, value, ttl)

    def touch(self, key: Data, ttl: float, *, version: bytes = b"") -> Reply[None]:
        """Sets another time to live. With `version`, only if the key still has this version."""
        return self._native.kv_touch(self._scope, key, ttl, version)

    def add(self, key: Data, delta: int = 1) -> Reply[int]:
        """Adds to an integer in decimal digits. Returns the sum."""
        return self._native.kv_add(self._scope, key, _whole(delta))

    def transaction(self) -> AsyncKvTransaction:
        """A block whose changes are one transaction. It is sent at the end of the block."""
        return AsyncKvTransaction(self._native, self._scope)

    def lock(self, name: Data, *, ttl: float = 10.0, wait: float = -1.0) -> AsyncLock:
        """Takes a lock for a block: only one holder at a time in the whole cluster.

        TimedOutError: others have held the lock for `wait` seconds; without `wait` there is no
        limit. A thread renews the lock. If this process fails, the lock is free after at most
        `ttl` seconds. LockLostError at the end of the block: the lock was lost, because the
        process was suspended, the cluster could not be reached, or somebody has broken the
        lock. An asyncio task is canceled as soon as this happens; other code can check `lost`.
        """
        namespace = self._scope if isinstance(self._scope, str) else self._scope[0]
        take = (namespace, kept_data(name), ttl, wait, None)
        return AsyncLock(self._native, lambda: self._native.lock(*take))

    def take(self, key: Data) -> Reply[bytes | None]:
        """Reads and deletes a key in one step: only one of several callers gets the value."""
        return self._native.kv_take(self._scope, key)

    def delete(self, key: Data) -> Reply[None]:
        """Deletes a key, if it exists."""
        return self._native.kv_delete(self._scope, key)

    async def clear(self, prefix: Data) -> int:
        """Deletes all keys that begin with `prefix`. Returns their number."""
        prefix = kept_data(prefix)
        count = 0
        more = True
        while more:
            try:
                cleared, more = await self._native.kv_clear(self._scope, prefix)
            except Error as error:
                if count > 0:
                    error.reason = Reason.OUTCOME_UNKNOWN
                    error.add_note(f"{count} keys are deleted already. Call clear() again.")
                raise
            count += cleared
        return count

    def list(
        self, prefix: Data = "", *, values: bool = True, limit: int = 0
    ) -> AsyncIterator[Entry]:
        """Lists the entries whose keys begin with `prefix`, in the order of their bytes.

        Returns at most `limit` entries; 0: all. Up to 1,000 at a time are from one consistent
        state. After an exception, the next loop over the same iterator continues.
        """
        if not limit >= 0:
            raise ValueError(f"limit is {limit}: use a number of entries, or 0 for all")
        read, start = self._native.kv_list, (self._scope, kept_data(prefix))
        return AsyncEntries(lambda after, count: read(*start, after, count, values), limit)

    def watch(
        self, prefix: Data = "", *, exact: bool = False, after: bytes = b""
    ) -> AsyncWatch:
        """Reports changes of keys that begin with `prefix`, or only of this key if `exact`.

        Use it with `async with`, and in `async for`. It begins at the start of the block, or
        after `after`, the version of an entry or a change. If you list the keys inside the
        block, you know their state and miss no change. If a key changes fast, you may get only
        its latest state. ListAgainError: some changes are missing, so list the keys again; the
        next loop over the same watch continues. With partitions, `after` needs `exact` or a
        prefix with two "/".
        """
        prefix, after = kept_data(prefix), kept_data(after)
        return AsyncWatch(lambda: self._native.kv_watch(self._scope, prefix, exact, after))


class AsyncEntries:
    """The entries of list(). A generator would end after an exception, as if it had all."""

    def __init__(
        self, read: Callable[[bytes, int], Awaitable[tuple[list[Entry], bool]]], limit: int
    ) -> None:
        self._read = read
        self._page: Iterator[Entry] = iter(())
        self._after = b""
        self._left = limit or math.inf  # behind this page
        self._size = _PAGE
        self._reading = AsyncWait.lock()
        self._turn = AsyncTurn()

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Entry:
        if self._turn.is_due():
            await self._turn.give()
        while True:
            page = self._page
            for entry in page:
                return entry
            async with self._reading:
                if self._page is page:  # else another task has read the next one
                    await self._read_page()

    async def _read_page(self) -> None:
        count = int(min(self._size, self._left))
        if count < 1:
            raise StopAsyncIteration
        entries, more = await self._read(self._after, count)
        if self._left == 0:  # it was closed meanwhile
            return
        is_cut = more and len(entries) < count  # the answer had no room for more values
        self._size = len(entries) if is_cut else min(2 * self._size, _PAGE)
        after = entries[-1].key if entries else self._after
        left = self._left - len(entries) if more else 0
        self._page, self._after, self._left = iter(entries), after, left

    async def aclose(self) -> None:
        """Ends it, as for a generator."""
        self._page, self._left = iter(()), 0


class AsyncLock:
    """A lock of the whole cluster, held in an `async with` block: see AsyncKv.lock().

    Threads and tasks can share the object: one is inside at a time. It is not reentrant.
    """

    def __init__(self, native: _native.Connection, take: Callable[[], Awaitable[Any]]) -> None:
        self._native = native
        self._take = take
        self._holders = Holders()

    @property
    def lost(self) -> bool:
        """Whether others may have the lock, or have had it. If so, stop your work under it."""
        held = self._holders.shown()
        return held is not None and held.is_lost()

    @property
    def number(self) -> int:
        """A fencing token, which increases each time that the lock is taken; 0: not taken yet.

        Pass it to the systems that you write to, and let them reject lower tokens.
        """
        held = self._holders.shown()
        return 0 if held is None else held.number()

    @property
    def left(self) -> float:
        """Seconds for which nobody else can take the lock; 0.0: it may be lost."""
        held = self._holders.shown()
        return 0.0 if held is None else held.left()

    async def release(self) -> None:
        """Releases the lock. You can call it twice. LockLostError: it was lost before."""
        if not await self._let_go(self._holders.releasable()):
            raise LockLostError(_LOST)

    async def _let_go(self, held: _native.Lock | None) -> bool:
        return held is None or await self._native.release_lock(held)

    async def __aenter__(self) -> Self:
        await self._let_go(self._holders.prepare())
        held = await self._take()
        try:
            self._holders.enter(held)
        except BaseException:  # of a signal handler
            self._holders.forget(held)
            await self._let_go(held)
            raise
        return self

    def _give_up(self) -> None:
        if (held := self._holders.own()) is not None:
            self._holders.forget(held)
            if held.left() > 0:
                self._native.abandon_lock(held)

    @AsyncWait.guarded
    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        held, guard = self._holders.leave()
        is_canceled = guard is not None and guard.end()
        try:
            was_held = await self._let_go(held) and not (held and held.is_lost())
        except asyncio.CancelledError:
            if not is_canceled:
                raise
            was_held = False  # the guard canceled after the last line of the block
        if error is None or (is_canceled and isinstance(error, asyncio.CancelledError)):
            if is_canceled or not was_held:
                raise LockLostError(_LOST) from error
        elif not was_held:
            error.add_note(_LOST)


class AsyncKvTransaction:
    """Up to 128 changes of keys. ConflictError: one was not possible, so none was made."""

    def __init__(self, native: _native.Connection, scope: Scope) -> None:
        self._native = native
        self._scope = scope
        self._changes: Unsent[_Change] = Unsent()
        self.results: list[Entry] = []
        """What each change made of its key, after the block."""

    def _keep(self, change: _Change) -> None:
        kind, key, value, version, ttl, delta = change
        kept = (kind, kept_data(key), kept_data(value), kept_data(version), ttl, delta)
        self._changes.append(kept)

    def put(self, key: Data, value: Data, *, ttl: float = 0.0) -> None:
        """Like AsyncKv.put(). The change is not sent yet; this is the same for all methods."""
        self._keep(("put", key, value, b"", ttl, 0))

    def create(self, key: Data, value: Data, *, ttl: float = 0.0) -> None:
        """Writes a key that does not exist."""
        self._keep(("create", key, value, b"", ttl, 0))

    def cas(self, key: Data, version: bytes, value: Data, *, ttl: float = 0.0) -> None:
        """Writes a key that still has `version`."""
        self._keep(("cas", key, value, version, ttl, 0))

    def delete(self, key: Data) -> None:
        """Deletes a key, if it exists."""
        self._keep(("delete", key, b"", b"", 0.0, 0))

    def add(self, key: Data, delta: int = 1) -> None:
        """Adds to a number."""
        self._keep(("add", key, b"", b"", 0.0, _whole(delta)))

    def touch(self, key: Data, ttl: float, *, version: bytes = b"") -> None:
        """Sets another time to live."""
        self._keep(("touch", key, b"", version, ttl, 0))

    def check(self, key: Data, version: bytes = b"") -> None:
        """Changes nothing: requires that the key has `version`, or does not exist."""
        self._keep(("check", key, b"", version, 0.0, 0))

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        changes = self._changes.take()
        if error is None and changes:
            self.results = await self._native.kv_commit(self._scope, changes)
