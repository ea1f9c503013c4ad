#!/usr/bin/env python3
"""The folders are small and say what they are for, and the guides name files that exist."""

import pathlib
import re
import unittest

import house

ROOT = pathlib.Path(__file__).resolve().parents[2]
LIBRARY = ROOT / "libdebros"
FOLDERS = sorted({path.parent for path in LIBRARY.rglob("*") if path.is_file()})


class Folders(unittest.TestCase):
    def test_none_has_too_many_files(self):
        for folder in [*FOLDERS, *(ROOT / "test/process").glob("[!_]*/")]:
            files = [path for path in folder.glob("*") if path.is_file()]
            self.assertLessEqual(len(files), house.MAX_FILES, f"give {folder} subfolders")

    def test_each_has_a_readme(self):
        self.assertEqual([one for one in FOLDERS if not (one / "README.md").exists()], [])

    def test_the_indexes_are_complete(self):
        tests = {f"{path.parent.name}/" for path in ROOT.glob("test/*/[!.]*")}
        paths = [*ROOT.glob("bench/*_bench.*"), *ROOT.glob("bench/compare*")]
        benchmarks = {path.name.partition("_bench")[0] for path in paths}
        for folder, names in ("test", tests - {"__pycache__/"}), ("bench", benchmarks):
            text = (ROOT / folder / "README.md").read_text()
            self.assertEqual([name for name in names if f"`{name}`" not in text], [], folder)

    def test_the_guides_name_files_that_exist(self):
        tops = [LIBRARY, *(ROOT / name for name in ("cli", "cpp", "gateway", "bench"))]
        paths = "".join(f"{path}\n" for top in tops for path in top.rglob("*"))
        pages = [*LIBRARY.rglob("README.md"), *ROOT.glob("docs/internals/*.md")]
        pages.remove(ROOT / "docs/internals/sqlite.md")  # it names the sources of SQLite
        missing = [
            f"{page.relative_to(ROOT)}: {name}"
            for page in pages
            for name in re.findall(r"`([\w/]+\.[ch])`", page.read_text())
            if f"/{name}\n" not in paths
            and not any((ROOT / base / name).exists() for base in (".", "test/lib"))
        ]
        self.assertEqual(missing, [])


if __name__ == "__main__":
    unittest.main()
