#!/usr/bin/env python3
"""Runs the commands and the script of docs/use/http.md, and compares what they print."""

import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

from harness import ROOT, GatewayCase, environment

sys.path.append(str(ROOT / "test/readme"))
import console

PAGE = (ROOT / "docs/use/http.md").read_text("utf-8")
# What a browser does: it resolves a path against the URL of the page.
AS_IN_A_PAGE = """
const [page, real] = [process.argv[1], { ...console, EventSource, fetch }];
globalThis.EventSource = function (path) { return new real.EventSource(page + path); };
globalThis.fetch = (path, options) => real.fetch(page + path, options);
console.log = (text) => { real.log(text); process.exit(0); };
"""


def without_ids(lines: list[str]) -> list[str]:
    return [re.sub(r"12D3KooW\w{44}|\b[0-9a-f]{24}\b", "ID", line.rstrip()) for line in lines]


class Manual(GatewayCase):
    nodes = 3

    def test_the_commands(self) -> None:
        Path(self.folder, "data").symlink_to(self.cluster.folder)
        program = Path(os.environ["DEBROS"]).resolve().parent
        env = environment(PATH=f"{program}:{os.environ['PATH']}", no_proxy="*")
        terminal = console.Terminal(self.folder, env)
        streams = []
        for step in console.steps_of(PAGE):
            command = re.sub(
                r"localhost:808(\d)", lambda m: self.url(int(m[1]) + 1), step.command
            )
            if "curl -sN" not in command:
                code, text = terminal.run(command)
                printed = without_ids(text.splitlines())
                self.assertEqual((code, printed), (0, without_ids(step.shown)), command)
                continue
            words = ["bash", "-c", f"exec {command} --max-time 120"]
            curl = subprocess.Popen(words, stdout=subprocess.PIPE, text=True, env=env)
            self.enterContext(curl)
            self.addCleanup(curl.kill)
            assert curl.stdout
            ready = [curl.stdout.readline() for _ in step.shown[: step.shown.index("")]]
            streams.append((step.shown, ready, curl.stdout))
        self.assertTrue(streams)
        for shown, lines, output in streams:
            lines.extend([output.readline() for _ in shown[len(lines) :]])
            self.assertEqual(without_ids(lines), without_ids(shown))

    def test_the_script(self) -> None:
        (script,) = re.findall(r"^```js\n(.*?)^```", PAGE, re.MULTILINE | re.DOTALL)
        node = [str(ROOT / ".deps/bin/node"), "--experimental-eventsource", "--no-warnings"]
        command = [*node, "-e", AS_IN_A_PAGE + script, self.url()]
        self.assertEqual(subprocess.check_output(command, text=True, timeout=120), "Edsger\n")


if __name__ == "__main__":
    unittest.main()
