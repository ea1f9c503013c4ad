"""The standard interface PEP 249, for libraries that need it, such as pandas.read_sql().

With connect(autocommit=False), the first statement begins a transaction, and commit() or
rollback() ends it, as the standard says. By default, each statement outside BEGIN and COMMIT is
a transaction of its own, and so is each executemany().

A transaction takes the lease on the writer at its first write, and after BEGIN IMMEDIATE at its
first statement. Other writes then wait for its end.
"""

from __future__ import annotations

import contextlib
import functools
import itertools
import os
import sqlite3
import sys
import threading
import time
import warnings
import weakref
from collections.abc import Callable, Iterable, Iterator, Sequence
from datetime import date as Date  # noqa: N812  the names are the standard's
from datetime import datetime as Timestamp  # noqa: N812
from datetime import time as Time  # noqa: N812
from types import TracebackType
from typing import Any, Self, TypeVar, Unpack, cast, get_args

from . import _errors, _large, _native
from ._blocking import Namespace
from ._blocking_feeds import Stream
from ._blocking_kv import Level
from ._errors import Reason
from ._kept import kept_row
from ._open import Folder
from ._open import connect as _connect
from ._retry import Attempt, Mode
from ._secret import Key, hide_secrets
from ._session import Session, Text, parse
from ._settings import REQUEST_TIMEOUT, ClientSettings
from ._sql import Params, in_order
from ._sqlite3_hooks import ERROR_NAMES, Functions, adapted, convert
from ._values import Row, Rows

T = TypeVar("T")
_Description = list[tuple[str, str, None, None, None, None, None]] | None

apilevel = "2.0"
threadsafety = 2
paramstyle = "qmark"

# The version is that of the module sqlite3. SELECT sqlite_version() asks a node.
sqlite_version = sqlite3.sqlite_version
sqlite_version_info = sqlite3.sqlite_version_info
register_adapter = sqlite3.register_adapter
register_converter = sqlite3.register_converter
PARSE_COLNAMES = sqlite3.PARSE_COLNAMES
PARSE_DECLTYPES = sqlite3.PARSE_DECLTYPES

_STAYS = (
    "what was written stays: each statement was committed when execute() returned; "
    "connect with autocommit=False for transactions"
)
_BEGINS_NONE = (
    "begins no transaction here, so each statement commits at once: connect with "
    "autocommit=False"
)
_NO_SECOND_COMMIT = (
    "a commit() has failed and has ended its transaction, so this one does not store those "
    "writes: call rollback(), and run the transaction again"
)
_LOST = "a connection of debros.dbapi has ended without commit(): its writes are rolled back"
_LOST_SCHEMA = (
    "a change of the schema was rolled back, which the module sqlite3 would have kept: "
    "call commit() after it"
)

_LEVELS: dict[str, Mode] = {"SERIALIZABLE": "deferred", "READ COMMITTED": "read_committed"}
_LEVELS_OF_SQLITE3 = (None, "", "DEFERRED", "IMMEDIATE", "EXCLUSIVE")
_READ_LEVELS = get_args(Level)
_NO_ROWS: Iterator[Row] = iter(())


class Warning(sqlite3.Warning):
    """Never raised."""


class Error(sqlite3.Error):
    """Any error. Its __cause__ is the debros.Error."""

    sqlite_errorcode = 0
    """SQLite's extended result code, as in the module sqlite3; 0: it is not SQLite's."""
    sqlite_errorname = ""
    """The name of this code, such as "SQLITE_CONSTRAINT_UNIQUE"."""


class InterfaceError(Error, sqlite3.InterfaceError):
    """The module was used wrongly."""


class DatabaseError(Error, sqlite3.DatabaseError):
    """The database refused the operation, or could not be reached."""


class DataError(DatabaseError, sqlite3.DataError):
    """A value or a result is too large."""


class OperationalError(DatabaseError, sqlite3.OperationalError):
    """No node answered, a statement failed, or it has waited too long for the lease."""


class ConflictError(OperationalError):
    """Another write has changed what the transaction has seen: roll back, and run it again."""

    sqlstate = "40001"


class IntegrityError(DatabaseError, sqlite3.IntegrityError):
    """A constraint is violated."""


class _MismatchError(IntegrityError, OperationalError):
    """A rowid is no integer. `sqlite3` raises the first class, and 0.9.3 the second."""


class InternalError(DatabaseError, sqlite3.InternalError):
    """An error in the library itself."""


class ProgrammingError(DatabaseError, sqlite3.ProgrammingError):
    """Something is closed or missing, or has the wrong number of items."""


class NotSupportedError(DatabaseError, sqlite3.NotSupportedError):
    """The function is not supported."""


class ParameterTypeError(ProgrammingError, TypeError):
    """A parameter has a type that SQL does not have."""


class ParameterRangeError(DataError, OverflowError):
    """A parameter is an integer with more than 64 bits."""


_CLASSES: dict[type[_errors.Error], type[DatabaseError]] = {
    _errors.ConflictError: ConflictError,
    _errors.InternalError: InternalError,
    _errors.InvalidError: ProgrammingError,
    _errors.LimitError: DataError,
    _errors.NotFoundError: ProgrammingError,
    _errors.StateError: ProgrammingError,
}
_CAUSES = (_errors.Error, TypeError, OverflowError)


def _error_for(cause: Exception) -> DatabaseError:
    """Converts one of _CAUSES."""
    if not isinstance(cause, _errors.Error):
        is_of_type = isinstance(cause, TypeError)
        return (ParameterTypeError if is_of_type else ParameterRangeError)(str(cause))
    kind = _CLASSES.get(type(cause), OperationalError)
    if cause.sqlite_errorcode & 0xFF == sqlite3.SQLITE_CONSTRAINT:
        kind = IntegrityError
    elif cause.sqlite_errorcode == sqlite3.SQLITE_MISMATCH:
        kind = _MismatchError
    error = kind(str(cause))
    is_locked = cause.reason == Reason.LOCKED
    error.sqlite_errorcode = sqlite3.SQLITE_BUSY if is_locked else cause.sqlite_errorcode
    error.sqlite_errorname = ERROR_NAMES.get(error.sqlite_errorcode, "")
    return error


def _call(function: Callable[..., T], *args: Any) -> T:
    try:
        return function(*args)
    except _CAUSES as cause:
        raise _error_for(cause) from cause


def _check_read_level(level: object, error: type[Exception] = ProgrammingError) -> None:
    if level not in _READ_LEVELS:
        raise error(f"read_level is {hide_secrets(repr(level))}: use {', '.join(_READ_LEVELS)}")


class _Kind:
    """Is equal to every declared column type that contains one of its words."""

    def __init__(self, *words: str) -> None:
        self._words = words

    def __eq__(self, other: object) -> bool:
        return isinstance(other, str) and any(word in other.upper() for word in self._words)

    def __hash__(self) -> int:
        return hash(self._words)


STRING = _Kind("CHAR", "TEXT", "CLOB")
BINARY = _Kind("BLOB", "BINARY")
NUMBER = _Kind("INT", "REAL", "FLOA", "DOUB", "NUM", "DEC")
DATETIME = _Kind("DATE", "TIME")
ROWID = _Kind("ROWID")
Binary = bytes


def DateFromTicks(ticks: float) -> Date:  # noqa: N802
    """The local date for a Unix time."""
    return Date(*time.localtime(ticks)[:3])


def TimeFromTicks(ticks: float) -> Time:  # noqa: N802
    """The local time of day for a Unix time."""
    return Time(*time.localtime(ticks)[3:6])


def TimestampFromTicks(ticks: float) -> Timestamp:  # noqa: N802
    """The local date and time for a Unix time."""
    return Timestamp(*time.localtime(ticks)[:6])


class _Unsaved:
    """Whether a transaction has writes. It outlives its connection, to warn of their loss."""

    has_writes = False

    def __init__(self) -> None:
        self._process = os.getpid()

    def warn(self) -> None:
        if self.has_writes and self._process == os.getpid():  # a forked child loses nothing
            warnings.warn(_LOST, stacklevel=2)


def _values(sql: str, params: Params) -> Sequence[Any]:
    return adapted(params if type(params) is tuple else in_order(sql, params))


class Cursor:
    """Runs statements and returns their rows."""

    arraysize = 1

    def __init__(self, connection: Connection) -> None:
        self.connection = connection
        self._description: _Description = None
        self._columns: tuple[str, ...] = ()  # of the last result, until they are described
        self._types: tuple[str, ...] = ()
        self.rowcount = -1
        self.lastrowid: int | None = None
        self.row_factory = connection.row_factory
        self._rows: Iterator[Row] | None = None
        self._is_closed = False

    @property
    def description(self) -> _Description:
        """The name and the declared type of each column; None if the result has no columns."""
        if self._columns:
            self.description = [
                (name, kind, None, None, None, None, None)
                for name, kind in zip(self._columns, self._types, strict=True)
            ]
        return self._description

    @description.setter
    def description(self, description: _Description) -> None:
        self._description, self._columns = description, ()

    def execute(
        self, sql: str, params: Params = (), *, lastrowid: bool = True, for_update: bool = False
    ) -> Self:
        """Runs one statement, with a value for each ?.

        With `lastrowid=False`, a transaction does not learn the rowid of an INSERT. Then it is
        no conflict if another INSERT takes the same rowid first. With `for_update=True`, a
        transaction takes the lease first, like SELECT FOR UPDATE.
        """
        self._reset()
        connection = self.connection
        try:
            text = parse(sql)
            wants_id = lastrowid and text.may_insert
            shows_id = wants_id or connection._commits_at_once()
            rows = connection._execute(text, _values(sql, params), wants_id, for_update)
        except _CAUSES as cause:
            raise connection._error_for(cause) from cause
        if rows is not None:
            self._take(rows, len(rows) if rows.columns else rows.rowcount)
            self.lastrowid = rows.lastrowid if shows_id else None
            if connection._functions.unwarned:
                connection._functions.warn(sql)
        return self

    def executemany(self, sql: str, rows: Iterable[Params]) -> Self:
        """Runs one statement for each of `rows`, with many rows in each request."""
        self._reset()
        each = self.connection._call(enumerate, rows, 1)
        kept = (kept_row(sql, params, row, adapted) for row, params in each)
        return self.connection._call(self._run_many, sql, kept)

    def _run_many(self, sql: str, rows: Iterable[Sequence[Any]]) -> Self:
        waiting = self.connection._collect(sql, rows)
        self._reset()
        waiting.send()
        total, self.rowcount = waiting.total, 0
        if total is not None:
            self._take(total, total.rowcount)
            self.lastrowid = None if self.connection.in_transaction else total.lastrowid
            self.connection._functions.warn(sql)
        return self

    def executescript(self, script: str) -> Self:
        """Commits, and then runs the statements of a text as with autocommit."""
        self._reset()
        connection = self.connection
        statements = _call(_native.split_sql, script)
        connection.commit()
        execute = functools.partial(connection._execute, may_begin=False)
        for sql in statements:
            connection._call(execute, parse(sql), ())
            connection._functions.warn(sql)
        return self

    def _reset(self) -> None:
        # Programs for versions before 0.7, which have autocommit, may use a closed cursor.
        if self._is_closed and not self.connection.autocommit:
            raise ProgrammingError("the cursor is closed: create a new one with cursor()")
        if self.connection._waiting:
            self.connection._send_waiting()
        self._rows = _NO_ROWS
        self._description, self._columns = None, ()
        self.rowcount = -1

    def _take(self, rows: Rows, count: int) -> None:
        connection = self.connection
        if connection._converts():
            convert(rows, connection._detect_types, connection.text_factory)
        self._rows = iter(rows)
        factory = self.row_factory
        if factory is not None and factory is not sqlite3.Row:  # our rows work like those
            self._rows = map(functools.partial(factory, self), map(tuple, rows))
        self.rowcount = count
        self._columns, self._types = rows.columns, rows.types

    def __iter__(self) -> Iterator[Row]:
        if self._rows is None:
            raise ProgrammingError("no statement has been executed")
        return self._rows

    def __next__(self) -> Row:
        return next(iter(self))

    def fetchone(self) -> Row | None:
        """Returns the next row; None if there is no other."""
        return next(iter(self), None)

    def fetchmany(self, size: int | None = None) -> list[Row]:
        """Returns the next `size` rows."""
        wanted = self.arraysize if size is None else size
        return list(itertools.islice(self, min(max(wanted, 0), sys.maxsize)))

    def fetchall(self) -> list[Row]:
        """Returns all remaining rows."""
        return list(self)

    def setinputsizes(self, sizes: Any) -> None:
        """Does nothing."""

    def setoutputsize(self, size: int, column: int | None = None) -> None:
        """Does nothing."""

    def close(self) -> None:
        """Drops the remaining rows."""
        self._rows = None
        self._is_closed = True

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *error: object) -> None:
        self.close()


class Connection:
    """A client of a cluster, in one namespace. Threads that share it share its transaction.

    The end of its block commits, unless an exception leaves the block, and then closes it.
    """

    Warning = Warning
    Error = Error
    InterfaceError = InterfaceError
    DatabaseError = DatabaseError
    DataError = DataError
    OperationalError = OperationalError
    IntegrityError = IntegrityError
    InternalError = InternalError
    ProgrammingError = ProgrammingError
    NotSupportedError = NotSupportedError

    row_factory: Callable[[Any, Any], Any] | None = None
    """As in the module sqlite3: it gets the cursor and the values, and returns the row."""
    text_factory: Callable[[bytes], Any] = str
    """As in the module sqlite3: it gets the bytes of each text."""

    _warns_of_lost_writes = True
    _keeps_child_rows = False  # DROP TABLE runs without foreign keys
    _commits_schema = False  # with READ COMMITTED, a change of it begins no transaction
    _detect_types = 0

    def __init__(
        self, database: Namespace, close: Callable[[], None], *, autocommit: bool = True
    ) -> None:
        self._namespace: Namespace | None = database
        self._close = close
        self._autocommit = autocommit
        self._has_written = False  # by autocommit, since the last commit() or rollback()
        self._level = "SERIALIZABLE"
        self._session = Session(database, self._keeps_child_rows)
        self._machine = self._session.machine
        self._attempt: Attempt | None = None  # of the transaction, or of the next one
        self._has_only_read = True  # in the transaction, and without the lease
        self._has_changes = False  # a write has succeeded in the transaction
        self._wants_lease = False  # for the next statement
        self._timeout = 0.0  # of statements; 0: request_timeout
        self._tx_timeout = 0.0  # of a migration in the transaction: later calls replay it
        self._holds_schema = False  # a change that the module sqlite3 would have committed
        self._functions = Functions()
        self._lock = threading.RLock()  # one thread at a time uses the session
        self._in_call = threading.Lock()  # unlike a flag, no interrupt leaves it set
        self._read_level: Level = "linearizable"
        self._waiting: dict[_large.WaitingRows, int] = {}  # with their threads
        self._owes_commit = False  # until rollback(), or the next transaction
        self._unsaved = _Unsaved()
        self._warn = weakref.finalize(self, self._unsaved.warn)  # also when the program ends

    @property
    def read_level(self) -> Level:
        """The level of reads without the lease. An open transaction keeps its level."""
        return self._read_level

    @read_level.setter
    def read_level(self, level: Level) -> None:
        _check_read_level(level)
        self._machine.set_read_level(level)
        self._read_level = level

    @property
    def autocommit(self) -> bool:
        """Whether each statement is committed at once. A change to True commits."""
        return self._autocommit

    @autocommit.setter
    def autocommit(self, is_on: bool) -> None:
        if is_on and not self._autocommit:
            self.commit()
        self._autocommit = bool(is_on)
        self._has_written &= self._autocommit

    @property
    def isolation_level(self) -> str | None:
        """The level of transactions without BEGIN: "SERIALIZABLE" or "READ COMMITTED".

        With "READ COMMITTED", reads before the first write are outside the transaction, as in
        the module sqlite3. Only then do the values of that module have an effect: None
        switches autocommit on, and the others switch it off.
        """
        return self._level

    @isolation_level.setter
    def isolation_level(self, level: str | None) -> None:
        name = level and level.upper()
        if name in _LEVELS:
            if name != self._level:
                self._forget_reads()
            self._level = name
        elif name not in _LEVELS_OF_SQLITE3:
            raise ProgrammingError(
                f"the isolation level {level!r} is unknown: use {' or '.join(_LEVELS)}"
            )
        elif self._level == "READ COMMITTED":
            self.autocommit = name is None
        elif name is not None and self._autocommit:
            warnings.warn(f"isolation_level={level!r} {_BEGINS_NONE}", stacklevel=2)

    @property
    def in_transaction(self) -> bool:
        """Whether a transaction has begun, and waits for commit() or rollback()."""
        return self._machine.in_transaction

    def _commits_at_once(self) -> bool:
        return self._autocommit and not self._machine.in_transaction

    def _reads_newest(self) -> bool:
        """Whether a query runs outside any transaction."""
        if not self.in_transaction:
            return self._autocommit or self._next_mode() == "read_committed"
        return self._next_mode() == "read_committed" and self._has_only_read

    def _next_mode(self) -> Mode:
        return _LEVELS[self._level] if self._attempt is None else self._attempt.mode

    def _is_lost(self) -> bool:
        """Whether it is closed, or belongs to the parent of this process."""
        try:
            self._database()._native.check()
        except (_errors.Error, Error):
            return True
        return False

    def _converts(self) -> bool:
        return bool(self._detect_types) or self.text_factory is not str

    def _open(self, is_implicit: bool) -> None:
        mode = self._next_mode()
        self._session.drive(self._machine.begin(mode, is_implicit))
        self._attempt = self._attempt or Attempt(mode)
        self._has_written = self._owes_commit = False

    def _prepare(self, attempt: Attempt) -> None:
        """Chooses the mode of the next transaction. One that has only read makes way for it."""
        self._forget_reads()
        self._attempt = attempt

    def _forget_reads(self) -> None:
        if self.in_transaction and self._has_only_read:
            self._leave()

    @contextlib.contextmanager
    def _migrating(self, timeout: float, is_atomic: bool = False) -> Iterator[None]:
        """Gives `timeout` to the statements of the block and the rest of their transaction."""
        before = self._timeout, self._commits_schema, self.read_level
        self.read_level = "linearizable"  # it must see what other migrations have done
        self._timeout = timeout
        self._commits_schema &= not is_atomic
        try:
            yield
        finally:
            self._timeout, self._commits_schema, self.read_level = before

    def _call(self, function: Callable[..., T], *args: Any) -> T:
        """Runs a statement of a cursor."""
        try:
            return function(*args)
        except _CAUSES as cause:
            raise self._error_for(cause) from cause

    def _error_for(self, cause: Exception) -> Exception:
        error = _error_for(cause)
        if isinstance(error, ConflictError) and self._attempt is not None:
            self._attempt.conflict = error
        elif isinstance(error, OperationalError):
            self._functions.explain(error)
        return error

    def _lasts_at_once(self, text: Text) -> bool:
        """Whether it changes the schema, and needs no commit(), as in the module sqlite3."""
        is_of_schema = text.writes and not (text.changes_rows or text.creates_temp)
        return is_of_schema and self._commits_schema and self._next_mode() == "read_committed"

    def _begins_transaction(self, text: Text, for_update: bool) -> bool:
        """Without autocommit, and outside a transaction."""
        if text.kind != "ordinary" or text.verb == "VACUUM":
            return text.kind == "savepoint"
        if text.writes:
            return not self._lasts_at_once(text)
        return for_update or self._next_mode() != "read_committed"

    def _send(
        self, text: Text, values: Sequence[Any], wants_id: bool, is_many: bool = False
    ) -> Rows | None:
        """Runs an ordinary statement in a transaction. Only an error can end that."""
        for_update = self._wants_lease
        if text.writes or for_update:
            self._has_only_read = False
        self._tx_timeout = self._timeout or self._tx_timeout
        try:
            run = self._machine.run(text.native, wants_id, for_update)
            result = self._session.drive(run, values, self._tx_timeout, is_many)
        except BaseException as error:
            if self.in_transaction:
                self._has_changes |= is_many  # its first rows stay
            else:
                if self._attempt and self._has_changes and isinstance(error, _errors.Error):
                    self._attempt.loss = error
                self._leave()
            raise
        self._wants_lease = self._has_written = False
        if text.writes:
            self._has_changes = True
            self._unsaved.has_writes = self._warns_of_lost_writes
            if not text.changes_rows:
                self._holds_schema |= self._lasts_at_once(text) and self._machine.is_implicit
        return result

    def _send_own(self, text: Text) -> Rows | None:
        """Runs a statement about the session, which can begin or end a transaction."""
        was_open = self.in_transaction
        self._has_only_read &= text.kind != "savepoint"
        self._tx_timeout = self._timeout or self._tx_timeout
        try:
            run = self._machine.run(text.native, False, False)
            result = self._session.drive(run, (), self._tx_timeout)
        finally:
            if not (is_open := self.in_transaction):
                self._tx_timeout, self._has_only_read = 0.0, True
                if was_open:
                    self._leave()
        self._has_written &= not is_open
        return result

    def _execute_inside(
        self, text: Text, values: Sequence[Any], wants_id: bool, for_update: bool
    ) -> Rows | None:
        self._wants_lease |= for_update
        if text.kind != "ordinary":
            return self._send_own(text)
        try:
            return self._send(text, values, wants_id)
        except _errors.LimitError as error:
            if not _large.is_large_query(error, text.sql):
                raise
            if self._reads_newest():
                return _large.read_stream(self._stream(text.sql, values, for_update))
            if not _large.has_pages(text.sql):
                raise
            too_large = error
        # The write that was to take the lease may have failed. Pages need one state.
        self._wants_lease |= self._next_mode() == "read_committed"
        return _large.read_pages(
            lambda page: cast(Rows, self._send(parse(page), values, False)), text.sql, too_large
        )

    def _execute_first(
        self, text: Text, values: Sequence[Any], wants_id: bool, for_update: bool
    ) -> Rows | None:
        """In the module sqlite3, a statement that does not compile begins no transaction."""
        self._open(is_implicit=True)
        try:
            return self._execute_inside(text, values, wants_id, for_update)
        except _errors.SqlError as error:
            if error.reason == sqlite3.SQLITE_ERROR and self._next_mode() == "read_committed":
                try:
                    self._database().describe(text.sql)
                except _errors.SqlError:
                    self._leave()
            raise

    def _execute_alone(
        self,
        run: _native.Run,
        text: Text,
        values: Sequence[Any],
        for_update: bool,
        may_begin: bool,
    ) -> Rows | None:
        try:
            rows = self._session.drive(run, values, self._timeout)
        except _errors.Error as error:
            if _large.is_large_query(error, text.sql):
                return _large.read_stream(self._stream(text.sql, values, for_update))
            ignores_keys = self._keeps_child_rows or not self._machine.has_foreign_keys
            can_wait = ignores_keys and may_begin
            if not can_wait or error.reason != sqlite3.SQLITE_CONSTRAINT_FOREIGNKEY:
                raise
        else:
            self._has_written |= self._autocommit and text.writes
            return rows
        # With a leader before 0.9.4, a parent table can be missing only in a transaction.
        with self._lock, self._turn():
            if not self.in_transaction:
                self._open(is_implicit=True)
            return self._execute_inside(text, values, text.may_insert, for_update)

    def _turn(self) -> contextlib.AbstractContextManager[Any]:
        """Lets the thread that has the lock make one call at a time."""
        if self._in_call.locked():
            raise ProgrammingError(
                "this thread is within another call of the connection, as in a signal "
                "handler: set a flag there, and make this call after the other one"
            )
        return self._in_call

    def _stream(self, sql: str, values: Sequence[Any], for_update: bool = False) -> Stream:
        level: Level = "linearizable" if for_update else self._read_level
        sql = _native.sql_of(self._machine.run(parse(sql).native, False, False))
        return self._database().stream(sql, values, level=level)

    def _controls(self, text: Text, values: Sequence[Any]) -> bool:
        """Takes a statement that is not ordinary. False: the session must run it."""
        if text.kind != "several" and values:
            raise ProgrammingError("the statement has no parameters, but has got values")
        if text.kind == "commit":
            self.commit()
        elif text.kind == "rollback":
            self.rollback()
        elif text.kind.startswith("begin"):
            self._begin("immediate" if text.kind == "begin immediate" else "deferred")
        else:
            return text.kind == "empty"
        return True

    def _execute(
        self,
        text: Text,
        values: Sequence[Any],
        wants_id: bool = False,
        for_update: bool = False,
        may_begin: bool = True,
    ) -> Rows | None:
        self._database()
        is_ordinary = text.kind == "ordinary"
        if not is_ordinary and self._controls(text, values):
            return None
        may_begin = may_begin and not self._autocommit
        with self._lock, self._turn():
            if self._machine.in_transaction:
                return self._execute_inside(text, values, wants_id, for_update)
            if may_begin and self._begins_transaction(text, for_update):
                return self._execute_first(text, values, wants_id, for_update)
            if not is_ordinary:
                return self._send_own(text)
            run = self._machine.run(text.native, True, for_update)
        return self._execute_alone(run, text, values, for_update, may_begin)

    def _write_parts(self, text: Text, rows: list[Sequence[Any]]) -> Rows | None:
        self._has_only_read = False
        return _large.write_in_parts(lambda part: self._send(text, part, False, True), rows)

    def _collect(self, sql: str, rows: Iterable[Sequence[Any]]) -> _large.WaitingRows:
        """In a transaction, a statement that `rows` runs must see the rows before it."""
        waiting = _large.WaitingRows(functools.partial(self._call, self._execute_many, sql))
        if not self._commits_at_once():
            self._waiting[waiting] = threading.get_ident()
        try:
            for row in rows:
                waiting.rows.append(row)
        finally:
            self._waiting.pop(waiting, None)
        return waiting

    def _send_waiting(self) -> None:
        for waiting, thread in self._waiting.copy().items():
            if thread == threading.get_ident() and waiting.rows:
                waiting.send()

    def _execute_many(self, sql: str, values: list[Sequence[Any]]) -> Rows | None:
        text = parse(sql)
        self._database()
        if text.kind != "ordinary":
            raise ProgrammingError("executemany() takes one statement such as INSERT or UPDATE")
        with self._lock, self._turn():
            if not self._commits_at_once():
                if not self.in_transaction:
                    self._open(is_implicit=True)
                return self._write_parts(text, values)
            run = self._machine.run(text.native, True, False)
        result = self._write_all(run, text, values) if values else None
        self._has_written |= bool(values)
        return result

    def _write_all(
        self, run: _native.Run, text: Text, rows: list[Sequence[Any]]
    ) -> Rows | None:
        """Writes `rows` as one transaction, in one call if that is possible."""
        if len(rows) <= _large.MAX_ROWS:
            try:
                return self._session.drive(run, rows, self._timeout, is_many=True)
            except _errors.LimitError as error:
                if not _large.is_large_call(error):
                    raise
        with self._lock, self._turn():
            self._session.drive(self._machine.begin("immediate", False))
            try:
                result = self._write_parts(text, rows)
                self._session.drive(self._machine.commit(), (), self._timeout)
            finally:
                self._leave()
        return result

    def _begin(self, mode: Mode) -> None:
        """Without autocommit, a transaction may be open. Then it goes on."""
        with self._lock, self._turn():
            if self._next_mode() == "read_committed" and not self._autocommit:
                self._forget_reads()
            attempt = self._attempt = self._attempt or Attempt(mode)
            if self._autocommit or not self.in_transaction:
                self._open(is_implicit=False)
            self._machine.make_explicit()
            self._tx_timeout = self._timeout or self._tx_timeout
            self._wants_lease |= mode == "immediate" and attempt.mode != mode

    def _commit(self) -> None:
        attempt = self._attempt or Attempt(self._next_mode())
        attempt.is_committed = attempt.has_stored  # if this fails, mere reads can run again
        _call(self._session.drive, self._machine.commit(), (), self._tx_timeout)
        self._owes_commit = False
        attempt.is_committed = True
        attempt.has_stored |= not self._has_only_read

    def _leave(self) -> None:
        """Forgets the transaction. If it is still open, it is rolled back."""
        try:
            self._session.roll_back()
        finally:
            if not self._machine.in_transaction:  # else an interrupt has come first
                self._attempt = None
                self._has_written = self._has_changes = self._wants_lease = False
                self._tx_timeout, self._has_only_read = 0.0, True
                self._unsaved.has_writes = self._holds_schema = False

    def _database(self) -> Namespace:
        if self._namespace is None:
            raise ProgrammingError("the connection is closed")
        return self._namespace

    def cursor(self) -> Cursor:
        """Returns an object that runs statements."""
        self._database()
        return Cursor(self)

    def execute(self, sql: str, params: Params = ()) -> Cursor:
        """Runs one statement with a new cursor, as in the module sqlite3."""
        return self.cursor().execute(sql, params)

    def executemany(self, sql: str, rows: Iterable[Params]) -> Cursor:
        """Runs one statement for each of `rows` with a new cursor."""
        return self.cursor().executemany(sql, rows)

    def executescript(self, script: str) -> Cursor:
        """Runs the statements of a text with a new cursor."""
        return self.cursor().executescript(script)

    def create_function(self, name: str, *args: Any, **options: Any) -> None:
        """Only notes the name, because a node cannot call Python.

        A statement uses the node's own function of this name, with a warning, or it fails.
        """
        self._functions.add(name)

    create_aggregate = create_collation = create_window_function = create_function

    def commit(self) -> None:
        """Commits the transaction, if there is one. It also ends if this raises an error.

        Then a repeated commit() stores nothing, and warns of that.
        """
        self._database()
        self._send_waiting()
        with self._lock, self._turn():
            if is_open := self.in_transaction:  # before anything can end it, also Ctrl-C
                self._owes_commit = not self._has_only_read
            try:
                if is_open:
                    self._commit()
                elif self._owes_commit and not self._machine.has_committed:
                    self._owes_commit = False
                    warnings.warn(_NO_SECOND_COMMIT, stacklevel=2)
            finally:
                self._leave()

    def rollback(self) -> None:
        """Undoes the transaction, if there is one.

        Writes of autocommit stay, and NotSupportedError says so. While another exception is
        being handled, it is only a warning, so that the caller sees the first exception.
        """
        with contextlib.suppress(Error):  # executemany() raises it again
            self._send_waiting()
        has_written, holds_schema = self._has_written, self._holds_schema
        self._database()
        with self._lock, self._turn():
            self._owes_commit = False
            self._leave()
        if holds_schema:
            warnings.warn(_LOST_SCHEMA, stacklevel=2)
        if has_written and sys.exc_info()[0] is None:
            raise NotSupportedError(_STAYS)
        if has_written:
            warnings.warn(_STAYS, stacklevel=2)

    def close(self) -> None:
        """Closes the connection. Writes without commit() are rolled back, with a warning."""
        self._namespace = None
        self._session.roll_back()
        self._close()
        self._warn()

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        with contextlib.closing(self):
            if self.in_transaction and error is None:
                self.commit()
            elif self.in_transaction:
                self._leave()


def connect(
    node: Folder | Sequence[str] | None = None,
    *,
    namespace: str = "default",
    identity: Key | None = None,
    autocommit: bool = True,
    isolation_level: str = "SERIALIZABLE",
    read_level: Level = "linearizable",
    detect_types: int = 0,
    **settings: Unpack[ClientSettings],
) -> Connection:
    """Connects like debros.connect(). With `autocommit=False`, writes need commit()."""
    _check_read_level(read_level)
    client = _call(_connect(node, identity=identity, **settings).open)
    connection = Connection(client.namespace(namespace), client.close, autocommit=autocommit)
    connection._detect_types = detect_types
    connection.read_level = read_level
    try:
        connection.isolation_level = isolation_level
    except ProgrammingError:
        connection.close()
        raise
    return connection


def _with_busy_timeout(settings: dict[str, Any]) -> dict[str, Any]:
    """Converts the arguments that programs pass to sqlite3.connect().

    Their `timeout` limits only the wait for a lock, so it never shortens that of a request.
    """
    for name in ("cached_statements", "check_same_thread"):
        settings.pop(name, None)
    if (seconds := settings.pop("timeout", 0)) > REQUEST_TIMEOUT:
        settings.setdefault("request_timeout", seconds)
    return settings
