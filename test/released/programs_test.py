"""Programs in Python and JavaScript that were written for released versions still run."""

import os
import pathlib
import subprocess
import sys
import unittest

import debros

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "process/harness"))
import harness  # noqa: E402


class Programs(harness.ClusterCase):
    def run_program(self, runner: str | pathlib.Path, program: str) -> None:
        follower = self.cluster.leader() % self.nodes + 1
        packages = HERE.parents[1].glob(".deps/check/lib/*/site-packages")
        path = os.pathsep.join([os.environ["PYTHONPATH"], *map(str, packages)])
        subprocess.run(
            [runner, HERE / program, self.cluster.dir(follower)],
            env={**os.environ, "PYTHONPATH": path},
            timeout=300,
            check=True,
        )

    def test_python_of_0_7(self) -> None:
        self.run_program(sys.executable, "0.7/client.py")

    def test_python_of_0_9_1(self) -> None:
        self.run_program(sys.executable, "0.9.1/client.py")

    def test_node_of_0_7(self) -> None:
        self.run_program(HERE.parent / "nodejs/run", "0.7/client.js")


class Tuples(unittest.TestCase):
    def test_no_tuple_changes_its_items(self) -> None:
        lines = (HERE / "tuples.txt").read_text(encoding="utf-8").splitlines()
        present = [
            f"{name}: {' '.join(value._fields)}"
            for name, value in vars(debros._values).items()
            if hasattr(value, "_fields") and not name.startswith("_")
        ]
        self.assertCountEqual(present, [line for line in lines if not line.startswith("#")])


if __name__ == "__main__":
    unittest.main()
