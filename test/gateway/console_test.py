#!/usr/bin/env python3
"""The console: its files, its types, and its pages in Chromium (see console/)."""

import http.server
import json
import os
import re
import shlex
import shutil
import subprocess
import threading
import unittest

from harness import ROOT, GatewayCase

WEB = ROOT / "gateway/console/web"
TOOLS = ROOT / "bindings/node/node_modules"
NODE = shutil.which("node", path=f"{ROOT / '.deps/bin'}:{os.environ['PATH']}") or "node"


def node(*args: object, **variables: str) -> None:
    """Runs Node.js, which must succeed."""
    done = subprocess.run(
        [NODE, *map(str, args)],
        cwd=ROOT,
        env={**os.environ, **variables},
        capture_output=True,
        text=True,
        timeout=500,
        check=False,
    )
    if done.returncode != 0:
        raise AssertionError(done.stdout + done.stderr)


class OtherSite(http.server.BaseHTTPRequestHandler):
    """An empty page at another port."""

    def do_GET(self) -> None:
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(b"<!doctype html><title>other</title><body>")

    def log_message(self, *_: object) -> None:
        pass


class Sources(unittest.TestCase):
    def test_types(self) -> None:
        node(TOOLS / "typescript/bin/tsc", "-p", "gateway/console")

    def test_style(self) -> None:
        config = "gateway/console/eslint.config.mjs"
        node(TOOLS / "eslint/bin/eslint.js", "-c", config, WEB, "test/gateway/console")

    def test_pure_parts(self) -> None:
        node("test/gateway/console/units_test.mjs")


class Console(GatewayCase):
    nodes = 3
    other_port: int

    @classmethod
    def setUpClass(cls) -> None:
        other = http.server.ThreadingHTTPServer(("127.0.0.1", 0), OtherSite)
        threading.Thread(target=other.serve_forever, daemon=True).start()
        cls.addClassCleanup(other.server_close)
        cls.addClassCleanup(other.shutdown)
        cls.other_port = other.server_port
        cls.settings = {"http.origins": [f"http://localhost:{cls.other_port}"]}
        super().setUpClass()

    def test_each_file_is_served_as_it_is(self) -> None:
        tags = set()
        paths = [path for path in WEB.rglob("*") if path.is_file()]
        for path in paths:
            answer = self.request("GET", f"/console/{path.relative_to(WEB)}", token="wrong")
            self.assertEqual(answer.body, path.read_bytes(), path)
            tags.add(answer.headers["ETag"])
        self.assertEqual(len(tags), len(paths))

    def test_headers(self) -> None:
        answer = self.request("GET", "/console/")
        self.assertEqual(answer.headers["Content-Type"], "text/html; charset=utf-8")
        self.assertEqual(answer.headers["X-Content-Type-Options"], "nosniff")
        self.assertEqual(answer.headers["Referrer-Policy"], "no-referrer")
        policy = answer.headers["Content-Security-Policy"].split("; ")
        self.assertLessEqual({"default-src 'self'", "frame-ancestors 'none'"}, set(policy))
        tag = answer.headers["ETag"]
        for sent, status in ((tag, 304), (f'"a", W/{tag}', 304), ('"a"', 200)):
            again = self.request("GET", "/console/", headers={"If-None-Match": sent})
            self.assertEqual((again.status, again.headers["ETag"]), (status, tag))

    def test_behind_a_proxy_that_replaces_the_host(self) -> None:
        token = self.debros("ns", "token", "default", "reader")
        page = {"Host": "localhost", "Origin": "https://db.example.org"}
        for path, site, sent, status in (
            ("/console/main.js", "same-origin", "", 200),
            ("/console/main.js", "", "", 200),
            ("/console/main.js", "cross-site", "", 403),
            ("/whoami", "same-origin", f"Bearer {token}", 200),
            ("/whoami", "same-origin", "", 403),
            ("/whoami", "", f"Bearer {token}", 403),
        ):
            headers = {**page, "Sec-Fetch-Site": site, "Authorization": sent}
            self.assertEqual(self.request("GET", path, headers=headers).status, status, headers)

    def test_other_paths(self) -> None:
        for path in ("/", "/console", "/ns/shop/console"):
            answer = self.request("GET", path)
            self.assertEqual((answer.status, answer.headers["Location"]), (302, "console/"))
        self.assertEqual(self.request("GET", "/ns/a/").headers["Location"], "../../console/")
        for name in ("nothing.js", "../embed.py", "%2e%2e/embed.py", "main.js%00", "core"):
            self.assertEqual(self.request("GET", f"/console/{name}").status, 404, name)

    def test_pages(self) -> None:
        """At its end, it kills two nodes. The other tests need no leader."""
        manual = (ROOT / "docs/operate/console.md").read_text("utf-8")
        (command,) = re.findall(r"^debros (ns token .*)", manual, re.MULTILINE)
        self.debros("stream", "create", "orders")
        self.debros("stream", "consumer", "orders", "billing")
        cluster = {
            "url": self.url(1),
            "token": self.debros(*shlex.split(command)),
            "urls": [self.url(n) for n in (1, 2, 3)],
            "folder": self.cluster.dir(1),
            "otherPort": self.other_port,
            "otherNodes": [self.cluster.pid(n) for n in (2, 3)],
        }
        node("test/gateway/console/pages_test.mjs", DEBROS_CLUSTER=json.dumps(cluster))


if __name__ == "__main__":
    unittest.main()
