"""The results of calls on a connection for asyncio."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Coroutine
from types import TracebackType
from typing import Any, TypeVar
from weakref import ReferenceType

T = TypeVar("T")

SPARED = 0.25
"""For so many seconds, an interrupt does not cancel a commit of PEP 249."""


class FutureReply(asyncio.Future[T]):
    """A future that a task can run like a coroutine."""

    __slots__ = ("_connection", "_is_seen", "_message", "_on_missed", "_spared", "_steps")
    _connection: ReferenceType[Any]
    _is_seen: bool  # its task has had the turn to take the outcome
    _message: Any
    _on_missed: Callable[[object], None] | None
    _spared: float  # until this time
    _steps: Any

    def cancel(self, msg: Any | None = None) -> bool:
        """Cancels it like a future."""
        connection = self._connection()
        is_watched = getattr(self, "_on_missed", None) is not None
        if not self.done():
            if hasattr(self, "_spared") and (left := self._spared - time.monotonic()) > 0:
                self.get_loop().call_later(left, self.cancel, msg)
                return False  # its task is canceled when it wakes up
            if connection is not None and connection.cancel(self) and is_watched:
                self._message = msg
                return True
        elif is_watched and not self._is_seen and not self.cancelled():
            self.end_canceled(self.exception() or self.result())
        return super().cancel(msg)

    def spare(self) -> None:
        """See SPARED."""
        self._spared = time.monotonic() + SPARED

    def when_missed(self, function: Callable[[object], None]) -> None:
        """Gives `function` a result or error that a cancellation has hidden from the caller.

        The future is then canceled only when the library has ended the call, like a task.
        """
        self._on_missed, self._is_seen = function, False
        self.add_done_callback(FutureReply._note_seen)

    def _note_seen(self) -> None:
        self._is_seen = True

    def end_canceled(self, outcome: object) -> None:
        """Called with the result or the error when a canceled call has ended."""
        function, self._on_missed = getattr(self, "_on_missed", None), None
        super().cancel(getattr(self, "_message", None))
        if function is not None:
            function(outcome)

    def send(self, value: None, /) -> Any:
        """Starts or continues to wait; called by tasks."""
        if not hasattr(self, "_steps"):
            self._steps = self.__await__()
        return self._steps.send(value)

    def throw(self, kind: Any, value: Any = None, trace: TracebackType | None = None, /) -> Any:
        """Ends the wait with an exception; called by tasks that are canceled."""
        if not hasattr(self, "_steps"):  # the task was canceled before it began
            self._is_seen = False
            self.cancel()
            self._steps = self.__await__()
        return self._steps.throw(kind if value is None else value)


class Reply(FutureReply[T], Coroutine[Any, Any, T]):
    """The result of a call that has already been sent: `await` it.

    It is a future, but a task can also be created from it, as from a coroutine. If you cancel
    it, the library stops working on the call.
    """

    __slots__ = ()

    def close(self) -> None:
        """Ends the wait of a task that is destroyed."""
        if hasattr(self, "_steps"):
            self._steps.close()

    def __hash__(self) -> int:
        """Changes the object to a simple future, for asyncio.wait().

        asyncio.create_task() accepts only coroutines, and asyncio.wait() refuses them. But
        asyncio.wait() first puts its arguments into a set, which calls this method.
        """
        self.__class__ = FutureReply  # type: ignore[assignment]
        return hash(self)
