#!/usr/bin/env python3
"""The alerts and the dashboard use only metrics and labels that a node has."""

import re
import unittest

from harness import ROOT
from monitoring import MonitoredCase, alert_queries, panel_queries

OF_PROMETHEUS = {"job", "instance"}


class Monitoring(MonitoredCase):
    def test_each_metric_and_label_exists(self) -> None:
        text = self.metrics()
        labels = {"up": set(OF_PROMETHEUS)}
        for name, pairs in re.findall(r"^(\w+)(?:\{(.*)\})? ", text, re.MULTILINE):
            labels.setdefault(name, set(OF_PROMETHEUS)).update(re.findall(r'(\w+)="', pairs))
        for query, legend in [*panel_queries(), *((q, "") for q in alert_queries().values())]:
            with self.subTest(query):
                plain = re.sub(r'"[^"]*"', '""', query)
                used = re.findall(r"\b(up\b|debros_\w+|process_\w+)(?:\{(.*?)\})?", plain)
                self.assertTrue(used)
                groups = ",".join(re.findall(r"by \((.*?)\)", plain))
                in_legend = ",".join(re.findall(r"{{(.*?)}}", legend))
                for name, matchers in used:
                    self.assertIn(name, labels.keys())
                    wanted = set(re.findall(r"\w+", f"{matchers},{groups},{in_legend}"))
                    self.assertLessEqual(wanted, labels[name])
                for pair in re.findall(r'\b(?:check|status)!?=("\w+")', query):
                    self.assertIn(pair, text)

    def test_each_alert_has_a_rule_test_and_a_line_in_the_manual(self) -> None:
        for page in ("test/soak/alerts_test.yaml", "docs/operate/monitor.md"):
            text = (ROOT / page).read_text("utf-8")
            self.assertEqual(
                set(re.findall(r"Debros[A-Z]\w+", text)), set(alert_queries()), page
            )


if __name__ == "__main__":
    unittest.main()
