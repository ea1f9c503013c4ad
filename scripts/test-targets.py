"""Prints the files that `meson test` needs for these suites, as targets of ninja.

    test-targets.py BUILD_FOLDER [--suite=NAME]... [--no-suite=NAME]... [--part=K/N]

Meson builds them only when it also runs the tests. With --part, this prints names of tests
instead: each Nth one, from the Kth on.
"""

import argparse
import json
import pathlib
from typing import Any


def introspect(folder: pathlib.Path, what: str) -> list[dict[str, Any]]:
    return json.loads((folder / f"meson-info/intro-{what}.json").read_text())


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("--suite", action="append", default=[])
    parser.add_argument("--no-suite", action="append", default=[])
    parser.add_argument("--part")
    args = parser.parse_args()
    tests = []
    for test in introspect(args.folder, "tests"):
        suites = {suite.rpartition(":")[2] for suite in test["suite"]}
        if (not args.suite or suites & set(args.suite)) and not suites & set(args.no_suite):
            tests.append(test)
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
