#!/usr/bin/env python3
"""The routes below /admin/."""

import concurrent.futures
import json
import time
import unittest
from typing import Any, ClassVar

from events import Events
from harness import Answer, GatewayCase, run, until

ENDLESS = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT max(i) FROM n"


class Admin(GatewayCase):
    settings: ClassVar[dict[str, object]] = {"logging.slow_request": "20ms"}

    def admin(self, method: str, path: str, body: Any = None) -> Answer:
        return self.request(method, path, body, token=self.admin_token)

    def get(self, path: str) -> Any:
        answer = self.admin("GET", path)
        self.assertEqual(answer.status, 200, answer.text)
        return answer.json

    def test_the_cluster(self) -> None:
        known = json.loads(self.debros("status", "-o", "json"))
        status = self.get("/admin/status")
        for name in ("node_id", "cluster_id", "leader", "role", "term", "members", "voters"):
            self.assertEqual(status[name], known[name], name)
        health = self.get("/admin/health")
        self.assertEqual(health["node_id"], known["node_id"])
        (quorum,) = [check for check in health["checks"] if check["name"] == "quorum"]
        wanted = {
            "name": "quorum",
            "state": "healthy",
            "value": 1,
            "limit": 1,
            "is_floor": True,
        }
        self.assertEqual(quorum, {**wanted, "unit": "voters", "reason": ""})
        (member,) = self.get("/admin/members")["members"]
        self.assertEqual((member["id"], member["role"]), (known["node_id"], "leader"))

    def test_a_namespace_with_its_schema_and_topics(self) -> None:
        answer = self.admin("POST", "/admin/namespaces", {"name": "shop"})
        self.assertEqual((answer.status, answer.json), (201, {"name": "shop"}))
        self.assertEqual(self.admin("POST", "/admin/namespaces", {"name": "shop"}).status, 409)
        self.assertIn("shop", self.get("/admin/namespaces")["namespaces"])
        self.debros("query", "-n", "shop", 'CREATE TABLE "a\n""b"(id INTEGER PRIMARY KEY)')
        token = self.token("shop", "reader")
        info = self.get("/ns/shop/admin/namespace")
        self.assertEqual((info["name"], info["tables"], info["read_only"]), ("shop", 1, False))
        self.assertEqual([grant["roles"] for grant in info["grants"]], ["reader"])
        self.assertIn("max_time", [limit["name"] for limit in info["limits"]])
        table, column = self.get("/ns/shop/admin/schema")["rows"]
        self.assertEqual((table["kind"], table["name"], table["key"]), ("table", 'a\n"b', None))
        self.assertEqual((column["name"], column["type"], column["key"]), ("id", "INTEGER", 1))
        events = Events(self.url(), "/ns/shop/topics/a.*", {"Authorization": f"Bearer {token}"})
        self.addCleanup(events.close)
        wanted = [{"pattern": "a.*", "peers": 1, "group": ""}]
        self.assertEqual(self.get("/ns/shop/admin/topics")["topics"], wanted)
        self.assertEqual(self.get("/admin/topics")["topics"], [])
        self.assertEqual(self.admin("GET", "/ns/none/admin/schema").status, 404)

    def test_a_token_is_made_changed_and_revoked(self) -> None:
        body = {"ns": "default", "roles": "reader", "note": "<b>\u00e4", "ttl_s": 3600}
        answer = self.admin("POST", "/admin/tokens", body)
        self.assertEqual(answer.status, 201)
        token, peer = answer.json["token"], answer.json["peer"]
        self.assertEqual(self.request("GET", "/whoami", token=token).json["peer"], peer)
        (grant,) = self.get(f"/admin/grants?peer={peer}")["grants"]
        self.assertEqual((grant["roles"], grant["note"]), ("reader", body["note"]))
        self.assertAlmostEqual(grant["expires"], time.time() + 3600, delta=300)
        self.assertEqual(self.request("PUT", "/kv/a", "v", token=token).status, 403)
        for more, expires in (({"ttl_s": 3600}, True), ({}, False)):
            body = {"ns": "default", "peer": peer, "roles": "writer", **more}
            self.assertEqual(self.admin("POST", "/admin/grants", body).status, 204)
            (grant,) = [g for g in self.get("/admin/grants")["grants"] if g["peer"] == peer]
            self.assertEqual(grant["expires"] != 0, expires)
        answer = self.admin("DELETE", f"/admin/grants?ns=default&peer={token}")
        self.assertEqual(answer.status, 400)
        self.assertNotIn(token[4:], answer.text)
        self.assertEqual(self.request("PUT", "/kv/a", "v", token=token).status, 204)
        self.assertEqual(
            self.admin("DELETE", f"/admin/grants?ns=default&peer={peer}").status, 204
        )
        self.assertEqual(self.request("GET", "/kv/a", token=token).status, 401)

    def test_a_route_has_the_rights_of_its_caller(self) -> None:
        self.debros("ns", "create", "foreign")
        peer = self.request("GET", "/whoami").json["peer"]
        self.assertEqual(
            self.request("GET", "/admin/namespaces").json["namespaces"], ["default"]
        )
        for line, body in [
            ("GET /admin/members", None),
            ("GET /admin/grants", None),
            ("GET /ns/foreign/admin/namespace", None),
            ("GET /ns/foreign/admin/schema", None),
            ("GET /ns/foreign/admin/topics", None),
            ("POST /admin/namespaces", {"name": "mine"}),
            ("POST /admin/tokens", {"ns": "*", "roles": "admin"}),
            ("POST /admin/grants", {"ns": "foreign", "peer": peer, "roles": "admin"}),
            (f"DELETE /admin/grants?ns=foreign&peer={peer}", None),
        ]:
            self.assertEqual(self.request(*line.split(), body).status, 403, line)

    def test_a_request_is_listed_and_canceled(self) -> None:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            query = pool.submit(run, "query", "--node", self.cluster.dir(1), ENDLESS)

            def listed(path: str) -> list[Any]:
                return [r for r in self.get(path)["requests"] if "RECURSIVE" in r["sql"]]

            (request,) = until(
                lambda: [r for r in listed("/admin/requests") if r["age_ms"] > 20]
            )
            self.assertEqual((request["ns"], request["kind"]), ("default", "read"))
            self.assertEqual(listed("/ns/other/admin/requests"), [])
            path, reader = f"/admin/requests/{request['id']}", self.token("default", "reader")
            self.assertEqual(self.request("DELETE", path, token=reader).status, 404)
            self.assertEqual(self.admin("DELETE", path).status, 204)
            self.assertIn("canceled", query.result().stderr)
        (slow,) = until(lambda: listed("/admin/requests/slow"))
        self.assertEqual((slow["id"], slow["status"]), (request["id"], "ECANCELED"))
        names = {m["id"]: m["name"] for m in self.get("/admin/members")["members"]}
        self.assertEqual(self.get("/admin/groups")["names"], names)
        named = self.get("/admin/requests/slow")["names"]
        self.assertEqual(named[slow["member"]], names[slow["member"]])
        self.assertEqual(self.request("GET", "/admin/requests/slow").json["names"], {})

    def test_bad_input_names_its_cause_and_changes_nothing(self) -> None:
        before = self.get("/admin/grants"), self.get("/admin/namespaces")
        good = {"ns": "default", "roles": "reader"}
        for line, body, word in [
            ("POST /admin/namespaces", "{", "JSON"),
            ("POST /admin/namespaces", ["a"], "object"),
            ("POST /admin/namespaces", {}, "'name'"),
            ("POST /admin/namespaces", {"name": "a\0b"}, "zero byte"),
            ("POST /admin/namespaces", {"name": "A B"}, "name"),
            ("POST /admin/tokens", {**good, "ttl": 5}, "'ttl'"),
            ("POST /admin/tokens", {**good, "ttl_s": 0}, "'ttl_s'"),
            ("POST /admin/tokens", {**good, "ttl_s": "5"}, "'ttl_s'"),
            ("POST /admin/tokens", {**good, "ttl_s": 1 << 32}, "'ttl_s'"),
            ("POST /admin/tokens", {**good, "roles": ["reader"]}, "'roles'"),
            ("POST /admin/tokens", {**good, "roles": "king"}, "role"),
            ("POST /admin/tokens", {**good, "note": "n" * 201}, "note"),
            ("POST /admin/tokens?ttl_s=5", good, "'ttl_s'"),
            ("POST /admin/grants", good, "'peer'"),
            ("POST /admin/grants", {**good, "peer": "nobody"}, "'peer'"),
            ("DELETE /admin/grants?ns=default", None, "'peer'"),
            ("DELETE /admin/grants?ns=default%00x&peer=x", None, "zero byte"),
            ("DELETE /admin/requests/x", None, "id"),
            ("GET /admin/status?pretty", None, "'pretty'"),
        ]:
            with self.subTest(line=line, body=body):
                answer = self.admin(*line.split(), body)
                self.assertEqual(answer.status, 400, answer.text)
                self.assertIn(word, answer.json["message"])
        self.assertEqual((self.get("/admin/grants"), self.get("/admin/namespaces")), before)


if __name__ == "__main__":
    unittest.main()
