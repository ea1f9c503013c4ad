"""The dialect for SQLAlchemy 2: create_engine("debros:///data/dev/node1").

With sqlite+debros:///data/dev/node1, transactions behave as those of the module sqlite3. Both
URLs also work with create_async_engine(). SQLAlchemy finds this module by its entry points.
"""

from __future__ import annotations

import contextlib
import heapq
import itertools
import math
import re
import sys
import warnings
from collections.abc import Awaitable, Callable, Iterator
from contextlib import AbstractAsyncContextManager, AbstractContextManager
from numbers import Integral
from types import FrameType
from typing import Any, Protocol, TypeVar, get_type_hints

from sqlalchemy import URL, Connection, Engine, Table, event, exc, orm, pool, types, util
from sqlalchemy.dialects.sqlite.base import SQLiteExecutionContext
from sqlalchemy.engine.interfaces import ExecuteStyle, IsolationLevel

from . import _sqlalchemy_driver
from . import dbapi as _dbapi
from ._retry import (
    ATTEMPTS,
    AsyncRetry,
    Attempt,
    Retry,
    finished,
    is_repeatable,
    mode_of_attempt,
)
from ._secret import Secret, hide_secrets, is_key
from ._settings import ClientSettings
from ._sql import first_words
from ._sqlalchemy_schemas import SchemaDialect

__all__ = [
    "AsyncDialect",
    "AsyncSqliteDialect",
    "Dialect",
    "SqliteDialect",
    "is_conflict",
    "run_transaction",
    "run_transaction_async",
]

T = TypeVar("T")
Scope_co = TypeVar("Scope_co", covariant=True)

_OPTIONS = {
    "node": str,
    "namespace": str,
    "identity": Secret,
    "schema": str,
    "migration_timeout": float,
    "read_level": str,
    **get_type_hints(ClientSettings),
}
_OF_SQLITE3 = {
    "cached_statements": int,
    "check_same_thread": bool,
    "detect_types": int,
    "timeout": float,
}
_BATCH_BYTES = 8 << 20  # of one INSERT with many rows: half of what a call can have
_BEGIN_DEPTH = 10  # of the calls in SQLAlchemy that lead to do_begin()
_BLOBS = (bytes, bytearray, memoryview)
_DDL = {(verb,) for verb in ("ALTER", "ANALYZE", "CREATE", "DROP", "REINDEX", "VACUUM")}
_OF_SQLITE = ("main", "temp", "new", "old", "excluded")
_JOINS_AUTOCOMMIT = (
    "its session joins a Connection that has begun with AUTOCOMMIT. "
    "Call commit() of this Connection first, or bind the session to an Engine"
)
_URLS = "use debros:///relative/folder, debros:////absolute/folder or debros://?node=ADDRESS"


def _schema(name: str) -> str:
    if not re.fullmatch(r"[\w-]+", name) or name.lower() in _OF_SQLITE:
        raise exc.ArgumentError(
            f"the URL option schema is {hide_secrets(name)!r}: use letters, digits, _ and -, "
            f"and none of the names {', '.join(_OF_SQLITE)}"
        )
    return name


def _option(name: str, text: str | tuple[str, ...], known: dict[str, Any]) -> Any:
    """Converts an option of a URL to an argument of connect()."""
    kind = known.get(name)
    if kind is None:
        raise exc.ArgumentError(
            f"the URL option {hide_secrets(name)!r} is unknown: use {', '.join(known)}"
        )
    if name == "node":
        return text
    if name == "schema":
        return tuple(map(_schema, dict.fromkeys(util.to_list(text))))
    if not isinstance(text, str):
        raise exc.ArgumentError(f"the URL has the option {name} {len(text)} times: keep one")
    try:
        return util.asbool(text) if kind is bool else kind(text)
    except ValueError:
        raise exc.ArgumentError(
            f"the URL option {name} is {hide_secrets(text)!r}: "
            f"use a value of the type {kind.__name__}"
        ) from None


class _QuietURL(URL):
    """Hides keys and access codes wherever SQLAlchemy hides a password."""

    __slots__ = ()

    def render_as_string(self, hide_password: bool = True) -> str:
        text = super().render_as_string(hide_password)
        return hide_secrets(text) if hide_password else text


def _size_of(values: Any) -> int:
    """The most bytes that the texts and blobs of one row can take."""
    size = 1
    for value in values.values() if isinstance(values, dict) else values:
        if isinstance(value, str):
            size += len(value) * (1 if value.isascii() else 4)
        elif isinstance(value, _BLOBS):
            size += memoryview(value).nbytes
    return size


def _to_blob(value: Any) -> bytes | None:
    if not hasattr(value, "__bytes__") and isinstance(value, Integral):  # bytes() makes zeros
        raise TypeError(f"a blob is of the type {type(value).__name__}: use bytes")
    return None if value is None else bytes(value)


class _Blob(types.LargeBinary):
    def bind_processor(self, dialect: Any) -> Any:
        return _to_blob


class _Colspecs(dict[Any, Any]):
    def __missing__(self, kind: type) -> type:
        """A program's subclass of LargeBinary keeps its own methods."""
        if issubclass(kind, types.LargeBinary):
            return kind
        raise KeyError(kind)


class _Context(SQLiteExecutionContext):
    def pre_exec(self) -> None:
        """SQLAlchemy joins many rows into one INSERT, and limits only their number."""
        if self.execute_style is ExecuteStyle.INSERTMANYVALUES:
            name = "insertmanyvalues_page_size"
            wanted = self.execution_options.get(name, self.dialect.insertmanyvalues_page_size)
            largest = heapq.nlargest(wanted, map(_size_of, self.parameters))
            n_rows = sum(total <= _BATCH_BYTES for total in itertools.accumulate(largest))
            self.execution_options = self.execution_options.union({name: max(n_rows, 1)})

    def create_server_side_cursor(self) -> Any:
        return self._dbapi_connection.cursor(streams=True)


def _needs_lastrowid(context: Any) -> bool:
    """A rowid that is not a column would only cause conflicts with other inserts."""
    if context is None or not context.isinsert:
        return True
    table = context.compiled.dml_compile_state.dml_table
    return not isinstance(table, Table) or table.autoincrement_column is not None


def _is_for_update(context: Any) -> bool:
    return context is not None and getattr(context.compiled, "for_update", False)


def _is_of_alembic(context: Any) -> bool:
    """Whether Alembic runs migrations on the connection of this statement."""
    operations = sys.modules.get("alembic.op")
    try:
        return operations is not None and operations.get_bind() is context.root_connection
    except (AttributeError, NameError):  # it runs none
        return False


def _is_autobegin() -> bool:
    """Whether SQLAlchemy begins by itself. It does not tell a dialect, but the callers do."""
    frame: FrameType | None = sys._getframe()
    for _ in range(_BEGIN_DEPTH):
        if frame is None:
            break
        if frame.f_code.co_name == "_autobegin":
            return True
        if frame.f_code.co_name == "_connection_for_bind":
            origin = getattr(frame.f_locals["self"], "origin", None)
            return origin is orm.SessionTransactionOrigin.AUTOBEGIN
        frame = frame.f_back
    return False


def _checked(cursor: Any, words: tuple[str, ...]) -> AbstractContextManager[object]:
    """The cluster lets a DROP TABLE alone leave orphans. AUTOCOMMIT must say OFF for that."""
    connection: _dbapi.Connection = cursor.connection
    is_alone = (
        words == ("DROP", "TABLE") and connection.autocommit and not connection.in_transaction
    )
    if is_alone and connection._session.machine.has_foreign_keys:
        return _transaction(connection)
    return contextlib.nullcontext()


@contextlib.contextmanager
def _transaction(connection: _dbapi.Connection) -> Iterator[None]:
    connection.execute("BEGIN")
    try:
        yield
        connection.commit()
    except BaseException:
        connection.rollback()
        raise


def _check_out(connection: Any, *_: Any) -> None:
    """Makes the pool replace a connection, for example in a child process after fork()."""
    if connection._is_lost():
        raise exc.DisconnectionError("the connection is closed, or of another process")


class Dialect(SchemaDialect):
    """The dialect of create_engine() for debros://.

    Its `name` is "sqlite", because Alembic, pandas and with_variant() choose their SQL by it.
    """

    driver = "debros"
    colspecs = _Colspecs(
        {**SchemaDialect.colspecs, types.LargeBinary: _Blob, types.BLOB: _Blob}
    )
    default_paramstyle = "qmark"
    execution_ctx_cls = _Context
    returns_native_bytes = True
    supports_server_side_cursors = True
    supports_statement_cache = True

    _migration_timeout = math.inf
    _level = "SERIALIZABLE"
    _options = _OPTIONS

    def __init__(self, dbapi: Any = None, **options: Any) -> None:
        # The base class would ask the module for SQLite's version, which only a node knows.
        super().__init__(**options)
        self.dbapi = dbapi

    @classmethod
    def import_dbapi(cls) -> Any:
        """Returns the module with the classes of errors."""
        return _dbapi

    @classmethod
    def get_async_dialect_cls(cls, url: URL) -> type[Dialect]:
        """Lets create_async_engine() take the same URL."""
        return AsyncDialect

    @classmethod
    def engine_created(cls, engine: Engine) -> None:
        """Guards the pool, and keeps secrets out of the repr of the engine and of its URL."""
        if isinstance(engine.pool, pool.QueuePool):
            event.listen(engine.pool, "checkout", _check_out)
        if hide_secrets(str(engine.url)) != str(engine.url):
            engine.url = _QuietURL(*engine.url)

    def create_connect_args(self, url: URL) -> tuple[list[Any], dict[str, Any]]:
        """Converts a URL to the arguments of connect()."""
        if is_key(str(url.password)):  # debros://:KEY@/folder
            query = {**url.query, "identity": str(url.password)}
            url = URL.create(url.drivername, url.username, None, *url[3:6], query)
        if url.host or url.port or url.username or url.password:
            raise exc.ArgumentError(f"the URL has a host, port, user or password: {_URLS}")
        if url.database and "node" in url.query:
            raise exc.ArgumentError(f"the URL has a folder and the option node: {_URLS}")
        options = {name: _option(name, text, self._options) for name, text in url.query.items()}
        if "read_level" in options:
            _dbapi._check_read_level(options["read_level"], exc.ArgumentError)
        self._declare(options.pop("schema", ()))
        self._migration_timeout = options.pop("migration_timeout", math.inf)
        return [], {"node": url.database or None, **options}

    def connect(self, *args: Any, **options: Any) -> Any:
        """Opens a connection for the pool."""
        # In the module sqlite3, autocommit=False puts reads into the transaction too.
        autocommit = options.pop("autocommit", None)
        level = options.pop("isolation_level", self._level)
        detect_types = options.pop("detect_types", 0)
        read_level = options.pop("read_level", "linearizable")
        _dbapi._check_read_level(read_level, exc.ArgumentError)
        connection = self._open(*args, **_dbapi._with_busy_timeout(options))
        connection._detect_types = detect_types
        connection.read_level = read_level
        connection._commits_schema = self._level == "READ COMMITTED"
        connection.isolation_level = "SERIALIZABLE" if autocommit is False else self._level
        if level != self._level:
            connection.isolation_level = level
        connection.autocommit |= autocommit is True
        return connection

    def _open(self, *args: Any, **options: Any) -> _dbapi.Connection:
        return _sqlalchemy_driver.connect(*args, **options)

    def _get_server_version_info(self, connection: Connection) -> tuple[int, ...]:
        version: str = connection.exec_driver_sql("SELECT sqlite_version()").scalar_one()
        return tuple(map(int, version.split(".")))

    def is_disconnect(self, e: Any, connection: Any, cursor: Any) -> bool:
        """Only a closed connection is lost. A client replaces a lost node by itself."""
        return connection is not None and bool(connection._is_lost())

    def do_ping(self, dbapi_connection: Any) -> bool:
        """Checks a connection of the pool, without a transaction."""
        return bool(dbapi_connection.ping())

    def get_isolation_level_values(self, dbapi_conn: Any) -> list[IsolationLevel]:
        """Lists the levels."""
        return ["SERIALIZABLE", "READ COMMITTED", "AUTOCOMMIT"]

    def get_isolation_level(self, dbapi_connection: Any) -> IsolationLevel:
        """Returns the level of the transactions of a connection."""
        level: IsolationLevel = dbapi_connection.isolation_level
        return level

    def set_isolation_level(self, dbapi_connection: Any, level: IsolationLevel) -> None:
        """Switches autocommit on, or chooses the level of transactions."""
        dbapi_connection.autocommit = level == "AUTOCOMMIT"
        if level != "AUTOCOMMIT":
            dbapi_connection.isolation_level = level

    def detect_autocommit_setting(self, dbapi_conn: Any) -> bool:
        """Whether autocommit is on."""
        return bool(dbapi_conn.autocommit)

    def do_begin(self, dbapi_connection: Any) -> None:
        """Only notes who begins. The transaction starts with a statement."""
        connection = getattr(dbapi_connection, "dbapi_connection", dbapi_connection)
        connection._is_in_begin = connection._commits_schema and not _is_autobegin()

    def _timed(self, cursor: Any, context: Any, is_ddl: bool) -> AbstractContextManager[None]:
        connection: _dbapi.Connection = cursor.connection
        if (is_of_alembic := _is_of_alembic(context)) or is_ddl:
            return connection._migrating(self._migration_timeout, is_atomic=is_of_alembic)
        return contextlib.nullcontext()

    def do_execute(
        self, cursor: Any, statement: str, parameters: Any, context: Any = None
    ) -> None:
        """Runs one statement."""
        words = first_words(statement, 2)
        is_ddl = words[:1] in _DDL
        lastrowid, for_update = _needs_lastrowid(context), _is_for_update(context)
        if not (is_ddl or _is_of_alembic(context)):
            statement = self._stored(statement, cursor, context)
            cursor.execute(statement, parameters, lastrowid=lastrowid, for_update=for_update)
            return
        with self._timed(cursor, context, is_ddl), _checked(cursor, words):
            statement = self._stored(statement, cursor, context)
            cursor.execute(statement, parameters, lastrowid=lastrowid, for_update=for_update)

    def do_execute_no_params(self, cursor: Any, statement: str, context: Any = None) -> None:
        """Runs one statement without parameters."""
        self.do_execute(cursor, statement, (), context)

    def do_executemany(
        self, cursor: Any, statement: str, parameters: Any, context: Any = None
    ) -> None:
        """Runs one statement for each row of parameters."""
        with self._timed(cursor, context, is_ddl=False):
            cursor.executemany(self._stored(statement, cursor, context), parameters)


class AsyncDialect(Dialect):
    """The dialect of create_async_engine()."""

    is_async = True
    has_terminate = True
    supports_statement_cache = True

    @classmethod
    def get_pool_class(cls, url: URL) -> type[pool.Pool]:
        """Returns the pool for asyncio."""
        return pool.AsyncAdaptedQueuePool

    def _open(self, *args: Any, **options: Any) -> _dbapi.Connection:
        return _sqlalchemy_driver.connect_async(*args, **options)


class SqliteDialect(Dialect):
    """The dialect of create_engine() for sqlite+debros://. Its level is READ COMMITTED."""

    supports_statement_cache = True

    _level = "READ COMMITTED"
    _options = _OPTIONS | _OF_SQLITE3

    @classmethod
    def get_async_dialect_cls(cls, url: URL) -> type[Dialect]:
        """Lets create_async_engine() take the same URL."""
        return AsyncSqliteDialect


class AsyncSqliteDialect(SqliteDialect, AsyncDialect):
    """The dialect of create_async_engine() for sqlite+debros://."""

    supports_statement_cache = True


class _Begins(Protocol[Scope_co]):
    def begin(self) -> AbstractContextManager[Scope_co]: ...


class _AsyncBegins(Protocol[Scope_co]):
    def begin(self) -> AbstractAsyncContextManager[Scope_co]: ...


def is_conflict(error: BaseException) -> bool:
    """Whether an error of SQLAlchemy means: nothing is written, run the transaction again."""
    if isinstance(error, exc.DBAPIError) and isinstance(error.orig, _dbapi.ConflictError):
        error = error.orig
    return is_repeatable(error, _dbapi.ConflictError)


def _joins(session: orm.Session) -> bool:
    """Whether a session continues a transaction of the program, whose reads must stay in it."""
    return isinstance(session.bind, Connection) and session.bind.in_transaction()


class _Attempts:
    """The attempts of one function."""

    def __init__(self) -> None:
        self.begin(1)

    def begin(self, number: int) -> Attempt:
        self.last = Attempt(mode_of_attempt(number))
        return self.last

    def can_repeat(self, error: Exception) -> bool:
        """After the commit, a conflict is that of another transaction, as in a hook."""
        return is_conflict(error) and not self.last.is_committed


def _warn_not_serializable(advice: str) -> None:
    text = f"the function is not in a serializable transaction: {advice}"
    warnings.warn(text, RuntimeWarning, stacklevel=2)


def _owner(scope: object) -> Connection | orm.Session | None:
    """The begin() of a Connection or a Session returns a transaction, which refers to it."""
    parts = (getattr(scope, name, None) for name in ("session", "connection"))
    for one in itertools.chain([scope], parts):
        owner = getattr(one, "sync_session", getattr(one, "sync_connection", one))
        if isinstance(owner, Connection | orm.Session):
            return owner
    return None


@contextlib.contextmanager
def _attempt(scope: object, attempt: Attempt, after: contextlib.ExitStack) -> Iterator[None]:
    """Chooses the mode of a transaction that has just begun. `after` closes after its end."""

    def prepare(connection: Connection, is_joined: bool = False) -> None:
        driver = connection.connection.dbapi_connection
        if not isinstance(driver, _dbapi.Connection) or connection.in_nested_transaction():
            return
        if not is_joined:
            driver._prepare(attempt)
        elif driver._commits_at_once():
            _warn_not_serializable(_JOINS_AUTOCOMMIT)

    def after_begin(_: orm.Session, begun: orm.SessionTransaction, to: Connection) -> None:
        commits = begun._connections[to][2]  # also known for the Connections in `binds`
        prepare(to, joins or not commits)

    owner = _owner(scope)
    if owner is None:
        _warn_not_serializable(
            f"begin() of the source returned an unknown {type(scope).__name__}. "
            "Use an Engine, a Connection, a sessionmaker or a Session"
        )
    elif isinstance(owner, Connection):
        prepare(owner)
    else:
        joins = _joins(owner)
        # The flush of the commit can still begin. Later transactions are the program's own.
        event.listen(owner, "after_begin", after_begin)
        after.callback(event.remove, owner, "after_begin", after_begin)
    try:
        yield
    except Exception as error:
        if attempt.conflict is None or is_conflict(error):
            raise
    if attempt.conflict is not None:  # the function has caught it
        raise exc.OperationalError(None, None, attempt.conflict) from attempt.conflict


def run_transaction(
    source: _Begins[Scope_co], work: Callable[[Scope_co], T], *, attempts: int = ATTEMPTS
) -> T:
    """Calls `work` in a transaction, and again after each conflict. Returns its result.

    `work` gets a Connection if `source` is an Engine, and a Session if it is a sessionmaker.
    With a Connection, a Session or a scoped_session, it gets the result of their begin().
    The transaction is serializable. It takes the lease only from the third attempt on.
    """
    made = _Attempts()

    def once(number: int) -> T:
        with (
            contextlib.ExitStack() as after,
            source.begin() as scope,
            _attempt(scope, made.begin(number), after),
        ):
            return finished(work(scope))

    result = Retry.run(once, made.can_repeat, attempts)
    made.last.warn_of_loss()
    return result


async def run_transaction_async(
    source: _AsyncBegins[Scope_co],
    work: Callable[[Scope_co], Awaitable[T]],
    *,
    attempts: int = ATTEMPTS,
) -> T:
    """Like run_transaction(), for the same sources of SQLAlchemy's asyncio."""
    made = _Attempts()

    async def once(number: int) -> T:
        with contextlib.ExitStack() as after:
            async with source.begin() as scope:
                with _attempt(scope, made.begin(number), after):
                    return finished(await work(scope))

    result = await AsyncRetry.run(once, made.can_repeat, attempts)
    made.last.warn_of_loss()
    return result
