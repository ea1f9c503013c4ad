"""Runs Anchat in a pseudo-terminal. The emulator pyte says what a person would see."""
import contextlib
import os
import pty
import re
import subprocess
import sys
import termios
import threading

import pyte
from harness import ClusterCase, environment, run
from nodes import eventually

ANCHAT = [sys.executable, "-m", "anchat"]
ROWS, COLUMNS = 120, 160


class Terminal:

    def __init__(self, args, env, columns):
        self.fd, theirs = pty.openpty()
        termios.tcsetwinsize(theirs, (ROWS, columns))
        self.screen = pyte.Screen(columns, ROWS)
        self.screen.write_process_input = self.press  # the position of the cursor
        self.lock = threading.Lock()
        self.process = subprocess.Popen([*ANCHAT, *args], stdin=theirs, stdout=theirs,
                                        stderr=theirs, env=env, start_new_session=True)
        os.close(theirs)
        self.thread = threading.Thread(target=self.read, daemon=True)
        self.thread.start()

    def read(self):
        stream = pyte.ByteStream(self.screen)
        with contextlib.suppress(OSError):  # the program has ended
            while data := os.read(self.fd, 65536):
                with self.lock:
                    stream.feed(data)

    def text(self):
        with self.lock:
            rows = [self.screen.buffer[y] for y in range(self.screen.cursor.y + 1)]
            columns = range(self.screen.columns)
            return "\n".join("".join(row[x].data for x in columns).rstrip() for row in rows)

    def messages(self):
        """(name, text) of each message on the screen."""
        return re.findall(r"^\d\d:\d\d +(\w+) . \| (.*)$", self.text(), re.M)

    def press(self, keys):
        os.write(self.fd, keys.encode())

    def sees(self, pattern):
        def found():
            match = re.search(pattern, self.text(), re.M)
            assert match, f"{pattern!r} is not on the screen:\n{self.text()}"
            return match
        return eventually(found)

    def type(self, line, expected):
        self.press(line + "\r")
        return self.sees(expected)

    def close(self):
        if self.fd is None:
            return
        self.process.kill()
        self.process.wait()
        self.thread.join()
        os.close(self.fd)
        self.fd = None


class ChatCase(ClusterCase):
    """A cluster after `anchat init`, with an access code."""
    nodes = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        done = cls.anchat("admin", "init", "--node", cls.cluster.dir(1))
        assert done.returncode == 0, done.stderr
        done = run("ns", "code", "anchat", "writer", "--uses", 50, "--node", cls.cluster.dir(1))
        assert done.returncode == 0, done.stderr
        cls.code = done.stdout.strip()

    @classmethod
    def env(cls, user):
        return environment(ANCHAT_HOME=f"{cls.folder}/{user}", TERM="xterm", PYTHONUTF8="1")

    @classmethod
    def anchat(cls, user, *args, env=None):
        return subprocess.run([*ANCHAT, *args], env=env or cls.env(user), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=120, check=False)

    def start(self, user, *args, columns=COLUMNS):
        terminal = Terminal(args, self.env(user), columns)
        self.addCleanup(terminal.close)
        return terminal

    def enter(self, *users):
        terminals = [self.start(user, self.code, "--name", user) for user in users]
        for terminal in terminals:
            terminal.sees("lobby>")
        return terminals
