#!/usr/bin/env python3
"""Real answers have the statuses, types and schemas of gateway/openapi.json.

openapi_routes_test.cpp compares its routes with those of the router.
"""

import json
import re
import unittest
from typing import Any

from events import Events
from harness import ROOT, GatewayCase

SPEC = json.loads((ROOT / "gateway/openapi.json").read_text("utf-8"))
TYPES = {"string": [str], "integer": [int], "number": [int, float], "boolean": [bool]}
TYPES |= {"array": [list], "object": [dict]}


def resolved(item: Any) -> Any:
    if "$ref" not in item:
        return item
    _, _, kind, name = item["$ref"].split("/")
    return SPEC["components"][kind][name]


def check(value: Any, schema: Any, where: str) -> None:
    """It is stricter than JSON Schema: a field that the file does not name is an error."""
    schema = resolved(schema)
    if "oneOf" in schema:
        assert sum(fits(value, one) for one in schema["oneOf"]) == 1, (where, value)
    if "type" not in schema or (value is None and schema.get("nullable")):
        return
    assert type(value) in TYPES[schema["type"]], (where, value)
    assert value in schema.get("enum", [value]), (where, value)
    if isinstance(value, list):
        for item in value:
            check(item, schema["items"], where + "[]")
    if isinstance(value, dict):
        assert set(schema.get("required", [])) <= value.keys(), (where, value)
        others = schema.get("additionalProperties", "properties" not in schema)
        for name, field in value.items():
            wanted = schema.get("properties", {}).get(name, others)
            assert wanted is not False, f"{where} has no field {name}"
            check(field, {} if wanted is True else wanted, f"{where}.{name}")


def fits(value: Any, schema: Any) -> bool:
    try:
        check(value, schema, "")
    except AssertionError:
        return False
    return True


class OpenApi(GatewayCase):
    def setUp(self) -> None:
        self.unseen = {f"{m.upper()} {p}" for p, item in SPEC["paths"].items() for m in item}

    def operation(self, method: str, target: str) -> Any:
        path, _, query = target.partition("?")
        if path not in SPEC["paths"]:
            (path,) = [
                p for p in SPEC["paths"] if re.fullmatch(re.sub("{.*}", "[^/]*", p), path)
            ]
        self.unseen.discard(f"{method} {path}")
        operation = SPEC["paths"][path][method.lower()]
        names = {resolved(parameter)["name"] for parameter in operation.get("parameters", [])}
        self.assertLessEqual({part.split("=")[0] for part in query.split("&") if part}, names)
        return operation

    def ask(self, line: str, status: int = 200, body: Any = None, **headers: str) -> Any:
        method, target = line.split()
        operation = self.operation(method, target)
        if status < 400 and isinstance(body, dict | list):
            check(body, operation["requestBody"]["content"]["application/json"]["schema"], line)
        sent = {name.replace("_", "-"): text for name, text in headers.items()}
        answer = self.request(method, target, body, sent, self.admin_token)
        self.assertEqual(answer.status, status, f"{line}: {answer.body[:200]!r}")
        responses = operation["responses"]
        response = resolved(responses.get(str(status), status >= 400 and responses["default"]))
        for name in response.get("headers", {}):
            self.assertIn(name, answer.headers, line)
        if "content" not in response:
            self.assertEqual(answer.body, b"", line)
            return None
        media = answer.headers.get_content_type()
        self.assertTrue({media, "*/*"} & response["content"].keys(), (line, media))
        if media != "application/json":
            return answer.body
        check(answer.json, response["content"][media]["schema"], line)
        return answer.json

    def keys_and_topics(self) -> None:
        self.ask("PUT /kv/a?ttl_ms=600000", 204, "v")
        self.ask("PUT /kv/%FF", 204, b"\xff")
        self.ask("PUT /kv/a", 412, "v", If_None_Match="*")
        self.ask("GET /kv/a?level=none")
        self.ask("GET /kv/a", 304, If_None_Match="*")
        self.ask("GET /kv?prefix=&after=&limit=5&values=true&level=auto")
        self.ask("GET /kv?limit=0", 400)
        self.ask("DELETE /kv/a", 204)
        self.ask("GET /kv/a", 404)
        for target in ("/watch?prefix_base64=YQ", "/topics/a?last=1", "/streams/s?after=0"):
            events = Events(self.url(), target, {})
            self.addCleanup(events.close)
            content = self.operation("GET", target)["responses"]["200"]["content"]
            self.assertIn(events.answer.headers["Content-Type"], content)
        self.ask("POST /topics/a", 200, "m")

    def streams(self) -> None:
        self.debros("stream", "create", "s", "--keep", "forever")
        self.debros("stream", "consumer", "s", "c")
        self.ask("POST /streams/s?topic=t&id=1", 200, "m")
        self.ask("POST /streams/s", 200, b"\xff")
        taken = self.ask("POST /streams/s/take?consumer=c&count=2&wait_ms=1")["messages"]
        body = {"receipts": [message["receipt"] for message in taken]}
        self.ask("POST /streams/s/retry", 204, {**body, "in_ms": 5})
        self.ask("POST /streams/s/ack", 204, body)
        self.ask("POST /streams/s/ack", 409, body)
        self.assertIn(
            self.ask("GET /admin/streams/s"), self.ask("GET /admin/streams")["streams"]
        )

    def administration(self) -> None:
        self.ask("POST /admin/namespaces", 201, {"name": "shop"})
        self.ask("POST /admin/namespaces", 409, {"name": "shop"})
        grant = {"ns": "default", "roles": "reader", "note": "n", "ttl_s": 600}
        peer = self.ask("POST /admin/tokens", 201, grant)["peer"]
        self.ask("POST /admin/grants", 204, {**grant, "peer": peer})
        self.ask(f"DELETE /admin/grants?ns=default&peer={peer}", 204)
        self.ask("DELETE /admin/requests/0123456789abcdef", 404)
        for name in ("health", "members", "groups", "namespaces", "schema", "topics"):
            self.assertNotIn([], self.ask(f"GET /admin/{name}").values(), name)
        self.assertTrue(self.ask("GET /admin/namespace")["grants"])
        self.assertTrue(self.ask("GET /admin/survey")["groups"][0]["replicas"])
        self.ask("POST /admin/namespaces", 201, {"name": "own", "group": "new"})
        for name in ("status", "groups", "grants", "requests", "requests/slow"):
            self.ask(f"GET /admin/{name}")

    def hrana(self) -> None:
        statement = {"sql": "SELECT ?", "args": [{"type": "integer", "value": "1"}]}
        steps = [
            {"stmt": statement},
            {"condition": {"type": "ok", "step": 0}, "stmt": statement},
        ]
        requests = [
            {"type": "execute", "stmt": statement},
            {"type": "execute", "stmt": {"sql": "SELECT * FROM missing"}},
            {"type": "batch", "batch": {"steps": steps}},
            {"type": "describe", "sql": "SELECT 1"},
            {"type": "get_autocommit"},
            {"type": "close"},
        ]
        for version in (2, 3):
            self.ask(f"GET /v{version}")
            self.ask(f"POST /v{version}/pipeline", 200, {"baton": None, "requests": requests})
        self.ask("POST /v3/pipeline", 400, {"baton": "old", "requests": []})
        self.ask("POST /v3/cursor", 200, {"batch": {"steps": steps}})

    def rqlite(self) -> None:
        statements = [
            ["INSERT INTO t(v) VALUES(?)", 1],
            "SELECT * FROM t",
            "SELECT * FROM missing",
        ]
        self.ask("POST /db/execute?queue", 200, statements[:1])
        self.ask("POST /db/request?timings&raft_index", 200, statements)
        self.ask("POST /db/request?associative", 200, statements)
        self.ask("POST /db/query?transaction", 200, statements[:2])
        self.ask("POST /db/query", 400, "[")
        self.ask("GET /db/query?q=SELECT+1&level=none&freshness=1m")
        self.ask("GET /db/backup?fmt=sql")
        self.ask("GET /dump")
        self.ask("POST /db/load?replace&no_keys", 200, self.ask("GET /db/backup"))
        for target in (
            "/status",
            "/status?key=store.ready",
            "/nodes",
            "/nodes?ver=2&nonvoters",
        ):
            self.ask(f"GET {target}")

    def test_each_operation(self) -> None:
        self.debros("query", "CREATE TABLE t(id INTEGER PRIMARY KEY, v DEFAULT 1)")
        self.streams()
        self.keys_and_topics()
        self.administration()
        self.hrana()
        self.rqlite()
        self.ask("GET /console/index.html")
        self.ask("GET /console", 302)
        self.ask("GET /", 302)
        for path in ("/whoami", "/metrics", "/livez", "/readyz", "/readyz?noleader"):
            self.ask(f"GET {path}")
        self.assertEqual(self.ask("GET /openapi.json"), SPEC)
        self.assertEqual(self.unseen, set())

    def test_the_check_finds_differences(self) -> None:
        error = {"error": "EINVAL", "reason": 0, "message": ""}
        schema = {"$ref": "#/components/schemas/Error"}
        self.assertTrue(fits(error, schema))
        for wrong in (
            {},
            {**error, "reason": "0"},
            {**error, "reason": None},
            {**error, "x": 1},
        ):
            self.assertFalse(fits(wrong, schema), wrong)


if __name__ == "__main__":
    unittest.main()
