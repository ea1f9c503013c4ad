#!/usr/bin/env python3
"""The real program of 0.7 drives a cluster into a full disk or out of memory. Today's program
starts on the same disks, and the steps of docs/operate/troubleshooting.md bring the cluster
back.

    wedged.py BUILD_FOLDER [UNITTEST ARGUMENT]...

DEBROS_LONG=1 builds the released versions and runs all forms. Without it, a few forms run if
0.7 is built already.
"""

import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest

sys.dont_write_bytecode = True
import update  # noqa: E402 (it tells the next ones where they and the program are)

# isort: split
import harness  # noqa: E402
import namespaces  # noqa: E402
from nodes import Nodes, eventually  # noqa: E402

IS_LONG = bool(os.environ.get("DEBROS_LONG"))
V04, V07 = update.From04LeaderFirst.commit, update.From07LeaderFirst.commit
MIB = 1 << 20
FULL = "no space left|disk is full"
UPDATE = "UPDATE t SET b = randomblob(990)"
long = unittest.skipUnless(IS_LONG, "needs DEBROS_LONG=1")


def released(commit):
    return update.BUILD / "released" / commit / "build/cli/debros"


def insert(kib):
    return (
        f"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT {kib}) "
        "INSERT INTO t SELECT randomblob(990) FROM n"
    )


class Disks(Nodes):
    """Each folder is a disk of its own. Nodes start with `program` and `memory_mib`."""

    def __init__(self, folder, sizes_mib, program):
        super().__init__(folder, len(sizes_mib), env=lambda n: {"program": self.program})
        self.program, self.memory_mib = program, None
        for n, size in enumerate(sizes_mib, 1):
            os.mkdir(self.dir(n))
            self.mount(n, f"size={size}m,mode=700")

    def mount(self, n, options):
        subprocess.run(["mount", "-ttmpfs", "-o", options, "none", self.dir(n)], check=True)

    def launch(self, n, *more):
        limit = ("prlimit", f"--data={self.memory_mib * MIB}") if self.memory_mib else ()
        args = ("node", "--data-dir", self.dir(n), "--listen", self.listen(n), *more)
        self.processes[n] = harness.Process(*args, inside=limit, program=self.program)

    def end(self, number):
        for process in self.processes.values():
            process.process.send_signal(number)
        for process in self.processes.values():
            process.process.wait(harness.START_TIMEOUT)
            process.kill()

    def close(self):
        self.end(signal.SIGKILL)
        for n in self.numbers():
            subprocess.run(["umount", "-l", self.dir(n)], check=True)
        shutil.rmtree(self.folder)

    def says(self, pattern, *among):
        return any(re.search(pattern, self.said(n)) for n in among or self.numbers())

    def fill(self, n):
        """Another program takes the last byte."""
        with open(os.path.join(self.dir(n), "ballast"), "wb", buffering=0) as file:
            for _ in range(shutil.disk_usage(self.dir(n)).free // 4096):
                file.write(bytes(4096))

    def missing(self, n):
        """The bytes that `debros health` asks for."""
        found = re.search(r"needs at least (\d+) bytes more", self.run(n, "health").stdout)
        return int(found[1]) if found else 0

    def enlarge(self, n, more):
        self.mount(n, f"remount,size={shutil.disk_usage(self.dir(n)).total + more}")


class Wedged(unittest.TestCase):
    def begin(self, sizes_mib, table_mib=0, commit=V07):
        folder = tempfile.mkdtemp(prefix="debros-test-")
        self.cluster = Disks(folder, sizes_mib, released(commit))
        self.addCleanup(self.cluster.close)
        self.cluster.create()
        self.assertTrue(self.cluster.says(r"version 0\.[47]\."))
        self.must("CREATE TABLE t(b)")
        self.must("INSERT INTO load VALUES (1, 42)")
        self.rows = {0}  # that the table may have
        for _ in range(table_mib // 2):
            self.must(insert(2048))
            self.rows = {max(self.rows) + 2048}
        return self.cluster

    def must(self, sql):
        return self.cluster.query(1, sql, "--timeout", "100s")

    def wedge(self, sql, more_rows=0, until=FULL, among=()):
        """Sends the write, whose outcome is open, and waits until a node complains."""
        client = harness.Process("query", "--node", self.cluster.dir(1), "-t", "100s", sql)
        try:
            eventually(self.cluster.says, until, *among)
        finally:
            is_acknowledged = client.process.poll() == 0
            client.kill()
        after = {rows + more_rows for rows in self.rows}
        self.rows = after if is_acknowledged else self.rows | after

    def write_until_full(self, kib, *flags):
        for _ in range(200):
            done = self.cluster.run(1, "query", "--timeout", "2s", *flags, insert(kib))
            after = {rows + kib for rows in self.rows}
            self.rows = after if done.returncode == 0 else self.rows | after
            if done.returncode != 0 and self.cluster.says(FULL):
                return
        self.fail("the disks do not fill")

    def update(self, number, fill=False):
        self.cluster.end(number)
        for n in self.cluster.numbers() if fill else ():
            self.cluster.fill(n)
        self.cluster.program = harness.DEBROS
        self.cluster.start()

    def has_all_writes(self, n):
        sql = "SELECT count(*) AS n, (SELECT n FROM load WHERE writer = 1) AS kept FROM t"
        (row,) = self.cluster.query(n, sql, "--timeout", "5s")
        self.assertIn(row["n"], self.rows)
        self.assertEqual(row["kept"], 42)
        return True

    def works(self, n, sql):
        done = self.cluster.run(n, "query", "--timeout", "20s", sql)
        self.assertEqual(done.returncode, 0, done.stderr)
        return True

    def comes_back(self, delete="DROP TABLE IF EXISTS t"):
        cluster = self.cluster
        for n in cluster.numbers():
            eventually(self.has_all_writes, n)
            self.assertEqual(cluster.cell(n, "PRAGMA quick_check"), "ok")
        for sql in (delete, "VACUUM"):
            eventually(self.works, 1, sql)
        for n in cluster.numbers():
            eventually(self.works, n, f"REPLACE INTO latest VALUES ({n}, randomblob(1000000))")
        for n in cluster.numbers():
            self.assertEqual(cluster.cell(n, "SELECT count(*) FROM latest"), cluster.nodes)
            self.assertNotRegex(cluster.said(n), "differs from the leader|damaged")
            eventually(lambda n=n: cluster.pid(n) == cluster.processes[n].process.pid)

    def test_small_writes_take_the_last_byte(self):
        self.begin([64])
        self.write_until_full(400)
        self.update(signal.SIGTERM, fill=True)
        self.comes_back()

    def test_an_update_of_all_rows(self):
        self.begin([100] * 3, table_mib=24)
        self.wedge(UPDATE)
        self.update(signal.SIGKILL)
        self.comes_back()

    def test_a_committed_insert_needs_a_larger_disk(self):
        cluster = self.begin([80])
        self.wedge(insert(40 << 10), until="no space left: writes wait")
        self.rows = {40 << 10}
        self.update(signal.SIGKILL)
        missing = eventually(cluster.missing, 1)
        self.assertLess(missing, 16 * MIB)
        self.assertTrue(cluster.says(r"a committed write needs at least \d+ bytes more"))
        cluster.enlarge(1, missing)
        self.comes_back()

    def test_the_leader_ends_in_a_change_that_fills_the_followers(self):
        cluster = self.begin([300, 70, 70])
        self.assertEqual(eventually(cluster.leads), 1)
        self.wedge(insert(100 << 10), among=(2, 3))
        self.update(signal.SIGKILL)
        self.comes_back()

    @long
    def test_the_folder_moves_to_a_larger_disk(self):
        cluster = self.begin([80])
        self.wedge(insert(40 << 10), until="no space left: writes wait")
        self.rows = {40 << 10}
        self.update(signal.SIGTERM)
        eventually(cluster.missing, 1)
        cluster.end(signal.SIGTERM)
        moved = os.path.join(cluster.folder, "moved")
        subprocess.run(["cp", "-a", cluster.dir(1), moved], check=True)
        subprocess.run(["umount", cluster.dir(1)], check=True)
        subprocess.run(["mount", "--bind", moved, cluster.dir(1)], check=True)
        cluster.start()
        self.comes_back()

    @long
    def test_a_namespace_is_dropped(self):
        cluster = self.begin([64])
        harness.run("ns", "create", "app", "--node", cluster.dir(1))
        cluster.query(1, "CREATE TABLE t(b)", "-n", "app")
        self.write_until_full(400, "-n", "app")
        self.rows = {0}
        self.update(signal.SIGKILL, fill=True)
        done = harness.run("ns", "drop", "app", "--now", "--yes", "--node", cluster.dir(1))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.comes_back(delete="SELECT 1")

    @long
    def test_small_writes_fill_three_disks(self):
        self.begin([80] * 3)
        self.write_until_full(500)
        self.update(signal.SIGKILL, fill=True)
        self.comes_back(delete="DELETE FROM t")

    @long
    def test_an_insert_whose_checkpoint_fills_the_disk(self):
        self.begin([100])
        self.must(insert(30 << 10))
        self.rows = {30 << 10}
        self.update(signal.SIGKILL, fill=True)
        self.comes_back()

    @long
    def test_a_large_update_of_all_rows(self):
        self.begin([330] * 3, table_mib=90)
        self.wedge(UPDATE)
        self.update(signal.SIGTERM)
        self.comes_back()

    @long
    def test_drop_table(self):
        self.begin([100], table_mib=34)
        self.wedge("DROP TABLE t")
        self.update(signal.SIGTERM)
        self.comes_back()

    @long
    def test_vacuum(self):
        self.begin([100], table_mib=34)
        self.wedge("VACUUM")
        self.update(signal.SIGKILL)
        self.comes_back()

    @long
    def test_create_index(self):
        self.begin([100] * 3, table_mib=24)
        self.wedge("CREATE INDEX i ON t(b)")
        self.update(signal.SIGTERM)
        self.comes_back()

    @long
    def test_the_update_from_0_4(self):
        """It depends on the log of the moment whether the followers need more room."""
        cluster = self.begin([104] * 3, table_mib=30, commit=V04)
        cluster.program = released(V07)
        for n in reversed(cluster.numbers()):
            cluster.processes[n].stop()
            cluster.start(n)
            eventually(cluster.leads)
        self.write_until_full(1024)
        self.update(signal.SIGKILL)

        def has_caught_up(n, index):
            if missing := cluster.missing(n):
                cluster.enlarge(n, missing)
            return cluster.status(n)["applied_index"] >= index

        index = cluster.status(eventually(cluster.leads))["applied_index"]
        for n in cluster.numbers():
            eventually(has_caught_up, n, index)
        self.comes_back()

    def lose_a_database(self, commit):
        """After a snapshot, these versions have no checkpoint that lists the databases."""
        cluster = self.begin([300] * 3, table_mib=2, commit=commit)

        def write_until_the_log_is_cut():
            self.must(f"UPDATE t SET b = randomblob(990) WHERE length('{'x' * 120000}')")
            return cluster.says("durable up to entry", 1)

        self.assertTrue(any(write_until_the_log_is_cut() for _ in range(2000)))
        cluster.end(signal.SIGTERM)
        for file in "default.db", "checkpoint":
            os.unlink(os.path.join(cluster.dir(1), "db", file))
        self.update(signal.SIGTERM)
        for n in cluster.numbers():
            eventually(self.has_all_writes, n)
        eventually(lambda: cluster.run(1, "cluster", "verify").returncode == 0)
        self.assertEqual(cluster.cell(1, "SELECT count(*) FROM t", "--level", "none"), 2048)
        self.assertTrue(cluster.says("db/default.db is missing", 1))

    @long
    def test_a_database_of_0_4_is_missing(self):
        self.lose_a_database(V04)

    @long
    def test_a_database_of_0_7_is_missing(self):
        self.lose_a_database(V07)

    def wedge_by_a_snapshot(self):
        cluster = self.begin([200, 200, 80], table_mib=40)
        cluster.processes[3].stop()
        beyond = cluster.status(1)["commit_index"] + 30

        def write_until_the_logs_are_cut():
            """0.7 often puts off a checkpoint. A leader with its log sends no snapshot."""
            self.must(UPDATE + " WHERE rowid <= 2000")
            cuts = (re.findall(r"durable up to entry (\d+)", cluster.said(n)) for n in (1, 2))
            time.sleep(0.3)  # else the logs fill the disks meanwhile
            return all(cut and int(cut[-1]) > beyond for cut in cuts)

        eventually(write_until_the_logs_are_cut)
        cluster.start(3)
        eventually(cluster.says, FULL, 3)
        self.update(signal.SIGTERM)

        def asks_for_room():
            waits = r"the snapshot waits: .* needs at least \d+ bytes more"
            logs = "\n".join(cluster.said(n)[-3000:] for n in cluster.numbers())
            self.assertTrue(cluster.says(waits, 3), logs)
            return True

        eventually(asks_for_room)
        return cluster

    @long
    def test_a_snapshot_needs_a_larger_disk(self):
        cluster = self.wedge_by_a_snapshot()
        cluster.enlarge(3, eventually(cluster.missing, 3))
        self.comes_back()

    @long
    def test_a_member_without_room_for_a_snapshot_is_replaced(self):
        cluster = self.wedge_by_a_snapshot()
        peer = cluster.read(3, "peer.info").splitlines()[0].split("/")[-1]
        cluster.processes[3].stop()
        done = harness.run("cluster", "remove", peer, "--node", cluster.dir(1))
        self.assertEqual(done.returncode, 0, done.stderr)
        subprocess.run(["find", cluster.dir(3), "-mindepth", "1", "-delete"], check=True)
        cluster.launch(3, "--invite", cluster.run(1, "invite").stdout.strip())
        cluster.processes[3].wait_ready()
        self.comes_back()

    @long
    def test_an_update_takes_all_memory(self):
        cluster = self.begin([600] * 3, table_mib=120)
        cluster.end(signal.SIGTERM)
        cluster.memory_mib = 192
        for n in cluster.numbers():
            cluster.launch(n)
        # The log that the last writes have left may end a node even before the UPDATE.
        eventually(lambda: cluster.says("out of memory") or cluster.leads())
        self.wedge(UPDATE, until="out of memory")
        self.update(signal.SIGKILL)
        self.comes_back()

    @long
    def test_the_log_does_not_fit_into_memory_at_the_start(self):
        cluster = self.begin([400])
        self.wedge(insert(150 << 10), until="no space left: writes wait")
        self.rows = {150 << 10}
        cluster.end(signal.SIGKILL)
        cluster.memory_mib = 192
        cluster.launch(1)
        eventually(cluster.says, "out of memory")
        self.update(signal.SIGKILL)
        self.comes_back()


if __name__ == "__main__":
    os.environ.pop("LD_LIBRARY_PATH", None)  # Meson's gives old programs today's library
    if IS_LONG and namespaces.INSIDE not in os.environ:
        subprocess.run([update.ROOT / "scripts/setup", "released"], check=True)
        update.build(V04)
        update.build(V07)
    if not released(V07).exists():
        sys.exit("0.7 is not built: run test/released/update.py build")
    namespaces.enter()
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2)
