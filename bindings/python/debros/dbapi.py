"""The standard interface PEP 249, for libraries that need it, such as pandas.read_sql().

With connect(autocommit=False), the first statement begins a transaction, and commit() or
rollback() ends it, as the standard says. By default, each statement outside BEGIN and COMMIT is
a transaction of its own, and so is each executemany().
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

from . import _errors, _native
from ._blocking import Namespace
from ._blocking_tx import Tx
from ._open import Folder
from ._open import connect as _connect
from ._secret import Key
from ._settings import ClientSettings
from ._sql import (
    STRICT_NAMES,
    Params,
    first_words,
    foreign_keys_setting,
    may_insert,
    rows_in_order,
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
        "begin": ("BEGIN", "BEGIN DEFERRED", "BEGIN IMMEDIATE", "BEGIN EXCLUSIVE"),
        "commit": ("COMMIT", "END"),
        "rollback": ("ROLLBACK",),
    }.items()
    for words in forms
    for last in ((), ("TRANSACTION",))
}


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
    """No node answered, or a statement failed."""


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
        raised.sqlite_errorcode = error.sqlite_errorcode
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

    def execute(self, sql: str, params: Params = (), *, lastrowid: bool = True) -> Self:
        """Runs one statement, with a value for each ?.

        With `lastrowid=False`, a transaction does not learn the rowid of an INSERT. Then it is
        no conflict if another INSERT takes the same rowid first.
        """
        self._reset()
        hides_id = not self.connection._commits_at_once()
        hides_id = hides_id and not (lastrowid and _call(may_insert, sql))
        rows = _call(self.connection._execute, sql, params, lastrowid)
        if rows is not None:
            self._take(rows, len(rows) if rows.columns else rows.rowcount)
            self.lastrowid = None if hides_id else rows.lastrowid
        return self

    def executemany(self, sql: str, rows: Iterable[Params]) -> Self:
        """Runs one statement for each of `rows`, at most 250,000, in one request."""
        self._reset()
        results = _call(self.connection._execute_many, sql, rows)
        self.rowcount = sum(one.rowcount for one in results)
        if results:
            self._take(results[-1], self.rowcount)
            self.lastrowid = None if self.connection.in_transaction else results[-1].lastrowid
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
        self._tx: Tx | None = None
        self._timeout = 0.0  # of statements; 0: request_timeout
        self._tx_timeout = 0.0  # of a migration in the transaction: later calls replay it
        self._wants_keys_off = False  # by the last PRAGMA foreign_keys,
        self._has_set_keys = False  # and whether the transaction knows it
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
    def in_transaction(self) -> bool:
        """Whether a transaction has begun, and waits for commit() or rollback()."""
        return self._tx is not None

    def _commits_at_once(self) -> bool:
        return self._autocommit and self._tx is None

    def _begun(self) -> Tx:
        if self._tx is None:
            self._tx = self._database().begin().open()
            self._has_written = self._has_set_keys = False
            self._tx_timeout = 0.0
        self._tx_timeout = self._timeout or self._tx_timeout
        return self._tx

    @contextlib.contextmanager
    def _migrating(self, timeout: float) -> Iterator[None]:
        """Gives `timeout` to the statements of the block and the rest of their transaction."""
        before, self._timeout = self._timeout, timeout
        try:
            yield
        finally:
            self._timeout = before

    def _marked(self, sql: str) -> str:
        return STRICT_NAMES + sql if self._has_strict_names else sql

    def _execute_in(self, tx: Tx, sql: str, params: Params, lastrowid: bool) -> Rows:
        """In the module sqlite3, `foreign_keys = OFF` lasts after a commit.

        Here it ends with its transaction, except for DROP TABLE, which would delete child rows.
        """
        words = first_words(sql, 2)
        if words == ("DROP", "TABLE") and self._wants_keys_off and not self._has_set_keys:
            tx.execute("PRAGMA foreign_keys = OFF", timeout=self._tx_timeout)
            self._has_set_keys = True
        rows = tx.execute(sql, params, lastrowid=lastrowid, timeout=self._tx_timeout)
        if words[:1] == ("PRAGMA",) and (is_on := foreign_keys_setting(sql)) is not None:
            self._wants_keys_off, self._has_set_keys = not is_on, True
        return rows

    def _note_write(self) -> None:
        if self._warning is None and self._warns_of_lost_writes:
            self._warning = weakref.finalize(self, warnings.warn, _LOST)

    def _execute(self, sql: str, params: Params, lastrowid: bool) -> Rows | None:
        words = first_words(sql, 4)
        if words in _CONTROL and not params:
            actions = {"begin": self._begin, "commit": self.commit, "rollback": self.rollback}
            actions[_CONTROL[words]]()
            return None
        sql = self._marked(sql)
        with self._turn:
            if self._tx is not None or not (self._autocommit or words[:1] == ("VACUUM",)):
                rows = self._execute_in(self._begun(), sql, params, lastrowid)
                if _native.is_write(sql):
                    self._note_write()
                return rows
        rows = self._database().execute(sql, params, timeout=self._timeout)
        self._has_written |= self._autocommit and _native.is_write(sql)
        return rows

    def _execute_many(self, sql: str, rows: Iterable[Params]) -> list[Rows]:
        values = rows_in_order(sql, rows)  # `rows` may use this connection
        sql = self._marked(sql)
        with self._turn:
            if not self._commits_at_once():
                results = self._begun().executemany(sql, values, timeout=self._tx_timeout)
                if results:
                    self._note_write()
                return results
        results = self._database().executemany(sql, values, timeout=self._timeout)
        self._has_written |= bool(results)
        return results

    def _begin(self) -> None:
        with self._turn:
            if self._autocommit and self._tx is not None:
                raise OperationalError("BEGIN inside a transaction: use SAVEPOINT to nest one")
            self._begun()

    def _end(self, how: Callable[[Tx], object]) -> None:
        self._database()
        with self._turn:
            tx, self._tx = self._tx, None
            self._has_written = False
            if self._warning is not None:
                self._warning.detach()
                self._warning = None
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
            with contextlib.suppress(_errors.Error):  # it has no effect in any case
                tx.rollback()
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
    **settings: Unpack[ClientSettings],
) -> Connection:
    """Connects like debros.connect(). With `autocommit=False`, writes need commit()."""
    connection = _call(_connect(node, identity=identity, **settings).open)
    return Connection(connection.namespace(namespace), connection.close, autocommit=autocommit)
