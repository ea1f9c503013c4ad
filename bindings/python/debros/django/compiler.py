"""Plain SQL for the other expressions that Django computes in Python for SQLite."""

from __future__ import annotations

from typing import Any

from django.core.exceptions import FieldError
from django.db.models import Func, aggregates, functions
from django.db.models.expressions import CombinedExpression, DurationExpression
from django.db.models.sql import compiler

from .operations import MICROSECONDS, Sql, fill

_PADDING = "substr(replace(hex(zeroblob({1})), '00', {2}), 1, max({1} - length({0}), 0))"
# By name and number of arguments.
_FUNCTIONS = {
    ("BITXOR", 2): "(({0} | {1}) - ({0} & {1}))",
    ("COT", 1): "CAST(1 / tan({0}) AS REAL)",
    ("LPAD", 3): f"substr({_PADDING} || {{0}}, 1, {{1}})",
    ("RAND", 0): "((random() & 9007199254740991) / 9007199254740992.0)",
    ("REPEAT", 2): "iif({1} IS NULL, NULL, replace(hex(zeroblob({1})), '00', {0}))",
    ("RPAD", 3): f"substr({{0}} || {_PADDING}, 1, {{1}})",
}
_ANY_VALUE = getattr(aggregates, "AnyValue", ())  # since Django 6.0
_OWN_NODES = (Func, CombinedExpression)  # no others need SQL of ours
# From microseconds since the year 1, which are never negative, to the text of str(datetime).
_YEAR_1 = 62135596800
_DATE = f"date({{0}} / 1000000 - {_YEAR_1}, 'unixepoch')"
_DATETIME = (
    f"(datetime({{0}} / 1000000 - {_YEAR_1}, 'unixepoch') || "
    "replace(printf('.%06d', {0} % 1000000), '.000000', ''))"
)


def _kind(node: Any) -> str:
    try:
        return str(node.output_field.get_internal_type())
    except FieldError:
        return ""


def _template(node: Any) -> str | None:
    if isinstance(node, CombinedExpression) and node.connector == node.BITXOR:
        return _FUNCTIONS["BITXOR", 2]
    if isinstance(node, functions.Random):
        return _FUNCTIONS["RAND", 0]
    if not isinstance(node, Func) or type(node).as_sqlite is not Func.as_sqlite:
        return None
    if node.extra.get("template", node.template) != Func.template:
        return None
    name = str(node.extra.get("function", node.function)).upper()
    return _FUNCTIONS.get((name, len(node.source_expressions)))


class SQLCompiler(compiler.SQLCompiler):
    def as_sql(self, *args: Any, **options: Any) -> Any:
        """SQLite has no FOR UPDATE, so the cursor learns it from the connection."""
        self.connection._is_for_update |= self.query.select_for_update
        return super().as_sql(*args, **options)

    def execute_sql(self, *args: Any, **options: Any) -> Any:
        self.connection._is_for_update = False  # str(query) also compiles it
        return super().execute_sql(*args, **options)

    def compile(self, node: Any) -> Any:
        if not isinstance(node, _OWN_NODES):
            # As in the base class. A query has many columns, so one call less counts.
            return (getattr(node, "as_sqlite", None) or node.as_sql)(self, self.connection)
        if isinstance(node, _ANY_VALUE):
            return node.as_sql(self, self.connection, function="MIN")
        if (template := _template(node)) is not None:
            sql, params = fill(template, *map(self.compile, node.get_source_expressions()))
        elif isinstance(node, DurationExpression):
            sql, params = self._with_duration(node)
        else:
            return super().compile(node)
        return sql, list(params)

    def _with_duration(self, node: Any) -> Sql:
        """One side is a duration in microseconds. The other one is a moment or a number."""
        if node.connector not in ("+", "-"):
            super().compile(node)  # it refuses wrong operators and types
            sides = map(self.compile, (node.lhs, node.rhs))
            return fill(f"(1.0 * {{0}} {node.connector} {{1}})", *sides)
        moment, is_date = self._moment(node)
        if _kind(node) == "TimeField":
            return fill(f"substr({_DATETIME}, 12)", moment)
        return fill(_DATE if is_date else _DATETIME, moment)

    def _moment(self, node: Any) -> tuple[Sql, bool]:
        """Returns microseconds since the year 1, and whether the moment is a date."""
        if not isinstance(node, DurationExpression) or node.connector not in ("+", "-"):
            since = fill(f"{MICROSECONDS} + {_YEAR_1}000000", self.compile(node))
            return since, _kind(node) == "DateField"
        start, duration = node.lhs, node.rhs
        if _kind(start) == "DurationField":
            start, duration = duration, start
        moment, is_date = self._moment(start)
        # As in Python, a date moves by whole days.
        step = "floor({1} / 86400e6) * 86400e6" if is_date else "{1}"
        template = f"{{0}} {node.connector} CAST({step} AS INTEGER)"
        return fill(template, moment, self.compile(duration)), is_date


class SQLInsertCompiler(compiler.SQLInsertCompiler, SQLCompiler):
    pass


class SQLDeleteCompiler(compiler.SQLDeleteCompiler, SQLCompiler):
    pass


class SQLUpdateCompiler(compiler.SQLUpdateCompiler, SQLCompiler):
    pass


class SQLAggregateCompiler(compiler.SQLAggregateCompiler, SQLCompiler):
    pass
