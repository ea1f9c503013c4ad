"""Cancels the asyncio task that holds a lock when the lock is lost."""

from __future__ import annotations

import asyncio
import weakref
from typing import Any

from . import _native

_PAUSE = 0.25
"""The most seconds between two looks at the lock."""


class Guard:
    """Cancels the task that creates it when `lock` is lost. Without a task it does nothing."""

    def __init__(self, lock: _native.Lock) -> None:
        self._lock = weakref.ref(lock)  # a lock without references is released
        self._has_canceled = False
        self._task: asyncio.Task[Any] | None = None
        try:
            self._task = asyncio.current_task()
        except RuntimeError:  # no event loop runs in this thread
            return
        if self._task is not None:
            self._cancels_before = self._task.cancelling()
            # A task that cancels itself can leave the block first, and is canceled after it.
            self._timer = self._task.get_loop().call_soon(self._look, self._task)

    def _look(self, task: asyncio.Task[Any]) -> None:
        lock = self._lock()
        if lock is None or task.done():
            return
        pause = min(lock.left(), _PAUSE) or _PAUSE  # 0: it is lost or released
        if lock.is_lost():
            self._has_canceled = True
            task.cancel("a lock of debros was lost")
        else:
            self._timer = task.get_loop().call_later(pause, self._look, task)

    def end(self) -> bool:
        """Whether only the guard has canceled the task. If so, the cancellation is undone."""
        if self._task is None:
            return False
        if not self._has_canceled:
            self._timer.cancel()
            return False
        self._has_canceled = False
        return self._task.uncancel() <= self._cancels_before
