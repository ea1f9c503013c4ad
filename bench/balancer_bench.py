#!/usr/bin/env python3
"""What it costs if a request of a transaction reaches another node than its BEGIN.

    balancer_bench.py DEBROS

Three nodes, and one client of Hrana. The leader has the transaction. The reads go in turns to
the leader, and to a follower, which passes them on. A figure is the median.
"""

import importlib
import json
import os
import statistics
import sys
import tempfile
import time
from pathlib import Path

os.environ["DEBROS"] = sys.argv[1]
sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "test/gateway"))
harness, hrana = map(importlib.import_module, ("harness", "hrana"))

READS = (("a small read", "SELECT 1", 1000), ("1 MB", "SELECT hex(zeroblob(500000))", 30))


def measure(urls: list[str]) -> None:
    links = [harness.connect(url) for url in urls]
    baton = None

    def microseconds(at: int, sql: str) -> float:
        nonlocal baton
        body = json.dumps({"baton": baton, "requests": [hrana.execute(sql)]})
        began = time.perf_counter()
        links[at].request("POST", "/v2/pipeline", body)
        text = links[at].getresponse().read()
        seconds = time.perf_counter() - began
        answer = json.loads(text)
        assert answer["results"][0]["type"] == "ok", answer
        baton = answer["baton"]
        return seconds * 1e6

    microseconds(0, "BEGIN TRANSACTION READONLY")
    for name, sql, rounds in READS:
        pairs = [(microseconds(0, sql), microseconds(1, sql)) for _ in range(rounds)]
        direct, forwarded = map(statistics.median, zip(*pairs, strict=True))
        print(f"{name}: {direct:.0f} us direct, {forwarded:.0f} us forwarded")
    microseconds(0, "COMMIT")


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        cluster = harness.process.Cluster(f"{folder}/cluster", 3, http="127.0.0.1:0")
        try:
            cluster.start()
            leader = cluster.leader()
            measure([cluster.read(n, "http.url") for n in (leader, leader % 3 + 1)])
        finally:
            cluster.stop()


if __name__ == "__main__":
    main()
