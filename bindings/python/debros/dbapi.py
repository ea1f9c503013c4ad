"""The standard interface PEP 249, for libraries that need it, such as pandas.read_sql().

With connect(autocommit=False), the first statement begins a transaction, and commit() or
rollback() ends it, as the standard says. By default, each statement outside BEGIN and COMMIT is
a transaction of its own, and so is each executemany().

A transaction takes the lease on the writer at its first write, and after BEGIN IMMEDIATE at its
first statement. Other writes then wait for its end.
"""

from __future__ import annotations

import contextlib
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
from typing import Any, Self, TypeVar, Unpack

from . import _errors, _large, _native
from ._blocking import Namespace
from ._blocking_tx import Tx
from ._errors import Reason
from ._open import Folder
from ._open import connect as _connect
from ._retry import Attempt, Mode
from ._secret import Key
from ._settings import REQUEST_TIMEOUT, ClientSettings
from ._sql import (
    CASE_SENSITIVE_LIKE,
    STRICT_NAMES,
    Params,
    first_words,
    may_insert,
    rows_in_order,
    setting_of,
)
from ._values import Row, Rows

T = TypeVar("T")

apilevel = "2.0"
threadsafety = 2
paramstyle = "qmark"


_STAYS = (
    "what was written stays: each statement was committed when execute() returned; "
    "connect with autocommit=False for transactions"
)
_LOST = "a connection of debros.dbapi has ended without commit(): its writes are rolled back"

# The statements that begin or end a transaction.
_CONTROL = {
    (*words.split(), *last): action
    for action, forms in {
        "begin": ("BEGIN", "BEGIN DEFERRED"),
        "begin immediate": ("BEGIN IMMEDIATE", "BEGIN EXCLUSIVE"),
        "commit": ("COMMIT", "END"),
        "rollback": ("ROLLBACK",),
    }.items()
    for words in forms
    for last in ((), ("TRANSACTION",))
}
_LEVELS: dict[str, Mode] = {"SERIALIZABLE": "deferred", "READ COMMITTED": "read_committed"}
_LEVELS_OF_SQLITE3 = (None, "", "DEFERRED", "IMMEDIATE", "EXCLUSIVE")


class Warning(Exception):  # noqa: N818
    """Never raised."""


class Error(Exception):
    """Any error. Its __cause__ is the debros.Error."""

    sqlite_errorcode = 0
    """SQLite's extended result code, as in the module sqlite3; 0: it is not SQLite's."""


class InterfaceError(Error):
    """The module was used wrongly."""


class DatabaseError(Error):
    """The database refused the operation, or could not be reached."""


class DataError(DatabaseError):
    """A value or a result is too large."""


class OperationalError(DatabaseError):
    """No node answered, a statement failed, or it has waited too long for the lease."""


class ConflictError(OperationalError):
    """Another write has changed what the transaction has seen: roll back, and run it again."""

    sqlstate = "40001"


class IntegrityError(DatabaseError):
    """A constraint is violated."""


class InternalError(DatabaseError):
    """An error in the library itself."""


class ProgrammingError(DatabaseError):
    """Something is closed or missing, or has the wrong number of items."""


class NotSupportedError(DatabaseError):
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


def _call(function: Callable[..., T], *args: Any) -> T:
    try:
        return function(*args)
    except _errors.Error as error:
        kind = _CLASSES.get(type(error), OperationalError)
        if error.sqlite_errorcode & 0xFF == sqlite3.SQLITE_CONSTRAINT:
            kind = IntegrityError
        raised = kind(str(error))
        is_locked = error.reason == Reason.LOCKED
        raised.sqlite_errorcode = sqlite3.SQLITE_BUSY if is_locked else error.sqlite_errorcode
        raise raised from error
    except TypeError as error:
        raise ParameterTypeError(str(error)) from error
    except OverflowError as error:
        raise ParameterRangeError(str(error)) from error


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


class Cursor:
    """Runs statements and returns their rows."""

    arraysize = 1

    def __init__(self, connection: Connection) -> None:
        self.connection = connection
        self.description: list[tuple[str, str, None, None, None, None, None]] | None = None
        self.rowcount = -1
        self.lastrowid: int | None = None
        self._rows: Iterator[Row] | None = None
        self._is_closed = False

    def execute(
        self, sql: str, params: Params = (), *, lastrowid: bool = True, for_update: bool = False
    ) -> Self:
        """Runs one statement, with a value for each ?.

        With `lastrowid=False`, a transaction does not learn the rowid of an INSERT. Then it is
        no conflict if another INSERT takes the same rowid first. With `for_update=True`, a
        transaction takes the lease first, like SELECT FOR UPDATE.
        """
        self._reset()
        hides_id = not self.connection._commits_at_once()
        hides_id = hides_id and not (lastrowid and _call(may_insert, sql))
        rows = self.connection._call(
            self.connection._execute, sql, params, lastrowid, for_update
        )
        if rows is not None:
            self._take(rows, len(rows) if rows.columns else rows.rowcount)
            self.lastrowid = None if hides_id else rows.lastrowid
        return self

    def executemany(self, sql: str, rows: Iterable[Params]) -> Self:
        """Runs one statement for each of `rows`, with many rows in each request."""
        self._reset()
        total = self.connection._call(self.connection._execute_many, sql, rows)
        self.rowcount = 0
        if total is not None:
            self._take(total, total.rowcount)
            self.lastrowid = None if self.connection.in_transaction else total.lastrowid
        return self

    def _reset(self) -> None:
        # Programs for versions before 0.7, which have autocommit, may use a closed cursor.
        if self._is_closed and not self.connection.autocommit:
            raise ProgrammingError("the cursor is closed: create a new one with cursor()")
        self._rows = iter(())
        self.description = None
        self.rowcount = -1

    def _take(self, rows: Rows, count: int) -> None:
        self._rows = iter(rows)
        self.rowcount = count
        self.description = [
            (name, kind, None, None, None, None, None)
            for name, kind in zip(rows.columns, rows.types, strict=True)
        ] or None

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
        return [row for _, row in zip(range(wanted), self, strict=False)]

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

    _warns_of_lost_writes = True
    _has_strict_names = False

    def __init__(
        self, database: Namespace, close: Callable[[], None], *, autocommit: bool = True
    ) -> None:
        self._namespace: Namespace | None = database
        self._close = close
        self._autocommit = autocommit
        self._has_written = False  # by autocommit, since the last commit() or rollback()
        self._level = "SERIALIZABLE"
        self._tx: Tx | None = None
        self._attempt: Attempt | None = None  # of the transaction, or of the next one
        self._has_only_read = True  # in the transaction, and without the lease
        self._wants_lease = False  # for the next statement
        self._timeout = 0.0  # of statements; 0: request_timeout
        self._tx_timeout = 0.0  # of a migration in the transaction: later calls replay it
        self._wants_keys_off = False  # by the last PRAGMA foreign_keys,
        self._has_set_keys = False  # and whether the transaction knows it
        self._has_case = False  # by the last PRAGMA case_sensitive_like
        self._functions: set[str] = set()  # of create_function()
        self._turn: contextlib.AbstractContextManager[Any] = threading.Lock()  # to use _tx
        # It exists while the transaction has writes, and also runs when the program ends.
        self._warning: weakref.finalize[Any, Any] | None = None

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

    @property
    def in_transaction(self) -> bool:
        """Whether a transaction has begun, and waits for commit() or rollback()."""
        return self._tx is not None

    def _commits_at_once(self) -> bool:
        return self._autocommit and self._tx is None

    def _reads_newest(self) -> bool:
        """Whether a query runs outside any transaction."""
        if self._tx is None:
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

    def _begun(self) -> Tx:
        if self._tx is None:
            mode = self._next_mode()
            self._tx = self._database().begin(mode=mode).open()
            self._attempt = self._attempt or Attempt(mode)
            self._has_written = self._has_set_keys = False
            self._has_only_read = True
            self._tx_timeout = 0.0
        self._tx_timeout = self._timeout or self._tx_timeout
        return self._tx

    def _prepare(self, attempt: Attempt) -> None:
        """Chooses the mode of the next transaction. One that has only read makes way for it."""
        self._forget_reads()
        self._attempt = attempt

    def _forget_reads(self) -> None:
        if self._tx is not None and self._has_only_read:
            self._abandon(self._tx)
            self._leave()

    def _abandon(self, tx: Tx) -> None:
        with contextlib.suppress(_errors.Error):  # it has no effect in any case
            tx.rollback()

    @contextlib.contextmanager
    def _migrating(self, timeout: float) -> Iterator[None]:
        """Gives `timeout` to the statements of the block and the rest of their transaction."""
        before, self._timeout = self._timeout, timeout
        try:
            yield
        finally:
            self._timeout = before

    def _marked(self, sql: str) -> str:
        sql = CASE_SENSITIVE_LIKE + sql if self._has_case else sql
        return STRICT_NAMES + sql if self._has_strict_names else sql

    def _call(self, function: Callable[..., T], *args: Any) -> T:
        """Runs a statement of a cursor."""
        try:
            return _call(function, *args)
        except ConflictError as error:
            if self._attempt is not None:
                self._attempt.conflict = error
            raise
        except OperationalError as error:
            if (name := str(error).rpartition(": ")[2].lower()) in self._functions:
                error.args = (
                    f"{error}: statements run on a node, which cannot call the "
                    f"Python function {name}. Write it in SQL",
                )
            raise

    def _keeps_setting(self, sql: str) -> bool:
        """Takes a PRAGMA that needs no request. On the writer, it would take the lease."""
        name, is_on = setting_of(sql)
        if name == "CASE_SENSITIVE_LIKE":
            self._has_case = is_on
            return True
        if name == "FOREIGN_KEYS" and is_on and (self._tx is None or self._has_only_read):
            self._wants_keys_off = False
            return True
        return False

    def _send(self, tx: Tx, sql: str, params: Params, lastrowid: bool) -> Rows:
        verb = first_words(sql, 1)
        name, is_on = setting_of(sql) if verb == ("PRAGMA",) else ("", False)
        writes, for_update = _native.is_write(sql), self._wants_lease
        if writes or for_update or name or verb == ("SAVEPOINT",):
            self._has_only_read = False
        rows = tx.execute(
            self._marked(sql),
            params,
            lastrowid=lastrowid,
            for_update=for_update,
            timeout=self._tx_timeout,
        )
        self._wants_lease = False
        if name == "FOREIGN_KEYS":
            self._wants_keys_off, self._has_set_keys = not is_on, True
        if writes:
            self._note_write()
        return rows

    def _execute_in(self, tx: Tx, sql: str, params: Params, lastrowid: bool) -> Rows:
        """In the module sqlite3, `foreign_keys = OFF` lasts after a commit.

        Here it ends with its transaction, except for DROP TABLE, which would delete child rows.
        """
        needs_keys_off = self._wants_keys_off and not self._has_set_keys
        if needs_keys_off and first_words(sql, 2) == ("DROP", "TABLE"):
            self._send(tx, "PRAGMA foreign_keys = OFF", (), False)
        try:
            return self._send(tx, sql, params, lastrowid)
        except _errors.LimitError as error:
            if not _large.is_large_query(error, sql):
                raise
            if self._reads_newest():
                return self._stream_all(sql, params)
            if not _large.has_pages(sql):
                raise
        # The write that was to take the lease may have failed. Pages need one state.
        self._wants_lease |= self._next_mode() == "read_committed"
        return _large.read_pages(lambda page: self._send(tx, page, params, False), sql)

    def _execute_alone(self, sql: str, params: Params) -> Rows:
        try:
            return self._database().execute(self._marked(sql), params, timeout=self._timeout)
        except _errors.LimitError as error:
            if not _large.is_large_query(error, sql):
                raise
        return self._stream_all(sql, params)

    def _stream_all(self, sql: str, params: Params) -> Rows:
        return _large.read_stream(self._database().stream(self._marked(sql), params))

    def _note_write(self) -> None:
        if self._warning is None and self._warns_of_lost_writes:
            self._warning = weakref.finalize(self, warnings.warn, _LOST)

    def _execute(
        self, sql: str, params: Params, lastrowid: bool, for_update: bool
    ) -> Rows | None:
        words = first_words(sql, 4)
        if words in _CONTROL and not params:
            self._control(_CONTROL[words])
            return None
        self._database()
        with self._turn:
            if words[:1] == ("PRAGMA",) and self._keeps_setting(sql):
                return None
            if self._tx is not None or not (self._autocommit or words[:1] == ("VACUUM",)):
                self._wants_lease |= for_update
                return self._execute_in(self._begun(), sql, params, lastrowid)
        rows = self._execute_alone(sql, params)
        self._has_written |= self._autocommit and _native.is_write(sql)
        return rows

    def _execute_many_in(self, tx: Tx, sql: str, rows: list[Sequence[Any]]) -> Rows | None:
        def write(part: list[Sequence[Any]]) -> list[Rows]:
            self._has_only_read = False
            results = tx._execute_part(sql, part, self._tx_timeout)
            self._note_write()
            return results

        return _large.write_in_parts(write, rows)

    def _execute_many(self, sql: str, rows: Iterable[Params]) -> Rows | None:
        values = rows_in_order(sql, rows)  # `rows` may use this connection
        sql = self._marked(sql)
        with self._turn:
            if not self._commits_at_once():
                return self._execute_many_in(self._begun(), sql, values)
        result = _large.write_all(self._database(), sql, values, self._timeout)
        self._has_written |= bool(values)
        return result

    def _control(self, action: str) -> None:
        if action == "commit":
            self.commit()
        elif action == "rollback":
            self.rollback()
        else:
            self._begin("immediate" if action == "begin immediate" else "deferred")

    def _begin(self, mode: Mode) -> None:
        """Without autocommit, a transaction may be open. Then it goes on."""
        with self._turn:
            if self._autocommit and self._tx is not None:
                raise OperationalError("BEGIN inside a transaction: use SAVEPOINT to nest one")
            if self._next_mode() == "read_committed":
                self._forget_reads()
            self._attempt = self._attempt or Attempt(mode)
            self._begun()
            self._wants_lease |= mode == "immediate" and self._attempt.mode != mode

    def _leave(self) -> None:
        """Forgets the transaction."""
        self._tx = self._attempt = None
        self._has_written = self._wants_lease = False
        if self._warning is not None:
            self._warning.detach()
            self._warning = None

    def _end(self, how: Callable[[Tx], object]) -> None:
        self._database()
        with self._turn:
            tx = self._tx
            self._leave()
            if tx is not None:
                _call(how, tx)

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

    def create_function(self, name: str, *args: Any, **options: Any) -> None:
        """Only notes the name, because a node cannot call Python.

        A statement uses the node's own function of this name, such as regexp, or it fails.
        """
        self._functions.add(name.lower())

    create_aggregate = create_collation = create_window_function = create_function

    def commit(self) -> None:
        """Commits the transaction, if there is one. It also ends if this raises an error."""
        self._end(self._commit)

    def _commit(self, tx: Tx) -> None:
        tx.commit(timeout=self._tx_timeout)

    def rollback(self) -> None:
        """Undoes the transaction, if there is one.

        Writes of autocommit stay, and NotSupportedError says so. While another exception is
        being handled, it is only a warning, so that the caller sees the first exception.
        """
        has_written = self._has_written
        self._end(Tx.rollback)
        if has_written and sys.exc_info()[0] is None:
            raise NotSupportedError(_STAYS)
        if has_written:
            warnings.warn(_STAYS, stacklevel=2)

    def close(self) -> None:
        """Closes the connection. Writes without commit() are rolled back, with a warning."""
        tx, self._tx, self._namespace = self._tx, None, None
        if tx is not None:
            self._abandon(tx)
        self._close()
        if self._warning is not None:
            self._warning()

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        with contextlib.closing(self):
            if self.in_transaction:
                self._end(self._commit if error is None else Tx.rollback)


def connect(
    node: Folder | Sequence[str] | None = None,
    *,
    namespace: str = "default",
    identity: Key | None = None,
    autocommit: bool = True,
    isolation_level: str = "SERIALIZABLE",
    **settings: Unpack[ClientSettings],
) -> Connection:
    """Connects like debros.connect(). With `autocommit=False`, writes need commit()."""
    client = _call(_connect(node, identity=identity, **settings).open)
    connection = Connection(client.namespace(namespace), client.close, autocommit=autocommit)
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
