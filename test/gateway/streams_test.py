#!/usr/bin/env python3
"""Streams over HTTP, in the program and in the metrics."""

import concurrent.futures
import csv
import json
import os
import re
import signal
import time
import unittest
from pathlib import Path
from typing import Any

from events import Events
from harness import GatewayCase, NodeCase, connect, debros, run, soak, until

FORGERY = '\n\nevent: closed\r\ndata: {"x":1}\r\rid: 1\n\n'


def lags_in(text: str, what: str = "lag") -> dict[str, int]:
    labels = r'\{namespace="(.*)",stream="(.*)",consumer="(.*)"\}'
    found = re.findall(rf"^debros_consumer_{what}_messages{labels} (\d+)", text, re.M)
    return {"/".join(names): int(value) for *names, value in found}


class Streams(GatewayCase):
    nodes = 3

    def setUp(self) -> None:
        self.name = self.id().rpartition(".test_")[2]
        self.path = f"/streams/{self.name}"
        self.stream("create")

    def stream(self, command: str, *args: object) -> list[Any]:
        text = self.debros("stream", command, self.name, *args, "-o", "jsonl")
        return [json.loads(line) for line in text.splitlines()]

    def post(self, rest: str, body: Any = None, status: int = 200, **more: Any) -> Any:
        answer = self.request("POST", self.path + rest, body, **more)
        self.assertEqual(answer.status, status, (rest, answer.text))
        return answer.json if answer.body else None

    def events(self, query: str = "", node: int = 2, last: str = "", **more: bool) -> Events:
        events = Events(self.url(node), self.path + query, {"Last-Event-ID": last}, **more)
        self.addCleanup(events.close)
        return events

    def test_events_resume_at_any_node(self) -> None:
        at_the_start = self.events().ready.id
        self.assertEqual(self.post("?id=a&topic=t", FORGERY), {"seq": 1, "duplicate": False})
        self.assertTrue(self.post("?id=a", "again")["duplicate"])
        from_now = self.events()
        self.post("", b"\xff\0")
        second = from_now.next()
        self.assertEqual((second.data["seq"], second.data["payload_base64"]), (2, "/wA="))
        first = self.events(node=3, last=at_the_start).next()
        self.assertEqual((first.id, first.data["payload"]), (from_now.ready.id, FORGERY))
        self.assertEqual(self.events("?after=0", 1, first.id).next(), second)
        printed = [{"event": "message", **event.data} for event in (first, second)]
        self.assertEqual(self.stream("read"), printed)

    def test_a_stale_receipt_is_no_lock(self) -> None:
        ack = "INSERT INTO debros_ack VALUES ('1-1-1')"
        requests = [{"type": "execute", "stmt": {"sql": ack}}, {"type": "close"}]
        answer = self.request("POST", "/v2/pipeline", {"requests": requests})
        self.assertEqual(answer.json["results"][0]["error"]["code"], "SQLITE_CONSTRAINT")
        self.assertNotIn("locked", answer.text)

    def test_gap_resync_and_closed(self) -> None:
        for payload in "abcd":
            self.post("", payload)
        self.assertEqual(self.stream("trim", "--keep", "0s")[0]["deleted"], 3)
        gap = self.events("?after=1").next()
        self.assertEqual((gap.name, gap.data), ("gap", {"count": 2}))
        for events in (self.events(last=gap.id), self.events("?after=")):
            self.assertEqual(events.next().data["payload"], "d")
        printed = self.stream("read", "--after", 1)
        self.assertEqual((printed[0]["event"], printed[0]["count"]), ("gap", 2))
        events = self.events("?after=99")
        self.assertEqual(events.next().name, "resync")
        # A connection can break right after `ready`.
        self.assertEqual(self.events(last=events.ready.id).next().name, "resync")
        self.stream("drop")
        self.assertEqual(events.next().data["error"], "ENOTFOUND")
        self.assertEqual(self.request("GET", self.path).status, 404)

    def test_take_retry_and_ack(self) -> None:
        self.stream("consumer", "c", "--ack-wait", "1h")
        self.assertEqual(self.post("/take?consumer=c&wait_ms=1"), {"messages": [], "gap": 0})
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(self.post, "/take?consumer=c&wait_ms=50000", node=2)
            self.post("", "a")
            stale = waiting.result()["messages"][0]["receipt"]
        self.post("", "b")
        self.post("/retry", {"receipts": [stale]}, 204)
        taken = self.post("/take?consumer=c&count=9", node=3)["messages"]
        self.assertEqual([(m["payload"], m["attempt"]) for m in taken], [("a", 2), ("b", 1)])
        a, b = (message["receipt"] for message in taken)
        self.post("/ack", {"receipts": [b, stale]}, 409)
        self.post("/retry", {"receipts": [a], "in_ms": 3600000}, 204)
        self.debros("stream", "retry", b, "--in", "1h")
        self.assertEqual(self.stream("take", "c"), [])
        self.post("/ack", {"receipts": [a]}, 204)
        codes = [
            run("stream", "ack", r, "--node", self.cluster.dir(1)).returncode for r in (a, b)
        ]
        self.assertEqual(codes, [6, 0])

    def test_roles(self) -> None:
        self.stream("consumer", "c")
        for role, append, read, take in (
            ("reader", 403, 200, 403),
            ("publisher", 200, 403, 403),
            ("writer", 200, 200, 200),
        ):
            token = self.token("default", role)
            self.post("", "m", append, token=token)
            self.post("/take?consumer=c", None, take, token=token)
            self.post("/ack", {"receipts": ["1-1-1"]}, 409 if take == 200 else 403, token=token)
            for path in (self.path, "/admin" + self.path):
                self.assertEqual(self.request("HEAD", path, token=token).status, read, role)

    def test_wrong_requests(self) -> None:
        for rest in ("?ids=1", "?id=a%00b", "%00", "/x", "/take", "/take?consumer=c&count=0"):
            self.post(rest, "m", 400)
        self.post("/take?consumer=c&wait_ms=60001", None, 400)
        self.post("/take?consumer=c", None, 404)
        self.post("", b"x" * (2**20 + 1), 413)
        for receipts in (None, [], "1-1-1", ["1-1-1", 1], ["x"], ["1-1-1\0"]):
            self.post("/ack", {"receipts": receipts}, 400)
        for rest, delay in (("/ack", 1), ("/retry", -1), ("/retry", "1")):
            self.post(rest, {"receipts": ["1-1-1"], "in_ms": delay}, 400)
        for after in ("x", "1%00", "-1", "1%0Aevent:"):
            self.assertEqual(self.request("GET", f"{self.path}?after={after}").status, 400)
        for line in (
            "create --keep 7",
            "create --keep 0",
            "create --max-messages -1",
            "consumer c --from last",
            "consumer c --drop --attempts 1",
            "append",
            "append m -o xml",
            "append --lines --id a",
        ):
            command, *words = line.split()
            done = run("stream", command, self.name, *words, "--node", self.cluster.dir(1))
            self.assertEqual(done.returncode, 2, line)
        self.assertEqual(self.stream("read"), [])

    def test_settings_and_formats(self) -> None:
        self.assertEqual(self.stream("show")[0]["keep_ms"], 7 * 86400000)
        self.stream("create", "--keep", "forever")
        self.stream("create", "--max-messages", 9)
        words = ["stream", "append", self.name, "--lines", "--node", self.cluster.dir(1)]
        self.assertEqual(run(*words, stdin="a\nb,c\nd\n").stderr, "appended 3 messages\n")
        self.stream("consumer", "late", "--from", "new", "--attempts", 0)
        self.stream("consumer", "late", "--max-pending", 1)
        [shown] = self.stream("show")
        self.assertEqual(shown, self.request("GET", "/admin" + self.path).json)
        self.assertEqual([shown[x] for x in ("keep_ms", "max_messages")], [None, 9])
        self.assertEqual([*shown["consumers"][0].values()], ["late", 0, 0, 30000, 0, 1])
        self.assertRegex(self.debros("stream", "list"), rf"{self.name} +3 +1 +3 +forever")
        self.assertEqual(self.debros("stream", "read", self.name, "--count", 2), "1  a\n2  b,c")
        rows = csv.DictReader(self.debros("stream", "read", self.name, "-o", "csv").split())
        self.assertEqual([row["payload"] for row in rows], ["a", "b,c", "d"])

    def test_lag(self) -> None:
        def has(node: int, lag: int | None, pending: int | None) -> bool:
            text = self.request("GET", "/metrics", token=self.admin_token, node=node).text
            found = [lags_in(text, what).get("own/lag/c") for what in ("lag", "pending")]
            return found == [lag, pending]

        self.debros("ns", "create", "own")
        self.assertTrue(has(2, None, None))
        for words in (["create"], ["consumer", "c"], *[["append", "m"]] * 3):
            self.stream(*words, "-n", "own")
        until(lambda: has(1, 3, 0) and has(2, 3, 0))
        self.stream("take", "c", "-n", "own")
        until(lambda: has(1, 2, 1) and has(2, 2, 1))
        self.assertNotIn("own/lag/c", lags_in(self.request("GET", "/metrics").text))
        self.stream("consumer", "c", "--drop", "-n", "own")
        until(lambda: has(2, None, None))

    @soak
    def test_stalled_readers_miss_nothing(self) -> None:
        readers = [self.events(is_small=True) for _ in range(20)]
        payloads = [f"{i:04}" * 25000 for i in range(12)]
        for payload in payloads:
            self.post("", payload)
        self.stream("consumer", "c", "--from", "new")
        self.post("/take?consumer=c&wait_ms=1500")  # meanwhile, four lose their feeds
        for reader in readers:
            self.assertTrue(all(reader.next().data["payload"] == x for x in payloads))

    @soak
    def test_without_a_leader_a_browser_tries_again(self) -> None:
        self.post("", "m")
        last = self.events(node=1).ready.id
        for n in (2, 3):
            os.kill(self.cluster.pid(n), signal.SIGSTOP)
            self.addCleanup(os.kill, self.cluster.pid(n), signal.SIGCONT)
        until(lambda: self.request("GET", "/readyz").status == 503)
        self.assertEqual(self.request("GET", self.path).status, 503)
        # A member that was cut off does not know a new token.
        for token in ("dbt_" + "a" * 32, self.admin_token):
            headers = {"Last-Event-ID": last}
            answer = self.request("GET", self.path, headers=headers, token=token)
            self.assertEqual(answer.status, 200, answer.text)
            event = rf'^retry: 1000\nid: {last}\nevent: closed\ndata: {{"error".*}}\n\n\Z'
            self.assertRegex(answer.text, event)

    @soak
    def test_a_member_that_is_cut_off_sends_its_readers_away(self) -> None:
        readers = {path: Events(self.url(1), path, {}) for path in (self.path, "/watch")}
        topic = Events(self.url(1), "/topics/t", {})
        for events in (*readers.values(), topic):
            self.addCleanup(events.close)
        time.sleep(17)  # with a leader, they stay
        self.post("", "m")
        self.assertEqual(readers[self.path].next().name, "message")
        for n in (2, 3):
            os.kill(self.cluster.pid(n), signal.SIGSTOP)
            self.addCleanup(os.kill, self.cluster.pid(n), signal.SIGCONT)
        for path, events in readers.items():
            last = events.next()
            self.assertEqual((last.name, last.data["error"]), ("closed", "ECANCELED"))
            again = self.request("GET", path, headers={"Last-Event-ID": events.ready.id})
            self.assertIn(f"id: {events.ready.id}\nevent: closed\n", again.text)
        self.request("POST", "/topics/t", "needs no leader")
        self.assertEqual(topic.next().name, "message")
        new = self.request("GET", "/topics/t", None, {"Last-Event-ID": "0"}, "dbt_" + "b" * 32)
        self.assertIn("event: closed", new.text)


class OneNode(NodeCase):
    def test_a_stop_ends_a_waiting_take(self) -> None:
        node = self.single()
        debros("stream", "create", "s", "--node", node.dir)
        debros("stream", "consumer", "s", "c", "--node", node.dir)
        token = node.token()
        waiting = connect(node.url)
        self.addCleanup(waiting.close)
        bearer = {"Authorization": f"Bearer {token}"}
        waiting.request("POST", "/streams/s/take?consumer=c&wait_ms=60000", headers=bearer)
        node.request("POST", "/streams/s/take?consumer=c", token=token)
        node.process.stop()
        answer = waiting.getresponse()
        self.assertEqual((answer.status, json.load(answer)["error"]), (503, "ECANCELED"))

    @soak
    def test_the_metrics_open_only_idle_databases_with_streams(self) -> None:
        node = self.single()
        for name in ("busy", "plain"):
            debros("ns", "create", name, "--node", node.dir)
            debros("query", "CREATE TABLE t(a)", "-n", name, "--node", node.dir)
        for stream in "ab":
            debros("stream", "create", stream, "-n", "busy", "--node", node.dir)
            for i in range(51):
                debros("stream", "consumer", stream, i, "-n", "busy", "--node", node.dir)
        debros("stream", "append", "b", "m", "-n", "busy", "--node", node.dir)
        for i in range(12):
            debros("ns", "create", f"later{i}", "--node", node.dir)
            debros("query", "CREATE TABLE t(a)", "-n", f"later{i}", "--node", node.dir)

        def opened() -> set[str]:
            return {x.stem for x in Path(node.dir).rglob("*-wal")} & {"busy", "plain"}

        until(lambda: not opened(), "idle databases")
        node.process.kill()
        node = self.single(folder=node.dir)
        lags = until(lambda: lags_in(debros("metrics", "--node", node.dir)))
        self.assertEqual((len(lags), sum(lags.values()), opened()), (100, 51, {"busy"}))


if __name__ == "__main__":
    unittest.main()
