"""Two people chat on two nodes while the third node, the leader, is killed."""
import os
import signal
import unittest

from terminal import ChatCase

LINES = 15  # of each person


class Failover(ChatCase):
    nodes = 3

    def test_every_line_arrives_once_and_in_order(self):
        leader = self.cluster.leader()
        others = [self.cluster.dir(n) for n in self.cluster.numbers() if n != leader]
        people = {name: self.start(name, self.code, "--name", name, "--node", node)
                  for name, node in zip(("alice", "bob"), others)}
        alice, bob = people.values()
        alice.sees("bob is here")
        alice.type("/create --private ops", "alice/ops>")
        alice.type("/invite bob", "has invited")
        bob.type("/join alice/ops", "alice/ops>")
        for i in range(LINES):
            if i == 10:  # both programs are still sending
                bob.sees(r"\| line 1$")
                os.kill(self.cluster.pid(leader), signal.SIGKILL)
            alice.press(f"line {i}\r")
            bob.press(f"line {i}\r")
        for terminal in people.values():
            for name in people:
                terminal.sees(rf"{name} . \| line {LINES - 1}$")
                self.assertEqual([text for who, text in terminal.messages() if who == name],
                                 [f"line {i}" for i in range(LINES)], terminal.text())
        self.assertEqual(alice.messages(), bob.messages())


if __name__ == "__main__":
    unittest.main()
