"""Django's backend for SQLite, with a connection of debros.dbapi."""

from __future__ import annotations

import contextlib
import functools
import itertools
import math
import os
import sys
import threading
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any, Self

from django.core import signals
from django.core.exceptions import ImproperlyConfigured
from django.db import Error, transaction
from django.db.backends.base.client import BaseDatabaseClient
from django.db.backends.base.creation import BaseDatabaseCreation
from django.db.backends.ddl_references import Statement
from django.db.backends.sqlite3 import base as sqlite
from django.utils.asyncio import async_unsafe
from django.utils.dateparse import parse_date, parse_datetime, parse_time

from .. import _open, dbapi
from .._kept import kept_row
from .._retry import Attempt, Mode
from .._secret import is_code, is_key, path_or_text
from .._sql import Params, is_library_table, with_strict_names
from .._sqlite3_hooks import adapted
from .._text_cache import TextCache
from .._values import Rows
from .operations import DatabaseOperations

# Django expects Python's types for these declared types, also from raw SQL.
_CONVERTERS: dict[str, Callable[[str], object]] = {
    "bool": "1".__eq__,
    "date": parse_date,
    "datetime": parse_datetime,
    "time": parse_time,
    "timestamp": parse_datetime,
}


class _Request(threading.local):
    """Whether the thread serves a request. ATOMIC_REQUESTS changes only blocks in there."""

    is_running = False

    def note(self, signal: Any, **_: Any) -> None:
        self.is_running = signal is signals.request_started


_request = _Request()
signals.request_started.connect(_request.note)
signals.request_finished.connect(_request.note)

_marked = TextCache(lambda sql: "%".join(part.replace("%s", "?") for part in sql.split("%%")))
_Converters = list[tuple[int, Callable[[str], object]]]  # each with its column


def _with_marks(sql: str, params: Params) -> str:
    """Replaces %s and %(name)s by the marks of SQLite."""
    if type(params) is not tuple and isinstance(params, Mapping):
        return sql % {name: f":{name}" for name in params}
    return _marked[sql]


@functools.lru_cache(maxsize=512)
def _converters(types: tuple[str, ...]) -> _Converters:
    kinds = enumerate(map(str.lower, types))
    return [(place, _CONVERTERS[kind]) for place, kind in kinds if kind in _CONVERTERS]


def _converted(rows: Rows, converters: _Converters) -> Iterator[Any]:
    for row in rows:
        values = [*row]
        for place, convert in converters:
            if values[place] is not None:
                values[place] = convert(str(values[place]))
        yield tuple(values)


class _Cursor(dbapi.Cursor):
    def __init__(self, database: DatabaseWrapper) -> None:
        super().__init__(database.connection)
        self._database = database

    def execute(
        self,
        sql: str,
        params: Params | None = None,
        *,
        lastrowid: bool = False,
        for_update: bool = False,
    ) -> Self:
        """Django reads new keys with RETURNING. A rowid would only cause conflicts."""
        sql = sql if params is None else _with_marks(sql, params)
        if self._database._is_strict:
            sql = with_strict_names(sql, self._database.ops.quoted_names or set())
        for_update |= self._database._is_for_update
        self._database._is_for_update = False
        # Without foreign keys, each commit searches whole tables for orphans. With them,
        # save() has the same result, and a migration can call it for each row.
        saves = self._database._is_migrating and self.connection._commits_at_once()
        if saves := saves and sql.startswith(("INSERT INTO ", 'UPDATE "', "UPDATE `")):
            self._database._switch_keys(True)
        try:
            super().execute(sql, params or (), lastrowid=lastrowid, for_update=for_update)
        finally:
            if saves:
                self._database._switch_keys(False)
        return self

    def executemany(self, sql: str, rows: Iterable[Params]) -> Self:
        """`rows` may read from this cursor, and its own exceptions keep their class."""
        rest = iter(rows)
        if first := list(itertools.islice(rest, 1)):
            sql, call = _with_marks(sql, first[0]), self.connection._call
            each = enumerate(itertools.chain(first, rest), 1)
            values = (call(kept_row, sql, params, row, adapted) for row, params in each)
            return self._run_many(sql, values)
        self._reset()
        self.rowcount = 0
        return self

    def _reset(self) -> None:
        if self._is_closed:
            raise dbapi.ProgrammingError("the cursor is closed: create a new one with cursor()")
        super()._reset()

    def _take(self, rows: Rows, count: int) -> None:
        super()._take(rows, count)
        self._rows = _converted(rows, _converters(rows.types))


class DatabaseFeatures(sqlite.DatabaseFeatures):
    can_clone_databases = False
    can_return_columns_from_insert = True
    max_query_params = 999  # larger batches would meet the limits for the size of a call
    supports_json_field = True

    @property
    def supports_aggregate_order_by_clause(self) -> bool:
        return bool(self.connection.get_database_version() >= (3, 44))


class DatabaseIntrospection(sqlite.DatabaseIntrospection):
    def get_table_list(self, cursor: Any) -> list[Any]:
        tables = super().get_table_list(cursor)
        return [table for table in tables if not is_library_table(table.name)]


def _writes_own_sql(method: Callable[..., None]) -> Callable[..., None]:
    def run(editor: DatabaseSchemaEditor, *args: Any, **options: Any) -> None:
        before, editor._is_own = editor._is_own, True
        try:
            method(editor, *args, **options)
        finally:
            editor._is_own = before

    return run


class DatabaseSchemaEditor(sqlite.DatabaseSchemaEditor):
    _is_own = False  # Django has written the SQL, unlike that of RunSQL

    create_model = _writes_own_sql(sqlite.DatabaseSchemaEditor.create_model)
    add_field = _writes_own_sql(sqlite.DatabaseSchemaEditor.add_field)
    alter_field = _writes_own_sql(sqlite.DatabaseSchemaEditor.alter_field)

    def execute(self, sql: Any, params: Any = ()) -> None:
        """Only here Django names a column without its table, so that it could be a text."""
        database = self.connection
        database._is_strict = self._is_own or isinstance(sql, Statement)
        try:
            super().execute(sql, params)
        finally:
            database._is_strict = False

    def __enter__(self) -> Self:
        """A migration has no deadline, unless OPTIONS has `migration_timeout`."""
        timeout = self.connection.settings_dict["OPTIONS"].get("migration_timeout", math.inf)
        self.connection.ensure_connection()
        with contextlib.ExitStack() as stack:
            stack.enter_context(self.connection.connection._migrating(timeout))
            ops = self.connection.ops
            stack.callback(setattr, ops, "quoted_names", ops.quoted_names)
            ops.quoted_names = set()
            if self.atomic_migration:
                self.connection._mode_of_next_block = "immediate"
                stack.callback(setattr, self.connection, "_mode_of_next_block", None)
            super().__enter__()
            self._exits = stack.pop_all()
        return self

    def __exit__(self, *error: Any) -> None:
        """Also ends the transaction if the check fails, for example after a conflict."""
        with self._exits as stack:
            stack.callback(self.connection.enable_constraint_checking)
            end = super(sqlite.DatabaseSchemaEditor, self).__exit__
            if error[0] is not None:
                end(*error)
                return
            stack.push(end)
            self.connection.check_constraints()

    @_writes_own_sql
    def _remake_table(self, *args: Any, **options: Any) -> None:
        """No other write may come between the copy and the DROP TABLE."""
        if self.connection.get_autocommit():
            self.connection._mode_of_next_block = "immediate"
        with transaction.atomic(self.connection.alias, savepoint=False):
            super()._remake_table(*args, **options)


class DatabaseCreation(BaseDatabaseCreation):
    """The database of `manage.py test` is a namespace."""

    def _create_test_db(self, verbosity: int, autoclobber: bool, keepdb: bool = False) -> str:
        name: str = self._get_test_db_name()
        with self._cluster() as cluster:
            if name in cluster.namespaces():
                if keepdb:
                    return name
                question = f"The namespace '{name}' exists. Type 'yes' to delete it: "
                if not autoclobber and input(question) != "yes":
                    sys.exit("The tests are canceled.")
                cluster.drop_namespace(name, now=True)
            cluster.create_namespace(name)
        return name

    def _destroy_test_db(self, test_database_name: str, verbosity: int) -> None:
        with self._cluster() as cluster:
            cluster.drop_namespace(test_database_name, now=True)

    def _cluster(self) -> Any:
        options = self.connection.get_connection_params()
        del options["namespace"]
        options.pop("isolation_level", None)
        options.pop("read_level", None)
        return _open.connect(**options)


def _identity(settings: Any) -> str:
    """The key in OPTIONS, or else a key's text in PASSWORD; "": there is none."""
    password = str(settings.get("PASSWORD"))
    key = settings["OPTIONS"].get("identity") or (password if is_key(password) else "")
    return path_or_text(key)


class DatabaseClient(BaseDatabaseClient):
    """`manage.py dbshell` starts `debros sql`."""

    executable_name = "debros"

    @classmethod
    def settings_to_cmd_args_env(cls, settings_dict: Any, parameters: Any) -> Any:
        node = settings_dict["HOST"]
        options = {
            "namespace": settings_dict["NAME"],
            "node": node[0] if isinstance(node, list | tuple) else node,
            "identity": _identity(settings_dict),
        }
        # All users of the machine can see the arguments of a process, but not its variables.
        variables = {}
        if is_key(options["identity"]):
            variables["DEBROS_IDENTITY"] = options.pop("identity")
            folder = Path(options["node"] or os.environ.get("DEBROS_NODE", ""))
            if os.path.exists(folder / "peer.info"):  # its operator.key would come first
                options["node"] = _open.find_node(folder)[0]
        if is_code(str(options["node"])):
            variables["DEBROS_NODE"] = options.pop("node")
        words = [f"--{name}={value}" for name, value in options.items() if value]
        return [cls.executable_name, "sql", *words, *parameters], variables or None


class DatabaseWrapper(sqlite.DatabaseWrapper):
    """Its `vendor` stays "sqlite", because expressions choose their SQL by it."""

    Database = dbapi
    SchemaEditorClass = DatabaseSchemaEditor
    client_class = DatabaseClient
    creation_class = DatabaseCreation
    features_class = DatabaseFeatures
    introspection_class = DatabaseIntrospection
    ops_class = DatabaseOperations

    rollback_exc: Exception | None
    _is_migrating = False  # Django itself has switched foreign keys off
    _is_strict = False  # whether the schema editor runs SQL of its own
    _is_for_update = False  # whether the compiler has seen select_for_update()
    _mode_of_next_block: Mode | None = None  # it replaces transaction_mode once
    _hidden_error: Error | None = None  # why the outermost block will roll back
    _handled: BaseException | None = None  # by an `except` around that block
    _is_manual = False  # since BEGIN, the program has used a cursor outside of any block
    _process = 0  # that has opened the connection
    _version: tuple[int, ...] = ()

    def __init__(self, settings_dict: Any, *args: Any, **options: Any) -> None:
        # Django's error pages and mails show the reprs of these settings.
        for place, name in (
            (settings_dict, "HOST"),
            (settings_dict.get("OPTIONS", {}), "identity"),
        ):
            if isinstance(value := place.get(name), str | bytes) and value:
                place[name] = path_or_text(value)
        super().__init__(settings_dict, *args, **options)
        mode = settings_dict.get("OPTIONS", {}).get("transaction_mode")
        self.transaction_mode: str | None = mode.upper() if mode else None

    def get_connection_params(self) -> dict[str, Any]:
        given = self.settings_dict
        if not given["NAME"]:
            raise ImproperlyConfigured(
                'DATABASES has no NAME: use a namespace, such as "default"'
            )
        params = {"node": given["HOST"] or None, "namespace": given["NAME"], **given["OPTIONS"]}
        params.pop("migration_timeout", None)
        if "read_level" in params:
            dbapi._check_read_level(params["read_level"], ImproperlyConfigured)
        self.init_commands = params.pop("init_command", "").split(";")
        if (mode := params.pop("transaction_mode", None)) is not None:
            if mode.upper() not in self.transaction_modes:
                raise ImproperlyConfigured(
                    f"transaction_mode in DATABASES is {mode!r}: "
                    f"use {', '.join(sorted(self.transaction_modes))} or None"
                )
            self.transaction_mode = mode.upper()
        if key := _identity(given):
            params["identity"] = key
        return dbapi._with_busy_timeout(params)

    @async_unsafe
    def get_new_connection(self, conn_params: dict[str, Any]) -> dbapi.Connection:
        connection = dbapi.connect(**conn_params)
        connection._warns_of_lost_writes = False  # Django closes it to roll back
        with contextlib.ExitStack() as stack:
            stack.callback(connection.close)
            for command in filter(str.strip, self.init_commands):
                connection.execute(command)
            stack.pop_all()
        self._process, self._version = os.getpid(), ()
        self._is_migrating = False
        self._hidden_error = None
        return connection

    def ensure_connection(self) -> None:
        """After fork(), the child opens its own connection, unless a transaction is open."""
        if self.connection is not None and self._process != os.getpid() and self.autocommit:
            self.close()
        super().ensure_connection()

    def prepare_database(self) -> None:
        """`migrate` calls this first. It must see all migrations that are applied."""
        self.ensure_connection()
        self.connection.read_level = "linearizable"

    def is_usable(self) -> bool:
        """A client replaces a lost node by itself, so this needs no request."""
        return not self.connection._is_lost()

    def get_database_version(self) -> tuple[int, ...]:
        """Django asks whenever it compiles certain expressions."""
        if not self._version:
            self.ensure_connection()
            with self.wrap_database_errors:
                read = self.connection._database().fetch_value  # outside the transaction
                level = self.connection.read_level
                version = dbapi._call(lambda: read("SELECT sqlite_version()", level=level))
            self._version = tuple(map(int, version.split(".")))
        return self._version

    def create_cursor(self, name: str | None = None) -> dbapi.Cursor:
        self._is_manual |= not self.in_atomic_block
        return _Cursor(self)

    def is_in_memory_db(self) -> bool:
        return False

    def _set_autocommit(self, autocommit: bool) -> None:
        ends_block = autocommit and not self.autocommit and self.connection.autocommit
        is_interrupted = ends_block and sys.exception() is not self._handled
        if is_interrupted and not self._is_manual and self.connection.in_transaction:
            self.rollback()
        with self.wrap_database_errors:
            self.connection.autocommit = autocommit

    def _mode_of_block(self) -> Mode:
        if self.transaction_mode is not None:
            return "deferred" if self.transaction_mode.upper() == "DEFERRED" else "immediate"
        if self.connection.isolation_level == "READ COMMITTED":
            return "read_committed"
        # Otherwise a page that only reads would wait for each writer.
        is_of_request = self.settings_dict["ATOMIC_REQUESTS"] and _request.is_running
        return "deferred" if is_of_request else "immediate"

    def _conflict(self) -> Exception | None:
        """The conflict that has ended the transaction, if there was one."""
        attempt = self.connection and self.connection._attempt
        return attempt.conflict if attempt else None

    def validate_no_broken_transaction(self) -> None:
        """Django forgets the cause if an inner block could not roll back."""
        if self.needs_rollback:
            self.rollback_exc = self._conflict() or self.rollback_exc
        super().validate_no_broken_transaction()

    def _start_transaction_under_autocommit(self) -> None:
        mode, self._mode_of_next_block = self._mode_of_next_block or self._mode_of_block(), None
        self.rollback_exc = self._hidden_error = None
        self._handled = sys.exception()
        if not self.connection.in_transaction:
            self.connection._prepare(Attempt(mode))
        self.cursor().execute("BEGIN IMMEDIATE" if mode == "immediate" else "BEGIN")
        self._is_manual = False

    def _savepoint_rollback(self, sid: str) -> None:
        try:
            super()._savepoint_rollback(sid)
        except Error as error:
            if self.in_atomic_block and self.commit_on_exit:
                self._hidden_error = error
            raise

    def _commit(self) -> None:
        """After other exceptions than its own, Django keeps the hooks for the next commit."""
        self._hidden_error = None
        try:
            super()._commit()
        except BaseException:
            if not (self.connection._machine.has_committed or self.connection.in_transaction):
                self.run_on_commit.clear()
            raise

    def set_rollback(self, rollback: bool) -> None:
        self._hidden_error = None if rollback else self._hidden_error
        super().set_rollback(rollback)

    def set_autocommit(self, autocommit: bool, *args: Any, **options: Any) -> None:
        """The first and the last step of the outermost block.

        If an inner block could not roll back, Django rolls back everything and raises nothing.
        """
        may_begin = not (autocommit or self._is_in_transaction())
        try:
            super().set_autocommit(autocommit, *args, **options)
        except BaseException:
            if may_begin and self._is_in_transaction():
                self.connection._leave()  # no block ends it, so it would swallow later writes
                self.autocommit = self.connection.autocommit
            raise
        if autocommit:
            error, handled = self._hidden_error, self._handled
            self._hidden_error = self._handled = None
            if error is not None and sys.exception() is handled:
                raise error

    def _rollback(self) -> None:
        self.run_on_commit.clear()  # Django does not if this is interrupted
        if self._is_in_transaction():
            super()._rollback()

    def _is_in_transaction(self) -> bool:
        return self.connection is not None and self.connection.in_transaction

    def _switch_keys(self, is_on: bool) -> None:
        with self.wrap_database_errors:
            self.connection.execute(f"PRAGMA foreign_keys = {int(is_on)}")

    def disable_constraint_checking(self) -> bool:
        """As in SQLite, it has no effect in a transaction."""
        if self.get_autocommit():
            self._switch_keys(False)
            self._is_migrating = True
        return not self.connection._machine.has_foreign_keys

    def enable_constraint_checking(self) -> None:
        if self.connection is not None and not self.in_atomic_block:
            self._is_migrating = False
            self._switch_keys(True)
