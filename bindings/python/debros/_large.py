"""Many rows, written and read in several calls: one call has at most 16 MiB."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import Any

from . import _native
from ._blocking import Namespace
from ._blocking_feeds import Stream
from ._errors import Error, LimitError, Reason
from ._sql import first_words, has_word
from ._values import Rows

_MAX_STATEMENTS = 250_000  # of one call
# The pause between two calls must be much shorter than the second that ends a lease.
_ROWS_OF_A_WRITE = 10_000
_ROWS_OF_FIRST_PAGE = 1 << 16
_NUMBER = re.compile(r"^(statement|row) (\d+)")


def _total(results: list[Rows]) -> Rows | None:
    """The last result, with the `rowcount` of all."""
    if not results:
        return None
    results[-1].rowcount = sum(one.rowcount for one in results)
    return results[-1]


def _is_large_call(error: Exception) -> bool:
    return isinstance(error, LimitError) and error.reason == Reason.TRANSACTION_TOO_LARGE


def _count_from(error: Exception, start: int) -> None:
    """Makes an error of one part name the row of the whole list."""
    if isinstance(error, Error) and error.statement:
        error.statement += start
    if len(error.args) == 1 and (found := _NUMBER.match(text := str(error))):
        error.args = (f"{found[1]} {int(found[2]) + start}{text[found.end() :]}",)


def write_in_parts(
    write: Callable[[list[Sequence[Any]]], list[Rows]], rows: list[Sequence[Any]]
) -> Rows | None:
    """Calls `write` with parts of `rows`, and returns the total.

    Rows that fit into one call are one part, so that a timeout leaves none of them behind.
    """
    result = None
    start, size = 0, len(rows) if len(rows) < _MAX_STATEMENTS else _ROWS_OF_A_WRITE
    while start < len(rows):
        part = rows[start : start + size]
        try:
            results = write(part)
        except Exception as error:
            # The client refuses such a call before it sends anything.
            if _is_large_call(error) and len(part) > 1:
                size = min(len(part) // 2, _ROWS_OF_A_WRITE)
                continue
            _count_from(error, start)
            raise
        result = _total(results if result is None else [result, *results])
        start += len(part)
    return result


def write_all(
    database: Namespace, sql: str, rows: list[Sequence[Any]], timeout: float
) -> Rows | None:
    """Runs `sql` for each of `rows` as one transaction, in one call if that is possible."""
    if len(rows) <= _MAX_STATEMENTS:
        try:
            return _total(database.executemany(sql, rows, timeout=timeout))
        except LimitError as error:
            if not _is_large_call(error):
                raise
    with database.begin(mode="immediate") as tx:
        result = write_in_parts(lambda part: tx._execute_part(sql, part, timeout), rows)
        tx.commit(timeout=timeout)
    return result


def is_query(sql: str) -> bool:
    """Whether a statement is a SELECT, in any of its forms."""
    verb = first_words(sql, 1)
    return verb in (("SELECT",), ("WITH",), ("VALUES",)) and not _native.is_write(sql)


def is_large_query(error: LimitError, sql: str) -> bool:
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
    """Whether a query gives the same rows each time that it runs in a transaction."""
    return not (has_word(sql, "RANDOM") or has_word(sql, "RANDOMBLOB"))


def _own_names(columns: tuple[str, ...]) -> tuple[str, ...]:
    """A subquery renames its second column `id` to `id:1`."""
    known = {name.lower() for name in columns}
    parts = [name.rpartition(":") for name in columns]
    return tuple(
        stem if number.isdigit() and stem.lower() in known else name
        for name, (stem, _, number) in zip(columns, parts, strict=True)
    )


def read_pages(read: Callable[[str], Rows], sql: str) -> Rows:
    """Reads the result of `sql` page by page in a transaction.

    Unlike a stream, pages see the state of the transaction, and its commit checks them. Each
    page runs the query again up to its last row, so pages grow until one is too large.
    """
    query = sql.rstrip("; \t\r\n")
    rows = Rows()
    size, growth = _ROWS_OF_FIRST_PAGE, 2
    while True:
        try:
            # A limit that SQLite knows in advance can change its plan, and so the order.
            page = read(f"SELECT * FROM ({query}\n) LIMIT (SELECT {size}) OFFSET {len(rows)}")
        except LimitError as error:
            if error.reason != Reason.RESULT_TOO_LARGE or size == 1:
                raise
            size, growth = max(size // 4, 1), 1
            continue
        rows += page
        if len(page) < size:
            rows.columns, rows.types = _own_names(page.columns), page.types
            rows.rowcount, rows.lastrowid, rows.log_index = 0, 0, page.log_index
            return rows
        size *= growth
