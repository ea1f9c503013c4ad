"""The parts of bench/compare-applications. They start nodes as the tests of processes do."""

import os
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "test/process/harness"))
os.environ.pop("DEBROS", None)  # the harness shall take the program of --build
