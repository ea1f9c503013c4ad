"""Makes the wheels of one target. scripts/release runs it with the Python of .deps/wheel."""

import argparse
import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import archive
import extension
from platforms import chosen_versions, platform_of


def main() -> None:
    """Prints the path of each wheel."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--target", required=True, type=platform_of, help="of zig")
    parser.add_argument("--program", type=Path)
    parser.add_argument("--licences", required=True, type=Path, help="a folder of texts")
    parser.add_argument("--expression", required=True, help="of the licences, for SPDX")
    parser.add_argument("--out", required=True, type=Path)
    parser.add_argument("--quick", action="store_true", help="without the optimizer")
    parser.add_argument("libraries", nargs="+", help="archives and -l flags")
    given = parser.parse_args()
    contents = archive.Contents(given.target, given.program, given.licences, given.expression)

    def build(python: str) -> Path:
        return extension.build(given.target, python, given.libraries, given.quick)

    versions = chosen_versions()
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as threads:
        for python, native in zip(versions, threads.map(build, versions), strict=True):
            print(archive.pack(contents, python, native, given.out), flush=True)


main()
