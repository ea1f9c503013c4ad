"""What an operator hears if `cluster recover` cannot let the numbers rise."""

import tempfile
from datetime import datetime, timedelta
from pathlib import Path

from harness import FolderCase, run
from nodes import Nodes, main


class HardRecovery(FolderCase):
    def setUp(self) -> None:
        self.cluster = Nodes(tempfile.mkdtemp(dir=self.folder), 1)
        self.addCleanup(self.cluster.stop)
        self.home = Path(self.cluster.dir(1))
        self.assertEqual(run("init", "--data-dir", self.home).returncode, 0)
        self.cluster.start(1)
        self.ok("ns", "create", "shop")
        self.ok("query", "-n", "shop", "CREATE TABLE t AS SELECT 'teapot' AS a, 2 AS n")
        self.cluster.processes[1].stop()

    def ok(self, *words: str) -> None:
        done = run(*words, "--node", self.home)
        self.assertEqual(done.returncode, 0, done.stderr)

    def recover(self, *flags: str, inside: tuple[str, ...] = ()) -> str:
        done = run("cluster", "recover", "--data-dir", self.home, *flags, inside=inside)
        self.assertEqual(done.returncode, 0, done.stderr)
        return str(done.stderr)

    def test_a_node_does_not_start_in_the_middle_of_a_recovery(self) -> None:
        (self.home / "log/recovering").touch()
        listen = ("--listen", "/ip4/127.0.0.1/tcp/0")
        done = run("node", "--data-dir", self.home, *listen, timeout=20)
        self.assertIn("repeat `debros cluster recover`", done.stderr)
        self.assertNotIn("warning", self.recover())
        self.cluster.start(1)

    def test_one_damaged_database_does_not_stop_the_others(self) -> None:
        file = self.home / "db/shop.db"
        old = file.read_bytes()
        self.cluster.start(1)
        self.ok("query", "-n", "shop", "UPDATE t SET n = 3")
        self.cluster.processes[1].stop()
        file.write_bytes(old.replace(b"teapot", b"teapod"))
        self.assertRegex(self.recover(), "warning: db/shop.db .* does not work")
        self.cluster.start(1)
        self.ok("kv", "put", "a", "b")
        self.assertNotEqual(
            run("query", "-n", "shop", "SELECT n FROM t", "--node", self.home).returncode, 0
        )

    def test_a_clock_that_cannot_be_right(self) -> None:
        # The sanitizer wants to be the first library.
        env = ("env", "-u", "LD_PRELOAD", "ASAN_OPTIONS=verify_asan_link_order=0")
        for day in ("2024-12-30", "2090-01-03"):
            said = self.recover("--dry-run", inside=(*env, "faketime", day))
            self.assertIn("2025 to 2089", said)

        def after(days: int) -> tuple[str, ...]:
            """From the date of this test, which can itself be a false one."""
            return (*env, "faketime", f"{datetime.now() + timedelta(days):%F %T}")

        for days in (-1, 1, 30):
            said = self.recover("--dry-run", inside=after(days))
            self.assertEqual("the last write was at" in said, days != 1, said)
        said = self.recover(inside=after(800))
        self.assertIn("the last write was at", said)


if __name__ == "__main__":
    main()
