# mypy: disable-error-code="no-any-return"
"""Streams: messages that last, for asyncio. The build creates the blocking version."""

from __future__ import annotations

import builtins
import collections
import logging
import warnings
from collections.abc import Awaitable, Callable, Iterable, Mapping
from typing import Self

from . import _native
from ._async_feeds import AsyncFeed
from ._async_kv import Data, Scope
from ._errors import GapError, InvalidError, ResyncError
from ._kept import kept_data
from ._reply import Reply
from ._sql import Params
from ._taker import AsyncTaker
from ._values import Appended, StreamInfo, StreamMessage, StreamPost, Taken
from ._wait import AsyncTurn, deadline_after

Receipt = StreamMessage | str
"""A message that was taken, or its receipt."""


def receipt_of(message: Receipt) -> str:
    receipt = message.receipt if isinstance(message, StreamMessage) else message
    if not receipt:
        raise InvalidError("the message has no receipt: get it from take() or consume()")
    return receipt


def append_statement(
    scope: Scope, stream: str, post: tuple[Data, str, str]
) -> tuple[str, Params]:
    """The statement of append() in a transaction."""
    if not isinstance(scope, str):
        warnings.warn(
            f"streams have no seal, so an append with the seal '{scope[1]}' is not encrypted: "
            "use the plain namespace, and seal()",
            stacklevel=3,
        )
    return _native.stream_statement(stream, post)


def _kept_post(post: StreamPost | Data) -> tuple[Data, str, str]:
    payload, topic, id = post if isinstance(post, StreamPost) else (post, "", "")
    return kept_data(payload), topic, id


class AsyncStreams:
    """The streams of one namespace: `db.streams`. Times are seconds; a str becomes UTF-8."""

    def __init__(self, native: _native.Connection, scope: Scope) -> None:
        self._native = native
        self._scope = scope

    @property
    def _ns(self) -> str:
        if not isinstance(self._scope, str):
            raise InvalidError("streams have no seal: use the plain namespace, and seal()")
        return self._scope

    def append(
        self, stream: str, payload: Data, *, topic: str = "", id: str = ""
    ) -> Reply[Appended]:
        """Appends a message, unless the stream still has one with this `id`."""
        return self._native.stream_append(self._ns, stream, [(payload, topic, id)])

    def append_many(self, stream: str, posts: Iterable[StreamPost | Data]) -> Reply[Appended]:
        """Appends up to 1,000 messages in order, or none."""
        if isinstance(posts, str | StreamPost):
            raise TypeError("posts is one message: put it into a list, or use append()")
        if isinstance(posts, Mapping) and "payload" in posts:
            raise TypeError("posts is one message as a dict: write [StreamPost(**posts)]")
        return self._native.stream_append(self._ns, stream, [*map(_kept_post, posts)])

    def read(
        self, stream: str, *, after: str | int | None = None, follow: bool = False
    ) -> AsyncStreamReader:
        """Returns the messages in order, in `async for`. With `follow`, it waits for more.

        It begins with the oldest one, or `after` a position, a `seq`, or "now": the start
        of its `async with`, or else of its first loop.
        """
        start = "" if after is None else str(after)
        return AsyncStreamReader(
            lambda: self._native.stream_read(self._ns, stream, start, follow), start, follow
        )

    def take(
        self, stream: str, consumer: str, *, count: int = 1, wait: float = 0.0
    ) -> Reply[Taken]:
        """Takes up to `count` messages. The result has none if none comes within `wait`."""
        return self._native.stream_take(self._ns, stream, consumer, count, wait)

    def consume(self, stream: str, consumer: str, *, count: int = 1) -> AsyncConsumer:
        """Takes messages without an end, in `async for`. Acknowledge each one.

        It takes `count` at a time. Their `ack_wait` runs from then on.
        """
        return AsyncConsumer(
            lambda wait: self.take(stream, consumer, count=count, wait=wait),
            f"the consumer '{consumer}' of the stream '{stream}'",
        )

    def ack(self, *messages: Receipt) -> Reply[None]:
        """Acknowledges all, or none. ConflictError: a receipt is stale."""
        return self._native.stream_ack(self._ns, [*map(receipt_of, messages)])

    def retry(self, *messages: Receipt, delay: float = 0.0) -> Reply[None]:
        """Makes messages due after `delay`. Until they are taken again, the receipts count."""
        return self._native.stream_retry(self._ns, [*map(receipt_of, messages)], delay)

    def create(
        self, stream: str, *, keep: float | None = None, max_messages: int | None = None
    ) -> Reply[None]:
        """Creates a stream, or changes the settings that are not None.

        Messages stay for `keep` (7 days; math.inf: for ever), and until all consumers have
        acknowledged them. Those beyond `max_messages` (0: no limit) go in any case.
        """
        return self._native.stream_create(self._ns, stream, keep, max_messages)

    def drop(self, stream: str) -> Reply[None]:
        """Deletes a stream with its messages and consumers."""
        return self._native.stream_drop(self._ns, stream)

    def create_consumer(
        self,
        stream: str,
        consumer: str,
        *,
        only_new: bool = False,
        ack_wait: float | None = None,
        attempts: int | None = None,
        max_pending: int | None = None,
    ) -> Reply[None]:
        """Creates a consumer, or changes the settings that are not None.

        With `only_new`, a new one skips the messages that exist. A message returns after
        `ack_wait` (30), and goes to the stream NAME_dead after `attempts` (5; 0: never). At
        most `max_pending` (1,000) are taken and not acknowledged.
        """
        settings = (bool(only_new), ack_wait, attempts, max_pending)
        return self._native.consumer_create(self._ns, stream, consumer, settings)

    def drop_consumer(self, stream: str, consumer: str) -> Reply[None]:
        """Deletes a consumer. Its receipts become stale."""
        return self._native.consumer_drop(self._ns, stream, consumer)

    def capture(self, stream: str, *tables: str) -> Reply[None]:
        """From now on the stream gets the row changes of these tables."""
        return self._native.stream_capture(self._ns, stream, [*tables], True)

    def drop_capture(self, stream: str, *tables: str) -> Reply[None]:
        """Ends capture() for these tables."""
        return self._native.stream_capture(self._ns, stream, [*tables], False)

    def trim(self, stream: str, *, keep: float | None = None) -> Reply[int]:
        """Deletes old messages now, and returns how many. `keep` counts only this time."""
        return self._native.stream_trim(self._ns, stream, keep)

    def list(self) -> Reply[builtins.list[StreamInfo]]:
        """Returns all streams, sorted by name."""
        return self._native.stream_list(self._ns)

    def show(self, stream: str) -> Reply[StreamInfo]:
        """Returns the settings of a stream, and the lag of its consumers."""
        return self._native.stream_show(self._ns, stream)


class AsyncStreamReader(AsyncFeed):
    """The messages of a stream. After a GapError or ResyncError, the next loop continues."""

    def __init__(
        self,
        begin: Callable[[], Awaitable[tuple[_native.Feed, str]]],
        after: str,
        follow: bool = False,
    ) -> None:
        position = self._position = [after]

        # It must not refer to `self`: a circle would keep the feed after the loop.
        async def open_feed() -> _native.Feed:
            feed, position[0] = await begin()
            return feed

        super().__init__(open_feed, is_finite=not follow)

    @property
    def position(self) -> str:
        """Where it is. read() can go on `after` it, also after an error."""
        return self._position[0]

    async def __anext__(self) -> StreamMessage:
        message = await self.receive()
        if message is None:
            raise StopAsyncIteration
        return message

    async def receive(self, timeout: float | None = None) -> StreamMessage | None:
        """Returns the next message; None after the end.

        TimedOutError: none has come in `timeout` seconds. The next call continues.
        """
        event = await self._take(deadline_after(timeout))
        if event is None:
            return None
        message, gap, is_resync = event
        self._position[0] = message.position
        if is_resync:
            raise ResyncError("the position is of another history: build your state again")
        if gap:
            error = GapError(f"{gap} messages were deleted unread: keep them for longer")
            error.count = gap
            raise error
        return message


class AsyncConsumer:
    """The messages of one worker. After an exception, the next loop continues."""

    def __init__(self, take: Callable[[float], Awaitable[Taken]], name: str) -> None:
        self._taker = AsyncTaker(take)
        self._name = name
        self._turn = AsyncTurn()
        self._messages: collections.deque[StreamMessage] = collections.deque()
        self.lost = 0
        """Messages that `max_messages` has deleted before their acknowledgement."""

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> StreamMessage:
        try:
            if self._turn.is_due():
                await self._turn.give()
            while not self._messages:
                taken = await self._taker.next()
                self._keep(taken)
            return self._messages.popleft()
        finally:
            del self  # the traceback of a canceled worker must not keep its take

    def __del__(self) -> None:
        self._taker.close()

    def _keep(self, taken: Taken | None) -> None:
        if taken is None:
            return
        self._messages.extend(taken.messages)
        self.lost += taken.gap
        if taken.gap:
            text = "%s has lost %d messages: raise max_messages, or add workers"
            logging.getLogger("debros").warning(text, self._name, taken.gap)
