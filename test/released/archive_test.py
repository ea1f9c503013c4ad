"""The archive of a released version gives each moment, and a whole cluster.

DEBROS=PROGRAM archive_test.py make FILE.tar.xz   writes such an archive
"""

import json
import sqlite3
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path

HERE = Path(__file__).parent
sys.path.insert(0, str(HERE.parent / "process/harness"))
import harness  # noqa: E402
import make  # noqa: E402
from make import must  # noqa: E402

# Each one comes before a noted moment: an entry, a change in parts, a move, and a gap.
STEPS: list[list[tuple[object, ...]]] = [
    [],
    [("query", "-n", "bank", "INSERT INTO note(body) VALUES (printf('%.*c', 5000000, 'x'))")],
    [("ns", "move", "bank")],
    [
        ("query", "-n", "bank", "UPDATE note SET body = printf('%.*c', 24000000, 'y')"),
        ("query", "-n", "bank", "DELETE FROM note"),
        ("query", "-n", "bank", "VACUUM"),
    ],
]


def write_history(cluster: harness.Cluster, folder: Path) -> None:
    node, moments = cluster.dir(1), []
    archive = ("archive", "run", folder / "bucket", "--key", folder / "archive.key", "--once")
    must("identity", "new", folder / "archive.key")
    make.fill(cluster, folder.parent)
    make.fill_tenants(node, folder)
    must("ns", "create", "--node", node, "sessions", "--partitions", "4", "--group", "0")
    for i in range(32):  # With so many, a log object refers to the table of another one.
        must("ns", "create", "--node", node, f"idle{i}")
    must(*archive, "--node", node)
    for key in make.SESSIONS:
        must("kv", "put", "--node", node, "-n", "sessions", "--ttl", "1176h", key, key.upper())
    for step in STEPS:
        for words in [*step, archive, ("query", "-n", "bank", "UPDATE counter SET n = n + 1")]:
            must(*words, "--node", node)
        time.sleep(0.01)
        moments.append(datetime.now(UTC).isoformat())
        time.sleep(0.01)
    must(*archive, "--node", node)
    (folder / "moments.json").write_text(json.dumps(moments))


def make_archive(out: str) -> None:
    with tempfile.TemporaryDirectory() as parent:
        Path(parent, "data").mkdir()
        cluster = harness.Cluster(parent + "/cluster", nodes=1).start()
        try:
            write_history(cluster, Path(parent, "data"))
        finally:
            cluster.stop()
        owner = ["--owner=0", "--group=0", "--numeric-owner"]
        subprocess.run(["tar", *owner, "-cJf", out, "-C", parent, "data"], check=True)


class Archive010(harness.FolderCase):
    folder: str
    version = "0.10"

    def setUp(self) -> None:
        self.data = Path(self.folder, "data")
        if not self.data.exists():
            with tarfile.open(HERE / self.version / "archive.tar.xz") as packed:
                packed.extractall(self.folder)
        self.archive = (self.data / "bucket", "--key", self.data / "archive.key")

    def test_it_has_each_moment(self) -> None:
        must("archive", "verify", *self.archive)
        file = self.data / "bank.db"
        states: list[object] = []
        for moment in json.loads((self.data / "moments.json").read_text()):
            must(
                "archive",
                "extract",
                *self.archive,
                file,
                "--replace",
                "--of",
                "bank",
                "--at",
                moment,
            )
            with closing(sqlite3.connect(file)) as db:
                states += db.execute("SELECT n, (SELECT length(body) FROM note) FROM counter")
        self.assertEqual(states, [(42, None), (43, 5000000), (44, 5000000), (45, None)])

    def test_it_gives_a_cluster(self) -> None:
        new = harness.Cluster(self.folder + "/new", nodes=1).start()
        self.addCleanup(new.stop)
        node = ("--node", new.dir(1))
        must("restore", "--all", *node, "--from", *self.archive)
        self.assertEqual(new.cell(1, "SELECT group_concat(owner) FROM rich"), "Grace")
        card = ("kv", "get", *node, "-n", "bank", "--raw", "--seal", "cards", "card/1")
        self.assertEqual(must(*card, "--identity", self.data / "owner.key"), "4111")
        for key, code in (("web", 0), ("guest", 0), ("deputy", 0), ("revoked", 3)):
            done = new.run(
                1, "query", "-n", "bank", "--identity", self.data / f"{key}.key", "SELECT 1"
            )
            self.assertEqual(done.returncode, code, key)
        rows = map(json.loads, must("kv", "export", *node, "-n", "sessions").splitlines())
        self.assertEqual(
            {row["key"]: row["value"] for row in rows},
            {key: key.upper() for key in make.SESSIONS},
        )


if __name__ == "__main__":
    if sys.argv[1:2] == ["make"]:
        make_archive(sys.argv[2])
    else:
        unittest.main()
