"""How often, and after which pauses, a transaction runs again after a conflict."""

from __future__ import annotations

import asyncio
import inspect
import random
import time
from collections.abc import Awaitable, Callable
from typing import TypeVar

from ._errors import InvalidError

T = TypeVar("T")

ATTEMPTS = 50
_MAX_DOUBLINGS = 8  # of one millisecond
# Processes that call random.seed() with the same number must still get different pauses.
_random = random.SystemRandom()


def _repetitions(attempts: int) -> range:
    if attempts < 1:
        raise InvalidError(f"attempts is {attempts}: use 1 or more")
    return range(1, attempts)


def _seconds(n_conflicts: int) -> float:
    return _random.uniform(0, (1 << min(n_conflicts, _MAX_DOUBLINGS)) / 1000)


class Retry:
    """Repeats a function that blocks."""

    @staticmethod
    def run(
        once: Callable[[], T], is_conflict: Callable[[Exception], bool], attempts: int
    ) -> T:
        for n_conflicts in _repetitions(attempts):
            try:
                return once()
            except Exception as error:
                if not is_conflict(error):
                    raise
            time.sleep(_seconds(n_conflicts))
        return once()


class AsyncRetry:
    """Repeats a coroutine function."""

    @staticmethod
    async def run(
        once: Callable[[], Awaitable[T]],
        is_conflict: Callable[[Exception], bool],
        attempts: int,
    ) -> T:
        for n_conflicts in _repetitions(attempts):
            try:
                return await once()
            except Exception as error:
                if not is_conflict(error):
                    raise
            await asyncio.sleep(_seconds(n_conflicts))
        return await once()


def finished(result: T) -> T:
    """Refuses a coroutine as the result of a transaction: its statements have not run."""
    if inspect.iscoroutine(result):
        result.close()
        raise TypeError(
            "the function of the transaction returned a coroutine: "
            "await it there, and use a connection for asyncio"
        )
    return result
