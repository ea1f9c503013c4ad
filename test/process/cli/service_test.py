"""conf/debros.service: what it runs exists, and systemd takes it as it is."""
import configparser
import os
import re
import subprocess
import unittest

from harness import DEBROS, FolderCase, Process, run

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
UNIT = os.path.join(ROOT, "conf", "debros.service")


def read_unit(path=UNIT):
    with open(path, encoding="utf-8") as file:
        return file.read()


class Service(FolderCase):
    def commands(self):
        """The words of each ExecStart line, without the program's path."""
        lines = re.findall(r"(?m)^ExecStart\w*=(\S+) (.*)$", read_unit())
        self.assertEqual([path for path, _ in lines], ["/usr/bin/debros"] * len(lines))
        self.assertTrue(lines)
        return [words.split() for _, words in lines]

    def test_the_flags_exist(self):
        helped = run("node", "--help").stdout
        for words in self.commands():
            self.assertEqual(words[0], "node")
            for flag in (word for word in words if word.startswith("--")):
                self.assertRegex(helped, rf"(?m)^\s+{flag}\b")

    def test_the_commands_of_its_comment_exist(self):
        for words in re.findall(r"(?m)^#   debros (.*?)(?:  +.*)?$", read_unit()):
            command, *rest = words.split()
            helped = run(command, "--help")
            self.assertEqual(helped.returncode, 0)
            for flag in (word for word in rest if word.startswith("--")):
                self.assertRegex(helped.stdout, rf"(?m)^\s+{flag}\b")

    def started(self, folder, config):
        """ExecStart with the paths of a machine of our own in place of the unit's."""
        (start,) = self.commands()  # the exit status of others does not end the restarts
        paths = {"/etc/debros/node.yaml": config, "/var/lib/debros": folder}
        return [paths.get(word, word) for word in start]

    def test_it_starts_as_written(self):
        folder = os.path.join(self.folder, "state")
        self.assertEqual(run("init", "--data-dir", folder).returncode, 0)
        start = self.started(folder, os.path.join(ROOT, "conf", "node.yaml"))
        node = Process(*start, "--listen", "/ip4/127.0.0.1/tcp/0")
        self.addCleanup(node.kill)
        node.wait_ready()
        self.assertEqual(run("status", "--node", folder).returncode, 0)
        self.assertEqual(node.stop(), 0)

    def test_only_what_needs_its_owner_is_not_started_again(self):
        (codes,) = re.findall(r"(?m)^RestartPreventExitStatus=(.*)$", read_unit())
        folder = os.path.join(self.folder, "late")
        os.mkdir(folder)
        start = self.started(folder, os.path.join(ROOT, "conf", "node.yaml"))
        done = run(*start)
        self.assertIn(str(done.returncode), codes.split(), done.stderr)
        self.assertEqual(run("init", "--data-dir", folder).returncode, 0)
        done = run(*start, "--listen", "/ip4/192.0.2.1/tcp/4001")  # RFC 5737: nobody's
        self.assertIn("is not an address of this machine", done.stderr)
        self.assertNotIn(str(done.returncode), ["0", *codes.split()])

    def test_systemd_verifies_it(self):
        self.verify("debros.service")
        self.verify("debros-archive.service")

    def verify(self, name):
        unit, text = os.path.join(self.folder, name), read_unit(os.path.join(ROOT, "conf", name))
        with open(unit, "w", encoding="utf-8") as file:
            file.write(text.replace("/usr/bin/debros", os.path.abspath(DEBROS)))
        done = subprocess.run(["systemd-analyze", "verify", unit], capture_output=True,
                              text=True, timeout=60, check=False)
        ours = [line for line in done.stderr.splitlines() if name in line]
        self.assertEqual((done.returncode, ours), (0, []), done.stderr)

    def test_each_setting_stands_once(self):
        parser = configparser.ConfigParser(strict=True, interpolation=None)
        parser.optionxform = str
        text = re.sub(r"(?m)^(SystemCallFilter=~|#).*$", "", read_unit())
        parser.read_string(text)
        self.assertEqual(parser.sections(), ["Unit", "Service", "Install"])
        self.assertEqual(parser["Service"]["DynamicUser"], "yes")


if __name__ == "__main__":
    unittest.main(verbosity=2)
