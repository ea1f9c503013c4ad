"""scripts/soak ends a stage in time, and knows what has passed at a commit."""

import json
import pathlib
import re
import sys
import unittest

from project import ROOT, ProjectCase

STAGES = """from stage import Stage
def plan(seeds=100):
    return [
        Stage("good-1", "", [], [f"echo {seeds}"]),
        Stage("good-2", "", [], ["test ! -e build/broken", "touch build/checked"]),
        Stage("unready", "", ["false"], ["touch build/checked"]),
        Stage("writes", "", [], ["touch new"]),
        Stage("hangs", "", [], ["setsid sleep 90 & echo $! >build/pid; wait"]),
    ]
"""


class Runner(ProjectCase):
    def setUp(self) -> None:
        super().setUp()
        self.copy("scripts/soak", "test/soak/runner.py", "test/soak/stage.py", ".gitignore")
        self.write("test/soak/stages.py", STAGES)
        self.call("git", "init")
        self.commit()

    def commit(self) -> None:
        self.call("git", "add", ".")
        self.call("git", "-c", "user.name=a", "-c", "user.email=a@a.example", "commit", "-mx")

    def check(self, words: str, text: str, code: int = 0) -> None:
        self.assertIn(text, self.call("scripts/soak", *words.split(), code=code))

    def test_a_result_counts_for_its_commit_and_its_size(self) -> None:
        self.check("good 5", "2 passed, 0 failed")
        self.check("summary good", "1 passed, 0 failed, 1 not run", 1)
        self.check("rest good", "1 passed, 0 failed")
        self.check("summary good", "2 passed, 0 failed, 0 not run")
        self.write("new", "")
        self.check("summary good", "2 not run", 1)
        self.commit()
        self.check("summary good", "2 not run", 1)

    def test_a_run_on_changed_files_does_not_count(self) -> None:
        self.check("writes", "not recorded")
        self.check("good", "not recorded")
        (self.root / "new").unlink()
        self.check("summary", "5 not run", 1)

    def test_failures(self) -> None:
        self.check("god", "no stage god", 1)
        self.check("unready", "0 passed, 1 failed", 1)
        self.assertFalse((self.root / "build/checked").exists())
        self.write("build/broken", "")
        self.check("good", "failed: good-2", 1)
        self.assertTrue((self.root / "build/checked").exists())
        self.check("summary", "1 passed, 2 failed, 2 not run", 1)

    def test_the_limit_ends_all_processes_of_a_stage(self) -> None:
        self.env["SOAK_MINUTES"] = "0.03"
        self.check("hangs", "TIMEOUT", 1)
        pid = (self.root / "build/pid").read_text().strip()
        alive = f"grep -qs sleep /proc/{pid}/cmdline"
        self.call("timeout", "30", "sh", "-c", f"while {alive}; do sleep 0.1; done")


class Parts(ProjectCase):
    def test_each_test_is_in_one_part(self) -> None:
        tests = [{"name": name, "suite": [f"p:{name}"]} for name in "abcdefgh"]
        self.write("meson-info/intro-tests.json", json.dumps(tests))
        command = (sys.executable, f"{ROOT}/scripts/test-targets.py", ".", "--no-suite=c")
        said = "".join(self.call(*command, f"--part={k}/3") for k in (1, 2, 3))
        self.assertCountEqual(said.split(), "abdefgh")
        self.call(*command, "--part=4/3", code=2)

    def test_only_tests_with_a_long_form_are_long(self) -> None:
        commands = {"a": ["all", "a"], "b": ["all", "b"], "c": ["one", "x"], "d": ["d_test.py"]}
        programs = {"all": ["a_test.c", "b_test.c"], "one": ["a_test.c"]}
        for name in ("a_test.c", "b_test.c", "d_test.py"):
            self.write(name, "" if name == "b_test.c" else "_".join(["DEBROS", "LONG"]))
        tests = [{"name": name, "suite": [], "cmd": cmd} for name, cmd in commands.items()]
        targets = [
            {"filename": [name], "target_sources": [{"sources": files}, {}]}
            for name, files in programs.items()
        ]
        self.write("meson-info/intro-tests.json", json.dumps(tests))
        self.write("meson-info/intro-targets.json", json.dumps(targets))
        command = (sys.executable, f"{ROOT}/scripts/test-targets.py", ".", "--long")
        self.assertCountEqual(self.call(*command, "--part=1/1").split(), "acd")

    def test_each_fuzz_target_and_each_update_is_in_a_stage(self) -> None:
        said = self.call(f"{ROOT}/scripts/soak", "list", "fuzz", "update")
        targets = " ".join(re.findall(r"soak/fuzz 60 (.*)", said)).split()
        self.assertCountEqual(targets, [x.name for x in (ROOT / "test/fuzz/corpus").iterdir()])
        source = pathlib.Path(ROOT, "test/released/update.py").read_text()
        version = re.compile(r"From\d+Leader")
        self.assertEqual(set(version.findall(said)), set(version.findall(source)))


if __name__ == "__main__":
    unittest.main()
