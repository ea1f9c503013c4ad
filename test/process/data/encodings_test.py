"""SQL in other encodings than UTF-8 is converted or refused, by each command."""

import json
import os
import unittest

from namespace_case import NamespaceCase

SCRIPT = "CREATE TABLE IF NOT EXISTS t(name);\r\nINSERT INTO t\r\nVALUES ('Zoë');\r\n"


def checksum(data):
    """As all versions write it into the history, for a text with CR LF."""
    value = 0xCBF29CE484222325
    for byte in data.replace(b"\r\n", b"\n").rstrip(b"\n"):
        value = (value ^ byte) * 0x100000001B3 % 2**64
    return f"{value:016x}"


class Encodings(NamespaceCase):
    def doors(self, content, *flags):
        """The result of each command that takes a script."""
        self.ns = self.namespace()
        path = self.file("1_t.sql", content)
        return [
            self.call("load", path, *flags),
            self.call("tx", path, *flags),
            self.call("sql", *flags, stdin=content),
            self.call("sql", *flags, stdin=f".read {path}".encode()),
            self.call("migrate", os.path.dirname(path), *flags),
        ]

    def test_a_script_is_converted(self):
        for encoding, *flags in (
            ["utf-8-sig"],
            ["utf-16"],
            ["utf-16-be"],
            ["cp1252", "--encoding", "windows-1252"],
        ):
            for done in self.doors(SCRIPT.encode(encoding), *flags):
                self.assertEqual(done.returncode, 0, (done.args, done.stderr))
            self.assertEqual(self.rows("SELECT name FROM t"), [["Zoë"]] * 5, encoding)

    def test_an_unknown_encoding_is_refused(self):
        for done in self.doors(SCRIPT.encode("cp1252")):
            self.assertNotEqual(done.returncode, 0, done.args)
            self.assertRegex(done.stderr, "line [23]: .*--encoding.*WINDOWS-1252 reads 'Zoë'")
        self.assertEqual(self.rows("SELECT name FROM t"), [])

    def test_a_mark_before_a_command_or_statement(self):
        self.assertEqual(
            self.ok("sql", stdin="\ufeff.mode csv\r\nSELECT 1 AS n".encode()).stdout,
            "n\r\n1\r\n",
        )
        self.ok("query", "\ufeffCREATE TABLE t(x);\r\n")

    def test_arguments_are_refused(self):
        self.fails(self.call("query", b"SELECT 'Zo\xeb'"), 2, "not text in UTF-8")
        for param in (b"Zo\xeb", b"text:Zo\xeb"):
            self.fails(self.call("query", "SELECT ?", param), 2, "not text in UTF-8", "blob:")

    def test_an_applied_migration_has_not_changed(self):
        old = SCRIPT.encode("cp1252")
        folder = os.path.dirname(self.file("1_t.sql", old))
        self.ok("migrate", folder, "--encoding", "windows-1252")
        self.assertEqual(self.rows("SELECT checksum FROM debros_migrations"), [[checksum(old)]])
        for number, flags in ((2, []), (3, ["--encoding", "windows-1252"])):
            self.file(f"{number}_more.sql", SCRIPT)  # in UTF-8, whatever the flag says
            applied = json.loads(self.ok("migrate", folder, "-ojson", *flags).stdout)
            self.assertEqual([step["number"] for step in applied], [number])
        self.assertEqual(self.rows("SELECT name FROM t"), [["Zoë"]] * 3)


if __name__ == "__main__":
    unittest.main(verbosity=2)
