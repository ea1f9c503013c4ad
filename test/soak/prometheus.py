#!/usr/bin/env python3
"""A real Prometheus scrapes a cluster as the manual says, and runs each of our queries.

    DEBROS=build/cli/debros PYTHONPATH=test/gateway test/soak/prometheus.py

`scripts/setup soak` unpacks prometheus and promtool.
"""

import os
import re
import socket
import subprocess
import unittest
import urllib.parse
from pathlib import Path
from typing import Any

from harness import ROOT, fetch, until
from monitoring import MonitoredCase, alert_queries, panel_queries

os.environ["PATH"] += f":{ROOT}/.deps/servers/usr/bin"


class Prometheus(MonitoredCase):
    def promtool(self, *args: object, text: str = "") -> None:
        command = ["promtool", *map(str, args)]
        done = subprocess.run(command, input=text, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def write_config(self) -> Path:
        page = (ROOT / "docs/operate/monitor.md").read_text("utf-8")
        (config,) = re.findall(r"^```yaml\n(.*?)^```", page, re.MULTILINE | re.DOTALL)
        token = Path(self.folder, "token")
        token.write_text(self.token("*", "reader") + "\n", "utf-8")
        targets = [self.url(n).removeprefix("http://") for n in (1, 2)]
        config, n_lists = re.subn(r"targets: \[.*\]", f"targets: {targets}", config)
        self.assertEqual(n_lists, 1)
        config = config.replace("/etc/prometheus/debros.token", str(token))
        config = config.replace("/usr/share/debros", str(ROOT / "conf"))
        config = config.replace("scheme: https", "scheme: http")
        path = Path(self.folder, "prometheus.yaml")
        path.write_text("global: {scrape_interval: 500ms}\n" + config, "utf-8")
        return path

    def start(self) -> str:
        with socket.create_server(("127.0.0.1", 0)) as free:
            address = free.getsockname()
        command = ["prometheus", f"--config.file={self.write_config()}", "--log.level=warn"]
        command += [f"--storage.tsdb.path={self.folder}/tsdb"]
        server = self.enterContext(
            subprocess.Popen([*command, f"--web.listen-address=127.0.0.1:{address[1]}"])
        )
        self.addCleanup(server.kill)
        url = f"http://127.0.0.1:{address[1]}"

        def is_ready() -> bool:
            try:
                return fetch(url, "GET", "/-/ready").status == 200
            except ConnectionError:
                return False

        until(is_ready, "Prometheus")
        return url

    def test_the_rules(self) -> None:
        self.promtool("test", "rules", ROOT / "test/soak/alerts_test.yaml")

    def test_the_metrics(self) -> None:
        self.promtool("check", "metrics", text=self.metrics())

    def test_each_query_of_the_dashboard_has_a_result(self) -> None:
        self.metrics()
        url = self.start()

        def result(query: str) -> Any:
            for name, value in (
                ("job", "debros"),
                ("instance", ".*"),
                ("__rate_interval", "1m"),
            ):
                query = query.replace(f"${name}", value)
            answer = fetch(
                url, "GET", "/api/v1/query?" + urllib.parse.urlencode({"query": query})
            )
            self.assertEqual(answer.status, 200, answer.text)
            return answer.json["data"]["result"]

        for query, _ in panel_queries():
            until(lambda query=query: result(query), query)
        (group,) = fetch(url, "GET", "/api/v1/rules").json["data"]["groups"]
        self.assertEqual([rule["name"] for rule in group["rules"]], list(alert_queries()))
        for name in (
            "DebrosMemberDown",
            "DebrosNoLeader",
            "DebrosNoMajority",
            "DebrosOldBackup",
        ):
            self.assertEqual(result(alert_queries()[name]), [], name)


if __name__ == "__main__":
    unittest.main()
