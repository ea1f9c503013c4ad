#!/usr/bin/env python3
"""Compares the numbers of limits.md and timers.md with the constants of the library.

On these pages, a comment after a number names its constant: `1 MiB<!-- DBR_KV_VALUE_MAX -->`.
"""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGES = ["docs/reference/limits.md", "docs/internals/timers.md"]
UNITS = {"": 1, "bytes": 1, "KiB": 1 << 10, "MiB": 1 << 20}
UNITS |= {"ms": 1, "s": 1000, "minutes": 60000}


def read_constants():
    """The text of each macro that is only arithmetic on numbers, without the suffixes."""
    pattern = r"^#define (DBR_\w+) +([\d(][\duU ()<*+-]*?) *(?:/\*.*)?$"
    constants = {
        name: re.sub("[uU]", "", text)
        for header in (ROOT / "libdebros").rglob("*.h")
        for name, text in re.findall(pattern, header.read_text("utf-8"), re.M)
    }
    pattern = r"^ *(?:constexpr|const) [\w:]+ (\w+) = ([\d(][\duU ()<*+-]*);"
    for source in (ROOT / "gateway").rglob("*.[ch]pp"):
        for name, text in re.findall(pattern, source.read_text("utf-8"), re.M):
            in_ms = " * 1000" if name.endswith("_s") else ""
            constants[f"gateway::{name}"] = re.sub("[uU]", "", text) + in_ms
    for source in (ROOT / "gateway/console/web").rglob("*.js"):
        found = re.findall(r"const (\w+) = (\d[\d_ <]*);", source.read_text("utf-8"))
        constants |= {f"gateway::console::{name}": text for name, text in found}
    return constants


class Limits(unittest.TestCase):
    def test_the_page_has_the_values_of_the_constants(self):
        page = "".join((ROOT / name).read_text("utf-8") for name in PAGES)
        marked = re.findall(r"(\d[\d,]*) ?([A-Za-z]*)<!-- ((?:DBR_|gateway::)[\w:]+) -->", page)
        self.assertTrue(marked)
        comments = re.findall("<!-- (?:DBR_|gateway::)", page)
        self.assertEqual(len(marked), len(comments), "a comment follows no number")
        constants = read_constants()
        for number, unit, name in marked:
            with self.subTest(name):
                self.assertIn(name, constants.keys())
                shown = int(number.replace(",", "")) * UNITS[unit]
                self.assertEqual(shown, eval(constants[name]))


if __name__ == "__main__":
    unittest.main()
