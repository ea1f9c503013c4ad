#!/usr/bin/env python3
"""Mastra's storage for libSQL, unchanged, saves threads and workflows at three nodes.

    mastra_storage.py BUILD_ROOT

It must read back the same as from a file of libSQL.
"""

import importlib
import json
import os
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(sys.argv.pop(1)).resolve()
WORK = BUILD / "soak/mastra"
SECONDS = 900  # for one command

os.environ["DEBROS"] = str(BUILD / "cli/debros")
os.environ["PATH"] = f"{ROOT}/.deps/bin:{os.environ['PATH']}"
os.environ["MASTRA_TELEMETRY_DISABLED"] = "1"
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "test/gateway"))
rqlite_case = importlib.import_module("rqlite_case")


def run(*args: str, **env: str) -> bytes:
    return subprocess.check_output(args, cwd=WORK, env=os.environ | env, timeout=SECONDS)


class Mastra(rqlite_case.RqliteCase):
    def test_threads_and_workflows(self) -> None:
        shutil.copytree(ROOT / "test/soak/mastra", WORK, dirs_exist_ok=True)
        run("npm", "ci", "--silent", "--no-audit", "--no-fund", "--ignore-scripts")
        wanted = json.loads(run("node", "storage.js", f"file:{self.folder}/mastra.db"))
        self.assertEqual([len(chat["messages"]) for chat in wanted], [2] * 8)
        for node in range(1, self.nodes + 1):  # the later ones find the tables
            url = f"{self.url(node)}/ns/{self.ns}/"
            said = run("node", "storage.js", url, DB_TOKEN=self.key, no_proxy="*")
            self.assertEqual(json.loads(said), wanted)
        saved = "SELECT count(*) FROM mastra_threads WHERE metadata ->> 'done'"
        self.assertEqual(self.rows(saved), [[8]])


if __name__ == "__main__":
    unittest.main()
