"""Passes the library's log to the module logging, under "debros"."""

from __future__ import annotations

import logging
import os

from . import _native
from ._threads import start_thread

_LEVELS = {
    "error": logging.ERROR,
    "warn": logging.WARNING,
    "info": logging.INFO,
    "debug": logging.DEBUG,
}
_numbers = list(_LEVELS.values())
_logger = logging.getLogger("debros")
_logger.addHandler(logging.NullHandler())
_writers: set[int] = set()
"""The processes in which the thread runs: a forked child needs its own."""


def _write() -> None:
    while lines := _native.take_log():
        for level, module, peer, message in lines:
            text = f"{peer}: {message}" if peer else message
            logging.getLogger(f"debros.{module}").log(_numbers[level], "%s", text)


def wanted_level() -> str:
    """The log level for a new connection. From now on its lines are written."""
    if os.getpid() not in _writers:
        _writers.add(os.getpid())
        start_thread("debros-log", _write)
    wanted = _logger.getEffectiveLevel()
    names = [name for name, number in _LEVELS.items() if number >= wanted]
    return names[-1] if names else "error"


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_writers.clear)
