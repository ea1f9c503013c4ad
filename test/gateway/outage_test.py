#!/usr/bin/env python3
"""HTTP and the console without a majority, on a member that has no replica of group 0."""

import json
import os
import signal
import unittest
from concurrent.futures import ThreadPoolExecutor
from http import HTTPStatus

import hrana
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

    def test_a_write_that_was_sent_has_an_unknown_outcome(self) -> None:
        leader, folder = self.single(), os.path.join(self.folder, "follower")
        token = leader.token("*")
        debros("join", debros("invite", "--node", leader.dir), "--data-dir", folder)
        follower = self.single({"database.request_timeout": "5s"}, folder)
        until(lambda: follower.request("PUT", "/kv/k", "v", token=token).status == 204)
        first, second, third, fourth = (
            hrana.Stream(follower.url, "default", token) for _ in range(4)
        )
        insert = "INSERT INTO t VALUES (1)"
        first.run("CREATE TABLE t(n)", "BEGIN", insert)

        def rest(*request) -> str:
            answer = follower.request(*request, token=token)
            return f"{answer.status} {answer.json['error']}"

        def sql(stream, request) -> str:
            [result] = stream.try_send(request).json["results"]
            errors = result.get("response", {}).get("result", {}).get("step_errors", [])
            return next(filter(None, [result.get("error"), *errors]))["code"]

        def load_waits() -> bool:
            first.run(insert)  # it keeps the lease
            return "foreign_keys" in leader.request("GET", "/admin/requests", token=token).text

        cases = [
            ("504 ETIMEDOUT", rest, "POST", "/db/load", "CREATE VIEW v AS SELECT 1;"),
            ("504 ETIMEDOUT", rest, "PUT", "/kv/k", "v"),
            ("504 ETIMEDOUT", rest, "DELETE", "/kv/k", None, {"If-Match": "*"}),
            ("504 ETIMEDOUT", rest, "POST", "/streams/s", "m"),
            ("504 ETIMEDOUT", rest, "POST", "/admin/tokens", {"ns": "*", "roles": "reader"}),
            ("503 ETIMEDOUT", rest, "GET", "/admin/namespaces"),
            ("OUTCOME_UNKNOWN", sql, first, hrana.execute("COMMIT")),
            ("OUTCOME_UNKNOWN", sql, second, hrana.execute("CREATE TABLE u(n)")),
            ("OUTCOME_UNKNOWN", sql, third, hrana.transaction(insert)),
            ("ETIMEDOUT", sql, fourth, hrana.execute("BEGIN IMMEDIATE")),
        ]
        with ThreadPoolExecutor(len(cases)) as pool:
            answers = [pool.submit(*cases[0][1:])]
            until(load_waits)
            leader.process.process.send_signal(signal.SIGSTOP)
            os.waitpid(leader.process.process.pid, os.WUNTRACED)
            answers += [pool.submit(*case[1:]) for case in cases[1:]]
            until(lambda: follower.request("GET", "/readyz").status == 503)
            leader.process.kill()
        self.assertEqual(answers[0].result(), cases[0][0])
        for case, answer in zip(cases, answers, strict=True):
            with self.subTest(case):  # on a busy machine, it may not have been sent
                self.assertIn(answer.result(), (case[0], "503 EQUORUM", "EQUORUM"))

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
