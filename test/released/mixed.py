#!/usr/bin/env python3
"""The real programs of 0.7 and 0.8 in a cluster with groups: as members, as clients, and on the
folder of a member with replicas. It has the arguments of update.py."""

import hashlib
import pathlib
import subprocess
import sys
from collections.abc import Callable
from typing import ClassVar

sys.dont_write_bytecode = True
import update  # noqa: E402 (it tells the next ones where they and the program are)

# isort: split
import harness  # noqa: E402
from nodes import PATIENCE, Load, Nodes, NodesCase, eventually  # noqa: E402

V07, V08 = update.From07LeaderFirst.commit, update.From08LeaderFirst.commit
TODAY = "today"
EXIT_ACCESS, EXIT_STATE = 3, 5
Done = subprocess.CompletedProcess[str]


class MixedCase(NodesCase):
    """A cluster of today's program. `runs` has the nodes that start with another one."""

    cluster: Nodes
    builds: ClassVar[dict[str, pathlib.Path]]
    runs: ClassVar[dict[int, str]]

    @classmethod
    def program(cls, version: str) -> pathlib.Path:
        return cls.builds[version] / "cli/debros"

    @classmethod
    def env(cls, n: int) -> dict[str, pathlib.Path]:
        return {"program": cls.program(cls.runs.get(n, TODAY))}

    @classmethod
    def setUpClass(cls) -> None:
        cls.builds = {V07: update.build(V07), V08: update.build(V08), TODAY: update.BUILD}
        cls.runs = {}
        super().setUpClass()

    def setUp(self) -> None:
        eventually(self.cluster.writes, 1)

    def client(self, version: str, n: int) -> dict[str, object]:
        """It stays with a member of 0.8. One of 0.7 sends it to the leader of group 0."""
        connections = "1" if self.runs.get(n) == V08 else "3"
        return {"program": self.program(version), "DEBROS_CLIENT_CONNECTIONS": connections}

    def attempt(self, version: str, n: int, *args: object, stdin: str | None = None) -> Done:
        """A client of this version, at node n."""
        return self.cluster.run(n, *args, stdin=stdin, **self.client(version, n))

    def ok(self, version: str, n: int, *args: object, stdin: str | None = None) -> str:
        done = self.attempt(version, n, *args, stdin=stdin)
        self.assertEqual(done.returncode, 0, f"{version} at {n}: {args}: {done.stderr}")
        return done.stdout

    def refused(self, version: str, n: int, *args: object, stdin: str | None = None) -> None:
        """With a text that tells what to do."""
        done = self.attempt(version, n, *args, stdin=stdin)
        with self.subTest(version=version, node=n, args=args):
            self.assertEqual((done.returncode, done.stdout), (EXIT_STATE, ""), done.stderr)
            self.assertRegex(done.stderr, r"0\.9|update")

    def members(self) -> set[str]:
        """Those with a replica of any group."""
        return {row["member"] for row in self.cluster.json(1, "group", "list")}

    def is_healthy(self, n: int) -> bool:
        done = self.cluster.run(n, "health")
        assert done.returncode == 0, done.stdout
        return True

    def uses(self, version: str, n: int, ns: str) -> None:
        """SQL, an interactive transaction, keys and a lock."""
        name = f"t_{version}_{n}"
        self.ok(version, n, "query", "-n", ns, f"CREATE TABLE {name}(x)")
        script = f"BEGIN;\nINSERT INTO {name} VALUES(7);\nCOMMIT;\n"
        self.ok(version, n, "sql", "-n", ns, stdin=script)
        rows = self.ok(version, n, "query", "-n", ns, "-o", "csv", f"SELECT x FROM {name}")
        self.assertEqual(rows.split(), ["x", "7"])
        self.ok(version, n, "kv", "put", "-n", ns, name, "v")
        self.assertEqual(self.ok(version, n, "kv", "get", "--raw", "-n", ns, name), "v")
        self.ok(version, n, "kv", "lock", "-n", ns, name, "--", "true")

    def watch(self, version: str, n: int, ns: str) -> harness.Process:
        words = ("kv", "watch", "--list", "--node", self.cluster.dir(n), "-n", ns, "seen/")
        watch = harness.Process(*words, **self.client(version, n))
        self.addCleanup(watch.kill)
        return watch

    def all_see(self, watches: list[harness.Process], ns: str, key: str) -> None:
        def sees(watch: harness.Process) -> bool:
            assert watch.process.poll() is None, watch.stderr
            return key in "".join(watch.stdout)

        self.ok(TODAY, 1, "kv", "put", "-n", ns, key, "v")
        for watch in watches:
            eventually(sees, watch)


class OldMembersAndClients(MixedCase):
    """The nodes 1 to 4 run today's program, 5 runs 0.7, and 6 runs 0.8."""

    nodes = 4
    old_members: ClassVar[dict[int, str]] = {5: V07, 6: V08}
    # A version of a client, and its node.
    ways = ((V07, 5), (V08, 6), (TODAY, 5), (TODAY, 6), (V07, 2), (V08, 4))

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cluster = cls.cluster
        cluster.json(1, "ns", "create", "first", "--group", "new", "--timeout", "2m")
        cls.runs.update(cls.old_members)
        for n in cls.old_members:
            cluster.launch(n, "--invite", cluster.run(1, "invite").stdout.strip())
            cluster.processes[n].wait_ready()
        cluster.json(1, "ns", "set", "*", "groups=auto")

    def create(self, ns: str, *more: str) -> None:
        self.cluster.json(1, "ns", "create", ns, "--timeout", "2m", *more)

    def test_old_members_get_no_replica(self) -> None:
        new = {self.cluster.status(n)["node_id"] for n in self.cluster.numbers()}
        eventually(lambda: self.cluster.status(1)["groups"] >= 6)
        for n in self.cluster.numbers():
            eventually(self.is_healthy, n)
        self.assertEqual(self.members(), new)
        for n in self.old_members:
            self.assertEqual(self.cluster.status(n)["role"], "learner")
            eventually(self.is_healthy, n)
        row = self.cluster.json(1, "group", "list")[-1]
        to = self.cluster.status(6)["node_id"]
        self.ok(TODAY, 1, "group", "move", row["group"], row["member"], to)
        eventually(lambda: "older than 0.9" in self.ok(TODAY, 1, "group", "list"))
        self.assertEqual(self.members(), new)

    def test_requests_reach_a_group_that_the_leader_of_group_0_lacks(self) -> None:
        def foreign_group() -> int:
            leader = self.cluster.status(1)["leader"]
            rows = [
                row for row in self.cluster.json(1, "group", "list") if row["state"] == "open"
            ]
            own = {row["group"] for row in rows if row["member"] == leader}
            return max({row["group"] for row in rows} - own, default=0)

        self.create("far", "--group", str(eventually(foreign_group)))
        watches = [self.watch(version, n, "far") for version, n in self.ways]
        self.all_see(watches, "far", "seen/first")
        for version, n in self.ways:
            self.uses(version, n, "far")
        self.all_see(watches, "far", "seen/second")

    def test_a_tenant_is_checked_behind_an_old_member(self) -> None:
        self.create("bank")
        key = pathlib.Path(self.folder, "tenant.key")
        peer = harness.run("identity", "new", key).stdout.strip()
        put = ("kv", "put", "--identity", key, "-n", "bank", "k", "v")
        self.ok(TODAY, 1, "ns", "grant", "first", "reader", peer)  # so it stays connected
        self.ok(V07, 2, "ns", "grant", "bank", "writer", peer)
        for version, n in self.ways:
            eventually(self.ok, version, n, *put, "-o", "json")
        self.ok(V07, 2, "ns", "revoke", "bank", peer)
        for version, n in self.ways:
            self.assertEqual(self.attempt(version, n, *put).returncode, EXIT_ACCESS)

    def test_old_members_refuse_changes_of_roles_namespaces_and_members(self) -> None:
        self.create("kept")
        peer = harness.run(
            "identity", "new", pathlib.Path(self.folder, "kept.key")
        ).stdout.strip()
        self.ok(TODAY, 1, "ns", "grant", "kept", "writer", peer)
        for n, version in self.old_members.items():
            for command in (
                ("ns", "create", "other"),
                ("ns", "grant", "kept", "admin", peer),
                ("ns", "revoke", "kept", peer),
                ("ns", "set", "kept", "read_only=true"),
                ("ns", "drop", "kept", "--yes"),
                ("cluster", "remove", self.cluster.status(4)["node_id"]),
            ):
                self.refused(version, n, *command)
            self.assertIn("kept", self.ok(version, n, "ns", "list"))
        self.assertRegex(self.ok(TODAY, 1, "ns", "show", "kept"), f"writer.*{peer}")
        self.ok(TODAY, 1, "kv", "put", "-n", "kept", "k", "v")

    def test_old_programs_go_on_across_a_move(self) -> None:
        everybody = Nodes(self.cluster.folder, 6)
        loads = [
            Load(
                everybody,
                1,
                50,
                mode="stay",
                at=[n],
                binary=self.builds[v] / "test/process/load",
            )
            for v, n in self.ways
        ]
        for load in loads:
            self.addCleanup(load.kill)
        watches = [self.watch(version, n, "default") for version, n in self.ways]
        for step in range(3):  # out of group 0, and then out of another group
            if step > 0:
                self.ok(TODAY, 1, "ns", "move", "default")
            self.all_see(watches, "default", f"seen/{step}")
            for load in loads:
                load.more()
        for load in loads:
            load.programs[0].stdin.close()
        for load in loads:
            self.check(load)

    def test_keys_in_partitions_are_refused_and_sql_works(self) -> None:
        self.create("parted", "--partitions", "4")
        self.ok(TODAY, 1, "kv", "put", "-n", "parted", "a/b/c", "kept")
        self.ok(TODAY, 1, "query", "-n", "parted", "CREATE TABLE t(x)")
        backup = pathlib.Path(self.folder, "parted.db")
        for version, n in (way for way in self.ways if way != (TODAY, 5)):
            self.ok(version, n, "query", "-n", "parted", "INSERT INTO t VALUES(1)")
            for command in (
                ("kv", "put", "a/b/c", "lost"),
                ("kv", "get", "a/b/c"),
                ("kv", "delete", "a/b/c"),
                ("kv", "list"),
                ("kv", "export"),
                ("kv", "clear", "a/"),
                ("kv", "watch", "--list", "--for", "30s"),
                ("kv", "lock", "--wait", "30s", "turn", "true"),
                ("backup", backup),
            ):
                self.refused(version, n, *command, "-n", "parted")
            self.assertFalse(backup.exists())
        self.assertEqual(
            self.ok(TODAY, 5, "kv", "get", "--raw", "-n", "parted", "a/b/c"), "kept"
        )


class OldProgramOnNewFolder(MixedCase):
    """Five members have group 0. The sixth has only a replica of group 1."""

    nodes = 6

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        eventually(lambda: cls.cluster.status(1)["standbys"] == 2)
        cls.cluster.json(1, "ns", "create", "shop", "--group", "new", "--timeout", "2m")

    def digests(self, n: int) -> dict[pathlib.Path, str]:
        files = pathlib.Path(self.cluster.dir(n), "groups").rglob("*")
        return {f: hashlib.sha1(f.read_bytes()).hexdigest() for f in files if f.is_file()}

    def goes_back_and_forth(self, n: int, meanwhile: Callable[[int], None]) -> None:
        """The old program does not touch the replicas, and they go on afterwards."""
        cluster = self.cluster
        other = 2 if n == 1 else 1
        replicas = [row["replica"] for row in cluster.json(1, "group", "list")]
        self.assertEqual(cluster.processes[n].stop(), 0)
        before = self.digests(n)
        self.assertTrue(before)
        self.runs[n] = V08
        cluster.launch(n)
        self.ok(TODAY, other, "ns", "create", f"meanwhile{n}")
        self.ok(TODAY, other, "kv", "put", "-n", "shop", f"meanwhile{n}", "v")
        meanwhile(n)
        self.assertEqual(self.digests(n), before)
        del self.runs[n]
        cluster.start(n)
        for m in cluster.numbers():
            eventually(self.is_healthy, m)
        self.assertEqual([row["replica"] for row in cluster.json(1, "group", "list")], replicas)
        self.assertEqual(
            self.ok(TODAY, n, "kv", "get", "--raw", "-n", "shop", f"meanwhile{n}"), "v"
        )
        self.assertNotRegex(cluster.said(n), "differs from the leader|damaged")

    def test_a_member_without_group_0_runs_and_its_replica_is_silent(self) -> None:
        def runs(n: int) -> None:
            self.cluster.processes[n].wait_ready()
            self.uses(V08, n, "shop")
            silent = self.cluster.status(n)["node_id"] + " is silent"
            eventually(lambda: silent in self.ok(TODAY, 1, "group", "list"))
            fault = "group 1 lacks a voter"
            eventually(lambda: fault in self.attempt(TODAY, 1, "health").stdout)
            self.assertEqual(self.cluster.processes[n].stop(), 0)

        (n,) = (
            n for n in self.cluster.numbers() if self.cluster.status(n)["role"] == "learner"
        )
        self.goes_back_and_forth(n, runs)

    def test_a_replica_of_group_0_stops_the_old_program(self) -> None:
        def stops(n: int) -> None:
            self.assertNotEqual(self.cluster.processes[n].process.wait(PATIENCE), 0)
            self.cluster.processes[n].kill()
            self.assertIn(
                "install the version that the other members run", self.cluster.said(n)
            )

        states = {n: self.cluster.status(n) for n in self.cluster.numbers()}
        n = max(
            n for n, state in states.items() if state["replicas"] and state["role"] != "learner"
        )
        self.goes_back_and_forth(n, stops)


if __name__ == "__main__":
    update.main()
