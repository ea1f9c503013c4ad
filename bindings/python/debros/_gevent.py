"""A blocking connection for gevent: a call blocks only its greenlet.

pybind11 keeps a stack of its running calls for each thread, so a greenlet must never switch
inside the compiled part. Therefore that part returns a future, and the greenlet waits here.
"""

from __future__ import annotations

import gc
import math
import time
from collections import Counter
from collections.abc import Callable
from typing import Any

import gevent
from gevent import monkey
from gevent.event import AsyncResult

from . import _native, _reply
from ._loop import WithFutures

_LONGEST_WAIT = 60.0
"""Each wait has a timer: without one, a hub that waits only for a thread raises LoopExit."""
_LONGEST_CANCEL = 1.0
"""The library ends a canceled statement without asking a member, so usually at once."""
_sleep = monkey.get_original("time", "sleep")


def _call(function: Callable[..., Any], *args: Any) -> Any:
    """Calls the compiled part. A finalizer could switch there: pools roll back in theirs."""
    if not gc.isenabled():
        return function(*args)
    try:
        gc.disable()
        return function(*args)
    finally:
        gc.enable()


class _Future(AsyncResult):
    """The result of a call. For WithFutures, it also stands for its event loop."""

    def __init__(self) -> None:
        super().__init__()
        self._loop = gevent.get_hub().loop
        self.spared_until = 0.0
        self.is_statement = False

    def spare(self) -> None:
        self.spared_until = time.monotonic() + _reply.SPARED

    def end_canceled(self, outcome: object) -> None:
        self.set_result(None)

    def get_loop(self) -> _Future:
        return self

    def call_soon_threadsafe(self, function: Callable[..., object], *args: Any) -> None:
        self._loop.run_callback_threadsafe(gevent.spawn, function, *args)


class _Feed:
    """A feed whose ready() blocks the greenlet."""

    def __init__(self, connection: OnHub, feed: _native.Feed) -> None:
        self._connection = connection
        self._feed = feed
        self.close, self.has_ended = feed.close, feed.has_ended

    def take(self) -> Any:
        return _call(self._feed.take)

    def ready(self, seconds: float) -> None:
        self._connection.dispatch()
        self._connection.wait(_call(self._feed.ready, seconds), seconds)


class OnHub(WithFutures):
    """Each thread has a hub. It dispatches the answers while one of its greenlets waits."""

    def __init__(self, settings: dict[str, Any]) -> None:
        super().__init__(settings, _Future)
        self._watchers: dict[Any, Any] = {}
        self._waiting: Counter[Any] = Counter()

    def wait(self, future: _Future, seconds: float = math.inf) -> None:
        """Cancels the call if the time or an exception, such as gevent.Timeout, comes first."""
        hub = gevent.get_hub()
        end = time.monotonic() + seconds
        self._waiting[hub] += 1
        try:
            if hub not in self._watchers and not future.done():
                self._watchers[hub] = hub.loop.io(self.event_fd(), 1)
                self._watchers[hub].start(self.dispatch)
            while not future.done() and (left := end - time.monotonic()) > 0:
                future.wait(min(left, _LONGEST_WAIT))
        except BaseException:
            self._block_until(future, future.spared_until)
            if future.is_statement and self.cancel(future):  # the next must not overtake it
                self._block_until(future, time.monotonic() + _LONGEST_CANCEL)
            raise
        finally:
            if not future.done():
                self.cancel(future)
                future.set_result(None)
            self._waiting[hub] -= 1
            if self._waiting[hub] == 0:
                del self._waiting[hub]
                self._unwatch(hub)

    def _block_until(self, future: _Future, end: float) -> None:
        """The hub does not run, or its next exception would replace the first one."""
        while not future.done() and time.monotonic() < end:
            _sleep(0.0001)
            self.dispatch()

    def _unwatch(self, hub: Any) -> None:
        if (watcher := self._watchers.pop(hub, None)) is not None:
            watcher.stop()
            watcher.close()

    def roll_back_session(self, session: _native.Session, ends: bool, /) -> None:
        """It does not wait, because an interrupted greenlet calls it too."""
        super().roll_back_session(session, ends)

    def close(self) -> None:
        self._unwatch(gevent.get_hub())
        super().close()


def _blocking(method: Callable[..., Any], is_statement: bool) -> Callable[..., Any]:
    def call(connection: OnHub, *args: Any) -> Any:
        result = _call(method, connection, *args)
        if isinstance(result, _Future):
            result.is_statement = is_statement
            connection.wait(result)
            result = result.get()
        if type(result) is tuple and result and isinstance(result[0], _native.Feed):
            return _Feed(connection, result[0]), *result[1:]  # a reader and its position
        return _Feed(connection, result) if isinstance(result, _native.Feed) else result

    return call


for _name in vars(_native.Connection):
    if not _name.startswith("_"):
        _is_statement = _name.startswith(("tx_", "run_step"))
        setattr(OnHub, _name, _blocking(getattr(OnHub, _name), _is_statement))
