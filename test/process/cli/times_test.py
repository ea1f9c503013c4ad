"""Each time goes as far as the library does, and the error names that limit."""

import json
import unittest

from namespace_case import NamespaceCase

DAY_MS = 86_400_000


class Times(NamespaceCase):
    def test_long_times(self):
        for command, days in ((["put", "k", "v"], 90), (["touch", "k"], 36525)):
            self.ok("kv", *command, "--ttl", f"{days}d")
            left = json.loads(self.ok("kv", "get", "k", "-ojson").stdout)["ttl_ms"]
            self.assertEqual(round(left / DAY_MS), days)
        self.ok("kv", "lock", "l", "--ttl", "36525d", "--wait", "36525d", "--", "true")
        self.ok("kv", "watch", "--list", "--count", "1", "--for", "36525d")
        self.ok("pubsub", "publish", "t", "m")
        self.ok(
            "pubsub", "subscribe", "t", "36525d", "--since", "2d", "--count", "1", "-t", "49d"
        )

    def test_the_error_names_the_limit(self):
        self.fails(self.call("kv", "put", "k", "v", "--ttl", "36526d"), 2, "100 years")
        line = json.dumps({"key": "k", "value": "v", "ttl_ms": 36526 * DAY_MS})
        self.fails(self.call("kv", "import", self.file("k", line)), 2, "line 1", "100 years")
        self.fails(self.call("query", "SELECT 1", "-t", "50d"), 2, "to 49 days")
        for command in (["invite"], ["dht", "put", "k", "v"]):
            self.fails(self.cluster.run(1, *command, "--ttl", "90d"), 2, "1s to 7 days")


if __name__ == "__main__":
    unittest.main(verbosity=2)
