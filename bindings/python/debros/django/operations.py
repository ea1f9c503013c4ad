"""Dates and times in plain SQL. Django's own functions are Python, which a node cannot call."""

from __future__ import annotations

import bisect
import contextlib
import functools
import itertools
import re
import sqlite3
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from typing import Any
from zoneinfo import ZoneInfo

from django.db import NotSupportedError, OperationalError
from django.db.backends.sqlite3 import operations as sqlite
from django.db.backends.utils import split_tzname_delta

from .._sql import adapt

Sql = tuple[str, Sequence[Any]]

_YEAR_1900, _YEAR_2100, _STEP = -2208988800, 4102444800, 3 * 86400
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_WINDOW = re.compile(r"\)\s*OVER\b", re.IGNORECASE)
_WHOLE = "substr({0}, 1, instr({0} || '.', '.') - 1)"  # SQLite would round the fraction
_FRACTION = "substr({0}, instr({0} || '.', '.'))"
MICROSECOND = f"substr({_FRACTION} || '000000', 2, 6)"
MICROSECONDS = f"(strftime('%s', {_WHOLE}) * 1000000 + {MICROSECOND})"
_THURSDAY = "{0}, '-3 days', 'weekday 4'"  # it decides the ISO week and year
_EXTRACT = {
    "year": "strftime('%Y', {0})",
    "iso_year": f"strftime('%Y', {_THURSDAY})",
    "quarter": "(strftime('%m', {0}) + 2) / 3",
    "month": "strftime('%m', {0})",
    "week": f"(strftime('%j', {_THURSDAY}) + 6) / 7",
    "week_day": "strftime('%w', {0}) + 1",
    "iso_week_day": "(strftime('%w', {0}) + 6) % 7 + 1",
    "day": "strftime('%d', {0})",
    "hour": "strftime('%H', {0})",
    "minute": "strftime('%M', {0})",
    "second": "strftime('%S', {0})",
}
# The arguments of date(), time() and datetime().
_TRUNCATE = {
    "year": "{0}, 'start of year'",
    "quarter": "{0}, 'start of month', ((1 - strftime('%m', {0})) % 3) || ' months'",
    "month": "{0}, 'start of month'",
    "week": "{0}, 'start of day', '-6 days', 'weekday 1'",
    "day": "{0}, 'start of day'",
    "hour": "strftime('%Y-%m-%d %H:00', {0})",
    "minute": "strftime('%Y-%m-%d %H:%M', {0})",
    "second": "{0}",
}


def fill(template: str, *parts: Sql) -> Sql:
    """Puts an expression in each of {0}, {1} and so on, each time with its parameters."""
    places = re.findall(r"\{(\d+)}", template)
    sql = template.replace("%", "%%").format(*(f"({sql})" for sql, _ in parts))
    return sql, tuple(value for place in places for value in parts[int(place)][1])


@functools.lru_cache(maxsize=64)
def _rules(name: str) -> tuple[list[int], list[int]]:
    """The Unix times at which a time zone changes, and the seconds that it is ahead of UTC."""
    name, sign, fixed = split_tzname_delta(name)
    if fixed:
        hours, minutes = map(int, fixed.split(":"))
        return [], [int(f"{sign}{hours * 3600 + minutes * 60}")]
    zone = ZoneInfo(name)

    def offset(at: int) -> int:
        # On Windows, fromtimestamp() refuses times before 1970.
        delta = (_EPOCH + timedelta(0, at)).astimezone(zone).utcoffset()
        return int(delta.total_seconds()) if delta else 0

    def change(at: int) -> int:
        return at + bisect.bisect(
            range(_STEP), False, key=lambda n: offset(at + n) != offset(at)
        )

    steps = range(_YEAR_1900, _YEAR_2100, _STEP)
    changes = [change(at) for at in steps if offset(at) != offset(at + _STEP)]
    return changes, [*map(offset, [_YEAR_1900, *changes])]


@functools.lru_cache(maxsize=64)
def _local_by_search(name: str) -> str:
    """The Unix time {0} as a local time. It is a binary search in a subquery."""
    changes, offsets = _rules(name)

    def search(first: int, end: int) -> str:
        half = (first + end) // 2
        if half == first:
            return str(offsets[first])
        return f"iif(t<{changes[half - 1]},{search(first, half)},{search(half, end)})"

    offset = search(0, len(offsets))
    return f"(SELECT datetime(t + {offset}, 'unixepoch') FROM (SELECT {{0}} AS t))"


@functools.lru_cache(maxsize=64)
def _local_by_table(name: str) -> str:
    """The same without a subquery, but slower. A text has a letter for the offset at the start
    of each period. A period has at most one change, after which the next letter counts."""
    changes, offsets = _rules(name)
    if not changes:
        return f"datetime({{0}} + {offsets[0]}, 'unixepoch')"
    gaps = (end - start for start, end in itertools.pairwise(changes))
    period = max(min(gaps, default=_YEAR_2100), _STEP)
    letters = {offset: chr(ord("a") + n) for n, offset in enumerate(sorted({*offsets}))}
    starts = range(_YEAR_1900, changes[-1] + period + 1, period)
    table = "".join(letters[offsets[bisect.bisect_left(changes, at)]] for at in starts)
    places = (divmod(at - _YEAR_1900, period) for at in changes)
    rests = " ".join(f"WHEN {n} THEN {period - passed}" for n, passed in places)
    since = f"{{0}} + {-_YEAR_1900}"
    place = f"({since} + CASE ({since}) / {period} {rests} ELSE 0 END) / {period}"
    letter = f"substr('{table}', min(max({place} + 1, 1), {len(table)}), 1)"
    cases = " ".join(f"WHEN '{one}' THEN {offset}" for offset, one in letters.items())
    return f"datetime({{0}} + CASE {letter} {cases} END, 'unixepoch')"


def _template(templates: dict[str, str], kind: str) -> str:
    if kind.lower() not in templates:
        raise OperationalError(
            f"the lookup type {kind!r} is unknown: use {', '.join(templates)}"
        )
    return templates[kind.lower()]


class DatabaseOperations(sqlite.DatabaseOperations):
    compiler_module = "debros.django.compiler"
    quoted_names: set[str] | None = None  # a schema editor collects them

    def quote_name(self, name: str) -> str:
        quoted = name if name[:1] == '"' == name[-1:] else f'"{name}"'
        if self.quoted_names is not None:
            self.quoted_names.add(quoted)
        return quoted

    def _local(self, sql: str, params: Any, tzname: str | None) -> Sql:
        """Converts a stored time to a time zone, in whole seconds."""
        whole = fill(_WHOLE, (sql, params))
        wanted, stored = self._convert_tznames_to_sql(tzname)
        if wanted == stored:
            return whole
        if stored != "UTC":
            raise NotSupportedError(
                f"times in {stored} cannot be converted: remove TIME_ZONE from DATABASES"
            )
        # In a subquery, a window function would see only one row.
        template = _local_by_table if _WINDOW.search(sql) else _local_by_search
        return fill(template(wanted), fill("strftime('%s', {0}) + 0", whole))

    def _extract(self, kind: str, sql: str, params: Any, tzname: str | None = None) -> Sql:
        template = f"CAST({_template(_EXTRACT, kind)} AS INTEGER)"
        return fill(template, self._local(sql, params, tzname))

    def _truncate(self, to: str, kind: str, sql: str, params: Any, tzname: Any = None) -> Sql:
        return fill(f"{to}({_template(_TRUNCATE, kind)})", self._local(sql, params, tzname))

    date_extract_sql = datetime_extract_sql = time_extract_sql = _extract
    date_trunc_sql = functools.partialmethod(_truncate, "date")
    datetime_trunc_sql = functools.partialmethod(_truncate, "datetime")
    time_trunc_sql = functools.partialmethod(_truncate, "time")
    datetime_cast_date_sql = functools.partialmethod(_truncate, "date", "day")

    def datetime_cast_time_sql(self, sql: str, params: Any, tzname: str | None) -> Sql:
        local = self._local(sql, params, tzname)
        return fill(f"(time({{1}}) || {_FRACTION})", (sql, params), local)

    def subtract_temporals(self, internal_type: str, lhs: Sql, rhs: Sql) -> Sql:
        return fill("({0} - {1})", fill(MICROSECONDS, lhs), fill(MICROSECONDS, rhs))

    def _quote_params_for_last_executed_query(self, params: Sequence[Any]) -> tuple[str, ...]:
        """Quotes for the log of DEBUG, without a request to the cluster."""
        plain = int | float | str | bytes | None
        values = (value if isinstance(value, plain) else adapt(value) for value in params)
        with contextlib.closing(sqlite3.connect(":memory:")) as local:
            return tuple(
                local.execute("SELECT quote(?)", [one]).fetchone()[0] for one in values
            )

    def _references_graph(self, table_name: str) -> list[str]:
        """Lists a table and all that refer to it."""
        with self.connection.cursor() as cursor:
            cursor.execute(
                "WITH keys AS MATERIALIZED (SELECT s.name AS child, k.[table] AS parent "
                "FROM sqlite_schema s, temp.pragma_foreign_key_list(s.name) k "
                "WHERE s.type = 'table'), "
                "found(name) AS (SELECT %s UNION SELECT child FROM keys, found "
                "WHERE parent = name COLLATE NOCASE) SELECT name FROM found",
                [table_name],
            )
            return [name for (name,) in cursor]
