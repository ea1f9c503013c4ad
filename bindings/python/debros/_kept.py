"""Copies arguments that are sent later: the program may change its own objects meanwhile.

A wrong argument stays as it is. The compiled part refuses it, and says where it is.
"""

from __future__ import annotations

import warnings
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, TypeVar

from ._sql import PLAIN, Params, _Named, adapt, in_order

T = TypeVar("T")
Hook = Callable[[Sequence[Any]], Sequence[Any]]

_are_plain = PLAIN.issuperset
_UNSENT = "writes of a transaction() were never sent: make them inside its `with` block"


class Unsent(list[T]):
    """The writes of a transaction() until the end of its block."""

    def take(self) -> list[T]:
        """Returns them, and forgets them."""
        writes = self.copy()
        self.clear()
        return writes

    def __del__(self) -> None:
        if self:
            warnings.warn(_UNSENT, stacklevel=2)


def kept_data(data: T) -> T | bytes:
    """Copies a key, a value or a payload."""
    if isinstance(data, (str, bytes)):
        return data
    try:
        view = memoryview(data)  # type: ignore[arg-type]
    except (TypeError, ValueError):
        return data
    has_bytes = view.ndim > 0 and view.format != "O"  # "O": addresses
    return view.tobytes() if has_bytes and view.c_contiguous else data


def kept_message(message: tuple[str, T]) -> tuple[str, T | bytes, None]:
    """A dict would give its two keys, and a text its two letters."""
    if type(message) is not tuple and isinstance(message, (str, Mapping, set, frozenset)):
        raise TypeError(f"a message is a {type(message).__name__}: write (topic, payload)")
    topic, payload = message
    return topic, kept_data(payload), None


def _kept_value(value: Any) -> Any:
    if value is None or isinstance(value, (str, int, float, bytes)):
        return value
    try:
        return kept_data(value) if isinstance(value, bytearray) else _kept_value(adapt(value))
    except Exception:
        return value


def kept_row(sql: str, params: Params, row: int = 0, hook: Hook | None = None) -> Sequence[Any]:
    """Like in_order(), but a copy. `hook` can first convert the values of the program."""
    if type(params) in (tuple, list) and _are_plain(map(type, params)):
        return tuple(params)
    values = in_order(sql, params, row)
    if isinstance(values, (str, bytes)):
        return values
    if values is not params and _are_plain(map(type, values)):
        return values
    if hook is not None:
        values = hook(values)
    try:
        each = iter(values)
    except TypeError:
        return values
    copy = [value if type(value) in PLAIN else _kept_value(value) for value in each]
    if not isinstance(values, _Named):
        return tuple(copy)
    named = _Named(copy)
    named.names = values.names
    return named


def kept_rows(
    sql: str, rows: Iterable[Params], hook: Hook | None = None
) -> list[Sequence[Any]]:
    """Copies each of `rows` before it asks for the next one."""
    return [kept_row(sql, params, row, hook) for row, params in enumerate(rows, 1)]


def rows_to_send(sql: str, rows: Iterable[Params]) -> list[Sequence[Any]]:
    """For a call that starts at once. A list needs no copy: no code runs between its rows."""
    if type(rows) not in (tuple, list):
        return kept_rows(sql, rows)
    return [in_order(sql, params, row) for row, params in enumerate(rows, 1)]
