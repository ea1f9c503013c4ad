"""Plain SQL for the other expressions that Django computes in Python for SQLite."""

from __future__ import annotations

import re
import warnings
from typing import Any, cast

from django.core.exceptions import FieldError
from django.db import DatabaseError
from django.db.models import Func, Value, aggregates, functions
from django.db.models.expressions import (
    Col,
    CombinedExpression,
    DurationExpression,
    TemporalSubtraction,
)
from django.db.models.functions.datetime import TimezoneMixin
from django.db.models.sql import Query, compiler

from .operations import MICROSECOND, MICROSECONDS, Sql, fill

_PADDING = "replace(hex(zeroblob({1})), '00', {2})"
# Only for a fill text of one character. It has its text once, as a random db_default needs.
_SIMPLE_LPAD = f"substr({_PADDING} || substr({{0}}, 1, {{1}}), -{{1}})"
# By name and number of arguments.
_FUNCTIONS = {
    ("BITXOR", 2): "(({0} | {1}) - ({0} & {1}))",
    ("COT", 1): "CAST(1 / tan({0}) AS REAL)",
    ("LPAD", 3): (
        f"substr(substr({_PADDING}, 1, max({{1}} - length({{0}}), 0)) || {{0}}, 1, {{1}})"
    ),
    ("RAND", 0): "((random() & 9007199254740991) / 9007199254740992.0)",
    ("REPEAT", 2): "iif({1} IS NULL, NULL, replace(hex(zeroblob({1})), '00', {0}))",
    ("RPAD", 3): f"substr({{0}} || {_PADDING}, 1, {{1}})",
}
_RANDOM = re.compile(r"\brandom(?:blob)?\s*\(", re.IGNORECASE)
_REPEATS = (
    "this expression computes a Random() several times for one row, or once for all rows: "
    "store the random value in a column first"
)
_ANY_VALUE = getattr(aggregates, "AnyValue", ())  # since Django 6.0
_OWN_NODES = (Func, CombinedExpression)  # no others need SQL of ours
# From microseconds since the year 1, which are never negative, to the text of str(datetime).
# {1} is a shorter expression with the same fraction of a second. It can be negative.
_YEAR_1 = 62135596800
_DATE = f"date({{0}} / 1000000 - {_YEAR_1}, 'unixepoch')"
_DATETIME = (
    f"(datetime({{0}} / 1000000 - {_YEAR_1}, 'unixepoch') || "
    "replace(printf('.%06d', ({1} % 1000000 + 1000000) % 1000000), '.000000', ''))"
)
# A REAL of this size has no fraction, so SQLite rounds as timedelta does: a half to even.
_NO_FRACTION = 3 << 51
_ROUNDED = (
    f"CAST(iif({{0}} BETWEEN -{1 << 51} AND {1 << 51}, "
    f"{{0}} + {_NO_FRACTION} - {_NO_FRACTION}, {{0}}) AS INTEGER)"
)
# As in Python, a date moves by whole days.
_WHOLE_DAYS = f"CAST(floor({_ROUNDED} / 86400e6) AS INTEGER) * 86400000000"
_DURATION = "DurationField"
_MOMENTS = {"DateField", "DateTimeField", "TimeField"}
_UNKNOWN = {"", "Field"}  # only the value shows whether it is a moment

_Steps = list[tuple[str, Any]]  # durations, each with + or -


def _declared_kind(node: Any) -> str:
    try:
        return str(node.output_field.get_internal_type())
    except (AttributeError, FieldError):
        return ""


def _sources(node: Any) -> list[Any]:
    """The expressions from which a node takes its value, without conditions and orders."""
    if isinstance(node, Func):
        return list(node.source_expressions)
    return list(getattr(node, "get_source_expressions", list)())


def _kind(node: Any) -> str:
    """The type of a node; "": unknown. Django has none if a part is a scaled duration."""
    if kind := _declared_kind(node):
        return kind
    kinds = [_kind(source) for source in _sources(node)]
    moments = [kind for kind in kinds if kind in _MOMENTS]
    if not isinstance(node, CombinedExpression):
        if moments:
            return moments[0] if set(kinds) <= {moments[0], ""} else ""
        return _DURATION if _DURATION in kinds else ""
    if node.connector not in ("+", "-"):
        return _DURATION if kinds.count(_DURATION) == 1 else ""
    if moments and _DURATION in kinds:
        return moments[0]
    is_duration = _DURATION in kinds and _UNKNOWN.isdisjoint(kinds)
    return _DURATION if is_duration or len(moments) == 2 else ""


def _is_moment(node: Any) -> bool:
    """Django guesses the type of a function from its arguments, also that of unixepoch()."""
    return _kind(node) in _MOMENTS and not isinstance(node, Func)


def _missed_kinds(node: Any, *connectors: str) -> list[str]:
    """The kinds of both sides, if Django lacks one and so takes both for numbers."""
    if type(node) is not CombinedExpression or node.connector not in connectors:
        return []
    sides = node.lhs, node.rhs
    return [] if all(map(_declared_kind, sides)) else [*map(_kind, sides)]


def _adds_duration(node: Any) -> bool:
    """Whether it is a + or - of a duration that needs SQL of ours."""
    if isinstance(node, DurationExpression):
        return node.connector in ("+", "-")
    kinds = _missed_kinds(node, "+", "-")
    if kinds[:1] == [_DURATION] and node.connector == "-":
        return _is_moment(node.rhs)
    return _DURATION in kinds and not (_MOMENTS | _UNKNOWN).isdisjoint(kinds)


def _subtracts_moments(node: Any) -> bool:
    """Django also takes a date and a datetime for numbers, and would subtract their years."""
    if type(node) is not CombinedExpression or node.connector != "-":
        return False
    kinds = _missed_kinds(node, "-")
    is_mixed = {_kind(node.lhs), _kind(node.rhs)} == {"DateField", "DateTimeField"}
    return _MOMENTS.issuperset(kinds) if kinds else is_mixed


def _scales_duration(node: Any) -> bool:
    """Without a type, only a duration that we compute is divided with a fraction."""
    if _DURATION not in _missed_kinds(node, "/"):
        return isinstance(node, DurationExpression)
    return any(
        _subtracts_moments(part) or (_adds_duration(part) and _kind(part) == _DURATION)
        for part in node.flatten()
    )


def _terms(node: Any) -> tuple[Any, _Steps]:
    """Splits a sum into its start and the durations that move it."""
    if not _adds_duration(node):
        return node, []
    start, step = node.lhs, node.rhs
    if node.connector == "+" and _kind(step) != _DURATION:
        start, step = step, start
    elif _kind(step) in _MOMENTS:
        raise DatabaseError("cannot subtract a date or a time from a duration: swap the sides")
    start, steps = _terms(start)
    return start, [*steps, (node.connector, step)]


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
    match name, node.source_expressions:
        case "LPAD", [_, _, Value(value=str(text))] if len(text) == 1:
            return _SIMPLE_LPAD
    return _FUNCTIONS.get((name, len(node.source_expressions)))


class SQLCompiler(compiler.SQLCompiler):
    _computed: dict[int, str] | None = None  # the columns of _once(), by the id() of a node

    def as_sql(self, *args: Any, **options: Any) -> Any:
        """SQLite has no FOR UPDATE, so the cursor learns it from the connection."""
        self.connection._is_for_update |= self.query.select_for_update
        return super().as_sql(*args, **options)

    def execute_sql(self, *args: Any, **options: Any) -> Any:
        self.connection._is_for_update = False  # str(query) also compiles it
        return super().execute_sql(*args, **options)

    def compile(self, node: Any) -> Any:
        if self._computed and id(node) in self._computed:
            return self._computed[id(node)], []
        if not isinstance(node, _OWN_NODES):
            # As in the base class. A query has many columns, so one call less counts.
            return (getattr(node, "as_sqlite", None) or node.as_sql)(self, self.connection)
        if isinstance(node, _ANY_VALUE):
            return node.as_sql(self, self.connection, function="MIN")
        if (plain := self._own(node)) is None:
            return super().compile(node)
        sql, params = self._once(node, plain)
        return sql, params if isinstance(node, TemporalSubtraction) else list(params)

    def _own(self, node: Any) -> Sql | None:
        """The SQL of a node, which can repeat its arguments; None: Django's own is right."""
        if (template := _template(node)) is not None:
            return fill(template, *map(self.compile, node.get_source_expressions()))
        if isinstance(node, TimezoneMixin | TemporalSubtraction):
            return cast(Sql, super().compile(node))
        if _adds_duration(node):
            return self._sum(*_terms(node))
        if _subtracts_moments(node):
            sides = map(self.compile, (node.lhs, node.rhs))
            return cast(Sql, self.connection.ops.subtract_temporals(_kind(node.lhs), *sides))
        return self._scaled(node) if _scales_duration(node) else None

    def _column_of_row(self, node: Any) -> str | None:
        """SQLite runs a subquery for each row only if it uses one. None: it cannot be used."""
        if isinstance(self, compiler.SQLInsertCompiler):
            return "NULL"  # each row has its own SQL
        query = self.query
        if isinstance(self, compiler.SQLAggregateCompiler):
            inner = query.inner_query.clone().get_compiler(connection=self.connection)
            inner.setup_query(with_col_aliases=True)
            return f"subquery.{self.connection.ops.quote_name(inner.select[0][2])}"
        alias = next(iter(query.alias_map), None)
        if not (query.alias_cols and query.alias_refcount.get(alias)):  # as in a db_default
            return None
        meta = query.get_meta().concrete_model._meta
        if meta.managed:
            return str(self.compile(meta.local_concrete_fields[0].get_col(alias))[0])
        # Its table can lack each column that the query does not use.
        used = [*node.flatten(), *query.select]
        if type(self) is SQLCompiler and query.default_cols and not meta.parents:
            used.append(meta.pk.get_col(alias))
        own = (one for one in used if isinstance(one, Col) and one.alias == alias)
        return next((str(self.compile(one)[0]) for one in own), None)

    def _once(self, node: Any, plain: Sql) -> Sql:
        """If the `plain` SQL of a node repeats a random argument, a subquery computes that."""
        n_random = len(_RANDOM.findall(plain[0]))
        if n_random < 2:
            return plain
        start, steps = _terms(node)
        sources = (
            [start, *(step for _, step in steps)] if steps else node.get_source_expressions()
        )
        parts = [*map(self.compile, sources)]
        counts = [len(_RANDOM.findall(sql)) for sql, _ in parts]
        if n_random <= sum(counts):
            return plain
        # In a subquery, an aggregate or a window would see only one row.
        needs_rows = node.contains_aggregate or node.contains_over_clause
        if needs_rows or (row := self._column_of_row(node)) is None:
            warnings.warn(_REPEATS, stacklevel=2)
            return plain
        places = [i for i, count in enumerate(counts) if count]
        columns = ", ".join(f"{{{n}}} AS debros_{i}" for n, i in enumerate(places))
        before, self._computed = self._computed, {id(sources[i]): f"debros_{i}" for i in places}
        try:
            steady = cast(Sql, self._own(node))
        finally:
            self._computed = before
        values = fill(
            f"SELECT {columns}, {{{len(places)}}} AS debros_row",
            *(parts[i] for i in places),
            (row, ()),
        )
        return fill("(SELECT {0} FROM {1})", steady, values)

    def _scaled(self, node: Any) -> Sql:
        super().compile(node)  # it refuses wrong operators and types
        sides = map(self.compile, (node.lhs, node.rhs))
        return fill(f"(1.0 * {{0}} {node.connector} {{1}})", *sides)

    def _sum(self, start: Any, steps: _Steps) -> Sql:
        """A duration is a number of microseconds, and a moment is a text."""
        kind, first = _kind(start), self.compile(start)
        amounts = [(sign, self.compile(step)) for sign, step in steps]

        def add(total: Sql, each: str) -> Sql:
            for sign, amount in amounts:
                total = fill(f"({{0}} {sign} {{1}})", total, fill(each, amount))
            return total

        if kind == _DURATION:
            return add(fill(_ROUNDED, first), _ROUNDED)
        since = fill(f"{MICROSECONDS} + {_YEAR_1}000000", first)
        moment = fill(_DATETIME, add(since, _ROUNDED), add(fill(MICROSECOND, first), _ROUNDED))
        if kind == "DateField":
            moment = fill(_DATE, add(since, _WHOLE_DAYS))
        elif kind == "TimeField":
            moment = fill("substr({0}, 12)", moment)
        elif any(_adds_duration(one) or isinstance(one, Query) for one in start.flatten()):
            # For Django, a date plus a duration has the type of a datetime, but stays a date.
            midnight = fill(f"(strftime('%s', {{0}}) + {_YEAR_1}) * 1000000", first)
            day = fill(_DATE, add(midnight, _WHOLE_DAYS))
            moment = fill("iif(length({0}) = 10, {1}, {2})", first, day, moment)
        if _is_moment(start):
            return moment
        return fill("iif(typeof({0}) = 'text', {1}, {2})", first, moment, add(first, "{0}"))


class SQLInsertCompiler(compiler.SQLInsertCompiler, SQLCompiler):
    pass


class SQLDeleteCompiler(compiler.SQLDeleteCompiler, SQLCompiler):
    pass


class SQLUpdateCompiler(compiler.SQLUpdateCompiler, SQLCompiler):
    pass


class SQLAggregateCompiler(compiler.SQLAggregateCompiler, SQLCompiler):
    pass
