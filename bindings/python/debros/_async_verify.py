# mypy: disable-error-code="no-any-return"
"""The check of all pages, for asyncio. The build creates the blocking version."""

from __future__ import annotations

import time

from . import _native
from ._errors import Error
from ._values import VerifiedReplica
from ._wait import AsyncWait

_FIRST_PAUSE = 0.01
_LONGEST_PAUSE = 0.5
_PATIENCE = 2.0  # a busy member can miss a question
_MAX_FAILURES = 5  # a run can take hours, so one failed call does not end it


class AsyncVerify:
    """The call behind `debros cluster verify`."""

    _native: _native.Connection

    async def verify(self, namespace: str = "") -> list[VerifiedReplica]:
        """Makes all replicas check and repair their pages; by default of all namespaces.

        It returns when they are done, and raises no error for damage: look at each `state`.
        """
        run, replicas = await self._native.verify(namespace, 0)
        active_at, pause, failures = time.monotonic(), _FIRST_PAUSE, 0
        while True:
            states = {replica.state for replica in replicas}
            if states & {"checking", "repairing"}:
                active_at = time.monotonic()
            elif "unchecked" not in states or time.monotonic() - active_at > _PATIENCE:
                return replicas
            await AsyncWait.pause(pause)
            try:
                run, replicas = await self._native.verify(namespace, run)
                pause, failures = min(pause * 1.25, _LONGEST_PAUSE), 0
            except Error:
                pause, failures = _LONGEST_PAUSE, failures + 1
                if failures == _MAX_FAILURES:
                    raise
