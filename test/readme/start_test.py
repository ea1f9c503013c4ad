#!/usr/bin/env python3
"""Follows docs/start.md, and compares the output: see console.py.

    start_test.py SOURCE_ROOT

The page's `sh` blocks install packages and compile the project, so they do not run here.
The build that is being tested takes their place.
test/python/docs_test.py runs the Python client.
"""

import os
import pathlib
import re
import shlex
import sys
import tempfile

import console
import pages
from harness import DEBROS, Process, environment

SOURCE = pathlib.Path(sys.argv[1]).resolve()
GOES_ON = re.compile(r"debros (dev|node) ")


def main():
    running = []
    with tempfile.TemporaryDirectory() as folder:
        os.symlink(pathlib.Path(DEBROS).resolve().parents[1], f"{folder}/build")
        for name in ("examples", "libdebros"):
            os.symlink(SOURCE / name, f"{folder}/{name}")
        terminal = console.Terminal(folder, environment())

        def run_step(_, command):
            if not GOES_ON.match(command):
                return terminal.run(command)
            # It has a terminal of its own, where the reader sees the line `ready`.
            process = Process(*shlex.split(command)[1:], inside=("env", "-C", folder))
            running.append(process)
            process.wait_ready()
            return 0, "".join(process.stdout)

        try:
            reader = console.Reader(run_step)
            reader.follow(SOURCE / "docs/start.md")
            pages.confirm(__file__, reader.ran)
        finally:
            for process in reversed(running):
                process.stop(timeout=120)


if __name__ == "__main__":
    main()
