#!/usr/bin/env python3
"""Runs ruff on the Python files that are newer than this check. The packages have stricter
checks of their own.

    lint_test.py SOURCE_ROOT
"""

import os
import subprocess
import sys

OLDER = "81fe4cad"  # its files are not held to the check
SKIPPED = 77

os.chdir(sys.argv[1])
ruff = ".deps/check/bin/ruff"
added = subprocess.run(
    ["git", "diff", "--name-only", "--diff-filter=A", "--find-renames", OLDER, "--", "*.py"],
    capture_output=True,
    text=True,
    check=False,
)
if added.returncode != 0 or not os.path.exists(ruff):
    print(f"this test needs the git history, and ruff from scripts/setup test: {added.stderr}")
    sys.exit(SKIPPED)
os.execv(ruff, [ruff, "check", "--no-cache", "--ignore", "D", *added.stdout.splitlines()])
