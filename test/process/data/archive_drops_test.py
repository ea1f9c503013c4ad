"""Generated lives of a name, with an archiver that is often late. Each moment comes back
with its keys, up to the drop. A moment that the archive cannot have is refused.

    archive_drops_test.py [-k 7]       with DEBROS_LONG=1, for one seed
"""

import json
import os
import random
import re
import shutil
import sqlite3
import time
import unittest
from contextlib import closing
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from harness import FolderCase, Process, run, soak
from nodes import eventually

SEEDS = range(1, 25) if os.environ.get("DEBROS_LONG") else [21]
N_STEPS = 30


@dataclass
class Moment:
    time: str
    step: str
    keys: frozenset[str]  # after a drop, the last ones
    state: str
    is_archived: bool  # An archiver has seen this life in its present groups.
    has_moved: bool


def now():
    time.sleep(0.003)
    text = datetime.now(UTC).isoformat(timespec="milliseconds")
    time.sleep(0.003)
    return text.replace("+00:00", "Z")


class Case(FolderCase):
    def setUp(self):
        self.root = Path(self.folder, self.id())
        self.root.mkdir()
        self.bucket = self.root / "bucket"
        self.source = (self.bucket, "--key", self.root / "key")
        run("identity", "new", self.root / "key")
        self.found("node")

    def found(self, name, *flags):
        self.data = self.root / name
        run("init", "--data-dir", self.data, *flags)
        self.start()

    def start(self):
        listen = ("--listen", "/ip4/127.0.0.1/tcp/0")
        self.member = Process("node", "--data-dir", self.data, *listen)
        self.addCleanup(self.member.kill)
        self.member.wait_ready()

    def restart(self):
        """The leader forgets until when it has served the dropped namespaces."""
        self.assertEqual(self.member.stop(), 0)
        self.start()

    def must(self, *words):
        done = run(*words, "--node", self.data)
        self.assertEqual(done.returncode, 0, (words, done.stderr))
        return done

    def archive(self):
        self.must("archive", "run", "--once", *self.source)

    def extract(self, *flags):
        """Returns the keys, or None for a refusal, and stderr."""
        file = self.root / "copy.db"
        done = run("archive", "extract", *self.source, file, "--replace", "--of=shop", *flags)
        self.assertIn(done.returncode, (0, 4), done.stderr)
        if done.returncode != 0:
            return None, done.stderr
        with closing(sqlite3.connect(file)) as db:
            rows = db.execute("SELECT CAST(key AS TEXT) FROM _debros_kv")
            return {key for (key,) in rows}, done.stderr

    def follow_advice(self, text):
        """As a user does: the error names a moment, and its warning can name another one."""
        for _ in range(2):
            if advice := re.search(r"(?:nearest moment,|use --at) (\S+Z)", text):
                keys, text = self.extract("--at", advice[1])
        self.assertNotIn("--at", text)
        return keys


class Lives(Case):
    def live(self, rng):
        moments, keys, state = [], set(), "erased"
        is_archived = has_moved = False
        choices = {
            "erased": ["create"] * 4 + ["other", "restart", "archive"],
            "dropped": ["undrop", "erase", "erase", "other", "restart", "archive"],
            "alive": ["put"] * 6 + ["other"] * 4 + ["drop", *["erase"] * 2, "move", "archive"],
        }
        for i in range(N_STEPS):
            step = rng.choice(choices[state])
            if state == "alive" and not is_archived and rng.random() < 0.6:
                step = "archive"
            if step == "create":
                databases = ["shop", "shop~00", "shop~01"][: rng.choice([1, 3, 3])]
                self.must("ns", "create", "shop", *["--partitions", 2] * (len(databases) > 1))
                self.must("kv", "put", "-n", "shop", f"{i}/k", "v")
                keys, state, is_archived = {f"{i}/k"}, "alive", False
            elif step == "put":
                self.must("kv", "put", "-n", "shop", f"{i}/k", "v")
                keys.add(f"{i}/k")
            elif step == "other":  # It changes _system, as a drop does.
                self.must("ns", "create", f"other{i}", "--group", 0)
            elif step == "move":
                self.must("ns", "move", rng.choice(databases))
                is_archived, has_moved = False, True
            elif step in ("drop", "erase"):
                self.must("ns", "drop", "shop", "--yes", *["--now"] * (step == "erase"))
                state = "dropped" if step == "drop" else "erased"
                if rng.random() < 0.5:
                    self.restart()
            elif step == "undrop":
                self.must("ns", "undrop", "shop")
                state, is_archived = "alive", False
            elif step == "restart":
                self.restart()
            else:
                self.archive()
                self.archive()  # The groups now have a common moment.
                is_archived = is_archived or state == "alive"
            moments.append(Moment(now(), step, frozenset(keys), state, is_archived, has_moved))
        self.archive()
        return moments

    def check(self, seed):
        moments = self.live(random.Random(seed))
        for i, moment in enumerate(moments):
            keys, text = self.extract("--at", moment.time)
            story = f"{' '.join(one.step for one in moments[: i + 1])}\n{text}"
            if moment.state == "alive":
                allowed = [moment.keys] if moment.is_archived else [moment.keys, None]
                self.assertIn(keys, allowed, story)
            elif keys is not None:
                # An undrop can hide a drop, and another group learns of one later.
                self.assertTrue(moment.state == "dropped" or moment.has_moved, story)
                self.assertEqual(keys, moment.keys, story)
            elif moment.is_archived:
                self.assertEqual(self.follow_advice(text), moment.keys, story)


for number in SEEDS:
    setattr(Lives, f"test_seed_{number}", lambda self, seed=number: self.check(seed))


class Examples(Case):
    def put(self, *keys):
        for key in keys:
            self.must("kv", "put", "-n", "shop", key, "v")

    def test_each_advice_leads_to_the_last_write_of_a_partition(self):
        keys = {f"{i}/k" for i in range(6)}
        self.must("ns", "create", "shop", "--partitions", 2)
        self.must("ns", "move", "shop~01")
        self.put("0/k")
        self.archive()
        self.must("ns", "set", "shop", "max_size=1GiB")
        self.put(*keys)
        before = now()
        self.must("ns", "drop", "shop", "--now", "--yes")
        self.restart()
        self.archive()
        self.assertEqual(self.extract("--at", before)[0], keys)
        self.assertEqual(self.extract()[0], keys)
        status = ("archive", "status", *self.source, "--of", "shop", "-o", "json")
        done = run(*status, "--until", before)
        self.assertEqual((done.returncode, "without --at" in done.stderr), (5, True))
        (span,) = json.loads(done.stdout)
        self.assertEqual(self.follow_advice(f"use --at {span['until']}"), keys)
        self.must("ns", "create", "shop")
        self.put("again")
        self.archive()
        self.assertEqual(self.follow_advice(self.extract()[1]), keys)
        self.found("new", "--for-restore")
        self.must("restore", "--all", "--from", *self.source, "--at", before)
        listed = json.loads(self.must("kv", "list", "-n", "shop", "-o", "json").stdout)
        self.assertEqual({pair["key"] for pair in listed}, keys)

    @soak
    def test_the_end_of_a_span_needs_no_later_object(self):
        self.must("ns", "create", "shop", "--partitions", 2)
        self.must("ns", "move", "shop~01")
        self.must("ns", "create", "beside", "--group", 1)
        self.put("0/k")
        self.archive()
        self.archive()
        self.must("ns", "create", "other", "--group", 1)
        for i in range(3):  # The archiver needs several rounds for them.
            self.must("query", "-n", "beside", f"CREATE TABLE t{i} AS SELECT randomblob(2e6)")
        self.put("0/k")
        self.must("ns", "drop", "shop", "--now", "--yes")
        self.restart()

        def erasures():
            self.archive()
            return [*self.bucket.glob("pages/shop~01/00000001-*.left")]

        index = min(path.name.split("-")[1] for path in eventually(erasures))
        (nearest,) = re.findall(r"nearest moment, (\S+Z)", self.extract("--at", now())[1])
        for path in self.bucket.glob("log/00000001/*"):
            first, last, *_ = path.name.split("-")
            if first <= index <= last:
                path.chmod(0o600)
                path.write_bytes(path.read_bytes()[:-1])
        self.assertEqual(self.extract("--at", nearest)[0], {"0/k"})

    def test_no_advice_names_a_moment_after_an_unseen_move(self):
        self.must("ns", "create", "shop", "--partitions", 2)
        self.put("early")
        self.archive()
        self.must("ns", "move", "shop")
        self.put(*(f"{i}/k" for i in range(6)))
        before = now()
        self.must("ns", "drop", "shop", "--now", "--yes")
        self.archive()
        (nearest,) = re.findall(r"nearest moment, (\S+Z)", self.extract("--at", before)[1])
        self.assertIn("only a restore without --at", self.extract("--at", nearest)[1])
        self.assertEqual(len(self.extract()[0]), 7)

    @soak
    def test_a_drop_of_a_lost_history_stands_for_no_moment(self):
        for ns, group in ("shop", "new"), ("beside", 1):
            self.must("ns", "create", ns, "--group", group)
        self.put("first")
        self.archive()
        self.member.stop()
        shutil.copytree(self.data, self.root / "old")
        self.start()
        self.put(*(f"lost{i}" for i in range(12)))
        self.must("ns", "drop", "shop", "--now", "--yes")
        self.archive()
        self.member.stop()
        self.data = self.root / "old"
        self.start()
        self.put("new")
        for ns in "default", "beside":  # A group is archived when its log has outgrown the old.
            moment = now()
            for i in range(30):
                self.must("kv", "put", "-n", ns, i, "v")
            run("archive", "run", "--once", *self.source, "--node", self.data, "--timeout=3s")
        self.archive()
        self.assertIn(self.extract("--at", moment)[0], [None, {"first", "new"}])

    def test_an_idle_group_gives_no_false_moment(self):
        self.must("ns", "create", "shop", "--partitions", 2)
        self.must("ns", "move", "shop~00", "shop~01")
        self.put("early")
        self.archive()
        self.archive()
        self.assertNotIn("warning", self.extract()[1])
        stored = set(self.bucket.glob("log/00000000/*"))
        self.put("late")
        moment = now()
        self.archive()
        for path in set(self.bucket.glob("log/00000000/*")) - stored:
            path.unlink()  # Only --once confirms an idle group at once.
        self.assertIn("wait for the archiver", self.extract("--at", moment)[1])
        keys, text = self.extract()
        self.assertEqual(keys, {"early", "late"})
        (last,) = re.findall(r"partitions, up to (\S+Z)", text)
        self.archive()
        self.assertEqual(self.extract("--at", last)[0], keys)

    def test_all_ends_with_another_moment_beside_a_drop_without_a_state(self):
        for ns, group in ("old", 0), ("shop", "new"):
            self.must("ns", "create", ns, "--group", group)
        self.must("ns", "drop", "old", "--yes")
        self.archive()
        stored, moment = set(self.bucket.glob("log/00000001/*")), now()
        self.archive()
        for path in set(self.bucket.glob("log/00000001/*")) - stored:
            path.unlink()
        self.found("new", "--for-restore")
        words = ("restore", "--all", "--from", *self.source)
        first = run(*words, "--node", self.data, "--at", moment)
        self.fails(first, 4, "old was dropped", "except 1 namespace")
        self.assertIn("restored shop", self.must(*words).stderr)


if __name__ == "__main__":
    unittest.main()
