"""Plain SQL for the other expressions that Django computes in Python for SQLite."""

from __future__ import annotations

from typing import Any

from django.core.exceptions import FieldError
from django.db.models import functions
from django.db.models.expressions import CombinedExpression, DurationExpression
from django.db.models.sql import compiler

from .operations import MICROSECONDS, Sql, fill

_PADDING = "substr(replace(hex(zeroblob({1})), '00', {2}), 1, max({1} - length({0}), 0))"
_FUNCTIONS = {
    functions.Cot: "CAST(1 / tan({0}) AS REAL)",
    functions.LPad: f"substr({_PADDING} || {{0}}, 1, {{1}})",
    functions.Random: "((random() & 9007199254740991) / 9007199254740992.0)",
    functions.Repeat: "iif({1} IS NULL, NULL, replace(hex(zeroblob({1})), '00', {0}))",
    functions.RPad: f"substr({{0}} || {_PADDING}, 1, {{1}})",
}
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


class SQLCompiler(compiler.SQLCompiler):
    def compile(self, node: Any) -> Any:
        template = _FUNCTIONS.get(type(node))
        if isinstance(node, CombinedExpression) and node.connector == node.BITXOR:
            template = "(({0} | {1}) - ({0} & {1}))"
        if template is not None:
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
