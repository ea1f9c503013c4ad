#!/usr/bin/env python3
"""Payload and golang-migrate, unchanged, rebuild parent tables at three nodes.

    migration_tools.py BUILD_ROOT [TEST]...      such as: Payload.test_with_transactions

Each application has eight users, and one request of 3 s. No request may fail, and no row may
be lost. It needs `go` (scripts/setup soak).
"""

import contextlib
import importlib
import os
import shutil
import subprocess
import sys
import unittest
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(sys.argv.pop(1)).resolve()
SECONDS = 900  # for one command

os.environ["DEBROS"] = str(BUILD / "cli/debros")
os.environ["PATH"] = f"{ROOT}/.deps/bin:{ROOT}/.deps/go/bin:{os.environ['PATH']}"
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "test/gateway"))
harness, rqlite_case = map(importlib.import_module, ("harness", "rqlite_case"))

TABLES = """
CREATE TABLE authors(id INTEGER PRIMARY KEY, name TEXT);
CREATE TABLE posts(id INTEGER PRIMARY KEY, author_id REFERENCES authors ON DELETE CASCADE);
CREATE TABLE reports(n);
"""
REBUILD = """
CREATE TABLE new_authors(id INTEGER PRIMARY KEY, name TEXT {});
INSERT INTO new_authors SELECT * FROM authors;
DROP TABLE authors;
ALTER TABLE new_authors RENAME TO authors;
"""


class Application(rqlite_case.RqliteCase):
    source = ""  # its folder

    def setUp(self) -> None:
        super().setUp()
        self.cwd = BUILD / "soak" / self.source
        shutil.copytree(ROOT / "test/soak" / self.source, self.cwd, dirs_exist_ok=True)
        shutil.rmtree(self.cwd / "migrations", ignore_errors=True)
        (self.cwd / "migrations").mkdir()
        self.env = dict(os.environ)
        self.n_posts = 0

    def command(self, *args: str) -> None:
        subprocess.run(args, cwd=self.cwd, env=self.env, input=b"", timeout=SECONDS, check=True)

    def count(self, rows: str) -> int:
        return int(self.rows(f"SELECT count(*) FROM {rows}")[0][0])

    def needs_name(self, table: str) -> bool:
        return self.count(f"pragma_table_info('{table}') WHERE name = 'name' AND [notnull]") > 0

    @contextlib.contextmanager
    def users(self, *args: str) -> Iterator[None]:
        """They work before, during and after the block."""
        program = subprocess.Popen(
            args, cwd=self.cwd, env=self.env, stdin=subprocess.PIPE, stdout=subprocess.PIPE
        )
        self.addCleanup(program.kill)

        def await_progress() -> None:
            wanted = self.count("posts") + 16
            harness.until(lambda: program.poll() or self.count("posts") >= wanted, "new posts")

        await_progress()
        yield
        await_progress()
        said = program.communicate(timeout=SECONDS)[0]
        self.assertEqual(program.returncode, 0)
        self.n_posts += int(said)
        self.assertEqual(self.count("posts JOIN authors a ON a.id = author_id"), self.n_posts)


class GolangMigrate(Application):
    source = "golang_migrate"

    def test_up_and_down(self) -> None:
        for name, sql in (
            ("1_tables.up", TABLES),
            ("2_name.up", REBUILD.format("NOT NULL")),
            ("2_name.down", REBUILD.format("")),
        ):
            (self.cwd / f"migrations/{name}.sql").write_text(sql, "utf-8")
        self.command("go", "build", "-buildvcs=false", "-o", "main")
        self.env |= {"DB_URL": self.client_url(), "no_proxy": "*"}
        self.command("./main", "1")
        with self.users("./main"):
            for version in "2", "1":
                self.command("./main", version)
                self.assertEqual(self.needs_name("authors"), version == "2")


class Payload(Application):
    source = "payload"

    def setUp(self) -> None:
        super().setUp()
        wanted, have = self.cwd / "package-lock.json", self.cwd / "node_modules/.installed.json"
        if not have.exists() or have.read_bytes() != wanted.read_bytes():
            self.command("npm", "ci", "--silent", "--no-audit", "--no-fund", "--ignore-scripts")
            shutil.copy(wanted, have)
        self.env |= {"DB_TOKEN": self.key, "NODE_ENV": "production", "no_proxy": "*"}
        self.env["PAYLOAD_CONFIG_PATH"] = str(self.cwd / "payload.config.js")
        self.payload("migrate:create", "tables")
        self.payload("migrate")
        self.env["REQUIRED"] = "1"
        self.payload("migrate:create", "names")

    def payload(self, *args: str) -> None:
        self.node = self.node % self.nodes + 1
        self.env["DB_URL"] = f"{self.url(self.node)}/ns/{self.ns}/"
        self.command("node_modules/.bin/payload", *args)

    def check_rows(self) -> None:
        for table in "authors", "posts":
            self.assertTrue(self.needs_name(table))
            self.assertEqual(self.count(f"{table}_tags"), 2 * self.n_posts)

    def test_with_transactions(self) -> None:
        self.env["TRANSACTIONS"] = "1"
        with self.users("node", "users.js"):
            self.payload("migrate")
        self.check_rows()

    def test_without_transactions(self) -> None:
        """Payload's default. Its tables are missing for a moment, as they are on SQLite."""
        with self.users("node", "users.js"):
            pass
        self.payload("migrate")
        self.check_rows()
        with self.users("node", "users.js"):
            pass
        self.check_rows()


if __name__ == "__main__":
    unittest.main()
