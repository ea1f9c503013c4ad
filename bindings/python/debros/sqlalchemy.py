"""The dialect for SQLAlchemy 2: create_engine("debros:///data/dev/node1").

The same URL works with create_async_engine(). SQLAlchemy finds this module by an entry point.
"""

from __future__ import annotations

import contextlib
import math
import re
import sys
from collections.abc import Awaitable, Callable
from contextlib import AbstractAsyncContextManager, AbstractContextManager
from typing import Any, Protocol, TypeVar, get_type_hints

from sqlalchemy import URL, Connection, Engine, Table, exc, pool, util
from sqlalchemy.dialects.sqlite.base import SQLiteExecutionContext
from sqlalchemy.engine.interfaces import IsolationLevel

from . import _sqlalchemy_driver
from . import dbapi as _dbapi
from ._retry import ATTEMPTS, AsyncRetry, Retry, finished
from ._secret import Secret, hide_secrets, is_key
from ._settings import ClientSettings
from ._sql import first_words
from ._sqlalchemy_schemas import SchemaDialect

__all__ = ["AsyncDialect", "Dialect", "is_conflict", "run_transaction", "run_transaction_async"]

T = TypeVar("T")
Scope_co = TypeVar("Scope_co", covariant=True)

_OPTIONS = {
    "node": str,
    "namespace": str,
    "identity": Secret,
    "schema": str,
    "migration_timeout": float,
    **get_type_hints(ClientSettings),
}
_DDL = {(verb,) for verb in ("ALTER", "ANALYZE", "CREATE", "DROP", "REINDEX", "VACUUM")}
_OF_SQLITE = ("main", "temp", "new", "old", "excluded")
_URLS = "use debros:///relative/folder, debros:////absolute/folder or debros://?node=ADDRESS"


def _schema(name: str) -> str:
    if not re.fullmatch(r"[\w-]+", name) or name.lower() in _OF_SQLITE:
        raise exc.ArgumentError(
            f"the URL option schema is {hide_secrets(name)!r}: use letters, digits, _ and -, "
            f"and none of the names {', '.join(_OF_SQLITE)}"
        )
    return name


def _option(name: str, text: str | tuple[str, ...]) -> Any:
    """Converts an option of a URL to an argument of connect()."""
    kind = _OPTIONS.get(name)
    if kind is None:
        raise exc.ArgumentError(
            f"the URL option {hide_secrets(name)!r} is unknown: use {', '.join(_OPTIONS)}"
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


class _Context(SQLiteExecutionContext):
    def create_server_side_cursor(self) -> Any:
        return self._dbapi_connection.cursor(streams=True)


def _needs_lastrowid(context: Any) -> bool:
    """A rowid that is not a column would only cause conflicts with other inserts."""
    if context is None or not context.isinsert:
        return True
    table = context.compiled.dml_compile_state.dml_table
    return not isinstance(table, Table) or table.autoincrement_column is not None


def _is_of_alembic(context: Any) -> bool:
    """Whether Alembic runs migrations on the connection of this statement."""
    operations = sys.modules.get("alembic.op")
    try:
        return operations is not None and operations.get_bind() is context.root_connection
    except (AttributeError, NameError):  # it runs none
        return False


class Dialect(SchemaDialect):
    """The dialect of create_engine().

    Its `name` is "sqlite", because Alembic, pandas and with_variant() choose their SQL by it.
    """

    driver = "debros"
    default_paramstyle = "qmark"
    execution_ctx_cls = _Context
    returns_native_bytes = True
    supports_server_side_cursors = True
    supports_statement_cache = True

    _migration_timeout = math.inf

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
        """Keeps secrets out of the repr of the engine and of its URL."""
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
        options = {name: _option(name, text) for name, text in url.query.items()}
        self._declare(options.pop("schema", ()))
        self._migration_timeout = options.pop("migration_timeout", math.inf)
        return [], {"node": url.database or None, **options}

    def connect(self, *args: Any, **options: Any) -> Any:
        """Opens a connection for the pool."""
        return _sqlalchemy_driver.connect(*args, **options)

    def _get_server_version_info(self, connection: Connection) -> tuple[int, ...]:
        version: str = connection.exec_driver_sql("SELECT sqlite_version()").scalar_one()
        return tuple(map(int, version.split(".")))

    def is_disconnect(self, e: Any, connection: Any, cursor: Any) -> bool:
        """Only a closed connection is lost. A client replaces a lost node by itself."""
        return connection is not None and bool(connection.is_lost())

    def do_ping(self, dbapi_connection: Any) -> bool:
        """Checks a connection of the pool, without a transaction."""
        return bool(dbapi_connection.ping())

    def get_isolation_level_values(self, dbapi_conn: Any) -> list[IsolationLevel]:
        """Lists the levels. There is no weaker one."""
        return ["SERIALIZABLE", "AUTOCOMMIT"]

    def get_isolation_level(self, dbapi_connection: Any) -> IsolationLevel:
        """Returns the level of all transactions."""
        return "SERIALIZABLE"

    def set_isolation_level(self, dbapi_connection: Any, level: IsolationLevel) -> None:
        """Switches autocommit on or off."""
        dbapi_connection.autocommit = level == "AUTOCOMMIT"

    def detect_autocommit_setting(self, dbapi_conn: Any) -> bool:
        """Whether autocommit is on."""
        return bool(dbapi_conn.autocommit)

    def _timed(self, cursor: Any, is_migration: bool) -> AbstractContextManager[None]:
        connection: _dbapi.Connection = cursor.connection
        if is_migration:
            return connection._migrating(self._migration_timeout)
        return contextlib.nullcontext()

    def do_execute(
        self, cursor: Any, statement: str, parameters: Any, context: Any = None
    ) -> None:
        """Runs one statement."""
        statement = self._stored(statement)
        words = first_words(statement, 2)
        with self._timed(cursor, words[:1] in _DDL or _is_of_alembic(context)):
            if words == ("DROP", "TABLE"):
                cursor.drop_table(statement, parameters)
            else:
                cursor.execute(statement, parameters, lastrowid=_needs_lastrowid(context))

    def do_execute_no_params(self, cursor: Any, statement: str, context: Any = None) -> None:
        """Runs one statement without parameters."""
        self.do_execute(cursor, statement, (), context)

    def do_executemany(
        self, cursor: Any, statement: str, parameters: Any, context: Any = None
    ) -> None:
        """Runs one statement for each row of parameters."""
        with self._timed(cursor, _is_of_alembic(context)):
            cursor.executemany(self._stored(statement), parameters)


class AsyncDialect(Dialect):
    """The dialect of create_async_engine()."""

    is_async = True
    has_terminate = True
    supports_statement_cache = True

    @classmethod
    def get_pool_class(cls, url: URL) -> type[pool.Pool]:
        """Returns the pool for asyncio."""
        return pool.AsyncAdaptedQueuePool

    def connect(self, *args: Any, **options: Any) -> Any:
        """Opens a connection on the running event loop."""
        return _sqlalchemy_driver.connect_async(*args, **options)


class _Begins(Protocol[Scope_co]):
    def begin(self) -> AbstractContextManager[Scope_co]: ...


class _AsyncBegins(Protocol[Scope_co]):
    def begin(self) -> AbstractAsyncContextManager[Scope_co]: ...


def is_conflict(error: BaseException) -> bool:
    """Whether an error of SQLAlchemy means: nothing is written, run the transaction again."""
    return isinstance(error, exc.DBAPIError) and isinstance(error.orig, _dbapi.ConflictError)


def run_transaction(
    source: _Begins[Scope_co], work: Callable[[Scope_co], T], *, attempts: int = ATTEMPTS
) -> T:
    """Calls `work` in a transaction, and again after each conflict. Returns its result.

    `work` gets a Connection if `source` is an Engine, and a Session if it is a sessionmaker.
    """

    def once() -> T:
        with source.begin() as scope:
            return finished(work(scope))

    return Retry.run(once, is_conflict, attempts)


async def run_transaction_async(
    source: _AsyncBegins[Scope_co],
    work: Callable[[Scope_co], Awaitable[T]],
    *,
    attempts: int = ATTEMPTS,
) -> T:
    """Like run_transaction(), for an AsyncEngine or an async_sessionmaker."""

    async def once() -> T:
        async with source.begin() as scope:
            return finished(await work(scope))

    return await AsyncRetry.run(once, is_conflict, attempts)
