"""`debros cluster verify` finds and repairs faults of the disks; health and metrics tell."""

import json
import unittest
from pathlib import Path
from typing import Any

from harness import run, soak
from nodes import NodesCase, eventually

PAGE = 4096
FILL = (
    "CREATE TABLE big AS WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "
    "LIMIT {}) SELECT i, printf('%.3900c', 'a') AS b FROM n"
)
COUNT = "SELECT count(*) FROM big WHERE b = printf('%.3900c', ?)"


class Verify(NodesCase):
    def ok(self, *words: str) -> None:
        done = run(*words, "--node", self.cluster.dir(1))
        self.assertEqual(done.returncode, 0, done.stderr)

    def restart(self, *numbers: int) -> None:
        """Afterwards the pages are in the database files, and in no cache."""
        self.cluster.settle()
        for n in numbers or self.cluster.numbers():
            self.cluster.processes[n].stop()
            self.cluster.start(n)
        self.cluster.settle()

    def fill(self, name: str, rows: int = 600) -> None:
        self.ok("ns", "create", name)
        self.ok("query", "-n", name, FILL.format(rows))
        self.restart()

    def file(self, n: int, name: str) -> Path:
        return next(Path(self.cluster.dir(n)).glob(f"**/db/{name}.db"))

    def overwrite(self, n: int, name: str, page: int, data: bytes = b"damaged!") -> None:
        self.assertGreaterEqual(self.file(n, name).stat().st_size, page * PAGE + len(data))
        with self.file(n, name).open("r+b") as file:
            file.seek(page * PAGE)
            file.write(data)

    def verify(self, *name: str, code: int = 0) -> list[dict[str, Any]]:
        done = run("cluster", "verify", *name, "--node", self.cluster.dir(1), "-o", "json")
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return list(json.loads(done.stdout))

    def outcomes(self, *name: str, code: int = 0) -> list[tuple[int, int, str]]:
        rows = self.verify(*name, code=code)
        return sorted((row["damaged"], row["repaired"], row["state"]) for row in rows)

    def reason(self, n: int, check: str, *flags: str) -> str:
        checks = json.loads(self.cluster.run(n, "health", "-ojson", *flags).stdout)["checks"]
        return str(checks.get(check, {}).get("reason", ""))

    def metric(self, n: int, name: str) -> int:
        lines = self.cluster.run(n, "metrics").stdout.splitlines()
        return int(next(x for x in lines if x.startswith(name + " ")).split()[-1])

    def rows_at(self, n: int, name: str, letter: str = "a") -> int:
        return int(self.cluster.cell(n, COUNT, letter, "-n", name, "--level", "none"))

    def test_names_and_formats(self) -> None:
        everything = self.verify()[0]["pages"]
        for name in ("default", "_system"):
            self.assertTrue(0 < self.verify(name)[0]["pages"] < everything)
        flags = ("--node", self.cluster.dir(2))
        lines = run("cluster", "verify", *flags, "-o", "csv").stdout.splitlines()
        self.assertEqual(lines[0], "group,member,pages,damaged,repaired,state,detail,name")
        self.fails(run("cluster", "verify", "nothing", *flags), 4, "no namespace 'nothing'")

    def test_another_damaged_page_on_each_member(self) -> None:
        self.fill("each")
        for n in self.cluster.numbers():
            self.overwrite(n, "each", 150 * n)
        self.assertEqual(self.outcomes("default"), [(0, 0, "ok")] * 3)
        self.assertEqual(self.outcomes("each"), [(1, 1, "ok")] * 3)
        self.assertEqual(self.outcomes("each"), [(0, 0, "ok")] * 3)
        for n in self.cluster.numbers():
            self.assertEqual(self.rows_at(n, "each"), 600)
            self.assertIn("has repaired", eventually(self.reason, n, "repairs"))
            self.assertEqual(self.metric(n, "debros_damage_found_total"), 1)
            self.assertEqual(self.metric(n, "debros_damage_repaired_total"), 1)
            self.assertGreater(self.metric(n, "debros_scrubbed_pages_total"), 1200)

    def test_one_damaged_page_reveals_the_others(self) -> None:
        self.fill("rest")
        for page in (50, 300, 550):
            self.overwrite(2, "rest", page)
        first_rows = "SELECT count(b) FROM (SELECT b FROM big LIMIT 100)"
        self.cluster.cell(2, first_rows, "-n", "rest", "--level", "none")
        eventually(lambda: self.metric(2, "debros_damage_repaired_total") == 3)
        self.assertEqual(self.outcomes("rest"), [(0, 0, "ok")] * 3)

    def test_a_lost_write(self) -> None:
        self.fill("lost")
        old = self.file(2, "lost").read_bytes()[300 * PAGE : 301 * PAGE]
        self.ok("query", "-n", "lost", "UPDATE big SET b = replace(b, 'a', 'b')")
        self.restart(2)
        self.overwrite(2, "lost", 300, old)
        self.assertEqual(self.outcomes("lost"), [(0, 0, "ok"), (0, 0, "ok"), (1, 1, "ok")])
        self.assertEqual(self.rows_at(2, "lost", "b"), 600)

    @soak
    def test_the_same_page_everywhere(self) -> None:
        self.fill("same")
        for n in self.cluster.numbers():
            self.overwrite(n, "same", 100)
        self.overwrite(1, "same", 500)
        expected = [(1, 0, "damaged"), (1, 0, "damaged"), (2, 1, "damaged")]
        self.assertEqual(self.outcomes("same", code=1), expected)
        eventually(lambda: "debros restore" in self.reason(1, "replica"))
        self.assertIn("same.db", self.reason(1, "replica"))
        self.assertEqual(self.metric(1, 'debros_damage{kind="page"}'), 1)
        self.verify("default")

        key = f"{self.folder}/tenant.key"
        peer = json.loads(run("identity", "new", key, "-o", "json").stdout)["peer_id"]
        self.ok("ns", "grant", "default", "reader", peer)
        self.assertNotIn("same", self.reason(1, "replica", "--identity", key))

        self.ok("ns", "drop", "same", "--now", "--yes")
        eventually(lambda: not self.reason(1, "replica"))
        self.verify()

    @soak
    def test_a_member_that_is_down_is_not_checked(self) -> None:
        self.cluster.processes[3].stop()
        self.addCleanup(self.cluster.start, 3)
        states = [state for _, _, state in self.outcomes("default", code=1)]
        self.assertEqual(states, ["ok", "ok", "unchecked"])

    @soak
    def test_more_pages_than_the_store_can_list(self) -> None:
        self.fill("area", 6000)
        self.overwrite(3, "area", 500, bytes(5000 * PAGE))
        self.assertGreater(self.outcomes("area")[2][1], 2000)  # the last count can be late
        eventually(lambda: self.metric(3, "debros_damage_repaired_total") == 5000)
        self.assertEqual(self.rows_at(3, "area"), 6000)

    @soak
    def test_a_missing_file(self) -> None:
        self.fill("gone")
        self.cluster.processes[3].stop()
        self.file(3, "gone").unlink()
        self.cluster.start(3)
        self.assertGreater(min(row["pages"] for row in self.verify("gone")), 600)

    def test_with_groups_and_partitions(self) -> None:
        self.ok("ns", "create", "parts", "--partitions", "2")
        self.ok("ns", "create", "apart", "--group", "new")
        self.restart(2)
        self.overwrite(2, "parts~01", self.file(2, "parts~01").stat().st_size // PAGE - 1)
        self.assertEqual(len(self.verify("apart")), 3)
        self.verify("parts")
        eventually(lambda: self.metric(2, "debros_damage_repaired_total") == 1)
        self.assertEqual(len(self.verify()), len(self.cluster.json(1, "group", "list")))


if __name__ == "__main__":
    unittest.main(verbosity=2)
