"""Both recoveries of a cluster with groups, as an operator types them."""
import glob
import json
import os
import shutil
import socket
import tempfile
from typing import Any

from harness import FolderCase, Process, run, soak
from nodes import Nodes, eventually, main


class Recovery(FolderCase):

    def up(self, nodes: int, **env: str) -> None:
        env["DEBROS_DATABASE_ELECTION_TIMEOUT"] = "300ms"
        self.cluster = Nodes(tempfile.mkdtemp(dir=self.folder), nodes, env=lambda n: env)
        self.addCleanup(self.cluster.stop)
        self.cluster.create()
        self.cluster.json(1, "ns", "create", "shop", "--group", "new")
        self.version = self.cluster.json(1, "kv", "put", "k", "v", "-n", "shop")["version"]

    def holders(self, group: int = 1) -> list[int]:
        return [n for n in self.cluster.numbers()
                if glob.glob(os.path.join(self.cluster.dir(n), "groups", f"{group}-*/"))]

    def recover(self, n: int, *flags: str) -> Any:
        folder = self.cluster.dir(n)
        return run("cluster", "recover", "--data-dir", folder, "-o", "json", *flags)

    def join(self, n: int, at: int, *flags: str) -> Any:
        token = self.cluster.run(at, "invite").stdout.strip()
        return run("join", token, "--data-dir", self.cluster.dir(n), *flags)

    def value(self, n: int) -> str:
        return eventually(self.cluster.json, n, "kv", "get", "k", "-n", "shop")["value"]

    def wait_for_replica(self, n: int) -> None:
        self.cluster.query(n, "CREATE TABLE t(id)", "-n", "shop")
        self.cluster.query(n, "SELECT * FROM t", "-n", "shop")  # its own replica answers

    def versions_rise(self, n: int) -> None:
        put = eventually(self.cluster.json, n, "kv", "put", "k", "new", "-n", "shop")
        self.assertGreater(put["version"], self.version)

    def test_a_silent_address_does_not_hide_a_member(self) -> None:
        self.up(3)
        self.cluster.kill(2)
        real = self.cluster.read(2, "peer.info").split("/p2p/")[0]
        with socket.create_server(("127.0.0.1", 0)) as mute:
            silent = f"/ip4/127.0.0.1/tcp/{mute.getsockname()[1]}"
            node = Process("node", "--data-dir", self.cluster.dir(2),
                           "--advertise", silent, "--advertise", real)
            self.addCleanup(node.kill)
            node.wait_ready()
            eventually(lambda: silent in self.cluster.read(1, "members.info"))
            self.cluster.query(1, "CREATE TABLE later(id)")
            self.cluster.stop()
            self.fails(self.recover(1), 6, f"the member at {real}/p2p/")

    def test_the_other_members_keep_their_groups(self) -> None:
        self.up(3)
        self.cluster.kill(1)
        eventually(self.cluster.json, 2, "kv", "put", "k", "later", "-n", "shop")
        self.fails(self.join(1, 2, "--keep-groups"), 6, "already belongs")
        self.cluster.kill(2, 3)
        self.assertEqual(self.recover(1).returncode, 0)
        self.cluster.start(1)
        eventually(lambda: "away" in self.cluster.run(1, "group", "list").stdout)
        self.fails(self.join(2, 1), 6, "--keep-groups")
        done = self.join(2, 1, "--keep-groups")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.cluster.start(2)
        self.assertEqual(self.value(1), "later")
        self.assertEqual(self.holders(), [1, 2, 3])

    def recover_old_copy(self, *flags: str) -> None:
        folder = self.cluster.dir(1)
        self.cluster.kill()
        shutil.copytree(folder, folder + ".old")
        self.cluster.start(1)
        for _ in range(20):
            put = eventually(self.cluster.json, 1, "kv", "put", "k", "lost", "-n", "shop")
        self.version = put["version"]
        self.cluster.kill()
        shutil.rmtree(folder)
        os.rename(folder + ".old", folder)
        self.assertEqual(self.recover(1, *flags).returncode, 0)
        self.cluster.start(1)
        self.assertEqual(self.value(1), "v")
        self.versions_rise(1)

    def test_an_old_copy_of_the_only_member_gives_no_version_again(self) -> None:
        self.up(1)
        self.recover_old_copy()

    @soak
    def test_an_old_copy_gives_way_to_members_that_have_joined_later(self) -> None:
        self.up(1)
        cluster, folder = self.cluster, self.cluster.dir(1)
        cluster.kill()
        shutil.copytree(folder, folder + ".old")
        cluster.start(1)
        cluster.nodes = 3
        for n in (2, 3):
            cluster.launch(n, "--invite", cluster.run(1, "invite").stdout.strip())
        eventually(lambda: sum(row["group"] == 1 and row["role"] in ("leader", "follower")
                               for row in cluster.json(1, "group", "list")) == 3)
        cluster.kill(1)
        eventually(cluster.json, 2, "kv", "put", "k", "later", "-n", "shop")
        cluster.kill(2, 3)
        shutil.rmtree(folder)
        os.rename(folder + ".old", folder)
        self.fails(self.recover(1, "--old-copy", "--alone"), 2, "does not go with")
        advice = f"put {folder}.before-recover back, and recover with --old-copy"
        self.assertIn(advice, self.recover(1).stderr)
        shutil.rmtree(folder)
        os.rename(folder + ".before-recover", folder)
        done = self.recover(1, "--old-copy")
        self.assertEqual((done.returncode, "warning" in done.stderr), (0, False), done.stderr)
        cluster.start(1)
        for n in (2, 3):
            self.assertEqual(self.join(n, 1, "--keep-groups").returncode, 0)
            cluster.start(n)
        self.assertEqual(self.value(1), "later")
        eventually(cluster.json, 1, "cluster", "doctor")

    @soak
    def test_the_last_voter_of_a_group_that_has_shrunk_goes_on(self) -> None:
        self.up(1)
        cluster, folder = self.cluster, self.cluster.dir(1)
        self.recover_old_copy()  # an earlier recovery must not count
        cluster.nodes = 2
        cluster.launch(2, "--invite", cluster.run(1, "invite").stdout.strip())
        eventually(lambda: any((row["group"], row["role"]) == (1, "follower")
                               for row in cluster.json(1, "group", "list")))
        self.wait_for_replica(2)
        cluster.kill(1)
        shutil.copytree(folder, folder + ".old")
        cluster.start(1)
        first = cluster.read(1, "peer.info").split("/p2p/")[1].split()[0]
        eventually(lambda: cluster.run(2, "cluster", "remove", first).returncode == 0)
        eventually(lambda: len(cluster.json(2, "group", "list")) == 2)
        cluster.json(2, "kv", "put", "k", "later", "-n", "shop")
        cluster.kill()
        shutil.rmtree(folder)
        os.rename(folder + ".old", folder)
        self.assertEqual(self.recover(1, "--old-copy").returncode, 0)
        cluster.start(1)
        self.assertEqual(self.join(2, 1, "--keep-groups").returncode, 0)
        cluster.start(2)
        self.assertEqual(self.value(2), "later")  # the removal has ended the key of 1

    @soak
    def test_an_old_copy_of_the_only_voter_gives_no_version_again(self) -> None:
        self.up(1, DEBROS_DATABASE_SNAPSHOT_RATE="256KiB")
        rows = "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 40)"
        large = f"CREATE TABLE t AS {rows} SELECT randomblob(1000000) FROM n"
        self.cluster.query(1, large, "-n", "shop")
        self.cluster.nodes = 2
        self.cluster.launch(2, "--invite", self.cluster.run(1, "invite").stdout.strip())
        eventually(lambda: any((row["group"], row["role"]) == (1, "standby")
                               for row in self.cluster.json(1, "group", "list")))
        self.recover_old_copy("--alone")

    @soak
    def test_doctor_ends_a_move_whose_founder_has_recovered_group_0(self) -> None:
        self.up(3, DEBROS_DATABASE_SNAPSHOT_RATE="256KiB")
        cluster = self.cluster
        rows = "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 10)"
        large = f"CREATE TABLE t AS {rows} SELECT randomblob(1000000) FROM n"
        cluster.query(1, large, "-n", "shop")
        move = Process("ns", "move", "shop", "--node", cluster.dir(1))
        self.addCleanup(move.kill)
        eventually(lambda: any((row["group"], row["role"]) == (2, "standby")
                               for row in cluster.json(1, "group", "list")))
        cluster.kill()
        (founder,) = (n for n in (1, 2, 3) if os.path.exists(f"{cluster.dir(n)}/groups/2-4"))
        self.assertEqual(self.recover(founder).returncode, 0)
        cluster.start(founder)
        for n in {*cluster.numbers()} - {founder}:
            self.assertEqual(self.join(n, founder, "--keep-groups").returncode, 0)
            cluster.start(n)
        self.assertEqual(self.value(founder), "v")
        step = "--group 2 --replica 4"
        eventually(lambda: step in cluster.run(founder, "cluster", "doctor").stdout)
        cluster.kill(founder)
        done = self.recover(founder, *step.split())
        self.assertLess(json.loads(done.stdout)["last_index"], 1000)  # it has not leapt
        cluster.start(founder)
        eventually(cluster.json, founder, "cluster", "doctor")
        self.assertEqual(self.value(founder), "v")

    def test_a_damaged_group_of_the_only_member_stops_no_recovery(self) -> None:
        self.up(1)
        self.cluster.json(1, "ns", "create", "blog", "--group", "new")
        self.cluster.stop()
        for path in glob.glob(f"{self.cluster.dir(1)}/groups/*/db/_system.db"):
            with open(path, "r+b") as file:
                file.seek(3 * 4096)  # Only a write needs this page.
                file.write(b"\xff" * 4096)
        done = self.recover(1)
        self.assertEqual(done.returncode, 0, done.stderr)
        for group in 1, 2:
            self.assertIn(f"in group {group}, versions can fall", done.stderr)
        self.cluster.start(1)
        eventually(self.cluster.json, 1, "kv", "put", "k", "v")

    @soak
    def test_the_last_member_recovers_everything(self) -> None:
        self.up(3)
        self.wait_for_replica(1)
        self.cluster.kill()
        self.fails(self.recover(1, "--empty"), 2, "--group")
        self.assertEqual(self.recover(1, "--alone").returncode, 0)
        self.cluster.start(1)
        self.assertEqual(self.value(1), "v")
        self.versions_rise(1)

        stranger = Nodes(tempfile.mkdtemp(dir=self.folder), 1)
        self.addCleanup(stranger.stop)
        stranger.create()
        token = stranger.run(1, "invite").stdout.strip()
        refused = run("join", token, "--data-dir", self.cluster.dir(2), "--keep-groups")
        self.assertIn("was not recovered from", refused.stderr)
        self.assertTrue(os.path.exists(os.path.join(self.cluster.dir(2), "cluster.json")))

    @soak
    def test_one_group_loses_its_majority(self) -> None:
        self.up(7)
        last, *lost = self.holders()
        self.wait_for_replica(last)
        self.assertIn("in use", self.recover(last, "--group", "1").stderr)
        self.cluster.kill(last, *lost)
        looked = json.loads(self.recover(last, "--group", "1", "--dry-run").stdout)
        self.assertGreaterEqual(looked["last_index"], int(self.version[:16], 16))
        done = run("group", "recover", 1, "--data-dir", self.cluster.dir(last), "-o", "json")
        self.assertEqual((done.returncode, json.loads(done.stdout)), (0, looked))
        self.cluster.start(last)
        other = next(n for n in self.cluster.numbers() if n != last and n not in lost)
        self.assertEqual(self.value(other), "v")
        self.versions_rise(other)
        eventually(lambda: len(self.holders(2)) == 3)
        self.cluster.start(*lost)
        for n in lost:
            self.assertEqual(self.value(n), "new")
            eventually(glob.glob, os.path.join(self.cluster.dir(n), "groups", "1-*.stopped"))
        self.assertEqual(self.holders(), lost)

    @soak
    def test_a_stopped_folder_serves_when_the_new_group_is_lost(self) -> None:
        self.up(9)
        first, second, third = self.holders()
        self.wait_for_replica(second)
        self.cluster.kill(first, second, third)
        self.assertEqual(self.recover(first, "--group", "1").returncode, 0)
        self.cluster.start(first)
        self.versions_rise(first)
        eventually(lambda: len(self.holders(2)) == 3)
        lost = self.holders(2)
        self.cluster.start(second)
        marks = os.path.join(self.cluster.dir(second), "groups", "1-*.stopped")
        name = os.path.basename(eventually(glob.glob, marks)[0]).removesuffix(".stopped")
        self.cluster.kill(second, *lost)
        self.assertIn(f"(here: {name})", self.recover(second, "--group", "2").stderr)
        self.fails(self.recover(second, "--group", "2", "--replica", name), 2, "second number")
        done = self.recover(second, "--group", "2", "--replica", name.split("-")[1])
        self.assertEqual(done.returncode, 0, done.stderr)
        self.cluster.start(second)
        self.assertEqual(self.value(second), "v")
        self.versions_rise(second)

    @soak
    def test_all_replicas_of_a_group_are_lost(self) -> None:
        self.up(7)
        lost = self.holders()
        other = next(n for n in self.cluster.numbers() if n not in lost)
        file = os.path.join(self.folder, "shop.db")
        self.cluster.json(other, "backup", "-n", "shop", file)
        self.cluster.kill(other, *lost)
        self.assertIn("--empty", self.recover(other, "--group", "1").stderr)
        self.assertEqual(self.recover(other, "--group", "1", "--empty").returncode, 0)
        self.cluster.start(other)
        get = ("kv", "get", "k", "-n", "shop")
        eventually(lambda: self.cluster.run(other, *get).returncode == 4)
        self.cluster.json(other, "restore", "-n", "shop", file)
        self.assertEqual(self.value(other), "v")
        self.versions_rise(other)


if __name__ == "__main__":
    main()
