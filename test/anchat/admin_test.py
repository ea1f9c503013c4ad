"""An admin deletes messages and users, and nobody else can."""
import unittest

from harness import run
from terminal import ChatCase


class Admin(ChatCase):

    def delete(self, *words):
        return self.anchat("admin", "delete", *words, "--node", self.cluster.dir(1))

    def ok(self, done):
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_messages_and_users(self):
        once = run("ns", "code", "anchat", "writer", "--node", self.cluster.dir(1)).stdout
        [ann], ben = self.enter("ann"), self.start("ben", once, "--name", "ben")
        ben.sees("lobby>")
        ben.type("one\rtwo\r/msg ann three", r"\| three")
        env = {**self.env("ben"), "DEBROS_IDENTITY": f"{self.folder}/ben/identity.key"}
        intruder = self.anchat("ben", "delete", "message", "lobby", "1", "--node", self.code,
                               env=env)
        self.assertRegex(intruder.stderr, "needs the role admin")
        self.assertIn("has no message 9", self.delete("message", "lobby", "9").stderr)
        self.ok(self.delete("message", "lobby", "2"))
        self.ok(self.delete("message", "ben/@ann", "1"))
        ann.type("four", r"\| four")
        ann.type("/history 3", r"\| one\n.*message 2 of ben was deleted\n.*\| four")
        ann.type("/join @ben", "message 1 of ben was deleted")

        self.ok(self.delete("user", "ben", "--messages"))
        ann.sees("ben is now called deleted_")
        self.assertEqual(self.anchat("ben", "send", "lobby", "back").returncode, 1)
        self.ok(self.anchat("other", self.code, "--name", "ben"))
        ann.sees("the name ben has a new key")
        ann.type("/join lobby", r"message 1 of deleted_\w+ was deleted")
        for sql in "UPDATE message SET time = 0", "UPDATE user SET since = 0":
            self.fails(run("query", sql, "-n", "anchat", "--node", self.cluster.dir(1)), 1, "")


if __name__ == "__main__":
    unittest.main()
