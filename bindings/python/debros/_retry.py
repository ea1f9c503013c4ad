"""How often, after which pauses and in which mode a transaction runs again."""

from __future__ import annotations

import asyncio
import inspect
import random
import time
import warnings
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Literal, TypeVar

from ._errors import Error, InvalidError, Reason

T = TypeVar("T")

Mode = Literal["optimistic", "deferred", "immediate", "read_committed"]
"""When a transaction takes the lease on the writer."""

ATTEMPTS = 50
_FIRST_WITH_LEASE = 3
_MAX_DOUBLINGS = 8  # of one millisecond
# Processes that call random.seed() with the same number must still get different pauses.
_random = random.SystemRandom()


@dataclass
class Attempt:
    """One transaction of a connection of debros.dbapi."""

    mode: Mode
    conflict: Exception | None = None
    """The conflict that has ended it, even if the program has caught the exception."""
    rollback: Exception | None = None
    """The error with which SQLite has undone earlier statements, as for OR ROLLBACK."""
    is_committed: bool = False
    """Then it must not run again."""
    has_stored: bool = False
    """Whether a commit had writes. A session of SQLAlchemy has a commit for each engine."""
    loss: Exception | None = None
    """The error that has ended it after a write."""

    def warn_of_loss(self) -> None:
        """For run_transaction(). No error, because the function may know what it has caught."""
        if self.loss is not None:
            warnings.warn(
                "the function has caught an error that has rolled back its earlier writes "
                f"({self.loss}): let this error pass, or avoid ON CONFLICT ROLLBACK",
                RuntimeWarning,
                stacklevel=3,
            )


def mode_of_attempt(attempt: int, mode: Mode = "optimistic") -> Mode:
    """Two conflicts show that others write the same rows. The lease prevents a third one."""
    checks_reads = mode in ("optimistic", "deferred")
    return "immediate" if checks_reads and attempt >= _FIRST_WITH_LEASE else mode


def is_repeatable(error: BaseException, kind: type[BaseException]) -> bool:
    """Whether an error or one of its causes has the class `kind`, and no receipt is stale."""
    is_found = False
    seen: set[int] = set()  # causes can form a circle
    cause: BaseException | None = error
    while cause is not None and id(cause) not in seen:
        if isinstance(cause, Error) and cause.reason == Reason.STALE_RECEIPT:
            return False
        is_found = is_found or isinstance(cause, kind)
        seen.add(id(cause))
        cause = cause.__cause__
    return is_found


def _repetitions(attempts: int) -> range:
    if attempts < 1:
        raise InvalidError(f"attempts is {attempts}: use 1 or more")
    return range(1, attempts)


def _seconds(n_conflicts: int) -> float:
    return _random.uniform(0, (1 << min(n_conflicts, _MAX_DOUBLINGS)) / 1000)


class Retry:
    """Repeats a function that blocks. It gets the number of the attempt, from 1."""

    @staticmethod
    def run(
        once: Callable[[int], T], is_conflict: Callable[[Exception], bool], attempts: int
    ) -> T:
        for attempt in _repetitions(attempts):
            try:
                return once(attempt)
            except Exception as error:
                if not is_conflict(error):
                    raise
            time.sleep(_seconds(attempt))
        return once(attempts)


class AsyncRetry:
    """Repeats a coroutine function."""

    @staticmethod
    async def run(
        once: Callable[[int], Awaitable[T]],
        is_conflict: Callable[[Exception], bool],
        attempts: int,
    ) -> T:
        for attempt in _repetitions(attempts):
            try:
                return await once(attempt)
            except Exception as error:
                if not is_conflict(error):
                    raise
            await asyncio.sleep(_seconds(attempt))
        return await once(attempts)


def finished(result: T) -> T:
    """Refuses a coroutine as the result of a transaction: its statements have not run."""
    if inspect.iscoroutine(result):
        result.close()
        raise TypeError(
            "the function of the transaction returned a coroutine: "
            "await it there, and use a connection for asyncio"
        )
    return result
