"""The takes of consume(): Taker blocks, and AsyncTaker is for asyncio."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Awaitable, Callable

from ._values import Taken

UNATTENDED_SECONDS = 1.0
"""So long a take goes on after a canceled step. Its worker may never return."""


class Taker:
    def __init__(self, take: Callable[[float], Taken]) -> None:
        self._take = take

    def next(self) -> Taken:
        return self._take(math.inf)

    def close(self) -> None:
        """No take outlives its step."""


class AsyncTaker:
    """A canceled take may have used up an attempt. So it is kept for the next step."""

    def __init__(self, take: Callable[[float], Awaitable[Taken]]) -> None:
        self._take = take
        self._reply: asyncio.Future[Taken] | None = None
        self._wait = math.inf
        self._is_endless = False
        self._n_steps = 0
        self._timer: asyncio.TimerHandle | None = None

    async def next(self) -> Taken | None:
        """None: another task has got the result."""
        if self._timer is not None:
            self._timer.cancel()
        if self._reply is None or self._reply.cancelled():
            self._reply = asyncio.ensure_future(self._take(self._wait))
            self._is_endless = self._wait == math.inf
        reply = self._reply
        self._n_steps += 1
        try:
            if not reply.done():
                await asyncio.wait([reply])
        except asyncio.CancelledError:
            self._wait = UNATTENDED_SECONDS  # later takes end without the risk of a cancel
            if self._is_endless and self._n_steps == 1:
                self._timer = reply.get_loop().call_later(UNATTENDED_SECONDS, reply.cancel)
            raise
        finally:
            self._n_steps -= 1
        if reply is not self._reply:
            return None
        self._reply = None
        return reply.result()

    def close(self) -> None:
        reply = self._reply
        if reply is None or reply.cancelled():
            return
        if reply.done():
            reply.exception()  # or asyncio logs it
        elif not reply.get_loop().is_closed():
            reply.cancel()
