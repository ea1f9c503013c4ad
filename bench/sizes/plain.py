"""The same statements in one sqlite3, without a log and without other members."""

import contextlib
import resource
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from .acts import FILL, TABLE, Act, rows_of
from .cluster import run

# The last one is what our nodes use. Debian's default would overwrite each freed page.
SETTINGS = "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA secure_delete = FAST"


class Times(NamedTuple):
    """Seconds of one run of sqlite3. They include the checkpoint at its end."""

    wall: float
    cpu: float


def children_cpu() -> float:
    """Returns the seconds of all child processes that have ended."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


async def timed(*commands: str) -> Times:
    """Runs sqlite3 in the current folder."""
    begin, cpu = time.perf_counter(), children_cpu()
    await run("sqlite3", "-bail", "plain.db", SETTINGS, *commands, SQLITE_TMPDIR=".")
    return Times(time.perf_counter() - begin, children_cpu() - cpu)


async def measure(folder: Path, megabytes: int, acts: Sequence[type[Act]]) -> dict[str, Times]:
    """Returns the times by the name of the act, for the acts that SQLite has."""
    found: dict[str, Times] = {}
    if not any(act.in_sqlite() for act in acts):
        return found
    with tempfile.TemporaryDirectory(dir=folder) as scratch, contextlib.chdir(scratch):
        await timed("PRAGMA journal_mode = OFF", TABLE, FILL.format(rows_of(megabytes)))
        for act in acts:
            for commands in act.in_sqlite():
                found.setdefault(act.name, await timed(*commands))
    return found
