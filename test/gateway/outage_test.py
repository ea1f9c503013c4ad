#!/usr/bin/env python3
"""HTTP and the console without a majority, on a member that has no replica of group 0."""

import json
import os
import unittest
from http import HTTPStatus

from console_test import node
from harness import NodeCase, debros, run, until


class Outage(NodeCase):
    def test_a_member_that_starts_in_an_outage_tells(self) -> None:
        settings = [{"node.name": f"db{n}", "node.zone": "zone-a"} for n in range(1, 7)]
        nodes = [self.single(settings[0])]
        token = nodes[0].token("*", "reader")

        def replicas() -> int:
            status = nodes[0].request("GET", "/admin/status", token=token).json
            return int(status["voters"] + status["standbys"])

        for each in settings[1:]:
            folder = os.path.join(self.folder, each["node.name"])
            debros("join", debros("invite", "--node", nodes[0].dir), "--data-dir", folder)
            nodes.append(self.single(each, folder))
            until(lambda: replicas() >= min(5, len(nodes)))
        debros("ns", "create", "shop", "--group", "new", "--node", nodes[5].dir)
        debros("kv", "put", "k", "v", "-n", "shop", "--node", nodes[5].dir)
        nodes[1].process.kill()
        nodes[2].process.kill()
        last = nodes[5]

        def tells(path: str) -> bool:
            answer = last.request("GET", path, token=token)
            is_old = answer.status == HTTPStatus.SERVICE_UNAVAILABLE
            members = answer.json.get("members", []) if is_old else []
            return [m["name"] for m in members if m["state"] != "answers"] == ["db2", "db3"]

        until(lambda: tells("/admin/members"))
        nodes[5].process.stop()
        last = self.single({**settings[5], "database.request_timeout": "5s"}, nodes[5].dir)
        until(lambda: tells("/admin/members") and tells("/admin/groups"))
        cluster = json.dumps({"url": last.url, "token": token})
        node("test/gateway/console/outage_test.mjs", DEBROS_CLUSTER=cluster)

    def test_a_removed_member_refuses_and_keeps_its_name(self) -> None:
        nodes = [self.single({"node.name": "db1"})]
        first, token = nodes[0], nodes[0].token("*", "reader")
        for name in ("db2", "db3"):
            folder = os.path.join(self.folder, f"removal-{name}")
            debros("join", debros("invite", "--node", first.dir), "--data-dir", folder)
            nodes.append(self.single({"node.name": name}, folder))
        until(lambda: first.request("GET", "/admin/status", token=token).json["voters"] == 3)
        nodes[1].process.kill()
        debros("cluster", "remove", "db3", "--force", "--node", first.dir)
        until(lambda: "removed" in nodes[2].request("GET", "/admin/health", token=token).text)
        # rqlite has the errors of statements in its results.
        for path, status in (("/kv/a", 503), ("/db/query?q=SELECT+1", 200), ("/whoami", 503)):
            answer = nodes[2].request("GET", path, token=token)
            self.assertEqual(answer.status, status, answer.text)
            self.assertIn("this member was removed", answer.text)
        names = first.request("GET", "/admin/groups", token=token).json["names"]
        self.assertEqual(sorted(names.values()), ["db1", "db2", "db3"])
        nodes[2].process.kill()
        self.assertIn("db3", run("cluster", "doctor", "--node", first.dir).stdout)


if __name__ == "__main__":
    unittest.main()
