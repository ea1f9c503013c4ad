"""The connections of SQLAlchemy's pool: those of debros.dbapi, blocking or on an event loop."""

from __future__ import annotations

import asyncio
import itertools
from collections.abc import Callable, Iterator, Sequence
from typing import Any, Self, cast

from sqlalchemy import exc
from sqlalchemy.util import concurrency

from . import _native, _open, dbapi
from ._async import AsyncNamespace
from ._blocking import Namespace
from ._blocking_feeds import Stream
from ._errors import Error
from ._large import is_query
from ._retry import Attempt
from ._session import Text
from ._sql import Params
from ._values import Row, Rows
from .dbapi import _call

# SQLAlchemy 2.1 has renamed it.
_await = getattr(concurrency, "await_", None) or concurrency.await_only


class Cursor(dbapi.Cursor):
    connection: Connection

    async def _async_soft_close(self) -> None:
        """SQLAlchemy calls this before it leaves the greenlet. All rows are already here."""


class StreamCursor(Cursor):
    """Gets rows while the program uses them. In a transaction, it gets all of them at once."""

    _stream: Stream | None = None

    def execute(
        self, sql: str, params: Params = (), *, lastrowid: bool = True, for_update: bool = False
    ) -> Self:
        is_plain = self.row_factory is None and not self.connection._converts()
        if for_update or not (is_plain and is_query(sql) and self.connection._reads_newest()):
            return super().execute(sql, params, lastrowid=lastrowid, for_update=for_update)
        values = _call(dbapi._values, sql, params)
        stream = self._stream = _call(self.connection._stream, sql, values)
        rows: Iterator[Row] = iter(lambda: _call(next, stream, None), None)
        self._rows = itertools.chain(list(itertools.islice(rows, 1)), rows)
        self.description = [(name, "", None, None, None, None, None) for name in stream.columns]
        self.connection._functions.warn(sql)
        return self

    def close(self) -> None:
        if self._stream is not None:
            self._stream.close()
        super().close()


class Connection(dbapi.Connection):
    _warns_of_lost_writes = False  # the pool closes a connection to roll it back
    # Alembic changes a table by a copy, DROP TABLE and RENAME. It expects SQLite's default,
    # which ignores foreign keys. Here ON DELETE CASCADE would empty other tables.
    _keeps_child_rows = True
    _is_in_begin = False  # the program has called begin(), so DDL is a part of its transaction
    _resumes_autocommit = False  # at the end of the transaction
    _prepared: Attempt | None = None  # the last one of run_transaction()
    _has_results = False  # in that attempt

    def _prepare(self, attempt: Attempt) -> None:
        """An attempt is one transaction, so autocommit pauses until its end."""
        super()._prepare(attempt)
        self._prepared, self._has_results = attempt, False
        self._resumes_autocommit |= self.autocommit
        self.autocommit = False

    def _send(
        self, text: Text, values: Sequence[Any], wants_id: bool, is_many: bool = False
    ) -> Rows | None:
        """A function can catch an error that has ended its transaction. Its attempt goes on."""
        attempt = self._attempt
        try:
            result = super()._send(text, values, wants_id, is_many)
        except Error as error:
            if self.in_transaction:
                self._has_results |= is_many  # its first rows stay
            elif attempt is not None and attempt is self._prepared:
                self._attempt = attempt
                attempt.rollback = error if self._has_results else attempt.rollback
            raise
        self._has_results = True
        return result

    def _commit(self) -> None:
        if self._attempt and self._attempt.rollback and not self._has_only_read:
            raise exc.PendingRollbackError(
                "an error has rolled the first statements back, so the later ones are not "
                "committed: let this error pass, or avoid ON CONFLICT ROLLBACK"
            ) from self._attempt.rollback
        super()._commit()

    def _resume_autocommit(self) -> None:
        self._autocommit |= self._resumes_autocommit
        self._resumes_autocommit = False

    def _lasts_at_once(self, text: Text) -> bool:
        return not self._is_in_begin and super()._lasts_at_once(text)

    def cursor(self, *, streams: bool = False) -> Cursor:
        self._database()
        return StreamCursor(self) if streams else Cursor(self)

    def commit(self) -> None:
        """SQLAlchemy itself refuses to repeat a commit that has failed."""
        self._is_in_begin = self._owes_commit = False
        try:
            super().commit()
        finally:
            self._resume_autocommit()

    def rollback(self) -> None:
        """The pool also calls this after writes with AUTOCOMMIT, which is not an error."""
        self._has_written = self._is_in_begin = False
        try:
            super().rollback()
        finally:
            self._resume_autocommit()

    def ping(self) -> bool:
        return not self._is_lost() and bool(
            _call(lambda: self._database().execute("SELECT 1", level=self.read_level))
        )


class _Awaiting:
    """Makes a native object for asyncio look like a blocking one, in SQLAlchemy's greenlets."""

    def __init__(self, native: _native.Connection | _native.Feed) -> None:
        self._native = native

    def __getattr__(self, name: str) -> Callable[..., Any]:
        function = getattr(self._native, name)

        def call(*args: Any) -> Any:
            result = function(*args)
            if isinstance(result, asyncio.Future):
                result = _await(result)
            return _Awaiting(result) if isinstance(result, _native.Feed) else result

        return call


class _TaskLock:
    """Lets the tasks that share a connection take turns."""

    def __init__(self) -> None:
        self._lock = asyncio.Lock()

    def __enter__(self) -> None:
        _await(self._lock.acquire())

    def __exit__(self, *error: object) -> None:
        self._lock.release()


class LoopConnection(Connection):
    def __init__(self, database: AsyncNamespace, close: Callable[[], None]) -> None:
        native = cast(_native.Connection, _Awaiting(database._native))
        super().__init__(Namespace(native, database.name), close, autocommit=False)
        self._task_lock = _TaskLock()
        self._loop = asyncio.get_running_loop()
        # It awaits nothing, because the garbage collector and canceled tasks roll back too.
        self._session.send_rollback = database._native.roll_back_session

    def _turn(self) -> _TaskLock:
        return self._task_lock

    def _database(self) -> Namespace:
        if self._loop.is_closed():  # the pool then replaces the connection
            raise dbapi.ProgrammingError(
                "the event loop of this connection is closed: "
                "create an engine in each loop, or set pool_pre_ping=True"
            )
        return super()._database()


def connect(node: Any = None, *, namespace: str | None = None, **settings: Any) -> Connection:
    if isinstance(node, Namespace):
        return Connection(_choose(node, namespace), lambda: None, autocommit=False)
    client = _call(_open.connect(node, **settings).open)
    return Connection(_choose(client, namespace), client.close, autocommit=False)


def connect_async(
    node: Any = None, *, namespace: str | None = None, **settings: Any
) -> Connection:
    if isinstance(node, AsyncNamespace):
        return LoopConnection(_choose(node, namespace), lambda: None)
    client = _call(_await, _open.connect(node, **settings))
    return LoopConnection(_choose(client, namespace), client._native.close)


def _choose(node: Any, namespace: str | None) -> Any:
    """The namespace that the URL names, or else that of an open connection or namespace."""
    if namespace is None or namespace == node.name:
        return node
    kind = Namespace if isinstance(node, Namespace) else AsyncNamespace
    return kind(node._native, namespace)
