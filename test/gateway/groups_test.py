#!/usr/bin/env python3
"""A namespace in a group above 0, at a member without a replica of that group."""

import json
import re
import subprocess
import unittest
from http import HTTPStatus
from typing import Any

from console_test import node
from events import Events
from harness import Answer, GatewayCase, environment, process, soak, until
from hrana import Stream


class Groups(GatewayCase):
    nodes = 4
    peers: dict[str, int]
    shop_token: str

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.peers = {cls.admin("status", n)["node_id"]: n for n in cls.cluster.numbers()}
        wish = {"name": "shop", "group": "new"}
        made = cls.request("POST", "/admin/namespaces", wish, token=cls.admin_token)
        assert made.json == {"name": "shop", "group": 1}, made.text
        wish = {"ns": "shop", "roles": "admin"}
        n = cls.outsider()
        token = cls.request("POST", "/admin/tokens", wish, token=cls.admin_token, node=n)
        cls.shop_token = token.json["token"]
        cls.debros("query", "-n", "shop", "CREATE TABLE t(id)")

    @classmethod
    def admin(cls, route: str, n: int = 1) -> Any:
        return cls.request("GET", f"/admin/{route}", token=cls.admin_token, node=n).json

    @classmethod
    def holders(cls, group: int = 1) -> list[int]:
        replicas = cls.admin("groups")["groups"][group]["replicas"]
        return [cls.peers[replica["peer"]] for replica in replicas]

    @classmethod
    def outsider(cls, group: int = 1) -> int:
        return next(n for n in cls.cluster.numbers() if n not in cls.holders(group))

    def ask(self, line: str, body: Any = None, status: int = 200) -> Answer:
        method, path = line.split()
        path = f"/ns/shop{path}"
        answer = self.request(method, path, body, None, self.shop_token, self.outsider())
        self.assertEqual(answer.status, status, f"{line}: {answer.body[:200]!r}")
        return answer

    def forwards(self) -> int:
        texts = (
            self.request("GET", "/metrics", token=self.admin_token, node=n).text
            for n in self.cluster.numbers()
        )
        name = r"^debros_requests_forwarded_total (\d+)"
        return sum(int(re.findall(name, text, re.MULTILINE)[0]) for text in texts)

    def test_a_client_finds_the_leader(self) -> None:
        args = ["sql", "-n", "shop", "-o", "jsonl", "--node", self.cluster.dir(self.outsider())]
        pipe = subprocess.PIPE
        with subprocess.Popen(
            [process.DEBROS, *args], stdin=pipe, stdout=pipe, text=True, env=environment()
        ) as shell:

            def is_direct() -> bool:
                assert shell.stdin
                assert shell.stdout
                before = self.forwards()
                shell.stdin.write("INSERT INTO t VALUES(1) RETURNING id;\n")
                shell.stdin.flush()
                self.assertEqual(json.loads(shell.stdout.readline()), {"id": 1})
                return self.forwards() == before

            until(is_direct, "a write without a forward")

    def test_each_protocol(self) -> None:
        url = self.url(self.outsider())
        headers = {"Authorization": f"Bearer {self.shop_token}"}
        events = Events(url, "/ns/shop/watch?prefix=k", headers)
        self.addCleanup(events.close)
        self.ask("PUT /kv/k", "v", 204)
        self.assertEqual(events.next().data["key"], "k")
        self.assertEqual(self.ask("GET /kv/k").text, "v")
        stream = Stream(url, "shop", self.shop_token)
        stream.run("CREATE TABLE u(id)", "BEGIN", "INSERT INTO u VALUES(1)", "COMMIT")
        self.ask("POST /db/execute", ["INSERT INTO u VALUES(2)"])
        backup = self.ask("GET /db/backup").body
        self.ask("POST /db/execute", ["DELETE FROM u"])
        self.ask("POST /db/load?replace&no_keys", backup)
        (rows,) = self.ask("GET /db/query?q=SELECT+id+FROM+u").json["results"]
        self.assertEqual(rows["values"], [[1], [2]])
        self.assertIn(b"INSERT INTO", self.ask("GET /db/backup?fmt=sql").body)
        self.assertEqual(self.ask("GET /admin/namespace").json["group"], 1)
        self.assertTrue(self.ask("GET /admin/schema").json["rows"])
        leaders = [n["api_addr"] for n in self.ask("GET /nodes").json.values() if n["leader"]]
        self.assertEqual(leaders, [url])
        self.ask("GET /admin/groups", status=403)

    def test_partitions(self) -> None:
        wish = {"name": "carts", "group": 1, "partitions": 2}
        self.request("POST", "/admin/namespaces", wish, token=self.admin_token)
        shown = self.request("GET", "/ns/carts/admin/namespace", token=self.admin_token).json
        self.assertEqual(shown["partition_groups"], [1, 1])

    def test_wrong_groups(self) -> None:
        for more, status in (
            ({"group": 9}, 404),
            ({"group": -1}, 400),
            ({"group": "old"}, 400),
            ({"partitions": "4"}, 400),
            ({"partitions": 3}, 400),
        ):
            wish = {"name": "other", **more}
            answer = self.request("POST", "/admin/namespaces", wish, token=self.admin_token)
            self.assertEqual(answer.status, status, answer.text)

    @soak
    def test_the_console_and_the_loss_of_a_group(self) -> None:
        """At its end, it kills the standby and one voter of group 0, which share a group."""
        self.debros("ns", "create", "till", "--group", "new")
        until(lambda: all(self.admin("health", n)["state"] != "unhealthy" for n in (1, 2)))
        roles = {self.peers[m["id"]]: m["role"] for m in self.admin("members")["members"]}
        group = next(g for g in (1, 2) if "standby" in map(roles.get, self.holders(g)))
        outsider = self.outsider(group)
        victims = sorted(self.holders(group), key=lambda n: roles[n] != "standby")[:2]
        cluster = {
            "url": self.url(outsider),
            "token": self.admin_token,
            "victims": [self.cluster.pid(n) for n in victims],
        }
        node("test/gateway/console/groups_test.mjs", DEBROS_CLUSTER=json.dumps(cluster))
        for n in victims:
            self.addCleanup(self._start_again, n, self.cluster.pid(n))
        until(lambda: self.request("GET", "/readyz", node=outsider).status == HTTPStatus.OK)


if __name__ == "__main__":
    unittest.main()
