"""Whole programs at a node: the examples, and how a program may end."""
import os
import signal
import subprocess
import sys
import tempfile
import time
import unittest

import package_test
from package_test import setUpModule  # noqa: F401  the same node

EXAMPLES = os.path.join(os.path.dirname(__file__), "../../examples/python")

# Each leaves things open when the interpreter ends.
ENDINGS = {
    "a client that blocks": "db = debros.connect().open(); db.execute('SELECT 1')",
    "a subscription": "db = debros.connect().open(); s = db.subscribe('a').__enter__()",
    "a node": "db = debros.Node(sys.argv[1], create=True).open(); db.execute('SELECT 1')",
    "calls under way": """
async def main():
    global db, calls
    db = await debros.connect()
    calls = [db.execute('SELECT 1') for _ in range(1000)]
asyncio.run(main())""",
    "a thread that waits": """
db = debros.connect().open()
s = db.subscribe('a').__enter__()
threading.Thread(target=next, args=(s, None), daemon=True).start()""",
    "a thread that connects during the end": """
import atexit, time
atexit._run_exitfuncs()
def work():
    db = debros.connect().open()
    is_open.set()
    for _ in range(100_000):
        db.execute('SELECT 1')
class SlowEnd:
    def __del__(self, sleep=time.sleep):
        sleep(0.2)
is_open, sys.slow_end = threading.Event(), SlowEnd()
threading.Thread(target=work, daemon=True).start()
is_open.wait(20)""",
    "a lock": "db = debros.connect().open(); lock = db.kv.lock('end').__enter__()",
    "a task that waits for a lock": """
async def main():
    global db, lock, waiting
    db = await debros.connect()
    lock = await db.kv.lock('wanted').__aenter__()
    waiting = db.kv.lock('wanted').__aenter__()
    waiting.send(None)
asyncio.run(main())""",
    "an exception": """
db = debros.connect().open()
with db.subscribe('a'), db.transaction():
    sys.exit(0)""",
}


class Programs(unittest.TestCase):

    def start(self, *args, **more):
        return subprocess.Popen([sys.executable, *args], text=True, stdout=subprocess.PIPE,
                                stderr=subprocess.PIPE,
                                env={**os.environ, "DEBROS_NODE": package_test.folder}, **more)

    def run_to_end(self, *args):
        process = self.start(*args)
        out, err = process.communicate(timeout=30)
        self.assertEqual((process.returncode, err), (0, ""), args)
        return out

    def test_a_program_may_end_with_everything_open(self):
        with tempfile.TemporaryDirectory() as folder:
            running = {name: self.start("-c", "import asyncio, sys, threading, debros\n" + code,
                                        os.path.join(folder, "node"))
                       for name, code in ENDINGS.items()}
            for name, process in running.items():
                with self.subTest(name):
                    _, err = process.communicate(timeout=30)
                    self.assertEqual(process.returncode, 0, err)

    def test_a_csv_file_becomes_a_table(self):
        with open(package_test.folder + ".csv", "w", encoding="utf-8") as file:
            file.write("\ufeffname,\"the \"\"price\"\"\"\n")
            file.writelines(f"cup {i},{i}\n" for i in range(1234))
            file.flush()
            out = self.run_to_end(f"{EXAMPLES}/load_csv.py", file.name, "cups")
        self.assertIn("1,234 rows are in cups", out)
        self.assertEqual(package_test.node.execute(
            'SELECT count(*), sum("the ""price""") FROM cups'), [(1234, 1233 * 617.0)])

    @package_test.with_signals
    def test_workers_share_the_work(self):
        workers = [self.start(f"{EXAMPLES}/workers.py", "work") for _ in range(2)]
        try:
            topics = {}
            while topics.get("new") is None:
                time.sleep(0.02)
                topics = {topic.pattern: topic for topic in package_test.node.topics()}
            out = self.run_to_end(f"{EXAMPLES}/workers.py", "add", *"abcdefgh")
        finally:
            for worker in workers:
                worker.send_signal(signal.SIGINT)
                worker.communicate(timeout=30)
        self.assertEqual(sorted(out.splitlines()), [f"{c} -> {c.upper()}" for c in "abcdefgh"])
        self.assertEqual([worker.returncode for worker in workers], [0, 0])


if __name__ == "__main__":
    unittest.main()
