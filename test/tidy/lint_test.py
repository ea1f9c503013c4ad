#!/usr/bin/env python3
"""Each linter finds a fault in a new file, and does not read an older file."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
SETTINGS = [".clang-format", ".clang-tidy", "test/.clang-tidy", "pyproject.toml"]


def function(body):
    return f"int f(int *p)\n{{\n    {body}\n}}\n"


class Linters(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("test/tidy", "build", "src", "cli"):
            (self.root / folder).mkdir(parents=True)
        self.variables = {}
        for name in SETTINGS:
            shutil.copy(ROOT / name, self.root / name)
        commands = [
            {"directory": str(self.root / "build"), "file": file, "command": command}
            for file, command in (("../src/x.c", "cc -I.."), ("y.cpp", "c++ -std=c++17"))
        ]
        (self.root / "build/compile_commands.json").write_text(json.dumps(commands))

    def lint(self, linter, older=""):
        (self.root / "test/tidy/older_files.txt").write_text(older)
        command = [sys.executable, ROOT / "test/tidy/lint.py", linter, self.root]
        env = {name: value for name, value in os.environ.items() if name != "DEBROS_BRIEF"}
        env |= self.variables
        command.append(self.root / "build")
        done = subprocess.run(command, capture_output=True, text=True, check=False, env=env)
        return done.returncode, done.stdout + done.stderr

    def check(self, linter, path, good, bad, complaint):
        (self.root / path).write_text(good)
        code, said = self.lint(linter)
        self.assertEqual(code, 0, said)
        (self.root / path).write_text(bad)
        code, said = self.lint(linter)
        self.assertEqual(code, 1, said)
        self.assertIn(complaint, said)
        code, said = self.lint(linter, older=path + "\n")
        self.assertEqual(code, 0, said)

    def test_clang_format(self):
        self.check("clang-format", "src/x.c", "int x;\n", "int  x;\n", "should be")

    def test_clang_tidy_follows_the_paths_of_a_function(self):
        good, bad = function("return p ? *p : 0;"), function("return p ? 0 : *p;")
        self.check("clang-tidy", "src/x.c", good, bad, "core.NullDereference")

    def test_clang_tidy_reads_tests(self):
        good, bad = function("return *p && p[1];"), function("return *p && *p;")
        self.check("clang-tidy", "test/x_test.c", good, bad, "misc-redundant-expression")

    def test_clang_tidy_reads_cpp(self):
        good = "struct E {\n    E(const E &);\n};\nvoid f() try {} catch (E &e) { throw; }\n"
        bad = good.replace("E &e", "E e")
        (self.root / "cli/a.cpp").write_text("int a;\n")  # it is read with the next file
        self.check("clang-tidy", "cli/b.cpp", good, bad, "catch-by-reference")

    def test_clang_tidy_reads_cpp_tests_with_the_same_names(self):
        good, bad = function("return *p && p[1];"), function("return *p && *p;")
        (self.root / "test/tidy/main.h").write_text("struct test_file;\n")
        head = '#include "main.h"\n'
        for name in ("a", "b"):
            path = f"test/tidy/{name}_test.cpp"
            self.check("clang-tidy", path, head + good, head + bad, "redundant-expression")
            (self.root / path).write_text(head + good)

    def test_clang_tidy_reads_a_header_alone_and_with_its_source(self):
        good, bad = "#define TWICE(x) (2 * (x))\n", "#define TWICE(x) 2 * x\n"
        self.check("clang-tidy", "src/x.h", good, bad, "bugprone-macro-parentheses")
        (self.root / "src/x.c").write_text('#include "x.h"\n')
        self.check("clang-tidy", "src/x.h", good, bad, "bugprone-macro-parentheses")

    def test_a_brief_run_reads_the_header_of_a_source(self):
        self.variables["DEBROS_BRIEF"] = "1"
        (self.root / "src/y.h").write_text('#include "src/x.h"\n')
        good, bad = function("return *p && p[1];"), function("return *p && *p;")
        for name in ("x.h", "src/x.h", "src/y.h"):
            (self.root / "src/x.c").write_text(f'#include "{name}"\n')
            self.check("clang-tidy", "src/x.h", good, bad, "misc-redundant-expression")

    def test_clang_tidy_keeps_a_result_until_an_include_or_a_setting_changes(self) -> None:
        header = self.root / "src/y.h"
        header.write_text("enum { N = 1 };\n")
        (self.root / "src/x.c").write_text('#include "y.h"\n' + function("return *p / N;"))
        for n_kept in (0, 2):
            self.assertIn(f"{n_kept} of them had passed", self.lint("clang-tidy")[1])
        (self.root / "src/.clang-tidy").write_text("InheritParentConfig: true\n")
        self.assertIn("0 of them had passed", self.lint("clang-tidy")[1])
        header.write_text("enum { N = 0 };\n")
        for _ in range(2):
            self.assertIn("core.DivideZero", self.lint("clang-tidy")[1])

    def test_ruff_reads_a_script_without_an_ending(self):
        head = "#!/usr/bin/env python3\n"
        self.check("ruff", "src/tool", head + "print(1)\n", head + "print(x)\n", "F821")

    def test_shellcheck(self):
        head = "#!/usr/bin/env bash\n"
        self.check("shellcheck", "src/tool", head + 'ls "$1"\n', head + "ls $1\n", "SC2086")

    def test_a_listed_file_must_exist(self):
        code, said = self.lint("ruff", older="src/moved.c\n")
        self.assertEqual(code, 1)
        self.assertIn("do not exist: src/moved.c", said)


if __name__ == "__main__":
    unittest.main()
