"""Schemas without ATTACH: the table `item` of the schema `shop` is stored as "shop.item".

The names change in the finished statement. So text(), schema_translate_map and the statements
that Alembic writes itself need no code of their own.
"""

from __future__ import annotations

import functools
import re
from collections.abc import Callable
from typing import Any

from sqlalchemy.dialects.sqlite.base import SQLiteCompiler, SQLiteDDLCompiler, SQLiteDialect
from sqlalchemy.sql.compiler import DDLCompiler

from ._sql import first_words, in_backticks, is_library_table
from ._text_cache import TextCache

_NAME = r"""(?:"[^"]*")+|(?:`[^`]*`)+|\[[^]]*]|[\w$]+"""
# A text or a comment; or a name with up to three parts.
_PATH = re.compile(
    rf"'[^']*'|--[^\n]*|/\*.*?(?:\*/|\Z)|({_NAME})(?:\s*\.\s*({_NAME})(\s*\.\s*(?:{_NAME}))?)?",
    re.S,
)


def _unquote(name: str) -> str:
    if name[0] in '"`':
        return name[1:-1].replace(name[0] * 2, name[0])
    return name[1:-1] if name[0] == "[" else name


def _quote(schema: str, name: str, sign: str) -> str:
    return sign + f"{schema}.{_unquote(name)}".replace(sign, sign * 2) + sign


def with_stored_names(sql: str, schemas: tuple[str, ...]) -> str:
    """Replaces each schema.name of a statement by one quoted name."""
    known = {schema.lower(): schema for schema in schemas}
    verb, *kinds = first_words(sql, 3) or ("",)
    # As in SQLite, the table after these words is in the schema of the statement's object.
    lead = ["RENAME", "TO"] if verb == "ALTER" else []
    if verb == "CREATE" and {"INDEX", "TRIGGER"} & {*kinds}:
        lead = ["ON"]
    before = [""]
    home = None

    def replace(path: re.Match[str]) -> str:
        nonlocal home, lead
        first, second, column = path.groups("")
        if not first:
            return path[0]
        is_parent = before[-1] == "REFERENCES"
        is_led = bool(lead) and before[-len(lead) :] == lead
        before[:] = before[-1], path[0].upper()
        lead = [] if is_led else lead
        if not second:
            return _quote(home, first, "`") if home and is_led else first
        prefix = _unquote(first).lower()
        if prefix not in known:
            return second if is_parent and prefix == "main" else path[0]
        home = home or known[prefix]
        # SQLite takes an unknown "column" for a text, but reflection needs this sign here.
        return _quote(known[prefix], second, '"' if is_parent else "`") + column

    return _PATH.sub(replace, sql)


class Compiler(SQLiteCompiler):
    for_update = False
    """Whether the statement, or a part of it, has with_for_update(). Its text does not say."""

    def for_update_clause(self, select: Any, **options: Any) -> str:
        self.for_update = True
        return ""

    def visit_column(self, column: Any, *args: Any, **options: Any) -> str:
        """SQLite would take an unknown "column" for a text, unless its table is named."""
        name = super().visit_column(column, *args, **options)
        is_own = not column.is_literal and re.fullmatch('(?:"[^"]*")+', name)
        return in_backticks(name) if is_own else name


class _SchemaCompiler(Compiler):
    def visit_table(self, *args: Any, **options: Any) -> Any:
        """Keeps the schema in the subquery of an upsert too."""
        base: Any = super()
        return base.visit_table(*args, **{**options, "use_schema": True})


class _DDLCompiler(SQLiteDDLCompiler):
    """A foreign key names the schema of its parent, which can be another one."""

    visit_foreign_key_constraint = DDLCompiler.visit_foreign_key_constraint
    define_constraint_remote_table = DDLCompiler.define_constraint_remote_table


def _by_stored_name(method: Callable[..., Any]) -> Any:
    """Adapts a method that reflects one table or view."""

    def reflect(
        self: SchemaDialect,
        connection: Any,
        table_name: str,
        schema: Any = None,
        **options: Any,
    ) -> Any:
        if schema in self.schemas:
            table_name, schema = f"{schema}.{table_name}", None
        return method(self, connection, table_name, schema, **options)

    return reflect


def _of_schema(method: Callable[..., Any]) -> Any:
    """Adapts a method that lists names. Alembic would try to drop the library's tables."""

    def names(self: SchemaDialect, connection: Any, schema: Any = None, **options: Any) -> Any:
        wanted = schema if schema in self.schemas else None
        stored = method(self, connection, None if wanted else schema, **options)
        pairs = (self._split(name) for name in stored if not is_library_table(name))
        return [name for its_schema, name in pairs if its_schema == wanted]

    return names


class SchemaDialect(SQLiteDialect):
    """The dialect of SQLite with the schemas that the URL declares."""

    schemas: tuple[str, ...] = ()
    statement_compiler: type[Compiler] = Compiler

    get_table_names = _of_schema(SQLiteDialect.get_table_names)
    get_view_names = _of_schema(SQLiteDialect.get_view_names)
    get_check_constraints = _by_stored_name(SQLiteDialect.get_check_constraints)
    get_columns = _by_stored_name(SQLiteDialect.get_columns)
    get_pk_constraint = _by_stored_name(SQLiteDialect.get_pk_constraint)
    get_table_options = _by_stored_name(SQLiteDialect.get_table_options)
    get_unique_constraints = _by_stored_name(SQLiteDialect.get_unique_constraints)
    get_view_definition = _by_stored_name(SQLiteDialect.get_view_definition)
    has_table = _by_stored_name(SQLiteDialect.has_table)
    _stored_foreign_keys = _by_stored_name(SQLiteDialect.get_foreign_keys)
    _stored_indexes = _by_stored_name(SQLiteDialect.get_indexes)

    def _declare(self, schemas: tuple[str, ...]) -> None:
        self.schemas = schemas
        if schemas:
            self._texts = TextCache(functools.partial(with_stored_names, schemas=schemas))
            self.statement_compiler = _SchemaCompiler
            self.ddl_compiler = _DDLCompiler

    def _stored(self, sql: str) -> str:
        return self._texts[sql] if self.schemas else sql

    def _split(self, stored: str) -> tuple[str | None, str]:
        schema, dot, name = stored.partition(".")
        return (schema, name) if dot and schema in self.schemas else (None, stored)

    def get_schema_names(self, connection: Any, **options: Any) -> list[str]:
        return ["main", *self.schemas]

    def get_indexes(self, *args: Any, **options: Any) -> Any:
        indexes = self._stored_indexes(*args, **options)
        return [{**index, "name": self._split(index["name"])[1]} for index in indexes]

    def get_foreign_keys(self, *args: Any, **options: Any) -> Any:
        keys = [dict(key) for key in self._stored_foreign_keys(*args, **options)]
        for key in keys:
            schema, key["referred_table"] = self._split(key["referred_table"])
            key["referred_schema"] = schema or key["referred_schema"]
        return keys
