"""A captured UPDATE of 1 GB needs no more memory than one of 100 MB."""

import os
import re
import shutil
import unittest
from pathlib import Path

from harness import FolderCase
from memory import SANITIZED
from nodes import Nodes

ROW = 20_000
SIZES_MB = (100, 1000) if "DEBROS_LONG" in os.environ else (50, 150)
SLACK = 24 << 20
PATIENT = ("--timeout", "20m")


@unittest.skipIf(SANITIZED, "a sanitizer keeps freed memory")
class CaptureMemory(FolderCase):
    def peak_of(self, size_mb: int) -> int:
        n_rows = size_mb * 1_000_000 // ROW
        nodes = Nodes(Path(self.folder, str(size_mb)), 1)
        self.addCleanup(nodes.stop)
        nodes.create()
        nodes.query(1, "CREATE TABLE t(id INTEGER PRIMARY KEY, v)")
        fill = (
            f"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT {n_rows}) "
            f"INSERT INTO t SELECT i, printf('%.{ROW}c', 'a') FROM n"
        )
        nodes.query(1, fill, *PATIENT, timeout=1200)
        for args in (("create", "changes"), ("capture", "changes", "t")):
            nodes.run(1, "stream", *args).check_returncode()
        nodes.stop()
        nodes.start()
        nodes.query(1, "UPDATE t SET v = upper(v)", *PATIENT, timeout=1200)
        status = Path(f"/proc/{nodes.processes[1].process.pid}/status").read_text("utf-8")
        right = (
            "SELECT count(*) AS n FROM t JOIN debros_stream_changes ON seq = t.id "
            "WHERE payload = json_object('op', 'update', 'table', 't', "
            "'before', json_object('id', t.id, "
            "'v', lower(v)), 'after', json_object('id', t.id, 'v', v))"
        )
        self.assertEqual(nodes.query(1, right, *PATIENT, timeout=1200), [{"n": n_rows}])
        nodes.stop()
        shutil.rmtree(nodes.folder)
        peak = int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) << 10
        print(f"{size_mb} MB: {peak >> 20} MiB", flush=True)
        return peak

    def test_memory_does_not_grow_with_the_update(self) -> None:
        small, large = map(self.peak_of, SIZES_MB)
        self.assertLess(large, small + SLACK)


if __name__ == "__main__":
    unittest.main()
