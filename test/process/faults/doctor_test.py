"""In an outage the lists still tell, and the commands of `cluster doctor` end it."""

import itertools
import json
import os
import shlex
import shutil
import signal
import subprocess
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

import prescription
from harness import DEBROS, FolderCase, environment, run, soak
from nodes import Nodes, eventually, main

# Members 1 to 3 vote in group 0, 4 and 5 are its standbys, and 6 has no replica of it.
PLACES = {"shop": {4, 5, 6}, "mail": {2, 3, 4}, "logs": {2, 3, 6}}
NAMES = ["default", *PLACES]


class Writer(threading.Thread):
    """Inserts numbers into one namespace, before, during and after the outage."""

    def __init__(self, cluster: Nodes, member: int, ns: str) -> None:
        super().__init__(daemon=True)
        self.cluster, self.member, self.ns = cluster, member, ns
        self.acknowledged: list[int] = []
        self.sent = 0
        self.ends = threading.Event()
        self.start()

    def run(self) -> None:
        while not self.ends.wait(0.1):
            self.sent += 1
            insert = ("query", "-n", self.ns, "-t", "5s", f"INSERT INTO t VALUES({self.sent})")
            if self.cluster.run(self.member, *insert).returncode == 0:
                self.acknowledged.append(self.sent)

    def writes_more(self) -> None:
        goal = len(self.acknowledged) + 5
        eventually(lambda: len(self.acknowledged) >= goal)


class Doctor(FolderCase):
    def up(self, members: int) -> None:
        self.cluster = Nodes(
            tempfile.mkdtemp(prefix="it's a ", dir=self.folder),
            members,
            env=lambda n: {"DEBROS_NODE_NAME": f"db{n}", "DEBROS_DATABASE_REPLACE_AFTER": "1h"},
        )
        self.addCleanup(self.cluster.stop)
        self.cluster.create()

    def voters(self, group: int) -> set[int]:
        rows = [row for row in self.cluster.json(1, "group", "list") if row["group"] == group]
        found = {int(row["name"][2:]) for row in rows if row["role"] in ("leader", "follower")}
        self.assertTrue(len(found) == 3 and (group == 0 or len(rows) == 3), rows)
        return found

    def up_with_groups(self) -> None:
        self.up(6)
        for group, (name, places) in enumerate(PLACES.items(), 1):
            self.cluster.json(1, "ns", "create", name, "--group", "new")
            while (now := eventually(self.voters, group)) != places:
                old, new = min(now - places), min(places - now)
                self.cluster.json(1, "group", "move", group, f"db{old}", f"db{new}")
                eventually(lambda g=group, n=new: n in self.voters(g))
        self.assertEqual(self.voters(0), {1, 2, 3})
        for name in NAMES:
            self.cluster.query(1, "CREATE TABLE t(n)", "-n", name)

    def shell(self, machine: str, command: str) -> tuple[int, str]:
        self.assertNotRegex(command, "/var/lib/debros|/etc/debros")  # not the test's own
        n = int(machine[2:])
        if command == "systemctl stop debros":
            return self.cluster.processes[n].stop(), ""
        if command == "systemctl start debros":
            self.cluster.start(n)
            return 0, ""
        path = f"{os.path.dirname(os.path.abspath(DEBROS))}:{os.environ['PATH']}"
        done = subprocess.run(
            ["bash", "-c", command],
            env=environment(PATH=path),
            capture_output=True,
            text=True,
            timeout=300,
            check=False,
        )
        return done.returncode, done.stdout + (done.stderr if done.returncode else "")

    def advice(self, n: int) -> str:
        done = self.cluster.run(n, "cluster", "doctor")
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertRegex(done.stdout, "(?s)First start the machines again.*CAN LOSE")
        return str(done.stdout)

    def lists_tell(self, n: int, silent: set[int]) -> bool:
        for words in (("cluster", "members"), ("group", "list")):
            done = self.cluster.run(n, *words, "-o", "json", "-t", "2s")
            self.assertEqual(done.returncode, 5, done.stderr)
            self.assertRegex(done.stderr, f"what db{n} knew .* ago")
            self.assertEqual(
                {row["name"]: row["connected"] for row in json.loads(done.stdout)},
                {f"db{k}": k not in silent for k in self.cluster.numbers()},
            )
        return True

    def recover(self, n: int, *flags: str) -> subprocess.CompletedProcess[str]:
        return run("cluster", "recover", "--data-dir", self.cluster.dir(n), *flags)

    def test_one_of_three_is_left(self) -> None:
        self.up(3)
        self.cluster.json(1, "kv", "put", "k", "v")
        self.assertEqual(eventually(self.cluster.json, 1, "cluster", "doctor")["findings"], [])
        self.cluster.settle()
        self.cluster.kill(2, 3)
        eventually(self.lists_tell, 1, {2, 3})
        self.fails(self.recover(2), 6, "answers", "--lose-data")
        prescription.follow(eventually(self.advice, 1), self.shell, are_lost=True)
        self.assertEqual(self.cluster.json(1, "kv", "get", "k")["value"], "v")

    def add_member(self, at: int) -> None:
        self.cluster.nodes += 1
        n = self.cluster.nodes
        self.cluster.launch(n, "--invite", self.cluster.run(at, "invite").stdout.strip())
        self.cluster.processes[n].wait_ready()

    @soak
    def test_a_member_returns_that_knows_nobody(self) -> None:
        self.up(3)
        self.cluster.settle()
        self.cluster.kill(3)
        self.add_member(1)
        done = self.cluster.run(1, "cluster", "remove", "db2", "--wait")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.cluster.json(4, "kv", "put", "k", "v")
        self.cluster.kill(1, 2)
        trust = Path(self.cluster.dir(3), "trust.info")
        trust.write_text("db4\n")
        done = run("node", "--data-dir", str(trust.parent), "--listen", self.cluster.listen(3))
        self.assertIn("correct the file", done.stderr)
        trust.unlink()
        self.cluster.start(3)
        eventually(lambda: "trust.info" in self.cluster.run(4, "cluster", "doctor").stdout)
        printed = self.cluster.run(4, "cluster", "doctor").stdout
        prescription.follow(  # db3 does not tell its folder to a stranger
            printed.replace("/var/lib/debros", shlex.quote(str(trust.parent))),
            lambda machine, line: self.shell(machine, line) if machine == "db3" else (0, ""),
            are_lost=False,
        )
        self.assertEqual(eventually(self.cluster.json, 3, "kv", "get", "k")["value"], "v")
        self.assertFalse(trust.exists())

    def test_recover_asks_voters_that_the_table_lacks(self) -> None:
        self.up(1)
        self.cluster.processes[1].stop()
        home, old = Path(self.cluster.dir(1)), Path(self.folder, "old")
        shutil.copytree(home / "db", old)
        self.cluster.start(1)
        self.add_member(1)
        self.add_member(1)
        eventually(self.cluster.has_voters)
        eventually(lambda: len((home / "members.info").read_text().split()) >= 2)
        self.cluster.kill(1)
        shutil.rmtree(home / "db")  # as if the pages had never left the memory
        old.rename(home / "db")
        self.fails(self.recover(1), 6, "answers")
        (home / "members.info").unlink()
        self.fails(self.recover(1), 6, "no address")

    def test_root_leaves_the_files_to_their_owner(self) -> None:
        if os.geteuid() != 0:
            self.skipTest("it needs root")
        if "FAKETIME" in os.environ:
            self.skipTest("new files do not get the time of that clock")
        self.up(1)
        self.cluster.stop()
        home = Path(self.cluster.dir(1))
        for file in (home, *home.rglob("*")):
            os.chown(file, 4711, 4711)
        outside = Path(tempfile.mkdtemp(dir=self.folder))
        (home / "link").symlink_to(outside)
        (outside / "file").touch()
        os.link(outside / "file", home / "hard")
        (home / "secret").touch()
        os.utime(home / "secret", (0, 0))
        done = self.recover(1)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("belong to root", done.stderr)
        hint = done.stderr.partition("debros node ")[2].splitlines()[0]
        self.assertEqual(shlex.split(hint), ["--data-dir", str(home)])
        roots = {file.name for file in home.rglob("*") if file.stat().st_uid == 0}
        self.assertEqual(roots, {"link", "hard", "secret"})

    def test_group_list_waits_for_members_that_start(self) -> None:
        self.up(3)
        self.cluster.settle()
        self.cluster.kill()
        self.cluster.start(1)
        with ThreadPoolExecutor() as pool:
            listed = pool.submit(self.cluster.json, 1, "group", "list")
            wait([listed], timeout=1.5)
            self.cluster.start(2, 3)
            self.assertEqual(len(listed.result()), 3)

    def numbers(self, n: int, ns: str, *flags: str) -> list[int]:
        rows = self.cluster.query(n, "SELECT n FROM t ORDER BY n", "-n", ns, *flags)
        return [row["n"] for row in rows]

    def lose(self, *lost: int) -> None:
        """Each writer talks to a replica that stays. A write may be missing only if its group
        was recovered, and that replica had not shown it before."""
        self.up_with_groups()
        places = {"default": {1, 2, 3}, **PLACES}
        writers = [Writer(self.cluster, min(places[ns] - {*lost}), ns) for ns in NAMES]
        for writer in writers:
            self.addCleanup(writer.ends.set)
            writer.writes_more()
        shown = {w.ns: set(self.numbers(w.member, w.ns)) for w in writers}
        self.cluster.kill(*lost)
        sent = {w.ns: w.sent for w in writers}
        for n in lost:
            shutil.rmtree(self.cluster.dir(n))
        asked = max(self.cluster.running())
        if max(lost) <= 3:
            eventually(self.lists_tell, asked, {*lost})
            self.cluster.kill(asked)
            self.cluster.start(asked)
            eventually(self.lists_tell, asked, {*lost})
        lines = prescription.follow(eventually(self.advice, asked), self.shell, are_lost=True)
        self.assertLessEqual(lines, 11)
        for w in writers:
            w.writes_more()
            w.ends.set()
            w.join()
            found = self.numbers(asked, w.ns)
            safe_from = sent[w.ns] if places[w.ns] >= {*lost} else 0
            needed = shown[w.ns] | {n for n in w.acknowledged if n > safe_from}
            self.assertEqual(needed - {*found}, set(), w.ns)
            self.assertTrue(all(a < b for a, b in itertools.pairwise(found)), w.ns)
            print(f"{w.ns}: {len({*w.acknowledged} - {*found})} of {len(w.acknowledged)} lost")

    @soak
    def test_two_of_six_take_group_0(self) -> None:
        self.lose(1, 2)

    @soak
    def test_two_of_six_take_another_group(self) -> None:
        self.lose(5, 6)

    @soak
    def test_two_of_six_take_both(self) -> None:
        self.lose(2, 3)

    @soak
    def test_members_that_hang_and_wrong_recoveries(self) -> None:
        self.up_with_groups()
        self.cluster.signal(signal.SIGSTOP, 2, 3)
        eventually(self.lists_tell, 6, {2, 3})
        self.cluster.signal(signal.SIGCONT, 2, 3)
        self.cluster.json(1, "cluster", "doctor", "--wait", "2m")
        self.cluster.kill(5, 6)
        self.fails(self.recover(5, "--group", "1"), 6, "majority", "when this member runs")
        self.fails(self.recover(5, "--group", "2", "--empty"), 6, "3 of 3 voters")
        self.cluster.kill(1)
        self.fails(self.recover(1, "--group", "1", "--empty"), 6, "db4", "better replica")

    @soak
    def test_the_best_replica_is_on_a_removed_member(self) -> None:
        self.up_with_groups()
        self.cluster.query(4, "INSERT INTO t VALUES(7)", "-n", "shop")
        eventually(self.numbers, 4, "shop", "--level", "none")
        self.cluster.kill(5, 6)

        def is_removed() -> bool:
            self.cluster.run(1, "cluster", "remove", "db4", "--force", "-t", "3s")
            return all(m["name"] != "db4" for m in self.cluster.json(1, "cluster", "members"))

        eventually(is_removed)
        printed = eventually(self.advice, 1)
        self.assertIn("db4 runs, but is not listed", printed)
        prescription.follow(printed, self.shell, are_lost=True)
        self.assertEqual(self.numbers(1, "shop"), [7])

    @soak
    def test_a_removal_warns_of_silent_members(self) -> None:
        self.up(5)
        self.cluster.kill(5)
        members = (1, "cluster", "members")
        eventually(lambda: sum(m["connected"] for m in self.cluster.json(*members)) == 4)
        done = self.cluster.run(1, "cluster", "remove", "db4")
        self.assertRegex(done.stderr, "are silent: db5.*--cancel")
        eventually(lambda: "does not list this node" in self.cluster.said(4))
        self.assertNotIn("does not list this node", self.cluster.said(5))

    @soak
    def test_nobody_advises_a_second_recovery(self) -> None:
        self.up(3)
        self.cluster.json(1, "ns", "create", "shop", "--group", "new")
        self.cluster.settle()
        self.cluster.stop()
        self.assertEqual(self.recover(1).returncode, 0)
        self.cluster.start(1, 2)

        def sees_the_other(n: int) -> bool:
            said = self.cluster.run(n, "cluster", "doctor", "-o", "json")
            self.assertIn('"foreign"', said.stdout, said.stderr)
            return not json.loads(said.stdout)["if_lost"]

        eventually(sees_the_other, 1)
        eventually(sees_the_other, 2)


if __name__ == "__main__":
    main()
