"""Remembers what a function has found in the text of a statement."""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")

MAX_BYTES = 4 << 20  # of one cache
_MAX_ENTRY_BYTES = MAX_BYTES // 16
_SLOT_BYTES = 100  # in the dict


class TextCache(dict[str, T]):
    """cache[sql] is read(sql). A hit runs no Python, so a full cache begins anew.

    It has no lock, because a finalizer or a signal handler can run a statement at any time.
    """

    def __init__(
        self, read: Callable[[str], T], size_of: Callable[[T], int] = sys.getsizeof
    ) -> None:
        self._read = read
        self._size_of = size_of
        self._bytes = 0

    def __missing__(self, sql: str) -> T:
        found = self._read(sql)
        size = _SLOT_BYTES + sys.getsizeof(sql) + self._size_of(found)
        if size <= _MAX_ENTRY_BYTES and type(sql) is str:  # a subclass can hold anything
            if self._bytes + size > MAX_BYTES:
                self._bytes = 0
                self.clear()
            self._bytes += size
            self[sql] = found
        return found
