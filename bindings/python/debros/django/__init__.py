"""The database backend for Django: "ENGINE": "debros.django"."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from django.db import transaction

from .. import dbapi
from .._retry import ATTEMPTS, Attempt, Retry, finished, is_repeatable, mode_of_attempt

__all__ = ["is_conflict", "run_transaction"]

T = TypeVar("T")


def is_conflict(error: BaseException) -> bool:
    """Whether an error of Django means: nothing is written, run the transaction again."""
    return is_repeatable(error, dbapi.ConflictError)


def run_transaction(
    work: Callable[[], T], *, using: str | None = None, attempts: int = ATTEMPTS
) -> T:
    """Calls `work` in atomic(), and again after each conflict. Returns its result.

    The transaction takes the lease only from the third attempt on.
    """
    connection = transaction.get_connection(using)
    is_ours = connection.Database is dbapi
    # Only the outermost block can begin again.
    can_repeat = transaction.get_autocommit(using)
    attempt: Attempt | None = None

    def committed() -> None:
        nonlocal can_repeat
        can_repeat = False  # a later conflict comes from a function of on_commit()

    def once(number: int) -> T:
        nonlocal attempt
        connection._mode_of_next_block = mode_of_attempt(number) if can_repeat else None
        with transaction.atomic(using):
            if can_repeat:
                transaction.on_commit(committed, using)
            attempt = connection.connection._attempt if is_ours else None
            result = finished(work())
            if is_ours and connection._conflict():  # `work` has caught it
                connection.validate_no_broken_transaction()
            return result

    result = Retry.run(once, lambda error: can_repeat and is_conflict(error), attempts)
    if attempt is not None:
        attempt.warn_of_loss()
    return result
