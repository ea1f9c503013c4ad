"""The transactions that wait for the running thread, greenlet or task: debros_tx_scope.

The compiled part calls these functions. A task inherits the scope of its creator, because
gather() and wait_for() run their arguments in new tasks.
"""

from __future__ import annotations

import asyncio
import threading
from contextvars import ContextVar

_MAX = 4  # DEBROS_TX_SCOPE_MAX
# The pause of the holder after which a write passes it. The less sure it is that the holder
# waits for the write, the longer: a needless pass can cause a conflict.
_BLOCKED_MS = 100
_LIKELY_MS = 1000
_UNLIKELY_MS = 4000

# For each transaction, the thread or task that has used it.
transactions: ContextVar[dict[int, int] | None] = ContextVar("debros_scope", default=None)


def _task() -> asyncio.Task[object] | None:
    loop = asyncio._get_running_loop()
    return None if loop is None else asyncio.current_task(loop)


def _user() -> int:
    task = _task()
    return threading.get_ident() if task is None else id(task)


def enter(tx: int) -> bool:
    """The caller runs a statement of `tx`. Returns whether it has run one before."""
    known = transactions.get() or {}
    if tx not in known:
        transactions.set(dict([*known.items(), (tx, _user())][-_MAX:]))
    return tx in known


def leave(tx: int) -> bool:
    """The caller ends `tx`. Returns the same."""
    known = transactions.get() or {}
    if tx in known:
        transactions.set({one: user for one, user in known.items() if one != tx} or None)
    return tx in known


def pause(known: dict[int, int], blocks: bool) -> int:
    """The pause for a call that the caller makes now."""
    user = _user()
    if all(one == user for one in known.values()):
        # A greenlet of gevent blocks, but its connection is that of an event loop.
        return _BLOCKED_MS if blocks or asyncio._get_running_loop() is None else _LIKELY_MS
    # Whoever waits for a task gives it a callback.
    return _LIKELY_MS if getattr(_task(), "_callbacks", True) else _UNLIKELY_MS
