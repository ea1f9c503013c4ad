"""What processes and their children have used so far. Those that have ended are missing."""

import contextlib
import pathlib
import re
import time
from collections.abc import Sequence


def usage_of(parents: Sequence[int]) -> tuple[float, int]:
    """Returns the CPU seconds and the context switches."""
    seconds, switches = 0.0, 0
    for folder in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            pid = int(folder.name)
            parent = int((folder / "stat").read_text().rpartition(")")[2].split()[1])
            if pid in parents or parent in parents:
                seconds += time.clock_gettime(~pid << 3 | 2)  # clock_getcpuclockid(3)
                text = "".join(path.read_text() for path in folder.glob("task/*/status"))
                switches += sum(map(int, re.findall(r"ctxt_switches:\s*(\d+)", text)))
    return seconds, switches
