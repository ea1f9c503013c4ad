"""Waits with a time limit: Wait blocks, and AsyncWait is for asyncio."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import math
import threading
import time
import types
from collections.abc import Callable
from typing import TypeVar, cast

from . import _native
from ._errors import InvalidError

Method = TypeVar("Method", bound=Callable[..., object])

TURN = 0.005  # seconds; after this time, a loop over ready items lets other tasks run


def deadline_after(timeout: float | None) -> float:
    """Returns the time.monotonic() at which `timeout` ends."""
    if timeout is not None and not timeout >= 0:
        raise InvalidError(f"timeout is {timeout}: use 0 or more seconds, or None for no limit")
    return math.inf if timeout is None else time.monotonic() + timeout


class Wait:
    @staticmethod
    def guarded(end_of_block: Method) -> Method:
        """After each exception, also of a signal handler, it calls `self._give_up()`."""
        # Without a cache, this only makes a method of a compiled function.
        method = functools.lru_cache(maxsize=0)(_native.guarded(end_of_block))
        return cast("Method", functools.update_wrapper(method, end_of_block))

    @staticmethod
    def lock() -> threading.Lock:
        return threading.Lock()

    @staticmethod
    def pause(seconds: float) -> None:
        time.sleep(seconds)

    @staticmethod
    def for_event(feed: _native.Feed, seconds: float) -> None:
        feed.ready(seconds)


class AsyncWait:
    @staticmethod
    def guarded(end_of_block: Method) -> Method:
        """A task is canceled only where it waits."""
        return end_of_block

    @staticmethod
    def lock() -> asyncio.Lock:
        return asyncio.Lock()

    @staticmethod
    async def pause(seconds: float) -> None:
        await asyncio.sleep(seconds)

    @staticmethod
    async def for_event(feed: _native.Feed, seconds: float) -> None:
        if seconds == math.inf:
            await feed.ready(seconds)
            return
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                await feed.ready(seconds)


class Turn:
    """The turn of other greenlets. Threads need none."""

    def __init__(self) -> None:
        self._is_patched = not isinstance(time.sleep, types.BuiltinFunctionType)
        self._due_at = time.monotonic() + TURN

    def is_due(self) -> bool:
        return self._is_patched and time.monotonic() > self._due_at

    def give(self) -> None:
        time.sleep(0)
        self._due_at = time.monotonic() + TURN


class AsyncTurn:
    """The turn of other tasks. Give it before you take an item, or a cancel loses the item."""

    def __init__(self) -> None:
        self._due_at: float | None = None  # None: the event loop has run since the last item

    def is_due(self) -> bool:
        if self._due_at is not None:
            return time.monotonic() > self._due_at
        asyncio.get_running_loop().call_soon(self._end)
        self._due_at = time.monotonic() + TURN
        return False

    def _end(self) -> None:
        self._due_at = None

    async def give(self) -> None:
        await asyncio.sleep(0)
        self._end()  # the loop that should have called it can be closed
