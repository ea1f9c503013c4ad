"""Prepares statements and their parameters for the library."""

from __future__ import annotations

import contextlib
import itertools
import math
import operator
import os
import re
import sys
import warnings
from collections.abc import Iterator, Mapping, Sequence
from datetime import date, datetime, time
from decimal import Decimal
from enum import Enum
from functools import singledispatch
from typing import Any, cast
from uuid import UUID

from ._errors import InvalidError
from ._text_cache import TextCache

Params = Sequence[Any] | Mapping[str, Any]
PLAIN = frozenset((type(None), int, float, str, bytes))  # they need no adapter and no copy

# Strings, quoted identifiers and comments: they contain no keywords and no parameters.
_QUOTED = r"""'[^']*'|"[^"]*"|`[^`]*`|\[[^]]*]|--[^\n]*|/\*.*?(?:\*/|\Z)"""
_LETTER = r"[^\0-#%-/:-@\[-^`{-\x7f]"  # as in SQLite: \w, $, and all beyond ASCII
_WORD = rf"(?![0-9$]){_LETTER}+"
_NAME = rf"{_LETTER}(?:{_LETTER}|::)*(?:\([^\s()]*\))?"
_NAMES = re.compile(rf"{_QUOTED}|{_WORD}|([:@$])({_NAME})", re.S)
_TOKENS = re.compile(rf"{_QUOTED}|{_WORD}|[^\s;]", re.S)
_WHOLE_QUOTED = re.compile(rf'(?:"[^"]*")+|{_QUOTED}', re.S)

STRICT_NAMES = "/*strict_names*/"  # DEBROS_STRICT_NAMES of debros.h


def _size_of_words(words: Sequence[str]) -> int:
    return sys.getsizeof(words) + sum(map(sys.getsizeof, words))


def _read_words(sql: str) -> tuple[str, ...]:
    tokens = (found[0] for found in _TOKENS.finditer(sql))
    words = (token.upper() for token in tokens if not token.startswith(("--", "/*")))
    return tuple(itertools.islice(words, 3))


def _read_names(sql: str) -> list[str]:
    """Including the sign: :a and $a are two parameters."""
    return list(dict.fromkeys(sign + name for sign, name in _NAMES.findall(sql) if name))


_words = TextCache(_read_words, _size_of_words)
_names = TextCache(_read_names, _size_of_words)


def first_words(sql: str, count: int) -> tuple[str, ...]:
    """Up to three first tokens in upper case, without comments and semicolons."""
    return _words[sql][:count]


def is_library_table(name: str) -> bool:
    """Lists of tables hide these: a tool drops each table that its models do not have."""
    return name.startswith("_debros_") or name == "debros_seals"


def in_backticks(name: str) -> str:
    """Changes the quotes of a "name". SQLite never takes an unknown `name` for a text."""
    return "`" + name[1:-1].replace('""', '"').replace("`", "``") + "`"


def with_strict_names(sql: str, own: set[str]) -> str:
    """Makes the quoted names in `own` strict. Other double quotes can still be texts."""
    if all(token in own for token in _WHOLE_QUOTED.findall(sql) if token[0] == '"'):
        return STRICT_NAMES + sql
    if first_words(sql, 2) in (("CREATE", "TABLE"), ("ALTER", "TABLE")):
        return sql  # introspection looks for double quotes in the text of a table
    return _WHOLE_QUOTED.sub(lambda one: in_backticks(one[0]) if one[0] in own else one[0], sql)


def may_insert(sql: str) -> bool:
    """Whether a statement can have a lastrowid of its own."""
    return first_words(sql, 1) in (("INSERT",), ("REPLACE",), ("WITH",))


def has_word(sql: str, word: str) -> bool:
    """Whether a statement has `word`, in upper case, outside its texts and comments."""
    return word in sql.upper() and word in map(str.upper, _TOKENS.findall(sql))


def outer_tokens(sql: str) -> Iterator[re.Match[str]]:
    """The tokens outside parentheses, without comments and semicolons."""
    depth = 0
    for found in _TOKENS.finditer(sql):
        depth += (found[0] == "(") - (found[0] == ")")
        if depth == 0 and not found[0].startswith(("--", "/*")):
            yield found


class _Named(list[Any]):
    """Values that came with names, which errors use."""

    names: list[str]


def _by_labels(sql: str, params: Any) -> Params:
    """A Series of pandas becomes a dict, if its labels are the names of the parameters."""
    pandas = sys.modules.get("pandas")
    series: Any = getattr(pandas, "Series", ())
    if isinstance(params, series):
        labels, names = params.index.tolist(), {name[1:] for name in _names[sql]}
        if len(names) == len(labels) and names == {*labels}:
            return dict(zip(labels, params.tolist(), strict=True))
    elif isinstance(params, getattr(pandas, "DataFrame", ())):  # it would give its labels
        raise TypeError(
            "the parameters are a DataFrame: use executemany() and itertuples(index=False)"
        )
    return cast(Params, params)


def in_order(sql: str, params: Params, row: int = 0) -> Sequence[Any]:
    """Puts named parameters (:name, @name, $name) in the order in which SQLite numbers them.

    `row` counts from 1 if there are several.
    """
    if isinstance(params, (tuple, list)):
        return params
    if not isinstance(params, Mapping):
        params = _by_labels(sql, params)
    if not isinstance(params, Mapping):
        if isinstance(params, (set, frozenset)) and len(params) > 1:  # IN (?, ?) still works
            warnings.warn("a set binds its parameters in any order: use a tuple", stacklevel=3)
        return params
    names = _names[sql]
    for name in names:
        if name[1:] not in params:
            where = f"row {row}: " if row else ""
            raise InvalidError(f"{where}there is no value for the parameter {name}")
    values = _Named(params[name[1:]] for name in names)
    values.names = names
    return values


def blame(error: BaseException, params: object, index: int, noun: str, number: int) -> None:
    """Says in `error` which of `params` has caused it; an `index` of -1: all of them.

    `noun` and `number` name one of several statements; 0: there is only one.
    """
    where = f"{noun} {number}: " if number else ""
    text = str(error)
    if index < 0:
        if isinstance(error, TypeError):
            error.args = (where + text,)
        return
    where += f"parameter {params.names[index] if isinstance(params, _Named) else index + 1}"
    if text.startswith("a parameter "):
        error.args = (where + text.removeprefix("a parameter"),)
    elif isinstance(error, UnicodeEncodeError):
        error.reason += f" ({where})"
    else:
        error.add_note(f"It is about {where}.")


_ONE_FOR_EACH = "write a ? for each of its values, or json.dumps() for JSON"
_HINTS = {
    "array.array": "for a blob use its tobytes()",
    "datetime.timedelta": "use its total_seconds()",
    "dict": "for JSON use json.dumps()",
    "fractions.Fraction": "use float()",
    "frozenset": _ONE_FOR_EACH,
    "list": _ONE_FOR_EACH,
    "memoryview": "for a blob use its tobytes()",
    "numpy.ndarray": "for a blob use its tobytes(), for its numbers tolist()",
    "numpy.timedelta64": "use its astype(int)",
    "set": _ONE_FOR_EACH,
    "tuple": _ONE_FOR_EACH,
}


def _name(kind: type) -> str:
    return f"{kind.__module__}.{kind.__qualname__}".removeprefix("builtins.")


def _refuse(value: object) -> TypeError:
    names = [_name(kind) for kind in type(value).__mro__]
    hints = [_HINTS[name] for name in names if name in _HINTS]
    if isinstance(value, Enum):
        hints = ["use its value"]
    elif isinstance(value, os.PathLike):
        hints = ["use str()"]
    hint = hints[0] if hints else "use None, int, float, str or bytes"
    return TypeError(f"a parameter is of the type {names[0]}, which SQL does not have: {hint}")


@singledispatch
def adapt(value: Any) -> float | int | str | bytes | None:
    """Converts a parameter that is not None, int, float, str or bytes.

    A datetime, date or time becomes text for the date functions of SQLite, as in the module
    sqlite3. A Decimal becomes its digits, and a UUID 32 hexadecimal digits, as in Django and
    SQLAlchemy. TypeError: there is no matching SQL type.
    """
    if hasattr(type(value), "__index__"):  # integers of numpy
        if (masks := sys.modules.get("numpy.ma")) and masks.is_masked(value):
            raise _refuse(value)
        with contextlib.suppress(TypeError):  # arrays of numpy
            return operator.index(value)
    numpy, pandas = sys.modules.get("numpy"), sys.modules.get("pandas")
    if numpy is not None and isinstance(value, numpy.generic):
        return _adapt_numpy(value)
    if value is getattr(pandas, "NA", None):
        return None
    return _adapt_bytes(value)


@adapt.register
def _(value: datetime) -> str | None:
    return value.isoformat(" ") if value == value else None  # noqa: PLR0124  pandas.NaT


@adapt.register(date)
@adapt.register(time)
def _(value: date | time) -> str:
    return value.isoformat()


@adapt.register
def _(value: Decimal) -> str:
    return str(Decimal(value) if isinstance(value, Enum) else value)


@adapt.register
def _(value: UUID) -> str:
    return value.hex


def _adapt_numpy(value: Any) -> float | int | str | None:
    """Converts a single value of numpy, which has its own number types."""
    kind = value.dtype.kind
    if kind == "b":
        return int(value)
    if kind == "f":
        if math.isinf(number := float(value)) and value != number:
            raise OverflowError(f"a parameter is {value!s}, which is not a 64-bit float")
        return number
    if kind != "M":
        raise _refuse(value)
    moment = value.item()
    if isinstance(moment, int):  # too exact for a datetime
        return str(value).replace("T", " ")
    return None if moment is None else cast(str, adapt(moment))


def _adapt_bytes(value: Any) -> bytes:
    """Converts an object that shares its memory, if this contains bytes, not numbers."""
    try:
        view = memoryview(value)
    except (TypeError, ValueError):
        raise _refuse(value) from None
    is_bytes = view.ndim == 1 and view.format in ("B", "b", "c")
    if not is_bytes or "numpy.ndarray" in map(_name, type(value).__mro__):
        raise _refuse(value)
    return view.tobytes()
