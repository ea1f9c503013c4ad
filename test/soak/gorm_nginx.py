#!/usr/bin/env python3
"""Runs the shop of gorm/ on SQLite, and at three nodes behind nginx with round robin.

    gorm_nginx.py BUILD_ROOT [TEST]...

It needs `go` and `nginx` (scripts/setup soak).
"""

import http.server
import importlib
import os
import signal
import socket
import ssl
import subprocess
import sys
import threading
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(sys.argv.pop(1)).resolve()
SHOP = BUILD / "soak/gorm-shop"

os.environ["DEBROS"] = str(BUILD / "cli/debros")
os.environ["PATH"] = f"{ROOT}/.deps/go/bin:{os.environ['PATH']}"
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "test/gateway"))
harness = importlib.import_module("harness")
nginx = importlib.import_module("nginx")


class Shop(harness.GatewayCase):
    nodes = 3

    @classmethod
    def setUpClass(cls) -> None:
        build = ["go", "build", "-buildvcs=false", "-o", str(SHOP)]
        env = os.environ | {"CGO_CFLAGS": "-O0"}
        subprocess.run(build, cwd=ROOT / "test/soak/gorm", env=env, check=True)
        super().setUpClass()
        cls.start_nginx()

    @classmethod
    def address(cls, node: int) -> str:
        return str(cls.url(node).removeprefix("http://"))

    @classmethod
    def start_nginx(cls) -> None:
        members = [cls.address(n) for n in cls.cluster.numbers()]
        cls.front = cls.enterClassContext(nginx.running(cls.folder, members))
        cls.certificate = f"{cls.folder}/fullchain.pem"
        cls.tls = ssl.create_default_context(cafile=cls.certificate)

    def run_shop(
        self, url: str, token: str, meanwhile: Callable[[], None] | None = None
    ) -> None:
        env = {"DB_URL": url, "DB_TOKEN": token, "SSL_CERT_FILE": self.certificate}
        pipe = subprocess.PIPE
        with subprocess.Popen([SHOP], env=env, stdin=pipe, stdout=pipe, text=True) as shop:
            assert shop.stdout
            self.assertEqual(shop.stdout.readline(), "migrated\n")
            if meanwhile:
                meanwhile()
            self.assertRegex(shop.communicate()[0], r"^sold \d+\n$")

    def restart_followers(self) -> None:
        for n in set(self.cluster.numbers()) - {self.cluster.leader()}:
            words = ["node", "--data-dir", self.cluster.dir(n), "--http", self.address(n)]
            pid = self.cluster.pid(n)
            os.kill(pid, signal.SIGTERM)
            harness.until(lambda pid=pid: self.has_ended(pid), "the end of the node")
            self.cluster.extra.append(harness.Process(*words).wait_ready())

    def test_on_sqlite(self) -> None:
        self.run_shop(f"{self.folder}/shop.db?_journal=WAL&_timeout=30000", "")

    def test_behind_nginx(self) -> None:
        self.debros("ns", "create", "shop")
        self.run_shop(f"{self.front}/ns/shop/", self.token("shop"))
        log = Path(self.folder, "access.log").read_text("utf-8")
        for n in self.cluster.numbers():
            self.assertGreater(log.count(f"{self.address(n)} /ns/shop/"), 100)

    def test_while_nodes_restart(self) -> None:
        self.debros("ns", "create", "open")
        self.run_shop(f"{self.front}/ns/open/", self.token("open"), self.restart_followers)

    def through(self, method: str, path: str, body: bytes | None = None) -> Any:
        as_the_console = {"Origin": self.front}
        answer = harness.fetch(
            self.front, method, path, body, as_the_console, self.default_token, self.tls
        )
        self.assertLess(answer.status, 300, answer.body)
        return answer

    def test_paths_large_bodies_and_events_pass(self) -> None:
        self.through("PUT", "/kv/a//../b%2Fc", b"kept")
        self.assertEqual(self.request("GET", "/kv/a//../b%2Fc").body, b"kept")
        large = b'[["SELECT length(?)", "%s"]]' % (b"x" * 3_000_000)
        self.assertIn("3000000", self.through("POST", "/db/query", large).text)
        events = harness.connect(self.front, self.tls)
        self.addCleanup(events.close)
        bearer = {"Authorization": f"Bearer {self.default_token}"}
        events.request("GET", "/topics/news", headers=bearer)
        stream = events.getresponse()
        self.through("POST", "/topics/news", b"hello")
        self.assertTrue(any(b"hello" in stream.readline() for _ in range(20)))


class Repeats(harness.GatewayCase):
    def write_through(self, first: str, value: bytes | None) -> int:
        """The status of a write, which a new nginx sends to this address first."""
        good = self.url().removeprefix("http://")
        path = "/ns/default/kv/a//b%2Fc"
        method, check = ("DELETE", "If-Match") if value is None else ("PUT", "If-None-Match")
        with nginx.running(self.folder, [first, good, good]) as front:
            tls = ssl.create_default_context(cafile=f"{self.folder}/fullchain.pem")
            answer = harness.fetch(front, method, path, value, {check: "*"}, tls=tls)
        stored = self.request("GET", path)
        self.assertEqual(stored.body if stored.status == http.HTTPStatus.OK else None, value)
        return int(answer.status)

    def check_writes(self, port: int, status: int) -> None:
        for value in (b"", None, b"v" * 300_000, None):
            self.assertEqual(self.write_through(f"127.0.0.1:{port}", value), status)

    def test_a_write_whose_answer_is_lost_is_not_sent_again(self) -> None:
        request = self.request

        class LosesAnswers(http.server.BaseHTTPRequestHandler):
            def do_PUT(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                request(self.command, self.path, body, dict(self.headers))

            def do_DELETE(self) -> None:
                self.do_PUT()

        relay = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), LosesAnswers))
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        self.addCleanup(relay.shutdown)
        self.check_writes(relay.server_port, 502)

    def test_a_write_passes_a_member_that_is_down(self) -> None:
        with socket.socket() as down:
            down.bind(("127.0.0.1", 0))
            self.check_writes(down.getsockname()[1], 204)


if __name__ == "__main__":
    unittest.main()
