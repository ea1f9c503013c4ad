"""A failed read is not the end of the input: the missing part may be a WHERE."""

import os
import subprocess
import unittest

from harness import DEBROS, environment
from namespace_case import NamespaceCase

BAD_DISK = "/proc/self/mem"  # its first page gives EIO


class ReadErrors(NamespaceCase):
    def with_broken_stdin(self, start, *args):
        """After `start`, the next read fails with EAGAIN."""
        ends = os.pipe2(os.O_NONBLOCK)
        for end in ends:
            self.addCleanup(os.close, end)
        os.write(ends[1], start)
        return subprocess.run(
            [DEBROS, "-n", self.ns, *args],
            stdin=ends[0],
            timeout=120,
            env=environment(DEBROS_NODE=self.cluster.dir(1)),
            capture_output=True,
            text=True,
            check=False,
        )

    def refused(self, done):
        self.assertNotEqual(done.returncode, 0, done.args)
        self.assertIn("cannot read", done.stderr, done.args)

    def test_a_part_of_a_statement_does_not_run(self):
        self.ok("query", "CREATE TABLE t AS SELECT 1 AS x")
        for args in ["sql"], ["sql", "--encoding", "latin1"], ["tx", "-"], ["load", "-"]:
            self.refused(self.with_broken_stdin(b"SELECT 1;\nDELETE FROM t", *args))
            self.assertEqual(self.rows("SELECT x FROM t"), [[1]], args)

    def test_a_part_of_an_import_is_no_success(self):
        line = b'{"key": "a", "value": "b"}\n'
        self.refused(self.with_broken_stdin(line, "kv", "import", "-"))

    def test_a_bad_file_is_not_empty(self):
        self.refused(self.call("tx", BAD_DISK))
        self.refused(self.call("kv", "import", BAD_DISK))
        self.refused(self.call("sql", stdin=f".read {BAD_DISK}".encode()))


if __name__ == "__main__":
    unittest.main(verbosity=2)
