"""The threads, greenlets and tasks that share one lock object."""

from __future__ import annotations

import asyncio
import threading
import weakref
from contextvars import ContextVar

from . import _native
from ._errors import StateError
from ._guard import Guard


def _caller() -> object:
    try:
        return asyncio.current_task() or threading.current_thread()
    except RuntimeError:  # no event loop runs in this thread
        return threading.current_thread()


# The open blocks. A task or to_thread() gets a copy, which can outlive them.
_blocks: ContextVar[weakref.WeakKeyDictionary[Holders, _native.Lock]] = ContextVar("locks")


class Holders:
    """Each block takes its own lock in the cluster, so the cluster keeps them apart.

    Several blocks are open if one has lost its lock, or has released it early.
    """

    def __init__(self) -> None:
        self._open: dict[_native.Lock, Guard] = {}  # the oldest first
        self._own: weakref.WeakKeyDictionary[object, _native.Lock | None]
        self._own = weakref.WeakKeyDictionary()
        self._latest: _native.Lock | None = None
        # For each caller, the blocks whose lock a nested one has replaced.
        self._n_outer: weakref.WeakKeyDictionary[object, int] = weakref.WeakKeyDictionary()

    def prepare(self) -> _native.Lock | None:
        """Call it before the wait for the lock. Returns a lost lock to release first."""
        earlier = self._own.setdefault(_caller(), None)
        if earlier is None or earlier not in self._open:
            return None
        if earlier.left() > 0:
            raise StateError(
                "this thread or task already holds the lock, and would wait for itself: "
                "leave the outer block first"
            )
        self._open.pop(earlier).end()
        self._n_outer[_caller()] = self._n_outer.get(_caller(), 0) + 1
        return earlier

    def enter(self, lock: _native.Lock) -> None:
        self._open[lock] = Guard(lock)
        self._own[_caller()] = self._latest = lock
        self._pass_on(lock)

    def forget(self, lock: _native.Lock) -> None:
        """An interrupt has come at the start or the end of its block."""
        if guard := self._open.pop(lock, None):
            guard.end()

    def own(self) -> _native.Lock | None:
        """The last lock that the caller has taken."""
        return self._own.get(_caller())

    def _pass_on(self, lock: _native.Lock | None) -> None:
        blocks = weakref.WeakKeyDictionary(_blocks.get({}))
        if lock is None:
            blocks.pop(self, None)
        else:
            blocks[self] = lock
        _blocks.set(blocks)

    def _inherited(self) -> _native.Lock | None:
        """The lock of the block that has started the caller, if it was lost.

        Otherwise the caller may be a worker that serves the later blocks too.
        """
        blocks = _blocks.get(None)
        lock = None if blocks is None else blocks.get(self)
        return lock if lock is not None and lock.is_lost() else None

    def leave(self) -> tuple[_native.Lock | None, Guard | None]:
        """Ends the block of the caller, or else one that has begun in another thread."""
        self._pass_on(None)
        own = self.own()
        if own not in self._open and self._n_outer.get(_caller()):
            self._n_outer[_caller()] -= 1
            return None, None
        for lock in (own, *self._open):
            if lock is not None and (guard := self._open.pop(lock, None)):
                return lock, guard
        return None, None

    def shown(self) -> _native.Lock | None:
        """The lock of the caller's block; outside of a block, the latest one."""
        own = self.own()
        return own if own in self._open else self._inherited() or self._latest

    def releasable(self) -> _native.Lock | None:
        """A caller that takes the lock, or has lost it, never releases that of another one."""
        return self._inherited() or self._own.get(_caller(), self._latest)
