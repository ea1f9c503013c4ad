"""What conf/alerts.yaml and conf/grafana.json ask for, and a cluster that has all of it."""

import json
import re
import time
from typing import ClassVar

from harness import ROOT, GatewayCase, until


def alert_queries() -> dict[str, str]:
    """The expression of each alert."""
    text = (ROOT / "conf/alerts.yaml").read_text("utf-8")
    found = re.findall(
        r"- alert: (\w+)\n +expr: (?:>-)?(.*?)\n +(?:for|labels):", text, re.DOTALL
    )
    assert len(found) == text.count("- alert:")
    return {name: " ".join(query.split()) for name, query in found}


def panel_queries() -> list[tuple[str, str]]:
    """Each query of the dashboard, with its legend."""
    panels = json.loads((ROOT / "conf/grafana.json").read_text("utf-8"))["panels"]
    targets = [target for panel in panels for target in panel.get("targets", [])]
    return [(target["expr"], target.get("legendFormat", "")) for target in targets]


class MonitoredCase(GatewayCase):
    """Two members, two groups, a limit, a backup and an error: each metric has a sample."""

    nodes = 2
    settings: ClassVar[dict[str, object]] = {
        "database.backup_interval": "1s",
        "database.max_database_size": "1GiB",
    }

    @classmethod
    def setUpClass(cls) -> None:
        """Starts the cluster, with a second group and a consumer."""
        super().setUpClass()
        cls.debros("ns", "create", "own", "--group", "new")
        cls.debros("stream", "create", "orders")
        cls.debros("stream", "consumer", "orders", "billing")
        cls.debros("ns", "set", "*", f"archived_until={int(time.time())}")

    def metrics(self) -> str:
        """Those of the leader, when they are complete."""
        leader = self.cluster.leader()
        self.request("GET", "/ns/none/kv/a", token=self.admin_token, node=leader)

        def complete() -> str:
            text = self.request("GET", "/metrics", token=self.admin_token, node=leader).text
            late = (
                "debros_backup_timestamp_seconds{",
                "debros_member_lag_entries{",
                "debros_consumer_lag_messages{",
            )
            return text if all(name in text for name in late) else ""

        return str(until(complete, "a backup"))
