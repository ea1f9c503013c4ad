"""The standard interface PEP 249, for libraries that need it, such as pandas.read_sql().

Each statement is a transaction of its own, and so is each executemany(). They are committed
when the call returns.
"""

from __future__ import annotations

import sqlite3
import sys
import time
import warnings
from collections.abc import Callable, Iterable, Iterator, Sequence
from datetime import date as Date  # noqa: N812  the names are the standard's
from datetime import datetime as Timestamp  # noqa: N812
from datetime import time as Time  # noqa: N812
from types import TracebackType
from typing import Any, Self, TypeVar, Unpack

from . import _errors, _native
from ._blocking import Namespace
from ._open import Folder
from ._open import connect as _connect
from ._settings import ClientSettings
from ._sql import Params
from ._values import Row, Rows

T = TypeVar("T")

apilevel = "2.0"
threadsafety = 2
paramstyle = "qmark"


_STAYS = "what was written stays: each statement was committed when execute() returned"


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

    def execute(self, sql: str, params: Params = ()) -> Self:
        """Runs one statement, with a value for each ?."""
        rows = _call(self.connection._database().execute, sql, params)
        self.connection._has_written |= _native.is_write(sql)
        self._take(rows, len(rows) if rows.columns else rows.rowcount)
        return self

    def executemany(self, sql: str, rows: Iterable[Params]) -> Self:
        """Runs one statement for each of `rows`, at most 250,000, as one transaction."""
        results = _call(self.connection._database().executemany, sql, rows)
        self.connection._has_written |= bool(results)
        if results:
            self._take(results[-1], sum(one.rowcount for one in results))
        return self

    def _take(self, rows: Rows, count: int) -> None:
        self._rows = iter(rows)
        self.rowcount = count
        self.lastrowid = rows.lastrowid
        self.description = [
            (name, kind, None, None, None, None, None)
            for name, kind in zip(rows.columns, rows.types, strict=True)
        ] or None

    def __iter__(self) -> Iterator[Row]:
        if self._rows is None:
            raise ProgrammingError("no statement has been executed")
        return self._rows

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


class Connection:
    """A client of a cluster, in one namespace."""

    autocommit = True

    def __init__(self, database: Namespace, close: Callable[[], None]) -> None:
        self._namespace: Namespace | None = database
        self._close = close
        self._has_written = False  # since the last commit() or rollback()

    def _database(self) -> Namespace:
        if self._namespace is None:
            raise ProgrammingError("the connection is closed")
        return self._namespace

    def cursor(self) -> Cursor:
        """Returns an object that runs statements."""
        self._database()
        return Cursor(self)

    def commit(self) -> None:
        """Does nothing: each statement was committed when execute() returned."""
        self._database()
        self._has_written = False

    def rollback(self) -> None:
        """Does nothing if nothing was written since commit().

        Otherwise the writes stay, and NotSupportedError says so. While another exception is
        being handled, it is only a warning, so that the caller sees the first exception.
        """
        self._database()
        has_written, self._has_written = self._has_written, False
        if has_written and sys.exc_info()[0] is None:
            raise NotSupportedError(_STAYS)
        if has_written:
            warnings.warn(_STAYS, stacklevel=2)

    def close(self) -> None:
        """Closes the connection. You can call it twice."""
        self._namespace = None
        self._close()

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.close()


def connect(
    node: Folder | Sequence[str] | None = None,
    *,
    namespace: str = "default",
    identity: Folder | None = None,
    **settings: Unpack[ClientSettings],
) -> Connection:
    """Connects like debros.connect()."""
    connection = _call(_connect(node, identity=identity, **settings).open)
    return Connection(connection.namespace(namespace), connection.close)
