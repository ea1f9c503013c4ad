"""The hooks of the module sqlite3: adapters, converters, and functions written in Python."""

from __future__ import annotations

import copy
import re
import sqlite3
import warnings
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from ._sql import PLAIN
from ._values import Rows, _row_type

_OPERATORS = ("glob", "like", "match", "regexp")
_TYPED_NAME = re.compile(r"(.*?) ?\[([^]]*)]")

# Other constants have the same numbers, but the module defines the result codes first.
ERROR_NAMES = {
    code: name
    for name, code in reversed(vars(sqlite3).items())
    if name.startswith("SQLITE_") and code != 0
}


def _adapted(value: Any) -> Any:
    adapter = sqlite3.adapters.get((type(value), sqlite3.PrepareProtocol))
    if adapter is None:
        has_protocol = hasattr(value, "__conform__")
        return sqlite3.adapt(value, sqlite3.PrepareProtocol, value) if has_protocol else value
    # Python's own adapters for dates are deprecated, and ours give the same text.
    return value if getattr(adapter, "__module__", "") == "sqlite3.dbapi2" else adapter(value)


def adapted(values: Sequence[Any]) -> Sequence[Any]:
    """Applies what sqlite3.register_adapter() has got."""
    if not isinstance(values, (tuple, list)):
        if isinstance(values, (str, bytes)) or not isinstance(values, Iterable):
            return values
        values = [*values]
    if PLAIN.issuperset(map(type, values)):
        return values
    result = copy.copy(values) if isinstance(values, list) else []  # a list may have names
    result[:] = [value if type(value) in PLAIN else _adapted(value) for value in values]
    return result


def convert(rows: Rows, detect_types: int, text_factory: Callable[[bytes], Any]) -> None:
    """Applies what sqlite3.register_converter() has got, and `text_factory` to other texts."""
    names, converters = [], []
    for name, declared in zip(rows.columns, rows.types, strict=True):
        typed = _TYPED_NAME.match(name) if detect_types & sqlite3.PARSE_COLNAMES else None
        converter = sqlite3.converters.get(typed[2].upper()) if typed else None
        if converter is None and detect_types & sqlite3.PARSE_DECLTYPES:
            converter = sqlite3.converters.get(re.split(r"[ (]", declared)[0].upper())
        names.append(typed[1] if typed else name)
        converters.append(converter)

    def converted(converter: Callable[[bytes], Any] | None, value: Any) -> Any:
        has_factory = isinstance(value, str) and text_factory is not str
        if value is None or not (converter or has_factory):
            return value
        if not isinstance(value, bytes):
            value = str(value).encode(errors="surrogateescape")
        if converter is None:
            return text_factory(value)
        return converter(value) if value else None

    rows.columns = tuple(names)
    row = _row_type(rows.columns)
    rows[:] = [row(map(converted, converters, values)) for values in rows]


class Functions:
    """The functions and collations of a program. A node cannot call them."""

    def __init__(self) -> None:
        self._names: set[str] = set()
        self.unwarned: dict[str, re.Pattern[str]] = {}  # finds the use of each

    def add(self, name: str) -> None:
        """Notes a name."""
        name = name.lower()
        word = rf"\b{re.escape(name)}\b"
        use = word if name in _OPERATORS else rf"{word}\s*\(|\bCOLLATE\W+{word}"
        self._names.add(name)
        self.unwarned[name] = re.compile(use, re.IGNORECASE)

    def explain(self, error: Exception) -> None:
        """Extends an error that says that the node lacks one of them."""
        if (name := str(error).rpartition(": ")[2].lower()) in self._names:
            error.args = (
                f"{error}: statements run on a node, which cannot call the "
                f"Python function {name}. Write it in SQL",
            )

    def warn(self, sql: str) -> None:
        """Takes a statement that has run, and so has used the node's own functions."""
        for name, use in list(self.unwarned.items()):
            if use.search(sql) and self.unwarned.pop(name, None):
                warnings.warn(
                    f"the statement has used the node's own {name}, because a node cannot "
                    "call your Python function: if their results differ, write yours in SQL",
                    stacklevel=3,
                )
