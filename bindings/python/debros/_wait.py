"""Waits with a time limit: Wait blocks, and AsyncWait is for asyncio."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import math
import threading
import time
from collections.abc import Callable
from typing import TypeVar, cast

from . import _native
from ._errors import InvalidError

Method = TypeVar("Method", bound=Callable[..., object])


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
