"""Writes parts of files from a table: what settings.py and records.py share.

A part is the lines between "BEGIN NAME" and "END NAME". In a file without comments, it is the
first group of a pattern. The results are committed, so that people can read the headers and
builds need no extra step.
"""

import re
import sys
import textwrap
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import TypeVar

ROOT = Path(__file__).resolve().parent.parent
COLUMNS = 90

Table = TypeVar("Table")
Lines = Iterator[str]
# For each file: what writes each of its parts.
Parts = Mapping[str, Mapping[str | re.Pattern[str], Callable[[Table], Lines]]]


def wrap(text: str, first: str, rest: str, end: str = "") -> list[str]:
    """Breaks a text into lines, which begin with `first` and then with `rest`."""
    text += end.replace(" ", "\0")  # the end stays with the last word
    lines = textwrap.wrap(
        text, COLUMNS, initial_indent=first, subsequent_indent=rest, break_on_hyphens=False
    )
    return [line.replace("\0", " ") for line in lines]


def camel_case(name: str) -> str:
    """The name as JavaScript writes it."""
    return re.sub(r"_(.)", lambda found: found[1].upper(), name)


def _filled(path: str, text: str, part: str | re.Pattern[str], lines: Lines) -> str:
    if isinstance(part, str):
        found = re.search(rf"BEGIN {part}\b.*\n((?:.*\n)*?).*END {part}\b", text)
        missing = f"the line with BEGIN {part} or END {part} is missing"
    else:
        found, missing = part.search(text), f"nothing matches {part.pattern}"
    if not found:
        sys.exit(f"{path}: {missing}")
    return text[: found.start(1)] + "\n".join(lines) + "\n" + text[found.end(1) :]


def main(source: str, read: Callable[[str], Table], parts: Parts[Table]) -> int:
    """Writes the parts, or with --check only compares them. Returns the exit code."""
    script, args = f"scripts/{Path(sys.argv[0]).name}", sys.argv[1:]
    if args not in ([], ["--check"]):
        sys.exit(sys.modules["__main__"].__doc__)
    try:
        table = read((ROOT / source).read_text("utf-8"))
    except (TypeError, ValueError) as error:
        sys.exit(f"{source}: {error}")
    stale = False
    for path, writers in parts.items():
        new = old = (ROOT / path).read_text("utf-8")
        for part, write in writers.items():
            new = _filled(path, new, part, write(table))
        if new != old and args:
            stale = True
            print(f"{path} differs from {source}: run {script}")
        elif new != old:
            (ROOT / path).write_text(new, "utf-8")
            print(f"wrote {path}")
    return int(stale)
