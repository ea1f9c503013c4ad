"""An archive in S3, over TLS: what is tried again, and what each refusal tells the user."""

import contextlib
import socket
import sqlite3
import threading
import unittest
from subprocess import CompletedProcess
from unittest import mock

from faulty_s3 import REGION, SECRET, Fault, FaultyS3, Request
from harness import FolderCase, Process, run, soak

PREFIX = "a b+&ü~"
URL = f"s3://bucket/{PREFIX}"


def refusal(status: int, code: str) -> Fault:
    return lambda request: request.refuse(status, code)


def answer(status: int, body: bytes = b"", lost: int = 0, **headers: str) -> Fault:
    return lambda request: request.answer(status, body, lost, **headers)


class S3(FolderCase):
    server: FaultyS3
    folder: str
    data: str
    key: str

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.server = FaultyS3(cls.folder)
        cls.addClassCleanup(cls.server.close)
        cls.data, cls.key = f"{cls.folder}/node", f"{cls.folder}/archive.key"
        run("init", "--data-dir", cls.data)
        run("identity", "new", cls.key)
        node = Process("node", "--data-dir", cls.data, "--listen", "/ip4/127.0.0.1/tcp/0")
        cls.addClassCleanup(node.kill)
        node.wait_ready()
        run("query", "--node", cls.data, "CREATE TABLE t AS SELECT randomblob(1500000) AS x")
        cls.server.faults = {"PUT": [refusal(503, "SlowDown"), refusal(400, "RequestTimeout")]}
        for n in range(3):
            run("query", "--node", cls.data, "INSERT INTO t VALUES (?)", n)
            done = cls.archive("run", URL, "--once", "--node", cls.data)
            assert done.returncode == 0, done.stderr

    @classmethod
    def archive(cls, *words: str, **more: str) -> CompletedProcess[str]:
        variables = cls.server.variables | more
        done: CompletedProcess[str] = run("archive", *words, "--key", cls.key, **variables)
        return done

    def setUp(self) -> None:
        self.server.faults = {}

    def check_the_data(self) -> None:
        file = f"{self.folder}/copy.db"
        done = self.archive("extract", URL, file, "--of", "default", "--replace")
        self.assertEqual(done.returncode, 0, done.stderr)
        with contextlib.closing(sqlite3.connect(file)) as db:
            self.assertEqual(db.execute("SELECT sum(length(x)) FROM t").fetchone(), (1500003,))

    def test_the_data_comes_back_through_errors_that_pass(self) -> None:
        self.server.objects[f"{PREFIX}/log/"] = b""
        self.server.faults = {
            "GET": [answer(200, b"cut", lost=9), refusal(500, "InternalError")],
            "LIST": [answer(502, b"<html>"), answer(429)],
        }
        self.check_the_data()
        self.assertFalse(any(self.server.faults.values()))

    def test_a_server_may_list_in_any_order(self) -> None:
        self.server.listed.clear()
        with mock.patch.object(self.server, "order", lambda keys: sorted(keys)[::-1]):
            self.check_the_data()
        self.assertEqual([x for x in self.server.listed if "/log/" in x], [f"{PREFIX}/log/"])

    def test_the_first_names_may_come_at_the_end_of_a_long_list(self) -> None:
        names = [f"{PREFIX}/log/x{n:0900}" for n in range(10000)]
        objects = dict.fromkeys(names, b"") | self.server.objects
        with mock.patch.multiple(self.server, objects=objects, page_size=1000, order=list):
            self.check_the_data()

    def test_a_list_may_begin_again(self) -> None:
        def forget_the_place(request: Request) -> None:
            del request.query["continuation-token"]
            request.serve_list()

        self.server.faults = {"LIST": [Request.serve_list, forget_the_place]}
        self.check_the_data()

    def test_the_status_200_can_precede_an_error(self) -> None:
        url, error = "s3://bucket/late", refusal(200, "InternalError")
        cut = answer(200, b"<ListBucketResult><IsTruncated>false</IsTruncated>")
        self.server.faults = {"PUT": [error], "LIST": [error, cut]}
        done = self.archive("run", url, "--once", "--node", self.data)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("late/archive", self.server.objects)

    def test_the_first_of_two_clusters_keeps_the_url(self) -> None:
        other = f"{self.folder}/other"
        run("init", "--data-dir", other)
        node = Process("node", "--data-dir", other, "--listen", "/ip4/127.0.0.1/tcp/0")
        self.addCleanup(node.kill)
        node.wait_ready()
        objects, header = self.server.objects, self.server.objects[f"{PREFIX}/archive"]

        def come_first(request: Request) -> None:
            objects["race/archive"] = header
            request.refuse(409, "ConditionalRequestConflict")

        self.server.faults = {"PUT": [come_first]}
        done = self.archive("run", "s3://bucket/race", "--once", "--node", other)
        self.fails(done, 6, "take a new URL")
        self.assertEqual([objects[x] for x in objects if x.startswith("race/")], [header])

    def test_a_server_may_refuse_a_conditional_write(self) -> None:
        self.server.faults = {"PUT": [refusal(501, "NotImplemented")]}
        done = self.archive("run", "s3://bucket/plain", "--once", "--node", self.data)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("plain/archive", self.server.objects)

    def test_a_wrong_setting_is_named(self) -> None:
        for name in self.server.variables:
            done = self.archive("status", URL, **{name: "wrong"})
            self.fails(done, 2 if name == "AWS_ENDPOINT_URL" else 3, name)
            self.assertNotIn(SECRET, done.stderr)
        self.fails(self.archive("status", URL, AWS_REGION=""), 3, f"AWS_REGION={REGION}")
        self.fails(self.archive("status", URL, AWS_CA_BUNDLE=""), 3, "certificate")
        self.fails(self.archive("status", "s3://other"), 4, "create the bucket other")

    def test_a_refusal_is_not_tried_again(self) -> None:
        for fault, code, words in (
            (refusal(403, "RequestTimeTooSkewed"), 3, "set the clock"),
            (refusal(403, "AccessDenied"), 3, "rights"),
            (answer(301, x_amz_bucket_region="far-1"), 3, "AWS_REGION=far-1"),
            (answer(404, b"<html>"), 1, "AWS_ENDPOINT_URL"),
            (answer(200, bytes(17 << 20)), 7, "larger than any object"),
        ):
            self.server.faults = {"LIST": [fault]}
            self.fails(self.archive("status", URL), code, words, URL)

    def test_a_wrong_list_is_no_short_list(self) -> None:
        start, end = (
            b"<ListBucketResult><IsTruncated>true</IsTruncated>",
            b"</ListBucketResult>",
        )
        endless = start + b"<NextContinuationToken>t</NextContinuationToken>" + end
        for body in b"<html/>", start + end, endless:
            self.server.faults = {"LIST": [answer(200, body)] * 10}
            self.fails(self.archive("status", URL), 1, "cannot list")

    def test_no_other_server_gets_a_request(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as other:
            url = f"http://127.0.0.1:{other.getsockname()[1]}"
            self.server.faults = {"GET": [answer(302, Location=url)]}
            done = self.archive("status", URL, https_proxy=url, no_proxy="", NO_PROXY="")
            self.fails(done, 1, "302")
            other.setblocking(False)
            self.assertRaises(BlockingIOError, other.accept)

    @soak
    def test_the_attempts_end(self) -> None:
        self.server.faults = {"GET": [refusal(503, "SlowDown")] * 100}
        self.fails(self.archive("status", URL), 5, "SlowDown")

    @soak
    def test_a_silent_server_is_left(self) -> None:
        ended = threading.Event()
        self.addCleanup(ended.set)

        def silence(_: Request) -> None:
            ended.wait()

        self.server.faults = {"GET": [silence]}
        done = self.archive("status", URL)
        self.assertEqual(done.returncode, 0, done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
