"""Threads of the system, also after a monkey patch has turned Python's into greenlets."""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable


def uses_gevent() -> bool:
    """Whether gevent has patched the threads, and so their locks."""
    monkey = sys.modules.get("gevent.monkey")
    return monkey is not None and monkey.is_module_patched("threading")


def start_thread(name: str, run: Callable[[], None]) -> None:
    """Starts a daemon thread that may block in the library."""
    eventlet = sys.modules.get("eventlet.patcher")
    if uses_gevent():
        sys.modules["gevent.monkey"].get_original("_thread", "start_new_thread")(run, ())
    elif eventlet is not None and eventlet.is_monkey_patched("thread"):
        eventlet.original("_thread").start_new_thread(run, ())
    else:
        threading.Thread(target=run, name=name, daemon=True).start()
