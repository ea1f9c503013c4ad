"""scripts/build follows options and packages. Nothing that did not run counts as passed."""

import json
import os
import sys
import unittest

from project import ProjectCase

soak = unittest.skipIf("DEBROS_BRIEF" in os.environ, "scripts/soak runs it")
PROJECT = """project('small')
if dependency('extra', method: 'pkg-config', required: false).found()
  subdir('test/extra')
endif
run_target('product', command: ['echo', 'werror is @0@'.format(get_option('werror'))])
"""


class Build(ProjectCase):
    def setUp(self) -> None:
        super().setUp()
        self.copy("scripts/build", "scripts/test-suites.py")
        self.write("meson.build", PROJECT)
        self.write("meson_options.txt", "option('tests', type: 'boolean')")
        self.write("test/extra/meson.build", "test('t', find_program('true'), suite: 'extra')")
        self.env["PKG_CONFIG_LIBDIR"] = str(self.root / "packages")
        self.assertIn("werror is false", self.call("scripts/build"))

    @soak
    def test_a_new_option_counts_and_stays(self) -> None:
        strict = ("scripts/build", "build", "-Dwerror=true")
        self.assertIn("werror is true", self.call(*strict))
        for words in (["scripts/build"], strict):
            said = self.call(*words)
            self.assertIn("werror is true", said)
            self.assertNotIn("configuring", said)
        self.call("meson", "configure", "build", "-Dwerror=false")
        self.assertIn("werror is true", self.call(*strict))

    @soak
    def test_a_setup_that_was_killed_begins_again(self) -> None:
        # Meson writes coredata.dat, build.ninja, build.dat and cmd_line.txt, in this order.
        build = self.root / "build"
        for has_ninja in (False, True):
            (build / "configured-state").unlink()
            (build / "meson-private/cmd_line.txt").unlink()
            if has_ninja:
                (build / "meson-private/build.dat").write_bytes(b"")
            else:
                (build / "meson-private/build.dat").unlink()
                (build / "build.ninja").unlink()
            said = self.call("scripts/build", "build", "-Dwerror=true")
            self.assertIn("werror is true", said)

    @soak
    def test_a_suite_comes_and_goes_with_its_package(self) -> None:
        check = (sys.executable, "scripts/test-suites.py", "build")
        self.assertIn("lacks these suites: extra.", self.call(*check, code=1))
        self.write("packages/extra.pc", "Name: extra\nDescription: extra\nVersion: 1\n")
        self.call("scripts/build")
        self.call(*check)
        (self.root / "packages/extra.pc").unlink()
        self.call("scripts/build")
        self.call(*check, code=1)


class LastLine(ProjectCase):
    def test_a_suite_that_is_skipped_as_a_whole_fails(self) -> None:
        self.copy("scripts/test-summary.py")
        for suite, failed in (("a", 0), ("b", 1)):
            tests = [
                {"name": "small:a / one", "result": "OK"},
                {"name": f"small:{suite} / two", "result": "SKIP"},
            ]
            self.write("build/meson-logs/testlog.json", "\n".join(map(json.dumps, tests)))
            said = self.call(sys.executable, "scripts/test-summary.py", "build", code=failed)
            self.assertIn("skipped: two", said)
            self.assertEqual(said.splitlines()[-1], f"1 passed, {failed} failed")

    def test_the_cause_of_a_failure_stands_at_the_end(self) -> None:
        self.copy("scripts/test-summary.py")
        noise = "noise\n" * 500
        for output in (f"{noise}the cause\n", f"{noise}FAIL: one\nthe cause\n{noise}"):
            test = {"name": "small:a / one", "result": "FAIL", "stderr": output}
            self.write("build/meson-logs/testlog.json", json.dumps(test))
            said = self.call(sys.executable, "scripts/test-summary.py", "build", code=1)
            self.assertIn("    the cause", said.splitlines()[-40:])

    def test_ci_counts_the_demo_and_then_the_tests(self) -> None:
        self.copy(".ci/run")
        for demo, test, passed, failed in (
            ("touch shown", "rm shown && echo 5 passed, 0 failed", 6, 0),
            ("false", "echo 5 passed, 0 failed", 5, 1),
            ("true", "echo 3 passed, 2 failed; false", 4, 2),
            ("true", "echo 5 passed, 0 failed; false", 1, 1),
            ("false", "echo no sum", 0, 2),
        ):
            self.write("scripts/demo", f"#!/bin/sh\n{demo}\n")
            self.write("scripts/test", f"#!/bin/sh\n{test}\n")
            said = self.call(".ci/run", code=min(failed, 1))
            self.assertEqual(said.splitlines()[-1], f"{passed} passed, {failed} failed")


if __name__ == "__main__":
    unittest.main()
