"""Schemas without ATTACH: the table `item` of the schema `shop` is stored as "shop.item".

The names change in the finished statement. So text(), schema_translate_map and the statements
that Alembic writes itself need no code of their own.
"""

from __future__ import annotations

import functools
import re
from collections import ChainMap
from collections.abc import Callable
from dataclasses import dataclass, field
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
_TOKEN = re.compile(rf"{_PATH.pattern}|\S", re.S)
_CLAUSES = {"FROM", "GROUP", "HAVING", "LIMIT", "ORDER", "SELECT", "SET", "VALUES", "WHERE"}
_CLAUSES |= {"EXCEPT", "INTERSECT", "UNION", "WINDOW", "WITH"}
_NO_ALIAS = _CLAUSES | {"CROSS", "FULL", "INNER", "JOIN", "LEFT", "NATURAL", "RIGHT"}
_NO_ALIAS |= {"INDEXED", "NOT", "ON", "USING", ",", ")", ";", ""}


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


@dataclass
class _Level:
    """A statement, or a part of it in parentheses."""

    clause: str = ""
    of_with: ChainMap[str, bool] = field(default_factory=ChainMap)
    names: ChainMap[str, bool] = field(default_factory=ChainMap)
    """Those that can stand before a column. True: the table that a statement writes."""


def _bare_tables(tokens: list[re.Match[str]]) -> list[tuple[re.Match[str], bool]]:
    """The tokens that begin with a table without a schema. True: it needs an alias."""
    levels, words = [_Level()], [""] * 3
    tables, columns = [], []
    for i, token in enumerate(tokens):
        level, word, before = levels[-1], token[0].upper(), words[-1]
        name = _unquote(token[2] or token[1]).lower() if token[1] else ""
        is_source = level.clause == "FROM" and before in ("FROM", "JOIN", ",", "(")
        is_target = before in ("INTO", "UPDATE") and word not in ("OF", "ON", "OR")
        is_target |= words[-3:-1] == ["UPDATE", "OR"] or words[-2:] == ["DELETE", "FROM"]
        after = next((one[0] for one in tokens[i + 1 : i + 3] if one[0].upper() != "AS"), "")
        alias = "" if after.upper() in _NO_ALIAS else _unquote(after).lower()
        words.append("" if (before, word) == ("DISTINCT", "FROM") else word)
        if word == ";":
            levels = [_Level()]
        elif word == "(":
            clause = "FROM" if is_source else ""
            levels.append(_Level(clause, level.of_with.new_child(), level.names))
        elif word == ")" and len(levels) > 1:
            levels.pop()
            if levels[-1].clause == "FROM":
                levels[-1].names[alias] = False
        elif words[-1] in _CLAUSES:
            level.clause = word
            level.names = level.names.new_child() if word == "SELECT" else level.names
        elif level.clause == "WITH" and before in ("WITH", "RECURSIVE", ","):
            level.of_with[name] = True
        elif is_target or is_source or before == "IN":
            if before != "IN":
                level.names[name if is_target else alias or name] = is_target and not token[2]
            if name and not token[2]:
                tables.append((token, not (is_target or alias or before == "IN"), name, level))
        elif token[2] and not token[3]:
            columns.append((token, level.names))
    return [(one, needs) for one, needs, name, level in tables if name not in level.of_with] + [
        (one, False) for one, names in columns if names.get(_unquote(one[1]).lower())
    ]


def with_own_tables(sql: str, schemas: tuple[str, ...], exists: Callable[[str], bool]) -> str:
    """Gives a view or a trigger of a schema the tables that only this schema has."""
    tokens = [one for one in _TOKEN.finditer(sql) if not one[0].startswith(("--", "/*"))]
    at = 5 if [one[0].upper() for one in tokens[2:5]] == ["IF", "NOT", "EXISTS"] else 2
    home = tokens[at][1] if at < len(tokens) and tokens[at][2] else None
    if home is None or _unquote(home).lower() not in map(str.lower, schemas):
        return sql
    # Without an alias, SQLite finds no column of a nested FROM by a name that has a dot.
    texts = {
        one.start(): f" {home}.{one[0]}" + (f" AS {one[0]}" if needs_alias else "")
        for one, needs_alias in _bare_tables(tokens[at + 1 :])
        if not exists(name := _unquote(one[1])) and exists(f"{_unquote(home)}.{name}")
    }
    return _TOKEN.sub(lambda one: texts.get(one.start(), one[0]), sql)


def _exists(connection: Any, name: str) -> bool:
    sql = "SELECT 1 FROM sqlite_schema WHERE name = ? COLLATE NOCASE AND type IN (?, ?)"
    return connection.execute(sql, (name, "table", "view")).fetchone() is not None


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

    def _stored(self, sql: str, cursor: Any, context: Any) -> str:
        if not self.schemas:
            return sql
        if first_words(sql, 2) in (("CREATE", "TRIGGER"), ("CREATE", "VIEW")):
            source = getattr(getattr(context, "compiled", None), "statement", None)
            # In CreateView, each Table says whether it has a schema.
            if getattr(source, "__visit_name__", "") != "create_view":
                exists = functools.cache(functools.partial(_exists, cursor.connection))
                sql = with_own_tables(sql, self.schemas, exists)
        return self._texts[sql]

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
