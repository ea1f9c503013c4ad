"""The sources of Anchat: their types, their style, and their quotations in the tutorial."""
import os
import pathlib
import re
import subprocess
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PACKAGE = ROOT / "examples/anchat/anchat"
TOOLS = ROOT / ".deps/check/bin"


class Source(unittest.TestCase):

    def test_mypy_and_ruff_find_nothing(self):
        cache = pathlib.Path(os.environ["DEBROS"]).with_name("anchat-mypy-cache")
        for tool, *args in (["mypy", "--python-executable", sys.executable, "--cache-dir", cache,
                             "--config-file", PACKAGE.parent / "pyproject.toml"],
                            ["ruff", "check"], ["ruff", "format", "--check"]):
            subprocess.run([TOOLS / tool, *args, PACKAGE], cwd=ROOT, timeout=240, check=True)

    def test_the_tutorial_quotes_the_sources(self):
        source = " ".join(word for path in [*PACKAGE.glob("*.py"), PACKAGE / "schema.sql"]
                          for word in path.read_text("utf-8").split())
        page = (ROOT / "docs/use/anchat.md").read_text("utf-8")
        blocks = re.findall(r"^```(?:python|sql)\n(.*?)^```$", page, re.M | re.S)
        self.assertGreater(len(blocks), 5)
        for part in "\n".join(blocks).split("\n\n"):
            self.assertTrue(" ".join(part.split()) in source, part)

    def test_a_missing_package_is_explained(self):
        done = subprocess.run([sys.executable, "-BSE", "-m", "anchat"], cwd=PACKAGE.parent,
                              capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("the package debros is missing", done.stderr)


if __name__ == "__main__":
    unittest.main()
