# mypy: disable-error-code="no-any-return, redundant-cast"
"""Subscriptions, watches and streams, for asyncio. The build creates the blocking version."""

from __future__ import annotations

import copy
import math
import operator
import time
from collections.abc import Awaitable, Callable, Iterator
from types import TracebackType
from typing import Any, Self

from . import _native
from ._errors import Error, ListAgainError, StateError, TimedOutError
from ._values import Change, Lost, Message, Presence, Row
from ._wait import AsyncTurn, AsyncWait, deadline_after


class AsyncFeed:
    """The common part of subscriptions, watches and streams."""

    def __init__(
        self, begin: Callable[[], Awaitable[_native.Feed]], is_finite: bool = False
    ) -> None:
        self._begin = begin
        self._is_finite = is_finite  # then its end says that nothing is missing
        self._error: Error | None = None
        self._feed: _native.Feed | None = None
        self._opening = AsyncWait.lock()
        self._n_closes = 0
        self._turn = AsyncTurn()

    async def __aenter__(self) -> Self:
        n_closes = self._n_closes
        async with self._opening:
            if self._feed is None:
                self._feed = await self._begin()
        if self._n_closes != n_closes:  # it was closed while it opened
            self.close()
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.close()

    def close(self) -> None:
        """Ends it. A loop over it does this too."""
        self._n_closes += 1
        if self._feed is not None:
            self._feed.close()

    def __aiter__(self) -> Self:
        return self

    async def _take(self, deadline: float = math.inf) -> Any:
        """Returns the next event; None after the end."""
        if self._feed is None:
            await self.__aenter__()
        feed = self._feed
        assert feed is not None
        if self._turn.is_due():
            await self._turn.give()
        left = math.inf
        while (event := self._take_now(feed)) is None:
            if feed.has_ended():
                return None
            if left == 0:
                raise TimedOutError("nothing has arrived in time: the next call continues")
            left = max(deadline - time.monotonic(), 0)
            await AsyncWait.for_event(feed, left)
        return event

    def _take_now(self, feed: _native.Feed) -> Any:
        # Copies, because a traceback would keep the objects of the caller in a cycle.
        if self._error is not None:
            raise copy.copy(self._error)
        try:
            return feed.take()
        except Error as error:
            if self._is_finite and feed.has_ended():
                self._error = copy.copy(error)
            raise


class AsyncStream(AsyncFeed):
    """Rows of a result of any size. They arrive while you read them."""

    def __init__(self, begin: Callable[[], Awaitable[_native.Feed]]) -> None:
        super().__init__(begin, is_finite=True)
        self.columns: tuple[str, ...] = ()
        """Their names, from the first row on, or from the end."""
        self.types: tuple[str, ...] = ()
        """Their declared types, from the same moment on."""
        self._rows: Iterator[Row] = iter(())
        self._is_taking = False

    def close(self) -> None:
        """Ends the stream. You need not read all rows."""
        self._rows = iter(())
        super().close()

    async def __anext__(self) -> Row:
        if self._turn.is_due():
            await self._turn.give()
        while True:
            for row in self._rows:
                return row
            if await self._take() is None:
                raise StopAsyncIteration

    def _take_now(self, feed: _native.Feed) -> Any:
        """The exception of a signal handler can come between the feed and `_rows`."""
        if self._is_taking:
            raise StateError(
                "an interrupt or another thread has taken rows of this result: ask for it again"
            )
        self._is_taking = True
        if operator.length_hint(self._rows) > 0:  # another task has got them meanwhile
            self._is_taking = False
            return self._rows
        try:
            rows = super()._take_now(feed)
        except Error:
            self._is_taking = False
            raise
        if rows is not None:
            self.columns, self.types = rows.columns, rows.types
            self._rows = iter(rows)
        self._is_taking = False
        return rows


class AsyncWatch(AsyncFeed):
    """Changes of keys, as they happen."""

    async def __anext__(self) -> Change:
        change = await self.receive()
        if change is None:
            raise StopAsyncIteration
        return change

    async def receive(self, timeout: float | None = None) -> Change | None:
        """Returns the next change; None after the end.

        TimedOutError: none has come in `timeout` seconds. The next call continues.
        """
        change = await self._take(deadline_after(timeout))
        if change is None:
            return None
        if isinstance(change, Error):  # the seal does not open it; the next loop continues
            raise change
        if not change.key:
            raise ListAgainError("changes of keys are missing here: list the keys again")
        return change


class AsyncSubscription(AsyncFeed):
    """Messages, as they arrive. `lost` counts the messages that were lost."""

    def __init__(self, begin: Callable[[], Awaitable[_native.Feed]]) -> None:
        super().__init__(begin)
        self.lost = 0
        self.refused = 0
        """The number of messages that the seal did not open. A loop skips them."""

    async def __anext__(self) -> Message:
        while True:
            event = await self._count()
            if event is None:
                raise StopAsyncIteration
            if isinstance(event, Message):
                return event

    async def receive(self, timeout: float | None = None) -> Message | None:
        """Returns the next message; None after the end.

        TimedOutError: none has come in `timeout` seconds. The next call continues.
        """
        deadline = deadline_after(timeout)
        while True:
            event = await self._count(deadline)
            if event is None or isinstance(event, Message):
                return event

    async def event(self, timeout: float | None = None) -> Message | Lost | Presence | None:
        """Like receive(), but it also returns the other events.

        AuthenticationError: the seal does not open a message. The next call continues.
        """
        event = await self._count(deadline_after(timeout))
        if isinstance(event, Error):
            raise event
        return event

    async def _count(self, deadline: float = math.inf) -> Any:
        event = await self._take(deadline)
        if isinstance(event, Error):
            self.refused += 1
        if isinstance(event, Lost):
            self.lost += event.messages
        return event
