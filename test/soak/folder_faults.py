#!/usr/bin/env python3
"""Another program changes the data folder of one member, which runs or is stopped.

    folder_faults.py [--first SEED] [--count N]

It deletes files and folders, empties them, moves them away for a moment, or puts old copies
back. Then this must hold, with the exceptions of the manual for a cluster of one:

- no process ends by itself, and a start that is refused says why;
- no answer lacks an acknowledged row, and two other members go on with all rows;
- a member that calls itself healthy answers, and can start again;
- a restart that `health` advises works;
- one of three members that starts again becomes healthy;
- `health` and `doctor` report an outage if a group takes no write at all.

Seeds from 5000 on change modes instead, beside work, and then put them back:

- no process ends by itself, and nothing is called deleted or damaged;
- `health` names the permission if a request fails, or a start would;
- afterwards all works without a restart, and after one.

A seed gives the choices, but not their timing. DEBROS_KEEP=1 keeps the folders.
"""

import argparse
import json
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "process/harness"))

from harness import pause
from nodes import PATIENCE, ModestNodes, eventually

GROUPS = {0: ("default", "plain"), 1: ("own", "other")}
NAMESPACES = [ns for names in GROUPS.values() for ns in names]
OF_THE_CLIENT = {"operator.key", "peer.info"}
SHORT_LOG = {"DEBROS_DATABASE_MAX_RETAINED_LOG": "1048576"}  # else it can replace db/
NOTICE_S = 8  # until a member knows what has happened to its files
REPAIR_S = 30
FIRST_OF_MODES = 5000


def delete(path: Path, _: Path) -> None:
    if path.is_dir():
        shutil.rmtree(path)
    path.unlink(missing_ok=True)


def empty(path: Path, copy: Path) -> None:
    if path.is_dir():
        for child in path.iterdir():
            delete(child, copy)
    elif path.exists():
        os.truncate(path, 0)


def overwrite(path: Path, copy: Path) -> None:
    """As `cp`: open files get the old bytes, and newer files stay."""
    if copy.is_dir():
        shutil.copytree(copy, path, dirs_exist_ok=True)
    elif copy.exists() and path.parent.exists():
        shutil.copy(copy, path)


def replace(path: Path, copy: Path) -> None:
    """As `rsync --delete`: open files lose their names."""
    delete(path, copy)
    overwrite(path, copy)


def move(path: Path, to: Path) -> None:
    """Into a folder that exists, each file moves by itself."""
    if path.is_dir() and to.is_dir():
        for child in path.iterdir():
            move(child, to / child.name)
    elif path.exists():
        to.parent.mkdir(parents=True, exist_ok=True)
        path.replace(to)


def within(seconds: float, what: Callable[..., bool], *args: object) -> bool:
    """Unlike eventually(), it hides no failed assertion."""
    end = time.monotonic() + seconds
    while not what(*args):
        if time.monotonic() > end:
            return False
        time.sleep(0.3)
    return True


class LostSystemError(Exception):
    """The only member has ended, because it has lost the tables of the cluster."""


class Trial:
    def __init__(self, seed: int, folder: Path) -> None:
        self.dice = random.Random(seed)
        members = self.dice.choice((1, 1, 3))
        settings = self.dice.choice(({}, SHORT_LOG, SHORT_LOG))
        self.cluster = ModestNodes(str(folder), members, env=lambda _: settings)
        self.victim = self.dice.choice(self.cluster.numbers())
        self.folder, self.copy = Path(self.cluster.dir(self.victim)), folder / "copy"
        self.story = [f"member {self.victim} of {self.cluster.nodes}"]
        self.rows: dict[str, set[int]] = {ns: set() for ns in NAMESPACES}
        self.away = folder / "away"
        self.sent = 0
        self.has_restarted = False  # since the copy
        self.may_lose = False
        self.may_end = False

    def ask(self, n: int, ns: str, sql: str, timeout: str = "2s") -> list[int] | None:
        done = self.cluster.run(n, "query", sql, "-n", ns, "-o", "json", "--timeout", timeout)
        if done.returncode != 0:
            return None
        return [row["n"] for row in json.loads(done.stdout)] if "SELECT" in sql else []

    def write(self, n: int, ns: str, size: int = 10, timeout: str = "2s") -> bool:
        self.sent += 1
        sql = f"INSERT INTO t VALUES ({self.sent}, randomblob({size}))"
        if self.ask(n, ns, sql, timeout) is None:
            return False
        self.rows[ns].add(self.sent)
        return True

    def read(self, n: int, ns: str) -> bool:
        found = self.ask(n, ns, "SELECT n FROM t")
        lost = self.rows[ns] - set(found) if found is not None else set()
        assert not lost or self.may_lose, f"member {n} answers without {lost} in {ns}"
        return found is not None

    def work(self) -> None:
        """Some of these writes fill a segment."""
        size = self.dice.choice((10, 10, 20000, 900000))
        self.story.append(f"rows of {size} bytes")
        for ns in NAMESPACES * (10 if size == 900000 else 1):
            assert self.write(self.victim, ns, size, f"{PATIENCE}s"), f"{ns} takes no write"

    def health(self) -> int:
        if self.victim not in self.cluster.running():
            self.cluster.processes[self.victim].kill()  # for all of its output
            said = self.cluster.said(self.victim)
            assert self.may_end and "can repair db/_system.db" in said, "the member has ended"
            raise LostSystemError
        return self.cluster.run(self.victim, "health", "--timeout", "10s").returncode

    def stop(self, how: str) -> None:
        self.story.append(how)
        if how == "pause":
            pause(self.cluster.pid(self.victim))
        elif how == "kill":
            self.cluster.kill(self.victim)
        else:
            code = self.cluster.processes[self.victim].stop(timeout=PATIENCE)
            assert code >= 0, f"the stop has ended with the signal {-code}"

    def start(self) -> bool:
        self.cluster.launch(self.victim)
        process = self.cluster.processes[self.victim]
        try:
            process.wait_ready()
        except AssertionError:
            assert process.process.returncode > 0, f"the start: {process.process.returncode}"
            reasons = [line for line in process.stderr if line.startswith("debros: ")]
            assert reasons, "the start gives no reason"
            self.story.append(f"no start: {reasons[0].strip()}")
            return False
        return True

    def go_on(self, how: str) -> None:
        if how == "pause":
            self.cluster.processes[self.victim].process.send_signal(signal.SIGCONT)
        else:
            assert self.start(), "no start with a whole folder"
            self.has_restarted = True

    def begin(self) -> None:
        self.cluster.create()
        for ns, flags in (
            ("plain", ()),
            ("own", ("--group", "new")),
            ("other", ("--group", 1)),
        ):
            self.cluster.json(1, "ns", "create", ns, *flags)
        for ns in NAMESPACES:
            table = "CREATE TABLE t(n INTEGER PRIMARY KEY, filler)"
            self.cluster.query(1, table, "-n", ns, "--timeout", f"{PATIENCE}s")
        self.work()
        eventually(lambda: self.health() == 0)
        how = self.dice.choice(("pause", "stop", "kill"))
        self.stop(how)
        shutil.copytree(self.folder, self.copy)
        self.story.append("copy")
        self.go_on(how)
        for _ in range(self.dice.choice((0, 1, 1))):
            self.work()
            how = self.dice.choice(("stop", "kill"))
            self.stop(how)
            self.go_on(how)
        self.work()
        eventually(lambda: self.health() == 0)

    def choose_paths(self) -> list[Path]:
        """One path, two paths, or all with the same name or ending."""
        paths = sorted(x for x in self.folder.rglob("*") if x.name not in OF_THE_CLIENT)
        folders = [x for x in paths if x.name in ("db", "log") or x.match("groups/*/")]
        paths += [x for x in folders if x.is_dir()] * 3 + [self.folder / "groups"] * 3
        paths += [x for x in paths if x.suffix in (".db", ".seg")]
        one, other = self.dice.choice(paths), self.dice.choice(paths)
        alike = [x for x in paths if (x.suffix or x.name) == (one.suffix or one.name)]
        return sorted(set(self.dice.choice(([one], [one], [one, other], alike))))

    def change_files(self) -> bool:
        """False: only a read or the scrub can find this change, like a fault of a disk."""
        change = self.dice.choice((delete, empty, overwrite, replace, move))
        paths = [x.relative_to(self.folder) for x in self.choose_paths()]
        self.story.append(f"{change.__name__} {' '.join(map(str, paths))}")
        for path in paths:
            change(self.folder / path, (self.away if change is move else self.copy) / path)
        names = set(map(str, paths))
        if self.cluster.nodes == 1:
            is_unseen = not self.has_restarted or names >= {"db", "log"}
            has_log = any(x.name in ("log", "groups") or x.match("groups/*-*") for x in paths)
            self.may_lose = change in (overwrite, replace) and has_log and is_unseen
            self.may_end = any(x == "db" or x.startswith("db/_system") for x in names)
        has_wal = any(path.suffix == ".db-wal" for path in paths)
        return change is delete or (change is empty and not has_wal)

    def works(self, n: int, ns: str) -> bool:
        return self.read(n, ns) and self.write(n, ns)

    def check_others(self) -> None:
        for n in set(self.cluster.numbers()) - {self.victim}:
            for ns in NAMESPACES:
                assert within(PATIENCE, self.works, n, ns), f"{ns} fails at member {n}"

    def takes_a_namespace(self, group: int) -> bool:
        self.sent += 1
        ns = f"new{self.sent}"
        self.cluster.run(self.victim, "ns", "create", ns, "--group", group, "--timeout", "2s")
        return self.ask(self.victim, ns, "CREATE TABLE t(n)") is not None

    def tells_the_truth(self, complaints: list[str]) -> bool:
        failing = {ns for ns in NAMESPACES if not self.works(self.victim, ns)}
        complaints.clear()
        if failing and self.health() == 0:
            complaints.append(f"the member is healthy, but {sorted(failing)} fail")
        for group, names in GROUPS.items():
            if failing.issuperset(names) and not self.takes_a_namespace(group):
                doctor = self.cluster.run(self.victim, "cluster", "doctor").stdout
                if self.health() != 1 or not doctor.startswith("unhealthy"):
                    complaints.append(f"group {group} fails without an outage: {doctor}")
        return not complaints

    def check_member(self) -> None:
        self.check_others()
        complaints: list[str] = []
        assert within(REPAIR_S, self.tells_the_truth, complaints), complaints

    def wait_for_notice(self) -> bool:
        """Whether the member is healthy then. Writes to one database must not hide others."""
        is_busy = self.dice.choice((False, True))
        end = time.monotonic() + NOTICE_S
        while time.monotonic() < end:
            time.sleep(0.4)
            for names in GROUPS.values() if is_busy else ():
                self.write(self.victim, names[0])
        return self.health() == 0

    def play(self) -> None:
        self.begin()
        how = self.dice.choice(("pause", "pause", "stop", "kill"))
        self.stop(how)
        is_seen_while_idle = self.change_files()
        is_healthy = advises_restart = False
        if how == "pause":
            self.go_on(how)
            if self.away.exists():
                time.sleep(self.dice.choice((1, 4)))
                move(self.away, self.folder)
            if not is_seen_while_idle or self.dice.choice((False, True)):
                self.story.append("requests")
                self.check_member()
            is_healthy = self.wait_for_notice()
            said = self.cluster.run(self.victim, "health").stdout
            advises_restart = "restart this member" in said
            self.story.append("healthy" if is_healthy else "not healthy")
            self.stop(self.dice.choice(("stop", "kill")))
        if not self.start():
            assert not is_healthy, "a healthy member cannot start again"
            assert not advises_restart, "health has advised a restart that fails"
            self.check_others()
            return
        self.check_member()
        if is_healthy:
            for ns in NAMESPACES:
                works = within(REPAIR_S, self.works, self.victim, ns)
                assert works, f"a healthy member has lost {ns} by a restart"
        if self.cluster.nodes > 1:
            assert within(PATIENCE, lambda: self.health() == 0), "the member does not recover"
        self.story.append(f"health {self.health()}")

    def change_modes(self) -> None:
        paths = self.choose_paths()
        if self.dice.choice((False, True)):
            folders = [x for x in self.folder.rglob("*") if x.is_dir()]
            paths = [self.dice.choice(sorted([self.folder, *folders]))]
        mask, is_deep = self.dice.choice((0, 0o555, 0o555)), self.dice.choice((False, True))
        names = " ".join(str(x.relative_to(self.folder)) for x in paths)
        self.story.append(f"chmod {'-R ' * is_deep}{mask:o} {names}")
        paths += [x for path in paths if is_deep for x in path.rglob("*")]
        if self.folder in paths and mask == 0 and os.geteuid() != 0:
            paths.remove(self.folder)  # the client needs it too
        found = sorted(x for x in set(paths) if x.exists() and x.name not in OF_THE_CLIENT)
        for path in reversed(found):
            path.chmod(path.stat().st_mode & mask)

    def put_modes_back(self) -> None:
        """The member can rename a file meanwhile."""
        self.story.append("the old modes")
        for _ in range(2):
            subprocess.run(["chmod", "-fR", "u+rwX", self.folder], check=False)

    def names_permission(self) -> bool:
        self.health()
        said = self.cluster.run(self.victim, "health").stdout
        assert not re.search("^replica |deleted", said, re.MULTILINE), said
        return "permission denied: '" in said

    def try_all_kinds_of_work(self) -> bool:
        """False: something has failed."""
        self.story.append("work")
        commands = [("ns", "drop", "spare", "--now", "--yes")]
        commands += [("ns", "create", f"in{x}", "--group", x) for x in (0, 1, "new")]
        commands += [("query", "VACUUM", "-n", ns) for ns in NAMESPACES]
        commands += [("backup", self.copy / "backup.db", "-n", "own")]
        works = all(self.write(self.victim, ns, 900000) for ns in NAMESPACES * 12)
        for command in self.dice.sample(commands, 5):
            done = self.cluster.run(self.victim, *command, "--timeout", "3s")
            assert done.returncode != 3, f"{command} blames a role: {done.stderr}"
            works = works and done.returncode == 0
        return all(self.read(self.victim, ns) for ns in NAMESPACES) and works

    def play_with_modes(self) -> None:
        self.begin()
        self.cluster.json(self.victim, "ns", "create", "spare")
        self.stop("pause")
        self.change_modes()
        self.go_on("pause")
        try:
            if self.dice.choice((False, True, True)) and not self.try_all_kinds_of_work():
                is_told = within(NOTICE_S, self.names_permission)
                was_slow = all(self.works(self.victim, ns) for ns in NAMESPACES)
                assert is_told or was_slow, "work fails without a reason"
            self.check_others()
            is_named = within(NOTICE_S, self.names_permission)
            if self.dice.choice((False, True)):
                self.stop(self.dice.choice(("stop", "kill")))
                if not self.start():
                    assert is_named, "health has not said that the start would fail"
                    assert "permission denied: '" in self.story[-1], "the start hides it"
                else:
                    self.try_all_kinds_of_work()
                    self.health()
        finally:
            self.put_modes_back()
        if self.story[-2].startswith("no start"):
            self.go_on("stop")
        for _ in range(2):
            for ns in NAMESPACES:
                assert within(PATIENCE, self.works, self.victim, ns), f"{ns} does not return"
            assert within(PATIENCE, lambda: self.health() == 0), "the member does not recover"
            self.stop("stop")
            self.go_on("stop")


def play(seed: int) -> bool:
    folder = Path(tempfile.mkdtemp(prefix=f"debros-folder-{seed}-"))
    trial = Trial(seed, folder)
    try:
        trial.play() if seed < FIRST_OF_MODES else trial.play_with_modes()
    except LostSystemError:
        trial.story.append("the end")
    except AssertionError as error:
        said = trial.cluster.processes[trial.victim].stderr[-8:]
        print(f"seed {seed} failed: {error}\n  {'; '.join(trial.story)}", flush=True)
        print("".join(f"  | {line}" for line in said), end="", flush=True)
        return False
    finally:
        for process in trial.cluster.processes.values():
            process.kill()
        if not os.environ.get("DEBROS_KEEP"):
            shutil.rmtree(folder)
    print(f"seed {seed}: {'; '.join(trial.story)}", flush=True)
    return True


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--first", type=int, default=0)
    parser.add_argument("--count", type=int, default=1)
    args = parser.parse_args()
    passed = [play(seed) for seed in range(args.first, args.first + args.count)]
    sys.exit(0 if all(passed) else 1)


if __name__ == "__main__":
    main()
