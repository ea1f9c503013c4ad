#!/usr/bin/env python3
"""Each ratio in the manual is the quotient of its columns.

It divides the second column by the one before the ratio.
"""

import re
import sys
import unittest
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "bench"))

from peers import common  # noqa: E402


def figures_of(cell: str) -> list[str]:
    """A spread or a figure in brackets does not count."""
    return re.findall(r"\d[\d.]*", re.split("[(±]", cell)[0].replace(",", ""))


def is_quotient(ours: str, theirs: str, ratio: str) -> bool:
    digits = len(ratio.partition(".")[2])
    return abs(float(ours) / float(theirs) - float(ratio)) <= 0.5001 * 10**-digits


def wrong_rows(page: str) -> Iterator[str]:
    for table in re.findall(r"(?m)(?:^\|.*\n)+", page):
        head, *rows = (line.split("|")[1:] for line in table.splitlines())
        for at in (at for at, name in enumerate(head) if name.strip() == "ratio"):
            for row in (row for row in rows if figures_of(row[at])):
                [theirs] = figures_of(row[at - 1])
                pairs = zip(figures_of(row[1]), figures_of(row[at]), strict=True)
                if not all(is_quotient(ours, theirs, ratio) for ours, ratio in pairs):
                    yield row[0].strip()


class Ratios(unittest.TestCase):
    def test_the_manual(self) -> None:
        for path in ROOT.glob("docs/**/*.md"):
            self.assertEqual(list(wrong_rows(path.read_text("utf-8"))), [], path)

    def test_a_wrong_one_is_found(self) -> None:
        page = (
            "| what | ours | a | ratio | b | ratio |\n|---|---|---|---|---|---|\n"
            "| right | 1,000 ±3% | 3,000 (9) | **0.33** | 500 | 2.0 |\n"
            "| first | 1,000 | 3,000 | **0.34** | 500 | 2.0 |\n"
            "| second | 1,000 | 3,000 | 0.33 | 500 | 0.5 |\n"
        )
        self.assertEqual(list(wrong_rows(page)), ["first", "second"])

    def test_the_benchmarks_divide_what_they_print_and_mark_losses(self) -> None:
        for figure, ratios in ("per_s", ["9.00", "**0.11**"]), ("ms", ["**9.00**", "0.11"]):
            high, low = [{figure: 900.0}], [{figure: 100.4}]
            found = [common.ratio(high, low, figure), common.ratio(low, high, figure)]
            self.assertEqual(found, ratios)


if __name__ == "__main__":
    unittest.main()
