"""What the comparisons share: options, builds, and the figures of a table."""

import argparse
import contextlib
import json
import os
import pathlib
import signal
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence

ROOT = pathlib.Path(__file__).resolve().parents[2]
Figures = dict[str, float]


def parser_of(description: str | None, rounds: int | None = 3) -> argparse.ArgumentParser:
    """The options that each comparison has."""
    parser = argparse.ArgumentParser(
        description=description, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--build", type=os.path.abspath, default=str(ROOT / "build"))
    parser.add_argument("--no-build", action="store_true", help="install and build nothing")
    if rounds:
        parser.add_argument(
            "--rounds", type=positive, default=rounds, help=f"default: {rounds}"
        )
    return parser


def positive(text: str) -> int:
    """Parses a number of 1 or more."""
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def prepare(args: argparse.Namespace, peers: Sequence[str], targets: Sequence[str]) -> None:
    """Installs the peers that are missing, and builds our programs."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the servers end too
    if args.no_build:
        return
    for command in (
        [str(ROOT / "scripts/setup"), "build", *peers],
        [str(ROOT / "scripts/build"), args.build, "--", "--quiet", *targets],
    ):
        if subprocess.run(command, stdout=sys.stderr, check=False).returncode != 0:
            sys.exit(1)


@contextlib.contextmanager
def scratch(parent: str) -> Iterator[str]:
    """A temporary folder. Not in /tmp, where a flush may not reach a disk."""
    with tempfile.TemporaryDirectory(prefix="compare-", dir=parent) as folder:
        yield folder


def compile_load(name: str, folder: str, *flags: str) -> str:
    """Compiles a load generator of this folder, and returns its path."""
    program, source = os.path.join(folder, name), ROOT / f"bench/peers/{name}.c"
    compiler = os.environ.get("CC", "cc")
    subprocess.run([compiler, "-O2", "-Wall", "-o", program, source, *flags], check=True)
    return program


def output_of(command: Sequence[object], folder: str, **env: str) -> str:
    """Runs a program in `folder`."""
    words = [str(word) for word in command]
    return subprocess.check_output(
        words, cwd=folder, env=os.environ | env, text=True, timeout=600
    )


def figures_of(command: Sequence[object], folder: str) -> Figures:
    """Runs a program that prints one line of JSON."""
    return dict(json.loads(output_of(command, folder)))


def median(rounds: Sequence[Figures], figure: str) -> str:
    """The median of a figure, as a table shows it."""
    value = statistics.median(one[figure] for one in rounds)
    return f"{value:,.0f}" if value >= 100 else f"{value:#.3g}".rstrip(".")


def ratio(ours: Sequence[Figures], theirs: Sequence[Figures], figure: str) -> str:
    """The quotient of the two medians, as the table shows them. It is bold if we lose."""
    a, b = (float(median(side, figure).replace(",", "")) for side in (ours, theirs))
    quotient = round(a / b, 2)
    loses = quotient < 1 if figure == "per_s" else quotient > 1
    return f"**{quotient:.2f}**" if loses else f"{quotient:.2f}"


def print_row(*cells: str) -> None:
    """Prints a row of a Markdown table."""
    print("|" + "".join(f" {cell} |" if cell else " |" for cell in cells), flush=True)


def print_head(*cells: str) -> None:
    """Prints the head of a Markdown table."""
    print_row(*cells)
    print("|---" * len(cells) + "|")
