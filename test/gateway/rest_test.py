#!/usr/bin/env python3
"""Keys, lists, watches and topics over HTTP, on three nodes."""

import base64
import concurrent.futures
import signal
import subprocess
import time
import unittest
import urllib.parse
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from events import Events
from harness import ROOT, Answer, GatewayCase, NodeCase, soak, until

FORGERY = '\n\nevent: closed\r\ndata: {"x":1}\r\rid: 1\n\n\u2028</script>\0'
OTHER_VERSION = "0" * 24


def path_of(key: bytes) -> str:
    return "/kv/" + urllib.parse.quote_from_bytes(key, safe="")


def bytes_in(data: Any, name: str) -> bytes:
    return data[name].encode() if name in data else base64.b64decode(data[name + "_base64"])


class Rest(GatewayCase):
    nodes = 3

    def put(self, path: str, value: str | bytes = "v", node: int = 1) -> str:
        answer = self.request("PUT", path, value, node=node)
        self.assertEqual((answer.status, answer.body), (204, b""))
        return answer.headers["ETag"]

    def publish(self, topic: str, payload: str | bytes = "m", node: int = 1) -> Any:
        answer = self.request("POST", f"/topics/{topic}", payload, node=node)
        self.assertEqual(answer.status, 200, answer.text)
        return answer.json

    def events(
        self, path: str, headers: Mapping[str, str] | None = None, node: int = 1, **more: bool
    ) -> Events:
        events = Events(self.url(node), path, headers or {}, **more)
        self.addCleanup(events.close)
        return events

    def refused(self, answer: Answer, status: int, word: str) -> None:
        self.assertEqual(answer.status, status, answer.text)
        self.assertIn(word, answer.json["message"])

    # ---- Keys ----

    def test_a_value_is_bytes_with_a_version(self) -> None:
        value = bytes(range(256))
        etag = self.put("/kv/bytes", value)
        answer = self.request("GET", "/kv/bytes", node=2)
        self.assertEqual((answer.body, answer.headers["ETag"]), (value, etag))
        self.assertEqual(answer.headers["Content-Type"], "application/octet-stream")
        self.assertEqual(answer.headers["X-Content-Type-Options"], "nosniff")
        self.assertEqual(self.request("HEAD", "/kv/bytes").headers["Content-Length"], "256")
        self.assertIn(etag.strip('"'), self.debros("kv", "get", "bytes", "-o", "json"))
        self.assertNotEqual(self.put("/kv/bytes", ""), etag)
        answer = self.request("GET", "/kv/bytes?level=weak")
        self.assertEqual((answer.status, answer.body), (200, b""))
        for _ in range(2):
            self.assertEqual(self.request("DELETE", "/kv/bytes").status, 204)
        answer = self.request("GET", "/kv/bytes")
        self.assertEqual((answer.status, answer.json["reason"]), (404, 1000009))

    def test_a_save_of_the_console_has_a_condition_and_keeps_the_time(self) -> None:
        headers = {"If-Match": self.put("/kv/saved?ttl_ms=9000000"), "Debros-Keep-Ttl": "1"}
        answer = self.request("PUT", "/kv/saved?ttl_ms=600000", "new", headers, node=2)
        self.refused(self.request("PUT", "/kv/saved", "late", headers), 412, "If-Match")
        (pair,) = self.request("GET", "/kv?prefix=saved").json["pairs"]
        self.assertEqual(pair["value"], "new")
        self.assertEqual(f'"{pair["version"]}"', answer.headers["ETag"])
        self.assertGreater(pair["ttl_ms"], 600000)

    def test_a_key_is_decoded_once_and_never_normalized(self) -> None:
        keys = {"a//b": b"a//b", "a/../b": b"a/../b", "a+b": b"a+b", "a%20b": b"a b", "/": b"/"}
        keys |= {"a%00b": b"a\0b", "a%2Fb": b"a/b", "a%252Fb": b"a%2Fb", "%FF;": b"\xff;"}
        keys |= {"a/b/": b"a/b/", "a%3F%0D%0A": b"a?\r\n"}
        for text in keys:
            self.put(f"/kv/odd/{text}", text)
        pairs = self.request("GET", "/kv?prefix=odd/").json["pairs"]
        found = {pair["value"]: bytes_in(pair, "key").removeprefix(b"odd/") for pair in pairs}
        self.assertEqual(found, keys)

    def test_conditions_of_writes(self) -> None:
        cases = [  # If-Match, If-None-Match, whether it holds with the key and without it
            ("TAG", None, True, False),
            ("BARE", None, True, False),
            ("W/TAG", None, False, False),
            (f'"{OTHER_VERSION}"', None, False, False),
            (f'"{"0" * 32}"', None, False, False),
            ('""', None, False, False),
            ('"a,b", W/"c",TAG', None, True, False),
            ("*", None, True, False),
            (None, "*", False, True),
            (None, "TAG", False, True),
            (None, '"x", W/TAG', False, True),
            (None, '"x"', True, True),
            ("*", '"x"', True, False),
            ("TAG", "TAG", False, False),
            ("*", "*", False, False),
        ]

        def check(n: int, method: str, *, exists: bool) -> None:
            path = f"/kv/if/{n}/{method}/{exists}"
            tag = self.put(path, "old") if exists else f'"{OTHER_VERSION}"'
            headers = {
                name: text.replace("TAG", tag).replace("BARE", tag.strip('"'))
                for name, text in zip(("If-Match", "If-None-Match"), cases[n], strict=False)
                if isinstance(text, str)
            }
            answer = self.request(method, path, "new" if method == "PUT" else None, headers)
            holds = cases[n][2 if exists else 3]
            self.assertEqual(answer.status, 204 if holds else 412, (path, headers))
            now = self.request("GET", path)
            after = {"PUT": "new"}.get(method) if holds else {True: "old"}.get(exists)
            self.assertEqual(now.text if now.status == 200 else None, after, (path, headers))
            if holds:
                self.assertEqual(answer.headers["ETag"], now.headers["ETag"])

        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            for done in [
                pool.submit(check, n, method, exists=exists)
                for n in range(len(cases))
                for method in ("PUT", "DELETE")
                for exists in (True, False)
            ]:
                done.result()

    def test_conditions_of_reads(self) -> None:
        tag = self.put("/kv/cached")
        for name, text, status in [
            ("If-None-Match", tag, 304),
            ("If-None-Match", f'"x", W/{tag}', 304),
            ("If-None-Match", "*", 304),
            ("If-None-Match", '"x"', 200),
            ("If-Match", tag, 200),
            ("If-Match", f"W/{tag}", 412),
        ]:
            answer = self.request("GET", "/kv/cached", headers={name: text})
            self.assertEqual(answer.status, status, (name, text))
            self.assertEqual(answer.headers["ETag"], None if status == 412 else tag)

    def test_each_line_of_a_condition_counts(self) -> None:
        tag = self.put("/kv/lines")
        lines = {"If-None-Match": '"x"', "if-none-match": tag, "IF-NONE-MATCH": '"y"'}
        self.assertEqual(self.request("PUT", "/kv/lines", "new", lines).status, 412)
        for folded in {"If-Match": '"00",\r\n "01"'}, {"If-None-Match": "\r\n *"}:
            self.assertIn(self.request("PUT", "/kv/lines", "new", folded).status, (400, 412))

    def test_a_full_namespace_takes_a_deletion_with_a_condition(self) -> None:
        self.debros("ns", "create", "full")
        self.debros("ns", "set", "full", "max_size=1MiB")

        def status(method: str, key: str, headers: Mapping[str, str] | None = None) -> int:
            body = bytes(1 << 20) if method == "PUT" else None
            return self.request(
                method, f"/ns/full/kv/{key}", body, headers, self.admin_token
            ).status

        self.assertEqual(status("PUT", "a"), 204)
        until(lambda: status("PUT", "b") == 507)
        self.assertEqual(status("DELETE", "a", {"If-Match": "*"}), 204)

    def test_one_of_many_writers_wins(self) -> None:
        tag = self.put("/kv/race")

        def write(n: int) -> int:
            headers = {"If-Match": tag if n % 2 else f'"x", {tag}'}
            return self.request("PUT", "/kv/race", str(n), headers, node=n % 3 + 1).status

        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            statuses = list(pool.map(write, range(12)))
        self.assertEqual(sorted(statuses), [204] + [412] * 11)
        self.assertEqual(self.request("GET", "/kv/race").text, str(statuses.index(204)))

    def test_a_key_expires(self) -> None:
        events = self.events("/watch?prefix=ttl/")
        self.put("/kv/ttl/long")
        self.request("PUT", "/kv/ttl/long?ttl_ms=3600000", "w", {"If-Match": "*"})
        (pair,) = self.request("GET", "/kv?prefix=ttl/").json["pairs"]
        self.assertTrue(3000000 < pair["ttl_ms"] <= 3700000, pair)
        self.put("/kv/ttl/short?ttl_ms=1")
        while (event := events.next()).name != "delete":
            pass
        self.assertEqual(event.data, {"key": "ttl/short"})

    def test_a_list_goes_on_after_any_key(self) -> None:
        keys = [b"page/\0", b"page/a b", b"page/a+b", b"page/\xfb\xef\xbe", b"page/\xff"]
        tags = [self.put(path_of(key), key) for key in keys]
        after = ""
        for key, tag in zip(keys, tags, strict=True):
            page = self.request("GET", f"/kv?prefix=page/&limit=1{after}").json
            (pair,) = page["pairs"]
            self.assertEqual((bytes_in(pair, "key"), bytes_in(pair, "value")), (key, key))
            self.assertEqual((f'"{pair["version"]}"', pair["ttl_ms"]), (tag, 0))
            self.assertEqual(page["more"], key != keys[-1])
            name = "after" if "key" in pair else "after_base64"
            after = "&" + urllib.parse.urlencode({name: pair.get("key") or pair["key_base64"]})
        page = self.request("GET", "/kv?prefix=page/&after=page/%FB%EF%BE&values=false").json
        self.assertEqual(
            [[*pair] for pair in page["pairs"]], [["key_base64", "version", "ttl_ms"]]
        )

    def test_bad_input_names_its_cause_and_changes_nothing(self) -> None:
        tag = self.put("/kv/safe")
        for line, header, word in [
            ("PUT /kv/safe?ttl=5", "", "'ttl'"),
            ("PUT /kv/safe?ttl_ms=-1", "", "ttl_ms"),
            ("PUT /kv/safe?ttl_ms=", "", "ttl_ms"),
            ("PUT /kv/safe?ttl_ms=99999999999999", "", "ttl_ms"),
            ("PUT /kv/safe?ttl_ms=1&ttl_ms=2", "", "twice"),
            ("PUT /kv/safe", "If-Match: ", "If-Match"),
            ("PUT /kv/safe", 'If-Match: "open', "If-Match"),
            ("PUT /kv/safe", 'If-None-Match: *, "x"', "If-None-Match"),
            ("PUT /kv/safe", "If-Unmodified-Since: Sat, 01 Jan 2000 00:00:00 GMT", "If-Match"),
            ("PUT /kv/safe", "Content-Range: bytes 0-0/9", "Content-Range"),
            ("PUT /kv/", "", "missing"),
            ("GET /kv/", "", "missing"),
            ("DELETE /kv/safe?prefix=true", "", "'prefix'"),
            ("GET /kv/safe?level=fast", "", "'level'"),
            ("GET /kv?limit=0", "", "limit is '0': give a whole number from 1 to 10000"),
            ("GET /kv?limit=10001", "", "from 1 to 10000"),
            ("POST /streams/s/take?consumer=c&count=1001", "", "from 1 to 1000"),
            ("GET /kv?values=no", "", "'values'"),
            ("GET /kv?after_base64=*", "", "'after_base64'"),
            ("GET /kv?after=a&after_base64=YQ", "", "only one"),
            ("GET /kv?prefix=" + "k" * 1025, "", "'prefix'"),
            ("GET /kv", "If-Match: *", "If-Match"),
            ("GET /watch?after=12", "", "'after'"),
            ("GET /watch", "Last-Event-ID: 0", "Last-Event-ID"),
            ("GET /topics/a?last=16385", "", "last"),
            ("GET /topics/a?group=", "", "'group'"),
            ("GET /topics/a?group=a%00b", "", "'group'"),
            ("GET /topics/a..b", "", "one dot"),
            ("POST /topics/a%00b", "", "zero byte"),
            ("POST /topics/a.*", "", "subscriptions"),
            ("POST /topics/a", "If-None-Match: *", "If-None-Match"),
        ]:
            with self.subTest(line=line, header=header):
                method, path = line.split()
                headers = dict([header.split(": ")]) if header else {}
                self.refused(self.request(method, path, "new", headers), 400, word)
        self.refused(self.request("PUT", "/kv/safe", bytes((1 << 20) + 1)), 413, "1,048,576")
        self.refused(self.request("PUT", "/kv/" + "k" * 1025, "v"), 413, "1,024")
        self.assertEqual(self.request("GET", "/kv/safe").headers["ETag"], tag)

    def test_roles_and_namespaces(self) -> None:
        self.debros("ns", "create", "shop")
        reader = self.token("shop", "reader")
        self.request("PUT", "/ns/shop/kv/mine", "shop", token=self.admin_token)
        self.assertEqual(self.request("GET", "/ns/shop/kv/mine", token=reader).text, "shop")
        self.assertEqual(self.request("GET", "/kv/mine").status, 404)
        for line in [
            *("PUT /ns/shop/kv/mine", "DELETE /ns/shop/kv/mine", "POST /ns/shop/topics/a"),
            *("GET /ns/shop/topics/a?group=g", "GET /kv", "GET /watch", "GET /topics/a"),
        ]:
            self.assertEqual(self.request(*line.split(), token=reader).status, 403, line)
        answer = self.request("GET", "/ns/none/watch", token=self.admin_token)
        self.assertEqual((answer.status, answer.json["reason"]), (404, 1000008))

    # ---- Events ----

    def test_a_watch_has_the_changes_after_its_headers(self) -> None:
        self.put("/kv/w/gone")
        events = self.events("/watch?prefix=w/", node=2)
        self.assertEqual(events.answer.headers["Content-Type"], "text/event-stream")
        self.request("DELETE", "/kv/w/gone")
        event = events.next()
        self.assertEqual((event.name, event.data), ("delete", {"key": "w/gone"}))
        self.put("/kv/other")
        key = "w/" + FORGERY
        for value in (FORGERY, "", "a" + "\u20ac\n\U0001f600" * 9000):
            tag = self.put(path_of(key.encode()), value)
            event = events.next()
            self.assertEqual((event.name, f'"{event.id}"'), ("put", tag))
            self.assertEqual(event.data, {"key": key, "value": value})
        large = bytes(range(256)) * 4096
        self.put("/kv/w/%FF", large)
        data = events.next().data
        self.assertEqual((bytes_in(data, "key"), bytes_in(data, "value")), (b"w/\xff", large))

    def test_a_watch_continues_at_another_node(self) -> None:
        self.put("/kv/go/before")
        first = self.events("/watch?prefix=go/").ready.id
        self.request("DELETE", "/kv/go/before")
        self.put("/kv/go/a")
        events = self.events("/watch?prefix=go/", {"Last-Event-ID": first}, node=2)
        deletion = events.next()
        self.assertEqual((events.ready.id, deletion.name), (first, "delete"))
        events = self.events(
            f"/watch?prefix=go/&after={first}", {"Last-Event-ID": deletion.id}, 3
        )
        self.assertEqual(events.next().data["key"], "go/a")

    def test_a_watch_that_cannot_continue_says_resync(self) -> None:
        for version in ("0" * 24, "7" * 24):
            events = self.events(f"/watch?prefix=re/{version}&after={version}")
            event = events.next()
            self.assertEqual(event.name, "resync")
            self.assertNotEqual(event.id, version)
            self.put(f"/kv/re/{version}")
            self.assertEqual(events.next().name, "put")

    def test_topics(self) -> None:
        events = self.events("/topics/news.%3E", node=2)
        self.assertEqual(self.publish("news.a", FORGERY), {"subscribers": 0, "peers": 1})
        author = self.request("GET", "/whoami").json["peer"]
        wanted = {"topic": "news.a", "author": author, "payload": FORGERY}
        self.assertEqual(events.next().data, wanted)
        self.publish("news.b", b"\xff")
        event = events.next()
        self.assertEqual((event.name, event.data["payload_base64"]), ("message", "/w=="))
        self.assertEqual(self.events("/topics/news.*?last=1").next().data["topic"], "news.b")
        again = self.events("/topics/news.*", {"Last-Event-ID": event.id})
        self.assertEqual(again.next().name, "gap")

    def test_a_group_shares_the_messages(self) -> None:
        workers = [self.events("/topics/jobs?group=workers") for _ in range(2)]
        for n in range(2):
            self.publish("jobs", str(n))
        self.assertEqual({events.next().data["payload"] for events in workers}, {"0", "1"})

    def test_a_closed_connection_ends_its_subscription(self) -> None:
        events = self.events("/topics/brief")
        self.assertEqual(self.publish("brief")["subscribers"], 1)
        events.close()
        until(lambda: "brief" not in self.request("GET", "/admin/topics").text)

    def test_a_revoke_closes_the_streams_at_each_node(self) -> None:
        token = self.token("default", "reader")
        headers = {"Authorization": f"Bearer {token}"}
        streams = [
            self.events(path, headers, n)
            for path in ("/watch", "/topics/%3E")
            for n in (1, 2, 3)
        ]
        self.debros("ns", "revoke", "default", token)
        for events in streams:
            event = events.next()
            self.assertEqual((event.name, event.data["error"]), ("closed", "EACCES"))
            self.assertTrue(events.has_ended())

    @soak
    def test_a_revoke_closes_the_streams_among_many_namespaces(self) -> None:
        for n in range(66):
            self.request(
                "POST", "/admin/namespaces", {"name": f"many{n}"}, token=self.admin_token
            )
        token = self.token("default", "reader")
        peer = self.request("GET", "/whoami", token=token).json["peer"]
        self.debros("ns", "grant", "many65", "reader", peer)
        headers = {"Authorization": f"Bearer {token}"}
        streams = [self.events(path, headers, 1) for path in ("/watch", "/topics/%3E")]
        self.debros("ns", "revoke", "default", token)
        for events in streams:
            self.assertEqual(events.next().data["error"], "EACCES")
        self.debros("ns", "revoke", "many65", token)
        until(lambda: self.request("GET", "/whoami", token=token).status == 401)

    def test_a_stop_closes_the_streams(self) -> None:
        node = self.single()
        headers = {"Authorization": f"Bearer {node.token()}"}
        streams = [Events(node.url, path, headers) for path in ("/watch", "/topics/a")]
        node.process.process.send_signal(signal.SIGTERM)
        for events in streams:
            self.addCleanup(events.close)
            event = events.next()
            self.assertEqual((event.name, event.data["error"]), ("closed", "ECANCELED"))
            self.assertTrue(events.has_ended())

    def test_stalled_readers_lose_their_queues_and_are_told(self) -> None:
        """The 16 oldest keep theirs, and so they can count what they lose."""
        readers = [self.events("/topics/flood", is_small=True) for _ in range(16)]
        watch = self.events("/watch?prefix=flood/", is_small=True)
        last = self.events("/topics/flood", is_small=True)
        large = "x" * 500000
        self.put("/kv/flood/a", large)
        self.assertEqual(self.publish("flood", large)["subscribers"], 17)
        until(lambda: self.publish("flood", "")["subscribers"] == 16)
        for _ in range(5):
            self.publish("flood", large)
        self.put("/kv/flood/b")
        self.assertEqual(watch.next().data, {"key": "flood/a", "value": large})
        self.assertEqual(watch.next().data["key"], "flood/b")
        self.assertEqual(last.next().data["payload"], large)
        self.assertEqual((last.next().name, last.ready.id), ("gap", "0"))
        self.publish("flood", "again")
        self.assertEqual(last.next().data["payload"], "again")
        self.assertEqual(readers[0].next().data["payload"], large)
        self.assertGreater(readers[0].next().data["count"], 0)

    def test_without_room_for_a_stalled_event_the_connection_breaks(self) -> None:
        readers = [self.events("/topics/huge", is_small=True) for _ in range(16 + 40)]
        self.publish("huge", "x" * 1040000)
        until(lambda: self.publish("huge", "")["subscribers"] == 16)
        with self.assertRaisesRegex(AssertionError, "has ended"):
            [events.next() for events in reversed(readers)]

    @soak
    def test_a_silent_stream_has_comments(self) -> None:
        events = self.events("/topics/silent")
        begin = time.monotonic()
        self.assertEqual(events.answer.readline(), b":\n")
        self.assertGreater(time.monotonic() - begin, 10)

    def test_zz_an_event_source_goes_on_when_its_node_is_killed(self) -> None:
        """It runs last, because a node that has restarted has forgotten older changes."""
        node = self.cluster.leader() % 3 + 1
        other = node % 3 + 1
        ports = [self.url(n).rsplit(":", 1)[1] for n in (node, other)]
        command = [str(ROOT / ".deps/bin/node"), "--experimental-eventsource", "--no-warnings"]
        command.append(str(ROOT / "test/gateway/event_source.mjs"))
        outputs = []
        for path in ("/watch?prefix=kill/", "/topics/kill"):
            client = subprocess.Popen(
                [*command, path, *ports], stdout=subprocess.PIPE, text=True
            )
            self.enterContext(client)
            self.addCleanup(client.kill)
            assert client.stdout
            outputs.append(client.stdout)
        self.assertEqual([lines.readline() for lines in outputs], ["ready {}\n"] * 2)
        self.kill(node)
        self.put("/kv/kill/a", node=other)
        self.assertEqual([lines.readline() for lines in outputs], ["ready {}\n"] * 2)
        wanted = ['put {"key":"kill/a","value":"v"}\n', "gap {}\n"]
        self.assertEqual([lines.readline() for lines in outputs], wanted)


class Crowd(NodeCase):
    def test_many_watchers_get_a_large_value_in_turns(self) -> None:
        node = self.single()
        token = node.token()
        headers = {"Authorization": f"Bearer {token}"}
        watches = [Events(node.url, "/watch", headers) for _ in range(36)]
        for watch in watches:
            self.addCleanup(watch.close)
        for key, value in (("a", "x"), ("b", "x" * 1000000), ("c", "x")):
            node.request("PUT", f"/kv/{key}", value, token=token)
            for watch in watches:
                self.assertEqual(watch.next().data, {"key": key, "value": value})

    @soak
    def test_stalled_watchers_do_not_each_hold_a_large_value(self) -> None:
        node = self.single()
        token = node.token()
        headers = {"Authorization": f"Bearer {token}"}
        watches = [Events(node.url, "/watch", headers, is_small=True) for _ in range(400)]
        for watch in watches:
            self.addCleanup(watch.close)
        large = "x" * 1000000
        for key in "abc":
            self.assertEqual(node.request("PUT", f"/kv/{key}", large, token=token).status, 204)
        late = Events(node.url, f"/watch?after={watches[0].ready.id}", headers)
        self.addCleanup(late.close)
        for watch in (watches[0], late):
            for key in "abc":
                self.assertEqual(watch.next().data, {"key": key, "value": large})
        process = Path(f"/proc/{node.process.process.pid}")
        if b"libasan" not in (process / "maps").read_bytes():  # it keeps what is freed
            peak_kib = (process / "status").read_text("utf-8").split("VmHWM:")[1].split()[0]
            self.assertLess(int(peak_kib), 380 << 10)

    @soak
    def test_watchers_that_have_read_give_their_room_back(self) -> None:
        """Together they read more than the share of their namespace."""
        node = self.single()
        token = node.token()
        large = "x" * 1000000
        for key in "ab":
            node.request("PUT", f"/kv/{key}", large, token=token)
        version = node.request("GET", "/kv/a", token=token).headers["ETag"].strip('"')
        for _ in range(140):
            watch = Events(
                node.url, f"/watch?after={version}", {"Authorization": f"Bearer {token}"}
            )
            self.addCleanup(watch.close)
            self.assertEqual(watch.next().data["key"], "b")


if __name__ == "__main__":
    unittest.main()
