#!/usr/bin/env python3
"""Runs SQLAlchemy's tests for dialects with SQLite, and at a node with both engines.

    PYTHONPATH=build/bindings/python test/python/try_dialect_suite.py

A test that passes with SQLite must pass here, unless dialect_suite/differences.txt names it.
"""
import installed  # isort: skip

import collections
import re
import subprocess
import sys
import tempfile
from xml.etree import ElementTree

import debros

SUITE = installed.ROOT / "test/python/dialect_suite"


def run(url):
    """Returns the outcome of each test: "passed", or why not."""
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run(
            [sys.executable, "-m", "pytest", SUITE, "--dburi", url, "--junitxml=out.xml"],
            cwd=folder, capture_output=True, text=True, timeout=3600, check=False)
        if done.returncode not in (0, 1):
            sys.exit(done.stdout + done.stderr)
        cases = ElementTree.parse(f"{folder}/out.xml").iter("testcase")
    return {re.search(r"\.([^_]+)", case.get("classname"))[1] + "." + case.get("name"):
            "; ".join(f"{one.tag}: {one.get('message')}" for one in case) or "passed"
            for case in cases}


def run_at_node(driver):
    with (tempfile.TemporaryDirectory() as folder,
          debros.Node(folder, create=True, listen=["/ip4/127.0.0.1/tcp/0"]) as node):
        return run(f"debros+{driver}://?node={node.addresses[0]}&identity={folder}/operator.key"
                   "&schema=test_schema")  # with SQLite, the suite attaches it


def compare(wanted, outcomes):
    """Prints the differences. Returns whether they are exactly those of the list."""
    lines = (SUITE / "differences.txt").read_text().splitlines()
    reasons = dict(line.split(None, 1) for line in lines if line and not line.startswith("#"))
    counts = collections.Counter()
    for name, outcome in {**dict.fromkeys(wanted, "missing"), **outcomes}.items():
        if outcome == "passed":
            counts["passed"] += 1
        elif name in wanted or not outcome.startswith("skipped"):
            line = f"{name} {outcome}"
            known = (why for pattern, why in reasons.items() if re.search(pattern, line))
            counts[next(known, f"UNEXPECTED {line[:300]}")] += 1
    for reason, count in counts.most_common():
        print(f"{count:5} {count / counts.total():6.1%} {reason}", flush=True)
    for reason in set(reasons.values()) - counts.keys():
        print(f"NO TEST differs for this reason: {reason}")
    return counts.keys() == {"passed", *reasons.values()}


def main():
    outcomes = run("sqlite:///local.db")
    wanted = [name for name, outcome in outcomes.items() if outcome == "passed"]
    broken = [one for one in outcomes.items() if not one[1].startswith(("passed", "skipped"))]
    if broken or not wanted:
        sys.exit(f"the suite does not work with SQLite: {broken[:10]}")
    print(f"SQLite passes {len(wanted)} of {len(outcomes)} tests, and skips the others")
    sys.exit(not all([compare(wanted, run_at_node(driver)) for driver in ("debros", "asyncio")]))


if __name__ == "__main__":
    main()
