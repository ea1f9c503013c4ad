"""A terminal gets no control characters of values, names and errors; a pipe gets them all."""

import contextlib
import json
import os
import pty
import re
import subprocess
import unittest

from harness import DEBROS, environment, run
from namespace_case import NamespaceCase

CONTROLS = "\x1b\x07\x08\r\x7f\x9b\u202e\u2066"
TEXT = f"a{CONTROLS}z"


class Terminal(NamespaceCase):
    def at_terminal(self, *args):
        """What a terminal gets of stdout and stderr."""
        ours, theirs = pty.openpty()
        data = b""
        with subprocess.Popen(
            [DEBROS, *args],
            stdin=subprocess.DEVNULL,
            stdout=theirs,
            stderr=theirs,
            env=environment(DEBROS_NODE=self.cluster.dir(1)),
        ):
            os.close(theirs)
            with contextlib.suppress(OSError):  # EIO: the program has ended
                while more := os.read(ours, 65536):
                    data += more
            os.close(ours)
        text = data.decode().replace("\r\r\n", "\n").replace("\r\n", "\n")
        return re.sub("\r(exporting \\d+)?\x1b\\[K", "", text)  # the progress line

    def shown(self, *args):
        """It must have TEXT, with escapes."""
        text = self.at_terminal(*args)
        self.assertFalse(set(text) & set(CONTROLS), (args, text))
        self.assertIn("\\u202e\\u2066z", text, args)
        return text

    def test_a_dash_stands_where_a_column_does_not_apply(self):
        for form in ("-otable", "-obox", "-oline", "-omarkdown"):
            for command in (("ns", "show", "default"), ("identity", "whoami")):
                text = self.at_terminal(*command, form)
                self.assertNotIn("NULL", text)
                piped = run(*command, form, "--node", self.cluster.dir(1)).stdout.split()
                self.assertIn("NULL", piped)
                self.assertEqual(text.split().count("-"), piped.count("NULL"))
            self.assertIn("NULL", self.at_terminal("query", "SELECT NULL AS a", form))
        self.assertIn(",NULL", self.at_terminal("identity", "whoami", "-ocsv"))
        self.assertIn(": null", self.at_terminal("identity", "whoami", "-ojson"))

    def test_values_and_columns(self):
        sql = f"SELECT '{TEXT}' || CAST(x'ff' AS TEXT) AS \"{TEXT}\" UNION ALL SELECT 'b'"
        for form in ("table", "box", "line", "markdown", "csv"):
            self.assertIn("z\\xff", self.shown("query", "-o", form, sql))
        self.shown("query", f'SELECT 1 AS "{TEXT}" WHERE 0')
        box = self.shown("query", "-obox", sql).splitlines()
        self.assertEqual(len({len(line) for line in box}), 1, box)
        self.assertEqual(
            json.loads(self.shown("query", "-ojson", "SELECT ? AS t", TEXT)), [{"t": TEXT}]
        )
        self.assertEqual(
            self.ok("query", "-oline", "SELECT ? AS t", TEXT).stdout, f"t = {TEXT}\n"
        )

    def test_a_value_cannot_look_like_another_line(self):
        self.assertIn(
            "\n    b = 2", self.shown("query", "-oline", "SELECT ? AS a", TEXT + "\nb = 2")
        )
        self.ok("kv", "put", "k", "a\u202e\u2066z\nother  value")
        self.assertIn(
            "z\\x0aother", self.shown("kv", "watch", "--list", "--count=1", "-n", self.ns)
        )

    def test_names_and_errors(self):
        self.ok("query", f'CREATE TABLE "{TEXT}"(x CONSTRAINT "{TEXT}" CHECK (x > 0))')
        self.ok("kv", "put", "k", TEXT)
        for args in (
            ["schema"],
            ["schema", "--sql"],
            ["dump"],
            ["kv", "get", "k", "--raw"],
            ["kv", "export"],
            ["query", f'INSERT INTO "{TEXT}" VALUES (0)'],
            [TEXT],
        ):
            self.shown(*args, "-n", self.ns)


if __name__ == "__main__":
    unittest.main(verbosity=2)
