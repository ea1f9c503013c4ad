"""The commands, as people type them."""
import unittest

import base58
from harness import files_with, run, soak
from nacl.signing import SigningKey
from nodes import eventually
from terminal import ChatCase


class Commands(ChatCase):

    @soak
    def test_rooms_have_history_and_unread_counts(self):
        ann, ben = self.enter("ann", "ben")
        ann.type("/create dev", "dev>")
        ann.type("\r".join(f"n{i}" for i in range(22)), r"\| n21")
        ben.press("/jo\t")
        ben.sees("> /join")
        ben.type(" dev", r"\| n21")
        self.assertEqual(ben.messages()[-20:], [("ann", f"n{i}") for i in range(2, 22)])
        self.assertNotIn(("ann", "n1"), ben.messages())
        ann.sees(r"n21[\s\S]*ben is here")
        ann.type("/who", "-- ben 12D3")
        ben.press("/quit\r")
        self.assertEqual(ben.process.wait(60), 0, ben.text())
        ann.type("/nick anna", "now anna")
        ann.type("/me waves", r"anna . \* waves")
        ben = self.start("ben")  # his folder has the key and the addresses
        ben.sees(r"\[dev 1\] lobby>")
        ben.type("/join dev\r/leave", r"waves[\s\S]*you are in lobby")
        ann.type("more", r"\| more")
        ben.type("/list", "dev +0 unread of 24")

    def test_private_rooms_and_messages_are_sealed(self):
        cat, dan = self.enter("cat", "dan")
        cat.type("VISIBLE\r/create --private ops\rPLANTED one", r"\| PLANTED one")
        dan.type("/join cat/ops", "there is no room")
        cat.type("/invite dan\r/who", r"-- dan 12D3\w+ \(away\)")
        dan.sees(r"\[cat/ops 2\]")
        dan.type("/join cat/ops", r"cat . \| PLANTED one")
        cat.type("/kick dan", "has removed dan")
        dan.sees("you were removed from cat/ops")
        dan.type("still here?", "is not a reader")
        dan.type("/msg cat PLANTED two", r"\| PLANTED two")
        cat.sees(r"\[@dan 1\]")
        cat.type("/msg dan PLANTED three", r"dan . \| PLANTED two")
        dan.sees(r"cat . \| PLANTED three")
        eventually(files_with, self.cluster.folder, b"VISIBLE")  # its page waits in memory
        self.assertEqual(files_with(self.cluster.folder, b"PLANTED"), [])

    def test_a_wallet_proves_a_name(self):
        key = SigningKey(bytes(32))
        address = base58.b58encode(bytes(key.verify_key)).decode()
        eve = self.start("eve", self.code, "--wallet", address)
        eve.sees("your name:")
        line = eve.type("eve", "^Anchat: .*Z$")[0]
        eve.type(base58.b58encode(key.sign(line.encode()).signature).decode(), "lobby>")
        eve.type("hello", r"eve ◆ \| hello")
        eve.type("/who", f"◆ {address}")

    @soak
    def test_scripts_send_and_mistakes_are_explained(self):
        [fay] = self.enter("fay")
        # Later starts must work although this code is used up.
        once = run("ns", "code", "anchat", "writer", "--uses", 1, "--node", self.cluster.dir(1))
        self.assertEqual(self.anchat("bot", once.stdout.strip(), "--name", "bot").returncode, 0)
        sent = self.anchat("bot", "send", "--name", "bot", "lobby", "--", "-a\x1b[2J\nb")
        self.assertEqual(sent.returncode, 0, sent.stderr)
        fay.sees(r"bot . \| -a\?\[2J\?b")
        for line, answer in (("/x", "no command /x"), ("/nick BOT", "another user"),
                             ("/create a/b", "not a valid name"), ("/msg", "no user"),
                             ("/create lobby", "exists already"), ("/kick bot", "your own room"),
                             ("/help", "/msg USER TEXT +Send")):
            fay.type(line, answer)
        for user, args, answer in (("bot", ["send", "lobby", "x" * 4001], "at most 4000"),
                                   ("new", [], "access code"), ("new", ["nonsense"], "code")):
            done = self.anchat(user, *args)
            self.assertEqual(done.returncode, 1)
            self.assertRegex(done.stderr, f"^anchat: .*{answer}")


if __name__ == "__main__":
    unittest.main()
