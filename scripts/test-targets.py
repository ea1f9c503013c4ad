"""Prints the files that `meson test` needs for these suites, as targets of ninja.

    test-targets.py BUILD_FOLDER [--suite=NAME]... [--no-suite=NAME]... [--part=K/N [--long]]

Meson builds them only when it also runs the tests. With --part, this prints names of tests
instead: each Nth one, from the Kth on. --long takes only those whose files read DEBROS_LONG.
"""

import argparse
import json
import pathlib
from typing import Any


def introspect(folder: pathlib.Path, what: str) -> list[dict[str, Any]]:
    return json.loads((folder / f"meson-info/intro-{what}.json").read_text())


def has_long_form(test: dict[str, Any], sources: dict[str, list[str]]) -> bool:
    """A test is a script, a program with one NAME_test.c, or one that gets the NAME."""
    program, *words = test["cmd"]
    files = [pathlib.Path(x) for x in sources.get(program, test["cmd"])]
    files = [file for file in files if file.stem.endswith("_test") and file.suffix]
    named = [file for file in files if file.stem.removesuffix("_test") in words]
    return any(b"DEBROS_LONG" in file.read_bytes() for file in named or files)


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("--suite", action="append", default=[])
    parser.add_argument("--no-suite", action="append", default=[])
    parser.add_argument("--part")
    parser.add_argument("--long", action="store_true")
    args = parser.parse_args()
    tests = []
    for test in introspect(args.folder, "tests"):
        suites = {suite.rpartition(":")[2] for suite in test["suite"]}
        if (not args.suite or suites & set(args.suite)) and not suites & set(args.no_suite):
            tests.append(test)
    if args.long:
        sources = {
            x["filename"][0]: [f for one in x["target_sources"] for f in one.get("sources", [])]
            for x in introspect(args.folder, "targets")
        }
        tests = [test for test in tests if has_long_form(test, sources)]
    if args.part:
        k, n = map(int, args.part.split("/"))
        names = sorted({test["name"] for test in tests})
        if not 1 <= k <= n <= len(names):
            parser.error(f"{len(names)} tests have no part {args.part}")
        print(*names[k - 1 :: n], sep="\n")
        return
    needed = {target for test in tests for target in test["depends"]}
    top = args.folder.resolve()
    for target in introspect(args.folder, "targets"):
        if target["id"] in needed:
            for name in target["filename"]:
                print(pathlib.Path(name).resolve().relative_to(top))


if __name__ == "__main__":
    main()
