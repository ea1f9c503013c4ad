"""A member that is stopped first sends the messages that it has accepted."""

import os
import signal
import time

from harness import FolderCase, Process, soak
from nodes import Nodes, eventually, main

MESSAGES = 100
PAYLOAD = "x" * 20000  # together more than the window of a stream


class Stop(FolderCase):
    def setUp(self):
        self.cluster = Nodes(os.path.join(self.folder, self._testMethodName), 1).create()
        self.addCleanup(self.cluster.stop)
        self.subscriber = Process("pubsub", "subscribe", "--node", self.cluster.dir(1), "news")
        self.addCleanup(self.subscriber.kill)
        eventually(lambda: "subscribed to" in "".join(self.subscriber.stderr))
        self.subscriber.process.send_signal(signal.SIGSTOP)
        lines = "".join(f"{i} {PAYLOAD}\n" for i in range(MESSAGES))
        done = self.cluster.run(1, "pubsub", "publish", "news", "--lines", stdin=lines)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_slow_subscriber_gets_all(self):
        self.cluster.signal(signal.SIGTERM, 1)
        time.sleep(0.3)
        self.subscriber.process.send_signal(signal.SIGCONT)
        self.assertEqual(self.cluster.processes[1].process.wait(30), 0)
        eventually(lambda: len(self.subscriber.stdout) >= MESSAGES, timeout=20)
        numbers = [int(line.split()[1]) for line in self.subscriber.stdout]
        self.assertEqual(numbers, list(range(MESSAGES)))
        self.cluster.processes[1].kill()
        self.assertNotIn("may be lost", self.cluster.said(1))

    @soak
    def test_a_subscriber_that_never_reads_is_given_up_with_a_warning(self):
        self.assertEqual(self.cluster.stop(), [0])
        self.assertIn("has not confirmed its last messages", self.cluster.said(1))


if __name__ == "__main__":
    main()
