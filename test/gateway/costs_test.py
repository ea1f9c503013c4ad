"""No request takes all memory, and none makes the HTTP thread wait for the disk."""

import concurrent.futures
import contextlib
import http.client
import json
import os
import re
import signal
import tempfile
import unittest
from pathlib import Path
from typing import Any

from harness import Answer, Node, NodeCase, connect, soak, until
from hrana import CLOSE, Stream, execute

MIB = 1 << 20
VALUE = "".join(map(str, range(60_000)))
DUMP = "CREATE TABLE t(a);" + f"INSERT INTO t VALUES('{VALUE}');" * 5


class Costs(NodeCase):
    def start(self, settings: dict[str, object] | None = None, **env: str) -> None:
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        self.own = Node(tempfile.mkdtemp(dir=self.folder), settings or {}, **env)
        self.addCleanup(self.own.process.kill)
        self.token = self.own.token("*")

    def ask(self, path: str, body: Any = None) -> Answer:
        return self.own.request("POST" if body else "GET", path, body, token=self.token)

    def send(self, path: str, body: Any) -> http.client.HTTPConnection:
        link = self.enterContext(contextlib.closing(connect(self.own.url)))
        link.request("POST", path, body, {"Authorization": f"Bearer {self.token}"})
        return link

    def used(self) -> int:
        text = self.ask("/metrics").text
        return int(re.findall(r"^debros_http_memory_bytes (\d+)", text, re.MULTILINE)[0])

    def check_peak(self, limit: int) -> None:
        folder = Path(f"/proc/{self.own.process.process.pid}")
        if "san.so" not in (folder / "maps").read_text("utf-8"):
            [peak] = re.findall(r"VmHWM:\s+(\d+)", (folder / "status").read_text("utf-8"))
            self.assertLess(int(peak) << 10, limit)

    def stalled(self, call: str, *request: Any, fails: bool = False) -> Answer:
        """Makes a request. Others get answers while it waits in this call."""
        flag = Path(self.folder, call)
        flag.touch()
        answer = self.pool.submit(self.ask, *request)
        until(lambda: flag.stat().st_size == 1, call)
        self.assertEqual(self.ask("/livez").status, 200)
        self.assertIn("[[7]]", self.ask("/db/query?q=SELECT+7").text)
        if fails:
            os.truncate(flag, 2)
            answer.exception()
        flag.unlink()
        return answer.result()

    def test_a_stalled_disk_holds_only_loads_and_backups(self) -> None:
        self.start(
            LD_PRELOAD=os.environ["STALLED_DISK_LIBRARY"],
            STALLED_DISK=self.folder,
            ASAN_OPTIONS="verify_asan_link_order=0",
        )
        for call in ("mkdtemp", "write"):
            self.assertEqual(
                self.stalled(call, "/db/load", DUMP, fails=True).json["error"], "EIO"
            )
        self.assertIn("cannot start", self.stalled("posix_spawn", "/dump", fails=True).text)
        self.assertEqual(self.stalled("write", "/db/load", DUMP).status, 200)
        self.assertEqual(self.stalled("rmdir", "/dump").text.count(VALUE), 5)
        with self.assertRaises((http.client.IncompleteRead, ConnectionError)):
            self.stalled("read", "/dump", fails=True)
        chunks = (DUMP[at : at + 999].encode() for at in range(0, len(DUMP), 999))
        self.assertIn(b":5}", self.send("/db/load?replace", chunks).getresponse().read())
        self.assertEqual(self.own.process.stop(), 0)
        self.assertEqual(list(Path(self.own.dir, "http-tmp").iterdir()), [])

    def test_a_stalled_log_file_holds_no_request(self) -> None:
        log = Path(self.folder, "log")
        self.start({"logging.output_file": log})
        log.unlink()
        os.mkfifo(log)  # open() waits for a reader
        self.own.process.process.send_signal(signal.SIGUSR1)
        self.assertEqual(self.ask("/livez").status, 200)
        self.assertEqual(self.ask("/dump").status, 200)
        with log.open(encoding="utf-8"):
            self.assertEqual(self.own.process.stop(), 0)

    def test_long_texts_are_decoded_beside_the_loop(self) -> None:
        self.start()
        tree = [["SELECT 7", *[{}] * 300_000]]

        def answers_while_a_tree_exists() -> bool:
            answer = self.pool.submit(self.ask, "/db/query", tree)
            seen = until(lambda: "late" if answer.done() else self.used() > 50 * MIB)
            self.assertIn("[[7]]", answer.result().text)
            return seen is True

        until(answers_while_a_tree_exists)
        db = Stream(self.own.url, "default", self.token)
        db.run("CREATE TABLE t(a)", "BEGIN")
        db.send({"type": "store_sql", "sql_id": 1, "sql": "INSERT INTO t VALUES(1);" * 2})
        db.send(*[{"type": "sequence", "sql_id": 1}] * 2, execute(f"COMMIT -- {VALUE}"))
        self.assertEqual(db.value(f"SELECT last_insert_rowid() WHERE '{VALUE}' > ''"), 4)
        self.assertEqual(self.ask("/db/query", f'["{VALUE}').status, 400)
        pretty = self.ask("/db/query?pretty", [["SELECT ?", VALUE]])
        self.assertEqual(pretty.json["results"][0]["values"], [[VALUE]])

    def test_a_request_that_never_fits_gets_413(self) -> None:
        self.start()
        body = '{"":' * 1_900_000
        for path in ("/db/query", "/v2/pipeline"):
            answer = self.ask(path, body)
            self.assertEqual(answer.status, 413)
            self.assertIn("no memory", answer.text)

    def test_copies_of_a_stored_text_count(self) -> None:
        self.start()
        like = {"sql": "PRAGMA case_sensitive_like = ON"}
        statements = [{"sql": "BEGIN"}, like, *[{"sql_id": 1}] * 1000, {"sql": "COMMIT"}]
        steps = [
            {"stmt": one, "condition": {"type": "ok", "step": i - 1} if i else None}
            for i, one in enumerate(statements)
        ]
        text = {"type": "store_sql", "sql_id": 1, "sql": f"DELETE FROM t WHERE '{VALUE * 3}'"}
        requests = [text, {"type": "batch", "batch": {"steps": steps}}, CLOSE]
        self.assertIn("no memory for", self.ask("/v2/pipeline", {"requests": requests}).text)
        self.check_peak(256 * MIB)
        until(lambda: self.used() == 0)

    @soak
    def test_all_routes_share_one_budget(self) -> None:
        self.start()
        large = json.dumps(["SELECT hex(zeroblob(2000000))"] * 25)
        unread = [self.send("/db/query", large).getresponse() for _ in range(5)]
        self.assertIn(self.used() // MIB, range(250, 281))
        neighbour = self.own.request("POST", "/db/query", large, token=self.own.token())
        self.assertNotIn(b"error", neighbour.body)
        until(lambda: self.used() < 281 * MIB)
        objects: list[object] = [{}] * 990_000
        trees = {
            "/db/query": [["SELECT 1", *objects]],
            "/v2/pipeline": {"requests": [], "a": objects},
        }
        for path, body in trees.items():
            self.assertEqual(self.ask(path, body).status, 503)
        self.assertIn("[[7]]", self.ask("/db/query?q=SELECT+7").text)
        for answer in unread:
            answer.read()
        until(lambda: self.used() == 0)
        for path, body in trees.items():
            self.assertEqual(self.ask(path, body).status, 200)
        self.check_peak(768 * MIB)


if __name__ == "__main__":
    unittest.main()
