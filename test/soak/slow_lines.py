#!/usr/bin/env python3
"""Three real members on slow lines. It prints the time of each write.

slow_lines.py BUILD_FOLDER [UNITTEST ARGUMENT]...
"""

import os
import pathlib
import re
import subprocess
import sys
import time
import unittest

BUILD = pathlib.Path(sys.argv[1] if sys.argv[1:] else sys.exit(__doc__)).resolve()
os.environ["DEBROS"] = str(BUILD / "cli/debros")
sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "process/harness"))
import namespaces  # noqa: E402
from harness import FolderCase, run  # noqa: E402
from homes import QUIC, TCP, Homes  # noqa: E402
from lines import Line, Lines  # noqa: E402
from nodes import eventually  # noqa: E402

SIZES_KB = (1, 100, 2000, 6000, 20000)
INSERT = """WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {})
    INSERT INTO file SELECT randomblob(1000) FROM n"""


class SlowLines(FolderCase):
    def build(self, listen: str) -> None:
        self.lines = Lines(3)
        self.addCleanup(self.lines.close)
        self.cluster = Homes(os.path.join(self.folder, self.id()), self.lines, listen)
        self.addCleanup(self.cluster.stop)
        self.assertEqual(run("init", "--data-dir", self.cluster.dir(1)).returncode, 0)
        self.cluster.start(1)
        self.cluster.join()
        self.cluster.join()
        eventually(self.cluster.has_voters)
        self.cluster.ok(1, "query", "CREATE TABLE file(body)")

    def write(self, kb: int) -> None:
        """The client is on the machine of a follower."""
        self.cluster.ok(2, "query", "--timeout", "500s", INSERT.format(kb), timeout=600)

    def writes_keep_the_term(self, listen: str, mbit: int) -> None:
        self.build(listen)
        term = self.cluster.status(1)["term"]
        self.lines.line = Line(mbit, round_trip_s=0.08, loss=0.01)
        for kb in SIZES_KB:
            began = time.monotonic()
            self.write(kb)
            seconds = time.monotonic() - began
            print(f"{listen}, {mbit} Mbit/s, {kb} kB: {seconds:.1f} s", flush=True)
            logs = "\n".join(map(self.cluster.said, self.cluster.numbers()))
            self.assertEqual(self.cluster.status(1)["term"], term, logs)
        copies = self.lines.carried() / (2000 * sum(SIZES_KB))
        print(f"the lines have carried {copies:.2f} times the data of two followers")
        self.assertLess(copies, 1.5)

    def test_tcp_2(self) -> None:
        self.writes_keep_the_term(TCP, 2)

    def test_tcp_10(self) -> None:
        self.writes_keep_the_term(TCP, 10)

    def test_quic_2(self) -> None:
        self.writes_keep_the_term(QUIC, 2)

    def test_quic_10(self) -> None:
        self.writes_keep_the_term(QUIC, 10)

    def test_a_narrow_path_changes_the_transport(self) -> None:
        self.build(f"{TCP},{QUIC}")
        self.cluster.wait_route(1, 2, "tcp")
        self.lines.line = Line(mtu=1280)
        self.write(100)
        for n in self.cluster.numbers():
            count = "SELECT count(*) AS n FROM file", "--level", "none"
            eventually(lambda *query: self.cluster.query(*query) == [{"n": 100}], n, *count)

    def test_a_killed_leader_is_replaced_at_once(self) -> None:
        for transport in ("tcp", "quic"):
            said = subprocess.check_output(
                [BUILD / "bench/failover_bench", "--rounds", "5"],
                env={**os.environ, "TRANSPORT": transport},
                text=True,
                timeout=300,
            )
            print(transport, said)
            self.assertLess(int(re.findall(r"took (\d+) ms", said)[0]), 500)


if __name__ == "__main__":
    namespaces.enter()
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
