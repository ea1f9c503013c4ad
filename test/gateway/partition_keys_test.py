#!/usr/bin/env python3
"""Keys, watches and backups over HTTP, in a namespace with partitions."""

import unittest
from collections.abc import Mapping
from typing import Any

from events import Events
from harness import Answer, GatewayCase


class PartitionKeys(GatewayCase):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        for name in ("one", "two"):
            cls.debros("ns", "create", name, "--group", "new")
        cls.debros("ns", "create", "shop", "--partitions", 8)

    def ask(
        self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None
    ) -> Answer:
        return self.request(method, f"/ns/shop{path}", body, headers, self.admin_token)

    def put(self, key: str) -> str:
        answer = self.ask("PUT", f"/kv/{key}", "v")
        self.assertEqual(answer.status, 204, answer.text)
        return answer.headers["ETag"]

    def watch(self, prefix: str, last_id: str = "") -> Events:
        headers = {"Authorization": f"Bearer {self.admin_token}"}
        headers |= {"Last-Event-ID": last_id} if last_id else {}
        events = Events(self.url(), f"/ns/shop/watch?prefix={prefix}", headers)
        self.addCleanup(events.close)
        return events

    def test_conditions_and_pages(self) -> None:
        keys = sorted(f"page/{i}" for i in range(20))
        tags = [self.put(key) for key in keys]
        for status in (204, 412):
            answer = self.ask("PUT", "/kv/page/0", "w", {"If-Match": tags[0]})
            self.assertEqual(answer.status, status)
        self.assertEqual(self.ask("PUT", "/kv/page/1", "w", {"If-None-Match": "*"}).status, 412)
        listed = [""]
        for more in (True, True, False):
            page = self.ask("GET", f"/kv?prefix=page/&limit=7&after={listed[-1]}").json
            self.assertEqual(page["more"], more)
            listed += [pair["key"] for pair in page["pairs"]]
        self.assertEqual(listed[1:], keys)

    def test_a_watch_of_one_prefix_continues_after_its_first_id(self) -> None:
        # The groups get different indexes.
        for i in range(8):
            for _ in range(i):
                self.put(f"one/{i}/old")
        for i in range(8):
            ready = self.watch(f"one/{i}/").ready
            self.put(f"one/{i}/new")
            event = self.watch(f"one/{i}/", ready.id).next()
            self.assertEqual((event.name, event.data.get("key")), ("put", f"one/{i}/new"))

    def test_a_watch_of_several_prefixes_begins_again_with_resync(self) -> None:
        keys = {f"all/{i}" for i in range(12)}
        events = self.watch("all/")
        for key in keys:
            self.put(key)
        seen = [events.next() for _ in keys]
        self.assertEqual({event.data.get("key") for event in seen}, keys)
        for last_id in (events.ready.id, "f" * 24):
            events = self.watch("all/", last_id)
            self.assertEqual(events.next().name, "resync")
            self.put("all/later")
            self.assertEqual(events.next().data.get("key"), "all/later")

    def test_a_backup_has_the_keys_and_loads_into_partitions(self) -> None:
        for i in range(12):
            self.put(f"kept/{i}")
        for ns, query in (("binary", "?vacuum"), ("text", "?fmt=sql")):
            self.debros("ns", "create", ns, "--partitions", 2)
            file = self.ask("GET", f"/db/backup{query}").body
            loaded = self.request("POST", f"/ns/{ns}/db/load", file, token=self.admin_token)
            self.assertEqual(loaded.status, 200, loaded.text)
            page = self.request("GET", f"/ns/{ns}/kv?prefix=kept/", token=self.admin_token).json
            self.assertEqual(len(page["pairs"]), 12)


if __name__ == "__main__":
    unittest.main()
