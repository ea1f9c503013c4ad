# mypy: disable-error-code="no-any-return"
"""Interactive transactions. The build creates the blocking version from this file."""

from __future__ import annotations

import asyncio
import contextlib
import functools
from collections.abc import Awaitable, Callable, Iterable
from types import TracebackType
from typing import Any, Self, TypeVar

from . import _native
from ._async_kv import Data, Scope
from ._async_streams import Receipt, append_statement, receipt_of
from ._errors import ConflictError, Error, SqlError, StateError
from ._kept import rows_to_send
from ._large import is_query
from ._reply import Reply
from ._retry import AsyncRetry, Mode, finished, is_repeatable, mode_of_attempt
from ._sql import Params, in_order, may_insert
from ._values import Description, Row, Rows
from ._wait import AsyncWait

T = TypeVar("T")


def _watched(reply: Any, on_missed: Callable[[Any], None]) -> Any:
    """A blocking connection returns the result in place of a reply."""
    if hasattr(reply, "when_missed"):
        reply.when_missed(on_missed)
    return reply


def _is_unread(reply: asyncio.Future[Any]) -> bool:
    """Whether it still runs, or has an error that asyncio would log as never retrieved."""
    return not reply.done() or getattr(reply, "_log_traceback", False)


class AsyncTx:
    """An interactive transaction: the result of begin(). It runs one call at a time.

    The end of its block commits it, and an exception rolls it back. ConflictError: another
    write has changed a result that it has seen. Then nothing is written: run it again.
    """

    def __init__(
        self, native: _native.Connection, scope: Scope, read_only: bool, mode: Mode, level: str
    ) -> None:
        self._native = native
        self._scope = scope
        self._name = scope if isinstance(scope, str) else scope[0]
        self._read_only = read_only
        self._mode = mode
        self._level = level
        self._id: int | None = None
        self._owner: object = None  # when it is dropped, an open transaction is rolled back
        self._running: asyncio.Future[Any] | None = None
        self._commit: asyncio.Future[int] | None = None  # the last one, with asyncio
        self._is_final = False  # another commit may have succeeded
        self._has_missed = False  # a canceled write has run

    @property
    def is_open(self) -> bool:
        """Whether it has begun, and neither commit() nor rollback() was called."""
        return self._id is not None

    async def open(self) -> Self:
        """Begins the transaction without a block. End it with commit() or rollback()."""
        if self.is_open:
            raise StateError("the transaction is already open: use SAVEPOINT to nest one")
        begun = self._native.tx_begin(self._name, self._read_only, self._mode, self._level)
        self._id = await _watched(begun, self._release_missed)
        self._owner = self._native.tx_owner(self._id)
        self._running, self._has_missed = None, False
        return self

    def _open_id(self) -> int:
        if self._id is None:
            raise StateError(
                "the transaction is not open: use it in its block, or after open()"
            )
        return self._id

    def _start(self, call: Callable[..., Any], *args: Any) -> Any:
        """A second call fails here, and not in a future that nobody may read."""
        if self._running is not None and not self._running.done():
            raise StateError("another call of this transaction is running: `await` each call")
        tx = self._open_id()
        if self._has_missed:
            raise StateError(
                "a canceled write may have run, so the transaction cannot go on: run it again"
            )
        result = call(tx, *args)
        self._running = result if isinstance(result, asyncio.Future) else None
        if self._running is not None:
            self._running.add_done_callback(self._forget_reply)
        return result

    def _forget_reply(self, reply: asyncio.Future[Any]) -> None:
        """It refers to this object, and a cycle would keep a dropped transaction open."""
        if self._running is reply:
            self._running = None

    def _run(self, call: Callable[..., Any], sql: str, *args: Any) -> Any:
        """The caller of a canceled statement believes that it has no effect."""
        note = functools.partial(self._note_missed, self._id, sql)
        try:
            return _watched(self._start(call, sql, *args), note)
        except BaseException as error:
            if not isinstance(error, Exception):  # Ctrl-C or gevent.Timeout: nobody knows
                note(None)
            raise

    def _note_missed(self, tx: int | None, sql: str, outcome: object) -> None:
        """After an SqlError, earlier rows of the call can stay."""
        has_run = isinstance(outcome, SqlError) or not isinstance(outcome, Error | Description)
        if has_run and tx == self._id and not is_query(sql):
            self._has_missed = True

    def _release_missed(self, begun: object) -> None:
        if isinstance(begun, int):
            self._release(begun)

    def execute(
        self,
        sql: str,
        params: Params = (),
        *,
        lastrowid: bool = True,
        for_update: bool = False,
        timeout: float = 0.0,
    ) -> Reply[Rows]:
        """Runs one statement. If it fails, the transaction goes on, as in SQLite.

        With `lastrowid=False`, that attribute of the result is 0. Then it is no conflict if
        another INSERT takes the same rowid first. `timeout` is as outside a transaction.

        With `for_update=True`, it takes the lease first and sees the newest state, like SELECT
        FOR UPDATE. Other writes then wait for the end of the transaction.
        """
        wants_id = lastrowid and may_insert(sql)
        values = in_order(sql, params)
        return self._run(self._native.tx_execute, sql, values, wants_id, for_update, timeout)

    def executemany(
        self, sql: str, rows: Iterable[Params], *, timeout: float = 0.0
    ) -> Reply[list[Rows]]:
        """Runs one statement for each of `rows`, until one fails. `lastrowid` is always 0."""
        values = rows_to_send(sql, rows)
        return self._run(self._native.tx_execute_many, sql, values, timeout)

    def append(
        self, stream: str, payload: Data, *, topic: str = "", id: str = ""
    ) -> Reply[Rows]:
        """Appends a message to a stream, if the transaction commits."""
        sql, params = append_statement(self._scope, stream, (payload, topic, id))
        return self.execute(sql, params, lastrowid=False)

    def ack(self, message: Receipt) -> Reply[Rows]:
        """Acknowledges a message, if the transaction commits.

        ConflictError with Reason.STALE_RECEIPT: the transaction has ended, and is not repeated.
        """
        return self.execute(_native.ACK_SQL, (receipt_of(message),), lastrowid=False)

    def describe(self, sql: str) -> Reply[Description]:
        """Describes a statement with the schema that the transaction sees."""
        return self._run(self._native.tx_describe, sql)

    async def fetch_one(
        self, sql: str, params: Params = (), *, for_update: bool = False
    ) -> Row | None:
        """Like execute(), but returns only the first row; None if there is no row."""
        rows = await self.execute(sql, params, lastrowid=False, for_update=for_update)
        return rows[0] if rows else None

    async def fetch_value(
        self, sql: str, params: Params = (), *, for_update: bool = False
    ) -> Any:
        """Returns the first column of the first row; None if there is no row."""
        row = await self.fetch_one(sql, params, for_update=for_update)
        return None if row is None else row[0]

    def commit(self, *, timeout: float = 0.0) -> Reply[int]:
        """Makes the writes durable, and returns their log index. An error also ends it.

        The leader runs all statements again, so `timeout` must be enough for all of them.
        """
        ending = self._open_id()
        self._is_final = self._may_have_committed()
        try:
            result = self._start(self._native.tx_commit, timeout)
        except BaseException as error:
            if not isinstance(error, ConflictError):
                self._is_final = True
                if self._running is not None:
                    self._running.cancel()
                self._release(ending)
            raise
        finally:
            self._id = None
        if isinstance(result, asyncio.Future):
            self._commit = result
            result.add_done_callback(
                lambda reply: self._release(ending) if reply.cancelled() else None
            )
        else:
            self._is_final = True
        return result

    def _release(self, tx: int) -> None:
        """After a refused or canceled call, the library may keep the transaction."""
        with contextlib.suppress(Error):
            ended = self._native.tx_rollback(tx)
            if isinstance(ended, asyncio.Future):
                ended.add_done_callback(asyncio.Future.exception)  # nobody needs its error

    def _may_have_committed(self) -> bool:
        """Whether commit() was called, and has not failed with a conflict."""
        reply = self._commit
        if self._is_final or reply is None:
            return self._is_final
        has_answer = reply.done() and not reply.cancelled()
        return not (has_answer and isinstance(reply.exception(), ConflictError))

    def rollback(self) -> Reply[None]:
        """Ends the transaction without any effect. It does nothing after the end."""
        if self._running is not None:
            self._running.cancel()
        ending, self._id, self._running = self._id, None, None
        return self._native.tx_rollback(ending or 0)  # no transaction has the id 0

    async def __aenter__(self) -> Self:
        return await self.open()

    def _give_up(self) -> None:
        self._id = self._owner = None

    @AsyncWait.guarded
    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        if error is not None:
            with contextlib.suppress(Error):  # a closed connection must not hide `error`
                await self.rollback()
        elif self.is_open:
            await self.commit()
        elif self._commit is not None and _is_unread(self._commit):
            await self._commit  # the block has forgotten to wait for it


async def repeat(
    begin: Callable[[Mode], AsyncTx],
    work: Callable[[AsyncTx], Awaitable[T]],
    mode: Mode,
    attempts: int,
) -> T:
    """Runs `work` in new transactions until one has no conflict, or has committed."""
    tx: AsyncTx | None = None

    async def once(attempt: int) -> T:
        nonlocal tx
        async with begin(mode_of_attempt(attempt, mode)) as tx:
            return finished(await work(tx))

    def is_conflict(error: Exception) -> bool:
        if tx is not None and tx._may_have_committed():
            return False
        return isinstance(error, ConflictError) and is_repeatable(error, ConflictError)

    return await AsyncRetry.run(once, is_conflict, attempts)
