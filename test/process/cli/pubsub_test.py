"""Topic messages as people see them: three nodes and the program's clients."""
import json
import signal
import subprocess
import unittest

from harness import DEBROS, ClusterCase, Process, environment, run
from nodes import eventually


class Pubsub(ClusterCase):

    def pubsub(self, n, *args, **more):
        return run("pubsub", args[0], "--node", self.cluster.dir(n), *args[1:], **more)

    def topics(self, n, *args):
        done = self.pubsub(n, "topics", "-o", "json", *args)
        self.assertEqual(done.returncode, 0, done.stderr)
        return {row["topic"]: row["peers"] for row in json.loads(done.stdout)}

    def subscribe(self, n, *args):
        """Returns once the whole cluster knows of it."""
        process = Process("pubsub", "subscribe", "--node", self.cluster.dir(n), *args)
        self.addCleanup(process.kill)
        eventually(lambda: any("subscribed to" in line for line in process.stderr))
        return process

    def test_a_message_goes_to_who_wants_it(self):
        every = self.subscribe(1, "shop.>", "-o", "jsonl")
        new = self.subscribe(2, "shop.*.new")
        eventually(lambda: self.topics(3) == {"shop.>": 1, "shop.*.new": 1})
        done = self.pubsub(3, "publish", "shop.eu.new", "grüße", "--header", "k=v",
                           "--header", "l=", "-o", "json")
        self.assertEqual(json.loads(done.stdout),
                         {"topic": "shop.eu.new", "subscribers": 0, "peers": 2})
        self.pubsub(3, "publish", "shop.eu.old", "-", stdin="a\nb")
        self.pubsub(3, "publish", "shop.eu.new", "elsewhere", "-n", "other")
        eventually(lambda: len(every.stdout) == 2 and new.stdout)
        first, second = map(json.loads, every.stdout)
        self.assertEqual((first["event"], first["topic"], first["payload"], first["headers"]),
                         ("message", "shop.eu.new", "grüße", ["k=v", "l="]))
        self.assertEqual(second["payload"], "a\nb")
        self.assertEqual(new.stdout, ["shop.eu.new  grüße\n"])

    def test_the_last_ones_are_still_there(self):
        for i in range(5):
            self.pubsub(1 + i % 3, "publish", "past.x", str(i))
        done = self.pubsub(2, "subscribe", "past.*", "300ms", "--last", "3")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(done.stdout, "past.x  2\npast.x  3\npast.x  4\n")
        done = self.pubsub(3, "subscribe", "past.x", "300ms", "--since", "1m")
        self.assertEqual(len(done.stdout.splitlines()), 5)

    def test_one_of_a_group_gets_each_message(self):
        workers = [self.subscribe(n, "jobs.*", "--group", "workers") for n in (1, 2, 3)]
        for i in range(12):
            self.assertEqual(self.pubsub(1 + i % 3, "publish", "jobs.x", str(i)).returncode, 0)
        eventually(lambda: sum(len(w.stdout) for w in workers) >= 12)
        self.assertEqual(sorted(int(line.split()[1]) for w in workers for line in w.stdout),
                         list(range(12)))
        self.assertTrue(all(w.stdout for w in workers))

    def test_a_question_is_answered(self):
        self.subscribe(2, "time.*", "--reply", "noon")
        done = self.pubsub(3, "ask", "time.utc", "what time is it?")
        self.assertEqual((done.stdout, done.returncode), ("noon\n", 0), done.stderr)
        for n in (3, 3, 1):  # it answers at once
            done = self.pubsub(n, "ask", "nobody", "?", timeout=10)
            self.assertEqual(done.returncode, 4, done.stderr)

    def test_scripts_wait_for_messages(self):
        one = self.subscribe(2, "done.*", "--count", "2")
        lines = subprocess.Popen([DEBROS, "pubsub", "publish", "done.x", "--lines", "-o", "json",
                                  "--node", self.cluster.dir(3)], env=environment(),
                                 stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.addCleanup(lines.kill)
        for i, line in enumerate(("first\n", "\n"), 1):
            lines.stdin.write(line)
            lines.stdin.flush()  # each is sent at once
            eventually(lambda i=i: len(one.stdout) == i)
        self.assertEqual(one.process.wait(30), 0)
        self.assertEqual(one.stdout, ["done.x  first\n", "done.x  \n"])
        said, _ = lines.communicate("no newline", timeout=30)
        self.assertEqual(json.loads(said), {"topic": "done.x", "subscribers": 0, "peers": 2,
                                            "messages": 3})
        done = self.pubsub(1, "subscribe", "done.y", "200ms", "--count", "1")
        self.assertEqual(done.returncode, 5, done.stderr)

    def test_who_has_no_reader_ends(self):
        for command in (("pubsub", "subscribe", "nothing"), ("kv", "watch", "nothing")):
            with subprocess.Popen([DEBROS, *command, "--node", self.cluster.dir(1)], text=True,
                                  env=environment(), stdout=subprocess.PIPE,
                                  stderr=subprocess.PIPE) as process:
                self.assertIn("nothing", process.stderr.readline())
                process.stdout.close()
                self.assertEqual(process.wait(30), -signal.SIGPIPE)

    def test_members_see_each_other(self):
        ann = self.subscribe(1, "room", "--member", "ann")
        bob = self.subscribe(3, "room", "--member", "bob")
        eventually(lambda: "bob is there\n" in ann.stderr and "ann is there\n" in bob.stderr)
        bob.kill()
        eventually(lambda: "bob has left\n" in ann.stderr)

    def test_ctrl_c_is_the_way_to_end_it(self):
        listener = self.subscribe(1, "orders*")
        eventually(lambda: any("ordinary character" in line for line in listener.stderr))
        self.assertEqual(listener.stop(signal.SIGINT), 130)
        self.assertFalse(any("interrupted" in line for line in listener.stderr))

    def test_exit_codes_say_what_is_wrong(self):
        for args, code, text in [
                (("publish", "a.*", "x"), 2, "a message has exactly one topic"),
                (("publish", "a..b", "x"), 2, "one dot between"),
                (("publish", "a", "x", "--header", "k"), 2, "NAME=VALUE"),
                (("publish", "a", "-"), 7, "1,044,480"),
                (("subscribe", "a.>.b"), 2, "at the end")]:
            done = self.pubsub(1, *args, stdin="x" * 1044481 if "-" in args else None)
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertIn(text, done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
