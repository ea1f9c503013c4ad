#!/usr/bin/env python3
"""Runs unchanged clients and tools of libSQL at three nodes.

    libsql_clients.py BUILD_ROOT [TEST]...      such as: Clients.test_go

It installs what libsql/ names into BUILD_ROOT/soak/libsql, and needs `go` and `cargo`
(scripts/setup soak). The programs are those of docs/use/libsql.md.
"""

import importlib
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(sys.argv.pop(1)).resolve()
PROJECT = BUILD / "soak/libsql"
PAGE = (ROOT / "docs/use/libsql.md").read_text("utf-8")
SECONDS = 1200  # for one command

os.environ["DEBROS"] = str(BUILD / "cli/debros")
os.environ["PATH"] = f"{ROOT}/.deps/bin:{ROOT}/.deps/go/bin:{os.environ['PATH']}"
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "test/gateway"))
harness, hrana = map(importlib.import_module, ("harness", "hrana"))

# A new foreign key, or a new CHECK, makes drizzle-kit rebuild a table.
DRIZZLE_SCHEMA = """
import { sql } from 'drizzle-orm';
import { check, integer, sqliteTable } from 'drizzle-orm/sqlite-core';
const id = () => integer().primaryKey();
const checks = (name) => () => (REBUILT ? [check(name, sql`id > 0`)] : []);
const child = (parent) => integer().references(() => parent.id, { onDelete: 'cascade' });
export const a = sqliteTable('a', { id: id() }, checks('a_positive'));
export const b = sqliteTable('b', { id: id() }, checks('b_positive'));
export const c = sqliteTable('c', { id: id(), a: child(a), b: child(b) });
"""

PRISMA_SCHEMA = """
generator client {
  provider = "prisma-client-js"
  output   = "generated"
}
datasource db {
  provider = "sqlite"
}
model Customer {
  id     Int     @id @default(autoincrement())
  email  String  @unique
  orders Order[]
}
model Order {
  id         Int      @id @default(autoincrement())
  customerId Int
  customer   Customer @relation(fields: [customerId], references: [id], onDelete: Cascade)
}
"""
PRISMA_TABLES = """
CREATE TABLE Customer(id INTEGER PRIMARY KEY AUTOINCREMENT, email TEXT NOT NULL UNIQUE);
CREATE TABLE "Order"(id INTEGER PRIMARY KEY AUTOINCREMENT,
    customerId INTEGER NOT NULL REFERENCES Customer ON DELETE CASCADE)
"""
PRISMA_PROGRAM = """
const signUp = (db, email) =>
  db.customer.create({ data: { email, orders: { create: [{}, {}] } } });
await Promise.all(Array.from({ length: 20 }, (_, i) => signUp(prisma, `user ${i}`)));
const failed = await prisma.$transaction(async (tx) => {
  await signUp(tx, 'undone');
  await signUp(tx, 'user 1');
}).catch((error) => error.code);
await prisma.customer.delete({ where: { email: 'user 2' } });
console.log(failed, await prisma.customer.count(), await prisma.order.count());
"""

# Longer than a stream with state lives.
PYTHON_PAUSE = """
import time
time.sleep(11)
db.executemany("INSERT INTO book VALUES (?, ?)", [("Eden", 1959), ("Fiasco", 1986)])
db.rollback()
print(db.execute("SELECT count(*) FROM book").fetchone()[0])
"""


def example(language: str, containing: str = "") -> str:
    blocks = re.findall(rf"^```{language}\n(.*?)^```$", PAGE, re.M | re.S)
    return str(next(block for block in blocks if containing in block))


class Clients(harness.GatewayCase):
    nodes = 3
    n_namespaces = 0

    @classmethod
    def setUpClass(cls) -> None:
        shutil.copytree(ROOT / "test/soak/libsql", PROJECT, dirs_exist_ok=True)
        super().setUpClass()

    def setUp(self) -> None:
        Clients.n_namespaces += 1
        ns = f"shop{self.n_namespaces}"
        self.debros("ns", "create", ns)
        token, node = self.token(ns), self.n_namespaces % self.nodes + 1
        self.db = hrana.Stream(self.url(node), ns, token)
        self.env = os.environ | {"DB_URL": f"{self.url(node)}/ns/{ns}/", "DB_TOKEN": token}
        self.cwd = PROJECT

    def command(self, *args: object) -> str:
        done = subprocess.run(
            list(map(str, args)),
            cwd=self.cwd,
            env=self.env,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=SECONDS,
            check=False,
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def write(self, name: str, text: str) -> None:
        (self.cwd / name).parent.mkdir(exist_ok=True)
        (self.cwd / name).write_text(text, "utf-8")

    def enter_node_project(self) -> None:
        wanted, have = PROJECT / "package-lock.json", PROJECT / "node_modules/.installed.json"
        if not have.exists() or have.read_bytes() != wanted.read_bytes():
            self.command("npm", "ci", "--silent", "--no-audit", "--no-fund", "--ignore-scripts")
            shutil.copy(wanted, have)
        self.cwd = Path(tempfile.mkdtemp(dir=PROJECT))
        self.addCleanup(shutil.rmtree, self.cwd)

    def test_go(self) -> None:
        self.write("main.go", example("go"))
        self.assertEqual(self.command("go", "run", "main.go"), "Solaris 1961\n")

    def test_rust(self) -> None:
        self.assertIn(example("toml"), (PROJECT / "Cargo.toml").read_text("utf-8"))
        self.write("src/main.rs", example("rust"))
        self.assertEqual(self.command("cargo", "run", "--locked", "--quiet"), "Solaris 1961\n")

    def test_python(self) -> None:
        self.command(sys.executable, "-m", "venv", "venv")
        self.command("venv/bin/pip", "install", "--quiet", "-r", "requirements.txt")
        said = self.command("venv/bin/python", "-c", example("python") + PYTHON_PAUSE)
        self.assertEqual(said, "Solaris 1961\n1\n")

    def test_prisma(self) -> None:
        self.enter_node_project()
        self.db.send(hrana.sequence(PRISMA_TABLES))
        self.write("schema.prisma", PRISMA_SCHEMA)
        self.write("main.js", example("js", "PrismaLibSql") + PRISMA_PROGRAM)
        # With these, Prisma downloads nothing and reports nothing.
        self.env |= {"PRISMA_SCHEMA_ENGINE_BINARY": "/bin/false", "CHECKPOINT_DISABLE": "1"}
        self.env |= {"HOME": str(self.cwd), "CI": "1"}
        self.command(PROJECT / "node_modules/.bin/prisma", "generate", "--no-hints")
        self.assertEqual(self.command("node", "main.js"), "P2039 19 38\n")

    def drizzle_kit(self, *args: str) -> str:
        return self.command(PROJECT / "node_modules/.bin/drizzle-kit", *args)

    def rebuild_tables(self, dialect: str, *commands: str) -> None:
        """Creates the tables with the commands, fills them, and changes them."""
        self.enter_node_project()
        self.write("drizzle.config.js", example("js", "dialect").replace("turso", dialect))
        if dialect == "sqlite":
            self.env["DB_URL"] += "?authToken=" + self.env.pop("DB_TOKEN")
        self.write("schema.js", DRIZZLE_SCHEMA.replace("REBUILT", "false"))
        for command in commands:
            self.drizzle_kit(command)
        self.db.run("INSERT INTO a VALUES (1)", "INSERT INTO b VALUES (1)")
        self.db.run("INSERT INTO c VALUES (1, 1, 1)", "CREATE TABLE debros_seals(name)")
        self.write("schema.js", DRIZZLE_SCHEMA.replace("REBUILT", "true"))
        for command in commands:
            self.drizzle_kit(command)
        self.assertEqual(self.db.rows("SELECT * FROM c"), [(1, 1, 1)])
        self.assertEqual(self.db.rows("SELECT * FROM debros_seals"), [])
        n_changed = self.db.value("SELECT count(*) FROM sqlite_master WHERE sql LIKE '%CHECK%'")
        self.assertEqual(n_changed, 2)

    def pull(self) -> None:
        self.drizzle_kit("pull")
        pulled = (self.cwd / "drizzle/schema.ts").read_text("utf-8")
        self.assertEqual(sorted(re.findall(r'sqliteTable\("(\w+)"', pulled)), ["a", "b", "c"])

    def test_drizzle_kit_turso_push(self) -> None:
        self.rebuild_tables("turso", "push")
        self.pull()

    def test_drizzle_kit_turso_migrate(self) -> None:
        self.rebuild_tables("turso", "generate", "migrate")

    def test_drizzle_kit_sqlite_push(self) -> None:
        self.rebuild_tables("sqlite", "push")
        self.pull()

    def test_drizzle_kit_sqlite_migrate(self) -> None:
        self.rebuild_tables("sqlite", "generate", "migrate")


if __name__ == "__main__":
    unittest.main()
