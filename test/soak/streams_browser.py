#!/usr/bin/env python3
"""Runs examples/streams: two workers, and the page in Chromium behind nginx.

    streams_browser.py BUILD_ROOT [ROUNDS]

Each round kills the node of the browser, and every second one first makes it the leader.
One EventSource must get each change once and in order.
"""

import functools
import http.server
import importlib
import json
import os
import re
import shlex
import signal
import subprocess
import sys
import threading
import unittest
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(sys.argv[1]).resolve()
ROUNDS = int(sys.argv[2]) if sys.argv[2:] else 12
PYTHON = ROOT / ".deps/check/bin/python"  # the package is built for it
EXAMPLE = ROOT / "examples/streams"

os.environ["DEBROS"] = str(BUILD / "cli/debros")
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "test/gateway"))
harness = importlib.import_module("harness")
nginx = importlib.import_module("nginx")


class LiveRows(harness.GatewayCase):
    nodes = 3

    @classmethod
    def setUpClass(cls) -> None:
        cls.site = http.server.ThreadingHTTPServer(
            ("127.0.0.1", 0), http.server.SimpleHTTPRequestHandler
        )
        cls.addClassCleanup(cls.site.server_close)
        cls.origin = f"http://localhost:{cls.site.server_port}"
        cls.settings = {"http.origins": [cls.origin]}
        super().setUpClass()

    def setUp(self) -> None:
        self.items: list[str] = []
        self.members = [self.url(n).removeprefix("http://") for n in (1, 2, 3)]
        manual = (ROOT / "docs/use/streams.md").read_text("utf-8").split("## An example")[1]
        for line in re.findall(r"^debros ((?:query|stream c).*)", manual, re.M):
            self.debros(*shlex.split(line, comments=True))
        self.debros("stream", "consumer", "orders", "billing", "--ack-wait", "3s")
        for n in (1, 2):
            env = {"PYTHONPATH": f"{BUILD}/bindings/python", "DEBROS_NODE": self.cluster.dir(n)}
            worker = subprocess.Popen([PYTHON, EXAMPLE / "worker.py"], env=env)
            self.addCleanup(self.enterContext(worker).kill)
        self.serve_page(self.enterContext(nginx.running(self.folder, self.members)))
        script = ROOT / "test/gateway/console/live_rows.mjs"
        words, pipe = [ROOT / ".deps/bin/node", script, self.origin], subprocess.PIPE
        self.browser = self.enterContext(subprocess.Popen(words, stdin=pipe, stdout=pipe))

    def serve_page(self, front: str) -> None:
        folder = Path(self.folder, "site")
        folder.mkdir()
        page, n = re.subn("http://localhost:8080", front, (EXAMPLE / "index.html").read_text())
        self.assertEqual(n, 1)
        (folder / "index.html").write_text(page)
        self.site.RequestHandlerClass = functools.partial(
            http.server.SimpleHTTPRequestHandler, directory=folder
        )
        threading.Thread(target=self.site.serve_forever, daemon=True).start()
        self.addCleanup(self.site.shutdown)

    def page_after(self, changes: int) -> Any:
        self.browser.stdin.write(b"%d\n" % changes)
        self.browser.stdin.flush()
        seen = json.loads(self.browser.stdout.readline())
        self.assertEqual((seen["sources"], seen["numbers"]), (1, [*range(1, changes + 1)]))
        self.assertCountEqual(seen["items"], self.items)
        return seen

    def order(self, node: int) -> None:
        for _ in range(25):
            item = f"cup-{len(self.items)}"
            post = functools.partial(self.request, "POST", f"/streams/orders?id={item}", item)
            harness.until(lambda post=post: post(node=node).status == 200, "an append")
            self.items.append(item)

    def start_again(self, n: int, pid: int) -> None:
        words = ["node", "--data-dir", self.cluster.dir(n), "--http", self.members[n - 1]]
        words += ["--config", f"{self.folder}/config.yaml"]
        words += ["--set", f"http.default_token_file={self.cluster.folder}/default.token"]
        harness.until(lambda: self.has_ended(pid), "the end of the node")
        self.cluster.extra.append(harness.Process(*words).wait_ready())
        harness.until(lambda: self.request("GET", "/readyz", node=n).status == 200)

    def test_the_page_misses_nothing(self) -> None:
        seen = self.page_after(0)
        for i in range(ROUNDS):
            n = self.members.index(seen["member"].split()[-1]) + 1
            if i % 2 and self.cluster.leader() != n:
                peer = self.request("GET", "/admin/status", node=n).json["node_id"]
                self.debros("cluster", "transfer", peer)
            other, pid = n % 3 + 1, self.cluster.pid(n)
            self.order(other)
            os.kill(pid, signal.SIGKILL)
            self.order(other)
            seen = self.page_after(len(self.items))
            self.assertGreaterEqual(seen["connections"], i + 2)
            self.start_again(n, pid)
        self.debros("query", "UPDATE invoice SET item = '<b>' WHERE item = 'cup-0'")
        self.debros("query", "DELETE FROM invoice WHERE item = 'cup-1'")
        self.items[:2] = ["<b>"]
        self.page_after(len(seen["numbers"]) + 2)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
