"""`python -m debros` runs the program of this package, also if PATH lacks its folder."""

from __future__ import annotations

import importlib.metadata
import os
import signal
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NoReturn

_INSTEAD = 'start a node in Python: debros.Node("data/dev/node1", create=True)'


def _places() -> Iterator[Path]:
    """Where the installer may have put the program."""
    packages = Path(__file__).parents[1]
    yield packages / "bin/debros"  # pip install --target records a wrong path
    for installed in importlib.metadata.distributions(name="debros", path=[str(packages)]):
        yield from (packages / file for file in installed.files or () if file.name == "debros")


def main() -> NoReturn:
    """Replaces this process with the program."""
    if sys.platform == "win32":
        sys.exit(f"debros: the program does not run on Windows. Instead, {_INSTEAD}")
    program = next(filter(Path.is_file, _places()), None)
    if program is None:
        sys.exit(
            "debros: this package was installed without the program. Install a wheel, or run "
            f"scripts/setup python and pip install again, without --editable. Or {_INSTEAD}"
        )
    for ignored_by_python in signal.SIGPIPE, signal.SIGXFSZ:
        signal.signal(ignored_by_python, signal.SIG_DFL)
    try:
        os.execv(program, [str(program.resolve()), *sys.argv[1:]])
    except OSError as error:
        sys.exit(f"debros: cannot run {program}: {error.strerror}. Install the package again.")


if __name__ == "__main__":
    main()
