"""Fails if a build lacks the tests of a folder in test/.

    test-suites.py BUILD_FOLDER

Meson leaves out a folder if it does not find a library that the folder needs.
"""

import json
import pathlib
import sys

TESTS = pathlib.Path(__file__).resolve().parents[1] / "test"
# lib/ has no tests. Those of readme/ and runtime/ belong to other suites, and those of
# windows/ to another build.
NO_SUITES = {"lib", "readme", "runtime", "windows"}
# The suite `sessions` is that of node/sessions/.
SUITE_OF = {TESTS / "nodejs": "node", TESTS / "sessions": "oracle"}


def main(build: str) -> None:
    tests = json.loads(pathlib.Path(build, "meson-info/intro-tests.json").read_text())
    found = {suite.rpartition(":")[2] for test in tests for suite in test["suite"]}
    builds = [*TESTS.glob("*/meson.build"), *TESTS.glob("*/*/meson.build")]
    wanted = {SUITE_OF.get(path.parent, path.parent.name) for path in builds} - NO_SUITES
    if missing := sorted(wanted - found):
        sys.exit(
            f"{build} lacks these suites: {', '.join(missing)}. Run scripts/setup test, and "
            f"check the options in `meson configure {build}`."
        )


if __name__ == "__main__":
    main(*sys.argv[1:])
