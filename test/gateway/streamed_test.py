"""Streamed answers for HEAD, and for HTTP/1.0, which has no chunks."""

import http.client
import json
import signal
import socket
import unittest
import urllib.parse

from harness import TIMEOUT, NodeCase

ENDLESS = "WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c) SELECT i FROM c"


class Streamed(NodeCase):
    def setUp(self) -> None:
        self.server = self.single()
        self.key = self.server.token()

    def send(self, line: str, body: str = "") -> socket.socket:
        url = urllib.parse.urlsplit(self.server.url)
        own = self.enterContext(socket.create_connection((url.hostname, url.port), TIMEOUT))
        headers = f"Host: localhost\r\nAuthorization: Bearer {self.key}\r\nConnection: close"
        own.sendall(
            f"{line}\r\n{headers}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
        )
        return own

    def begin(self, own: socket.socket) -> http.client.HTTPResponse:
        answer = self.enterContext(http.client.HTTPResponse(own))
        answer.begin()
        self.assertEqual(answer.status, 200)
        return answer

    def cursor(self, sql: str) -> socket.socket:
        body = {"baton": None, "batch": {"steps": [{"stmt": {"sql": sql}}]}}
        return self.send("POST /v3/cursor HTTP/1.0", json.dumps(body))

    def test_a_backup_has_its_length(self) -> None:
        sql = ["CREATE TABLE t AS SELECT randomblob(300000) AS a"]
        self.server.request("POST", "/db/execute", sql, token=self.key)
        for path in ("/db/backup", "/db/backup?fmt=sql"):
            answer = self.begin(self.send(f"GET {path} HTTP/1.0"))
            size = str(len(answer.read()))
            self.assertEqual(answer.headers["Content-Length"], size)
            head = self.server.request("HEAD", path, token=self.key)
            self.assertEqual(head.headers["Content-Length"], size)

    def test_head_of_events_has_no_length_and_no_body(self) -> None:
        for line in ("/watch HTTP/1.1", "/topics/news HTTP/1.1", "/watch HTTP/1.0"):
            with self.send(f"HEAD {line}").makefile("rb") as file:
                head, body = file.read().split(b"\r\n\r\n", 1)
            self.assertIn(b" 200 ", head)
            self.assertNotIn(b"Content-Length", head)
            self.assertEqual(body, b"")

    def test_only_a_whole_cursor_ends_without_an_error(self) -> None:
        self.assertIn(b"step_end", self.begin(self.cursor(ENDLESS + " LIMIT 20000")).read())
        answer = self.begin(self.cursor(ENDLESS))
        self.server.process.stop(signal.SIGKILL)
        self.assertRaises(ConnectionResetError, answer.read)

    def test_a_stream_that_the_node_gives_up_ends_with_an_error(self) -> None:
        own = self.send("GET /watch HTTP/1.0")
        answer = self.begin(own)
        own.shutdown(socket.SHUT_WR)
        self.assertRaises(ConnectionResetError, answer.read)


if __name__ == "__main__":
    unittest.main()
