"""Calls a function on an event loop whenever a socket is readable."""

from __future__ import annotations

import asyncio
import selectors
import socket
import threading
from collections.abc import Callable

_LONGEST_WAIT = 1.0
"""A loop tells nobody that it was closed, so the thread looks after this many seconds."""


class _Watcher:
    """A thread that waits for the socket in place of the loop."""

    def __init__(
        self, loop: asyncio.AbstractEventLoop, fd: int, ready: Callable[[], object]
    ) -> None:
        self._loop = loop
        self._is_stopped = False
        self._handled = threading.Semaphore()
        self._stopper, self._stopped = socket.socketpair()
        self._thread = threading.Thread(
            target=self._run, args=(fd, ready), name="debros-watch", daemon=True
        )
        self._thread.start()

    def _run(self, fd: int, ready: Callable[[], object]) -> None:
        with self._stopper, self._stopped, selectors.DefaultSelector() as selector:
            selector.register(fd, selectors.EVENT_READ)
            selector.register(self._stopped, selectors.EVENT_READ)
            # The socket stays readable until the loop has called `ready`.
            while self._wait(self._handled.acquire) and self._wait(selector.select):
                try:
                    self._loop.call_soon_threadsafe(self._handle, ready)
                except RuntimeError:  # the loop is closed
                    return

    def _wait(self, wait: Callable[..., object]) -> bool:
        while not self._is_stopped and not self._loop.is_closed():
            if wait(timeout=_LONGEST_WAIT):
                return not self._is_stopped
        return False

    def _handle(self, ready: Callable[[], object]) -> None:
        try:
            if not self._is_stopped:
                ready()
        finally:
            self._handled.release()

    def stop(self) -> None:
        self._is_stopped = True
        self._handled.release()
        self._stopper.close()
        if self._thread is not threading.current_thread():  # a finalizer can run there
            self._thread.join()


def watch(
    loop: asyncio.AbstractEventLoop, fd: int, ready: Callable[[], object]
) -> Callable[[], object]:
    """Returns a function that ends it. Call that once, before the socket is closed."""
    try:
        loop.add_reader(fd, ready)
    except NotImplementedError:  # the default loop of Windows
        return _Watcher(loop, fd, ready).stop
    return lambda: loop.is_closed() or loop.remove_reader(fd)
