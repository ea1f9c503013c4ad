"""Many rows, written and read in several calls: one call has at most 16 MiB."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from functools import cache
from itertools import cycle, islice
from typing import Any

from . import _native
from ._blocking_feeds import Stream
from ._errors import Error, LimitError, Reason
from ._sql import first_words, has_word, outer_tokens
from ._values import Row, Rows

MAX_ROWS = 249_990  # of one call, beside the statements of the session
# The pause between two calls must be much shorter than the one that ends a lease.
_ROWS_OF_A_WRITE = 10_000
_ROWS_OF_FIRST_PAGE = 1 << 16
_ROWS_TO_COMPARE = 100
_OVERLAP_PART = 32  # of a page: more would need more calls, which a transaction limits
_LEAST_COMPARED = 16  # rows, if one comes twice: each can be equal by a chance of 1 in 2
_NUMBER = re.compile(r"^(statement|row) (\d+)")


def is_large_call(error: Exception) -> bool:
    """Whether the statements do not fit into one call. Then none of them has run."""
    return isinstance(error, LimitError) and error.reason == Reason.TRANSACTION_TOO_LARGE


def count_from(error: Exception, start: int) -> None:
    """Makes an error of one part name the row of the whole list."""
    if isinstance(error, Error) and error.statement:
        error.statement += start
    if len(error.args) == 1 and (found := _NUMBER.match(text := str(error))):
        error.args = (f"{found[1]} {int(found[2]) + start}{text[found.end() :]}",)


def write_in_parts(
    write: Callable[[list[Sequence[Any]]], Rows | None], rows: list[Sequence[Any]]
) -> Rows | None:
    """Calls `write` with parts of `rows`, and returns the total.

    Rows that fit into one call are one part, so that a timeout leaves none of them behind.
    """
    result: Rows | None = None
    start, size = 0, len(rows) if len(rows) < MAX_ROWS else _ROWS_OF_A_WRITE
    while start < len(rows):
        part = rows[start : start + size]
        try:
            last = write(part)
        except Exception as error:
            # The client refuses such a call before it sends anything.
            if is_large_call(error) and len(part) > 1:
                size = min(len(part) // 2, _ROWS_OF_A_WRITE)
                continue
            count_from(error, start)
            raise
        if last is not None and result is not None:
            last.rowcount += result.rowcount
        result = last
        start += len(part)
    return result


class WaitingRows:
    """The rows that executemany() has got from its iterator, and has not sent yet."""

    def __init__(self, write: Callable[[list[Sequence[Any]]], Rows | None]) -> None:
        self._write = write
        self._n_sent = 0
        self._failure: Exception | None = None  # the iterator may have caught it
        self.rows: list[Sequence[Any]] = []
        self.total: Rows | None = None

    def send(self) -> None:
        """After an error, it sends nothing more."""
        if self._failure is not None:
            raise self._failure
        part, self.rows = self.rows, []
        try:
            last = self._write(part)
        except Exception as error:
            count_from(error, self._n_sent)
            self._failure = error
            raise
        self._n_sent += len(part)
        if last is not None:
            last.rowcount += 0 if self.total is None else self.total.rowcount
            self.total = last


def is_query(sql: str) -> bool:
    """Whether a statement is a SELECT, in any of its forms."""
    verb = first_words(sql, 1)
    return verb in (("SELECT",), ("WITH",), ("VALUES",)) and not _native.is_write(sql)


def is_large_query(error: Error, sql: str) -> bool:
    """Whether a statement has failed only because its rows do not fit into one answer."""
    return error.reason == Reason.RESULT_TOO_LARGE and is_query(sql)


def read_stream(stream: Stream) -> Rows:
    """Returns all rows of a stream as one result."""
    with stream:
        rows = Rows(stream)
    rows.columns, rows.types = stream.columns, stream.types
    rows.rowcount = rows.lastrowid = rows.log_index = 0
    return rows


def has_pages(sql: str) -> bool:
    """Whether a query may give the same rows each time that it runs in a transaction."""
    return not (has_word(sql, "RANDOM") or has_word(sql, "RANDOMBLOB"))


def _page_maker(sql: str) -> Callable[[int, int], str]:
    """Returns a function that limits a query to `size` rows from `start`.

    The query must not become a subquery, whose REAL column converts the integers of a UNION.
    """
    tokens = [*outer_tokens(sql)]
    sql = sql[: tokens[-1].end()]
    words = [one for one in tokens if not sql.endswith((":", "@", "$"), 0, one.start())]
    last = {one[0].upper(): one.start() for one in words}
    if (at := last.get("VALUES", -1)) > last.get("SELECT", -1):  # it takes no LIMIT
        sql = f"{sql[:at]} SELECT * FROM ({sql[at:]})"
    at = last.get("LIMIT", len(sql))
    query, count, skip = sql[:at], sql[at + len("LIMIT") :] or "-1", "0"
    comma, offset = last.get(",", -1), last.get("OFFSET", -1)
    if comma > at:
        skip, count = sql[at + len("LIMIT") : comma], sql[comma + 1 :]
    elif offset > at:
        count, skip = sql[at + len("LIMIT") : offset], sql[offset + len("OFFSET") :]

    def page(start: int, size: int) -> str:
        # A limit that SQLite knows in advance can change its plan, and so the order.
        left = f"iif(n < 0, {size}, max(min(n - {start}, {size}), 0))"
        limit = f"(SELECT {left} FROM (SELECT ({count}) + 0 AS n))"
        first = f"max(({skip}) + 0, 0) + {start}"
        # The parameters keep their order.
        return f"{query} LIMIT " + (
            f"{first}, {limit}" if comma > at else f"{limit} OFFSET {first}"
        )

    return page


def _steady_columns(rows: Sequence[Row], again: Sequence[Row]) -> list[int]:
    pairs = [*zip(rows, again, strict=False)]
    return [i for i in range(len(rows[0])) if all(a[i] == b[i] for a, b in pairs)]


def _tell_apart(columns: Sequence[int], rows: Sequence[Row]) -> bool:
    return len({tuple(row[i] for i in columns) for row in rows}) == len(rows) > 1


def _continues(
    rows: Sequence[Row], again: Sequence[Row], new: Sequence[Row], head: Callable[[], Rows]
) -> bool:
    """Whether `rows` end with `again`. `head` gives the first rows of another run.

    A column may be random, if the others tell the rows apart: here, or among the first ones.
    """
    end = rows[len(rows) - len(again) :]
    if all(one == other for one, other in zip(end, again, strict=True)):
        return True
    steady = _steady_columns(end, again)
    if _tell_apart(steady, [*rows[-_ROWS_TO_COMPARE:], *new[:_ROWS_TO_COMPARE]]):
        return True
    usual = _steady_columns(rows, head())
    first = [*rows[:_ROWS_TO_COMPARE], *new][:_ROWS_TO_COMPARE]
    return {*usual} <= {*steady} and _tell_apart(usual, first)


def _repeated(rows: Sequence[Row]) -> list[int]:
    """The places of rows that are equal to an earlier one."""
    first: dict[Row, int] = {}
    return [at for at, row in enumerate(rows) if first.setdefault(row, at) != at]


def read_pages(read: Callable[[str], Rows], sql: str, too_large: LimitError) -> Rows:
    """Reads the result of `sql` page by page in a transaction.

    Unlike a stream, pages see the state of the transaction, and its commit checks them. Each
    page runs the query again up to its last row, so pages grow until one is too large.
    A page begins with the last rows of the one before. If they differ, it raises `too_large`.
    A few large rows can overlap by chance. Then a row comes twice, so its place is read again.
    """
    page_of = _page_maker(sql)
    rows = Rows()
    size, growth, n_compared = _ROWS_OF_FIRST_PAGE, 2, 0
    head = cache(lambda: read(page_of(0, min(len(rows), size, _ROWS_TO_COMPARE))))
    while True:
        n_known = min(len(rows), _ROWS_TO_COMPARE, size // 2, size // _OVERLAP_PART + 1)
        try:
            page = read(page_of(len(rows) - n_known, size))
        except LimitError as error:
            if error.reason != Reason.RESULT_TOO_LARGE or size == 1:
                raise
            size, growth = max(size // 4, 2) if size > 2 else 1, 1
            continue
        again, new = page[:n_known], page[n_known:]
        if rows and size == 1:  # two rows do not fit
            again = read(page_of(len(rows) - 1, 1))
        if len(again) < n_known or not _continues(rows, again, new, head):
            raise too_large  # a view has random()
        rows += new
        n_compared += len(again)
        if len(page) < size:
            break
        size *= growth
    if 0 < n_compared < _LEAST_COMPARED:
        for at in islice(cycle(_repeated(rows)), _LEAST_COMPARED - n_compared):
            again = read(page_of(at, 1))
            if not again or not _continues(rows[: at + 1], again, rows[at + 1 :], head):
                raise too_large
    rows.columns, rows.types = page.columns, page.types
    rows.rowcount, rows.lastrowid, rows.log_index = 0, 0, page.log_index
    return rows
