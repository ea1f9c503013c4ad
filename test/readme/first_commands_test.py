#!/usr/bin/env python3
"""Runs the first commands of each page as they are printed: see pages.py.

    first_commands_test.py [-k use_kv]

Each page gets a new folder that looks like a checkout, and a new cluster: that of its own
`debros dev`, in a block or in the text before it, or else of a plain `debros dev`. The test
has its own network, so the ports of the pages are free.
"""

import json
import os
import pathlib
import re
import shlex
import sys
import tempfile
import unittest

import console
import namespaces
import pages
from harness import DEBROS, Process, environment
from nodes import eventually
from pages import ROOT

BUILD = pathlib.Path(DEBROS).resolve().parents[1]
PYTHON = shlex.quote(str(ROOT / ".deps/check/bin/python"))
PACKAGES = [BUILD / "bindings/python", ROOT / "examples/anchat", ROOT / "test/python"]
STARTS = re.compile(r"debros dev\b")
# Settings do nothing by themselves.
WITH_DJANGO = """
import django.conf, django.db
django.conf.settings.configure(DATABASES=DATABASES)
django.db.connection.cursor().execute("SELECT 1")
"""


class Visit(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "build").symlink_to(BUILD)
        for name in ("conf", "cpp", "examples", "libdebros"):
            (self.folder / name).symlink_to(ROOT / name)
        # The build that is being tested takes the place of what pip installs.
        anchat = self.folder / "bin/anchat"
        anchat.parent.mkdir()
        anchat.write_text(f'#!/bin/sh\nexec "{sys.executable}" -m anchat "$@"\n')
        anchat.chmod(0o755)
        env = environment(
            PATH=f"{BUILD}/cli:{anchat.parent}:{os.environ['PATH']}",
            PYTHONPATH=":".join(map(str, PACKAGES)),
            HOME=str(self.folder),
            no_proxy="*",
        )
        self.terminal = console.Terminal(self.folder, env)
        self.going_on = []

    def enter(self, command):
        """Returns the exit code and the output. What goes on gets a terminal of its own."""
        if not STARTS.match(command) and "until Ctrl-C" not in command:
            return self.terminal.run(f"set -o pipefail\n{command}")
        there = ("env", "-C", self.folder)
        process = Process(
            "-c", f"exec {command}", program="bash", inside=there, **self.terminal.env
        )
        self.addCleanup(process.stop, timeout=120)
        self.going_on.append(process)
        if STARTS.match(command):
            process.wait_ready()
        return 0, "".join(process.stdout)

    def succeeds(self, command):
        code, text = console.on_a_good_machine(*self.enter(command))
        self.assertEqual(code, 0, f"{command}\n{text}")
        return True

    def run_sh(self, block):
        for command in block.commands():
            if command.startswith("debros health"):  # a new cluster must settle first
                eventually(self.succeeds, command)
            elif not pages.INSTALLS.match(command):
                self.succeeds(command)

    def run_console(self, block):
        reader = console.Reader(lambda _, command: self.enter(command))
        for step in console.steps_of(f"```console\n{block.text}```"):
            self.assertIsNone(step.machine, "add a page with machines to pages.STORY")
            is_right, code, lines = reader.take(step)
            self.assertTrue(is_right, f"{step.command}: exit code {code}: {lines}")

    def run_python(self, block):
        more = WITH_DJANGO if block.text.startswith("DATABASES") else ""
        (self.folder / "first.py").write_text(f"import installed\n{block.text}{more}", "utf-8")
        self.succeeds(f"{PYTHON} first.py")

    def run_yaml(self, block):
        (self.folder / "first.yaml").write_text(block.text, "utf-8")
        self.succeeds("debros node --config first.yaml --check-config")

    def visit(self, blocks, is_followed=False):
        own = [block for block in blocks if block.language == "yaml" or not is_followed]
        commands = [command for block in own for command in block.commands()]
        in_text = re.search(r"`(debros dev [^`]*)`", blocks[0].before)
        if (in_text or commands) and not any(map(STARTS.match, commands)):
            self.enter(" ".join(in_text[1].split()) if in_text else "debros dev")
        for block in own:
            run = getattr(self, f"run_{block.language}", None)
            self.assertTrue(run, f"no test runs its {block.language}: see pages.FOLLOWED")
            run(block)
        for process in self.going_on:
            self.assertIsNone(process.process.poll(), "".join(process.stderr))


class Pages(Visit):
    @classmethod
    def add(cls, page):
        def test(self):
            blocks = pages.first_blocks(page)
            if page.startswith(("docs/use/", "docs/operate/")):
                self.assertTrue(blocks, "a guide begins with an example")
            if blocks and page not in pages.OF_A_CHECKOUT:
                self.visit(blocks, any(page in some for some in pages.FOLLOWED.values()))

        setattr(cls, "test_" + re.sub(r"\W", "_", page), test)


class Checks(Visit):
    def test_the_other_tests_run_and_confirm_their_pages(self):
        tests = json.loads((BUILD / "meson-info/intro-tests.json").read_text())
        words = {os.path.realpath(BUILD / word) for test in tests for word in test["cmd"]}
        for name in pages.FOLLOWED:
            self.assertTrue(str(ROOT / name) in words, f"Meson does not run {name}")
            self.assertRegex((ROOT / name).read_text("utf-8"), r"pages\.confirm\(")
            with self.assertRaisesRegex(AssertionError, "has not run"):
                pages.confirm(ROOT / name, [])

    def test_a_wrong_page_fails(self):
        for language, text, why in (
            ("sh", "debros kv put a b\ndebros load books.csv", "books.csv"),
            ("", "debros qurey | cat", "unknown command"),
            ("console", "$ echo a\nb", "echo a"),
            ("console", "root@db1# true", "machines"),
            ("python", "1 / 0", "ZeroDivisionError"),
            ("yaml", "node: 1", "first.yaml"),
            ("go", "package main", "no test runs"),
        ):
            page = f"`debros dev --nodes 1`\n```sh\nexport A=1\n```\n```{language}\n{text}\n```"
            with self.assertRaisesRegex(AssertionError, why):
                self.visit(pages.first_blocks_of(page))
            self.going_on.pop().stop(timeout=120)


if __name__ == "__main__":
    namespaces.enter()
    for one in pages.all_pages():
        Pages.add(one)
    unittest.main()
