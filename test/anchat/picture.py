"""Plays a scripted chat, and writes one of its terminals to docs/use/anchat.svg.

    DEBROS=build/cli/debros PYTHONPATH=build/bindings/python:examples/anchat:test/process/harness \\
        /usr/bin/python3 test/anchat/picture.py
"""
import html
import pathlib
import unittest

from nacl.signing import SigningKey
from terminal import ChatCase


def svg(lines):
    texts = "".join(
        f'<text x="16" y="{28 + 20 * i}" xml:space="preserve" '
        f'fill="{"#8b949e" if line.startswith(" ") else "#e6edf3"}">{html.escape(line)}</text>\n'
        for i, line in enumerate(lines))
    return (f'<svg xmlns="http://www.w3.org/2000/svg" width="640" height="{26 + 20 * len(lines)}" '
            'font-family="monospace" font-size="14">\n'
            f'<rect width="100%" height="100%" rx="8" fill="#161b22"/>\n{texts}</svg>\n')


class Picture(ChatCase):

    def test_write(self):
        key, file = SigningKey.generate(), pathlib.Path(self.folder, "id.json")
        file.write_text(str(list(bytes(key) + bytes(key.verify_key))), "utf-8")
        alice, bob = self.enter("alice", "bob")
        bob.type("the demo went well", r"\| the demo")
        carol = self.start("carol", self.code, "--name", "carol", "--wallet", file)
        carol.sees("lobby>")
        carol.type("shipping on friday?", r"\| shipping")
        alice.type("yes, the numbers are in my private room", r"\| yes")
        alice.type("/create --private ops\r/invite bob\r412 orders this week", r"\| 412")
        bob.type("/join alice/ops\rmore than we hoped for", r"\| more")
        carol.type("see you then\r/msg alice may I see them?", r"\| may")
        alice.sees(r"\[@carol 1\] \[lobby 1\]")
        alice.press("/invite carol")
        lines = alice.sees("> /invite carol").string.splitlines()
        (pathlib.Path(__file__).parents[2] / "docs/use/anchat.svg").write_text(svg(lines), "utf-8")


if __name__ == "__main__":
    unittest.main()
