"""Starts the command `anchat`."""

import importlib.util
import sys


def main() -> None:
    """Checks that `debros` is installed before another module imports it."""
    if importlib.util.find_spec("debros") is None:
        sys.exit("anchat: the package debros is missing: run `pip install .` in libdebros")
    from .cli import run  # noqa: PLC0415

    sys.exit(run())


if __name__ == "__main__":
    main()
