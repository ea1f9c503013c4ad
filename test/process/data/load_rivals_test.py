"""A load is paused among its keys. Whatever others write meanwhile outlasts its failure."""

import json
import signal
import subprocess
import unittest

from harness import DEBROS, environment, soak
from namespace_case import NamespaceCase

N_KEYS = 3000
KEYS = f"""CREATE TABLE _debros_kv(key, value);
WITH n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n LIMIT {N_KEYS})
INSERT INTO _debros_kv SELECT CAST(printf('k%04d', i) AS BLOB), x'76' FROM n;"""
ALL = {f"k{i:04}": "v" for i in range(N_KEYS)}


class Rivals(NamespaceCase):
    def start(self, *args, stdin=None):
        process = subprocess.Popen(
            [DEBROS, "-n", self.ns, *args],
            env=environment(DEBROS_NODE=self.cluster.dir(1)),
            stdin=stdin,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def begin_again(self, *flags):
        self.cluster.json(1, "ns", "drop", self.ns, "--now", "--yes")
        self.cluster.json(1, "ns", "create", self.ns, *flags)

    def pairs(self):
        lines = map(json.loads, self.ok("kv", "export").stdout.splitlines())
        return {line["key"]: line["value"] for line in lines}

    def pause_at(self, key):
        """Starts a load, and stops it soon after it has written this key."""
        self.ok("kv", "put", f"{key}/watching", "")
        watch = self.start("kv", "watch", key, "--list")
        next(line for line in watch.stdout if "watching" in line)
        self.ok("kv", "delete", f"{key}/watching")
        load = self.start("load", self.file("keys.sql", KEYS))
        next(line for line in watch.stdout if key in line and "watching" not in line)
        load.send_signal(signal.SIGSTOP)
        watch.kill()
        return load

    def paused_load(self, *flags):
        for _ in range(50):  # on a busy machine, the signal can come too late
            self.begin_again(*flags)
            load = self.pause_at("k0200")
            if len(self.pairs()) < N_KEYS - 500:
                return load
            load.kill()
        self.fail("each load was too fast")

    def failure_of(self, load, *signals):
        for number in (*signals, signal.SIGCONT):
            load.send_signal(number)
        said = load.communicate(timeout=120)[1]
        self.assertGreater(load.returncode, 0, said)
        return said

    def test_the_keys_of_another_load_stay(self, *flags):
        for signals in [], [signal.SIGINT]:
            load = self.paused_load(*flags)
            self.ok("load", self.file("same.sql", KEYS))
            self.failure_of(load, *signals)
            self.assertEqual((len(self.pairs()), self.tables()), (N_KEYS, []))

    @soak
    def test_also_with_partitions(self):
        self.test_the_keys_of_another_load_stay("--partitions=2")

    def test_also_if_the_other_load_is_under_way(self):
        first = self.paused_load()
        second = self.pause_at("k0000")
        self.failure_of(first, signal.SIGINT)
        second.send_signal(signal.SIGCONT)
        said = second.communicate(timeout=120)[1]
        self.assertEqual(self.tables(), [])
        if second.returncode == 0:
            self.assertEqual(len(self.pairs()), N_KEYS)
        else:  # by the last batch of the first one
            self.assertIn("written during the load", said)

    def test_a_key_that_an_application_deletes_stays_away(self):
        self.ok("kv", "put", "k2999", "v")
        load = self.pause_at("k0000")
        self.ok("kv", "delete", "k2999")
        load.send_signal(signal.SIGCONT)
        self.assertEqual((load.wait(120), len(self.pairs())), (0, N_KEYS - 1))

    def test_also_if_a_person_has_dropped_its_table(self):
        load = self.paused_load()
        for table in self.tables():
            self.ok("query", f"DROP TABLE {table}")
        self.ok("load", self.file("same.sql", KEYS))
        self.failure_of(load, signal.SIGINT)
        self.assertEqual(len(self.pairs()), N_KEYS)

    def test_without_its_table_it_is_a_conflict(self):
        load = self.paused_load()
        self.ok("query", f"DROP TABLE {self.tables()[0]}")
        self.assertIn("dropped meanwhile", self.failure_of(load))
        self.assertEqual(load.returncode, 6)

    def test_the_writes_of_an_application_stay(self):
        load = self.paused_load()
        written = {"k0001": "mine", "k0002": "v"}
        for key, value in written.items():
            self.ok("kv", "put", key, value)
        self.ok("kv", "delete", "k0003")
        self.assertNotIn("warning", self.failure_of(load, signal.SIGINT))
        self.assertEqual((self.pairs(), self.tables()), (written, []))

    def test_an_erasure_fails_the_load(self):
        load = self.paused_load()
        self.begin_again()
        self.failure_of(load)

    def test_it_names_what_it_cannot_undo(self):
        load = self.paused_load()
        self.cluster.json(1, "ns", "set", self.ns, "read_only=true")
        said = self.failure_of(load)
        self.assertIn(f"prefix {self.tables()[0][:-1]} can remain", said)
        self.assertIn(f"{len(self.pairs())} keys of the file", said.replace(",", ""))

    def test_a_lock_keeps_its_holder(self):
        wait = "echo held; read line"
        holder = self.start("kv", "lock", "job", "--", "sh", "-c", wait, stdin=subprocess.PIPE)
        holder.stdout.readline()
        dump = self.file("held.sql", self.ok("dump").stdout)
        self.ok("query", "CREATE TABLE _load_qwertzui_0(keys)")  # of a load that was killed
        self.ok("load", dump)
        said = holder.communicate("\n", timeout=120)[1]
        self.assertEqual(holder.returncode, 0, said)

    def test_a_touch_outlasts_the_claim_of_its_key(self, *flags):
        def ttl(key):
            return json.loads(self.ok("kv", "get", key, "-ojson").stdout).get("ttl_ms", 0)

        touches = {"k0997": ["--ttl=20m"], "k0998": ["--ttl=9h"], "k0999": []}
        lines = "".join(f'{{"key":"{key}","value":"v","ttl_ms":3600000}}\n' for key in ALL)
        for _ in range(50):  # the load must have read the keys, and not written them
            self.begin_again(*flags)
            self.ok("kv", "import", "-", stdin=lines.encode())
            self.ok("query", "CREATE TABLE _load_qwertzui_0(keys)")
            before = self.ok("kv", "get", "k0900", "-ojson").stdout
            load = self.pause_at("k0001")
            for key, words in touches.items():
                self.ok("kv", "touch", key, *words)
            now = self.ok("kv", "get", "k0900", "-ojson").stdout
            load.send_signal(signal.SIGCONT)
            self.assertEqual(load.wait(120), 0)
            if json.loads(now)["version"] == json.loads(before)["version"]:
                break
        hours = [round(ttl(key) / 3_600_000) for key in ("k0996", *touches)]
        self.assertEqual((hours, ttl("k0999")), ([1, 0, 9, 0], 0))

    @soak
    def test_a_touch_also_with_partitions(self):
        self.test_a_touch_outlasts_the_claim_of_its_key("--partitions=2")

    def test_without_a_rival_an_equal_key_keeps_its_version(self):
        self.ok("kv", "put", "k0007", "v")
        before = self.ok("kv", "get", "k0007", "-ojson").stdout
        self.ok("load", self.file("keys.sql", KEYS))
        self.assertEqual(self.ok("kv", "get", "k0007", "-ojson").stdout, before)
        self.assertTrue(self.pairs() == ALL)


if __name__ == "__main__":
    unittest.main()
