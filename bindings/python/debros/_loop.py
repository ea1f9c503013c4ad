"""A connection for asyncio: answers complete futures."""

from __future__ import annotations

import asyncio
import contextlib
import weakref
from collections.abc import Callable
from typing import Any

from . import _native
from ._reply import Reply
from ._threads import start_thread
from ._watch import watch

Ask = Callable[..., bool]


class _Apart:
    """A blocking call on a separate thread, and its future: `reply`."""

    def __init__(
        self,
        reply: Reply[Any],
        call: Callable[[Ask], Any],
        progress: Callable[..., object] | None = None,
    ) -> None:
        self.reply = reply
        self.drop: Callable[[Any], object] | None = None
        """Is given the answer that nobody waits for any more."""
        self._loop = reply.get_loop()
        self._call = call
        self._progress = progress
        self._is_wanted = True
        start_thread("debros", self._run)

    def _run(self) -> None:
        answer, error = None, None
        try:
            answer = self._call(self._ask)
        except BaseException as caught:
            error = caught
        with contextlib.suppress(RuntimeError):  # the loop is closed
            self._loop.call_soon_threadsafe(self._finish, answer, error)

    def _ask(self, *numbers: int) -> bool:
        """Called by the library on that thread: whether to continue."""
        if numbers and self._progress is not None:
            self._loop.call_soon_threadsafe(self._tell, self._progress, numbers)
        return self._is_wanted and not self.reply.done()

    def _tell(self, progress: Callable[..., object], numbers: tuple[int, ...]) -> None:
        if not self.reply.done():
            try:
                self._is_wanted = self._is_wanted and progress(*numbers) is not False
            except BaseException as error:
                self.reply.set_exception(error)

    def _finish(self, answer: Any, error: BaseException | None) -> None:
        if self.reply.done():
            if self.drop is not None and answer is not None:
                self.drop(answer)
        elif error is not None:
            self.reply.set_exception(error)
        else:
            self.reply.set_result(answer)


class WithFutures(_native.Connection):
    """A connection whose calls all return a future."""

    def __init__(self, settings: dict[str, Any], make_reply: Callable[[], Reply[Any]]) -> None:
        self._make_reply = make_reply
        super().__init__(settings, make_reply)

    # Blocking calls of the library run on separate threads. A lock is released if nobody waits
    # for it any more.

    def lock(
        self, namespace: str, name: Any, ttl: float, patience: float, go_on: Any, /
    ) -> Reply[_native.Lock]:
        take = super().lock
        apart = _Apart(
            self._make_reply(), lambda ask: take(namespace, name, ttl, patience, ask)
        )
        apart.drop = self.release_lock
        return apart.reply

    def release_lock(self, lock: _native.Lock, /) -> Reply[bool]:
        if not self.has_locks():  # it was released before, or this is a forked child
            return self._answer(super().release_lock(lock))
        release = super().release_lock
        return _Apart(self._make_reply(), lambda _: release(lock)).reply

    def abandon_lock(self, lock: _native.Lock, /) -> None:
        """Releases it without a wait, in which one interrupt could replace another."""
        WithFutures.release_lock(self, lock)

    def release_locks(self) -> Reply[None]:
        if self.has_locks():
            release = super().release_locks
            return _Apart(self._make_reply(), lambda _: release()).reply
        super().release_locks()  # it refuses a take whose thread has not begun yet
        return self._answer(None)

    def _answer(self, value: Any) -> Reply[Any]:
        reply = self._make_reply()
        reply.set_result(value)
        return reply

    def backup(self, namespace: str, path: str, replace: bool, go_on: Any, /) -> Reply[Any]:
        call = super().backup
        apart = _Apart(
            self._make_reply(), lambda ask: call(namespace, path, replace, ask), go_on
        )
        return apart.reply

    def restore(self, namespace: str, path: str, go_on: Any, /) -> Reply[Any]:
        call = super().restore
        return _Apart(self._make_reply(), lambda ask: call(namespace, path, ask), go_on).reply


class OnLoop(WithFutures):
    """A connection whose answers complete futures of the running event loop."""

    def __init__(self, settings: dict[str, Any]) -> None:
        self._loop = asyncio.get_running_loop()
        super().__init__(settings, self._reply_maker())
        self._unwatch = watch(self._loop, self.event_fd(), self.dispatch)

    def _reply_maker(self) -> Callable[[], Reply[Any]]:
        loop = self._loop
        connection = weakref.ref(self)

        def make() -> Reply[Any]:
            reply: Reply[Any] = Reply(loop=loop)
            reply._connection = connection
            return reply

        return make

    def close(self) -> None:
        unwatch, self._unwatch = self._unwatch, lambda: None
        unwatch()
        super().close()
