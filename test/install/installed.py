"""What depends on the operating system, tried with the installed packages and their programs.

scripts/test-install runs it in a folder that has venv/ and node_modules/. It uses only
127.0.0.1, and nothing that macOS lacks.
"""

import asyncio
import http.client
import os
import pty
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import debros

PROGRAM = str(Path("venv/bin/debros").absolute())
PATIENCE_S = 60
LOOPBACK = ["/ip4/127.0.0.1/tcp/0"]
JAVASCRIPT = """
import { connect, init, startNode } from 'debros';
const [running, own, ...listen] = process.argv.slice(1);
await init(own);
for (const db of [await connect(running), await startNode(own, { listen })]) {
  await db.exec('CREATE TABLE js(a)');
  await Promise.all([1, 2, 3].map((n) => db.exec('INSERT INTO js VALUES (?)', [n])));
  console.log(String((await db.query('SELECT sum(a) AS n FROM js'))[0].n));
  await db.close();
}
"""
COUNT_INTERRUPTS = """
import os, signal, sys, time
reader, writer = os.pipe()
os.set_blocking(writer, False)
signal.signal(signal.SIGINT, lambda *_: None)
signal.set_wakeup_fd(writer)
open(sys.argv[1], "w").close()
time.sleep(2)
os.close(writer)
sys.exit(40 + len(os.read(reader, 9)))
"""


def run(*words: str | Path) -> str:
    return subprocess.check_output(words, encoding="utf-8", timeout=PATIENCE_S)


def until(condition: Callable[[], object], what: str) -> None:
    end = time.monotonic() + PATIENCE_S
    while not condition():
        if time.monotonic() > end:
            raise AssertionError(f"after {PATIENCE_S} s it is not true that {what}")
        time.sleep(0.05)


def has_ended(pid: int) -> bool:
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return True
    return False


class Installed(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="débros ")))
        self.node = str(self.folder / "node1")

    def start(self, *words: str | Path, last: str) -> tuple[subprocess.Popen[bytes], str]:
        """Returns the process and its output, when that contains `last`."""
        log = self.folder / f"{time.monotonic_ns()}.out"
        with log.open("w") as out:
            process = subprocess.Popen(words, stdout=out)
        self.addCleanup(process.wait, PATIENCE_S)
        self.addCleanup(process.terminate)
        until(lambda: last in log.read_text() or process.poll() is not None, f"{words} start")
        self.assertIn(last, log.read_text())
        return process, log.read_text()

    def dev(self, nodes: int = 1, program: str = PROGRAM) -> subprocess.Popen[bytes]:
        """It starts with the limit of open files that macOS has."""
        limited = ("sh", "-c", 'ulimit -S -n 256; exec "$@"', "sh", program, "dev")
        flags = (f"--nodes={nodes}", f"--data-dir={self.folder}", "--http=127.0.0.1:0")
        process, text = self.start(*limited, *flags, last="ready")
        self.port = int(re.findall(r"node1: http://127.0.0.1:(\d+)", text)[0])
        return process

    def fetch(self, method: str, path: str, body: bytes | None = None) -> bytes:
        with closing(http.client.HTTPConnection("127.0.0.1", self.port, PATIENCE_S)) as link:
            link.request(method, path, body, {"Content-Type": "application/octet-stream"})
            answer = link.getresponse()
            content = answer.read()
        self.assertLess(answer.status, 300, content)
        return content

    def pids(self) -> list[int]:
        return [int(path.read_text()) for path in sorted(self.folder.glob("*/node.pid"))]

    def test_the_library_locks_its_folder_and_keeps_its_data(self) -> None:
        with debros.Node(self.node, create=True, listen=LOOPBACK) as node:
            node.execute("CREATE TABLE t AS SELECT " + "+".join(["1"] * 900))  # a deep stack
            with self.assertRaises(debros.Error), debros.Node(self.node, listen=LOOPBACK):
                pass
        with debros.Node(self.node, listen=LOOPBACK) as node:
            self.assertEqual([row[0] for row in node.execute("SELECT * FROM t")], [900])

    def test_a_cluster_survives_kills(self) -> None:
        dev = self.dev(3)
        first, *others = self.pids()
        os.kill(first, signal.SIGKILL)
        with debros.connect(self.folder / "node2") as db:
            db.kv.put("key", "kept")
        dev.kill()
        until(lambda: all(map(has_ended, others)), "the nodes end with `debros dev`")
        dev = self.dev(3)
        self.assertEqual(self.fetch("GET", "/kv/key"), b"kept")
        dev.terminate()
        self.assertEqual((dev.wait(PATIENCE_S), self.pids()), (0, []))

    def test_python_waits_in_threads_and_in_asyncio(self) -> None:
        async def listen() -> bytes:
            async with debros.connect(self.node) as db, db.subscribe("news") as news:
                await db.publish("news", await db.kv.get("key99"))
                return (await anext(aiter(news))).payload

        self.dev()
        with debros.connect(self.node) as db, ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda n: db.kv.put(f"key{n}", str(n)), range(100)))
        self.assertEqual(asyncio.run(asyncio.wait_for(listen(), PATIENCE_S)), b"99")

    def test_node_js_has_a_program_a_client_and_a_node(self) -> None:
        self.dev(program="node_modules/.bin/debros")
        script = ("node", "--input-type=module", "-e", JAVASCRIPT)
        self.assertEqual(run(*script, self.node, self.folder / "own", *LOOPBACK), "6\n6\n")

    def test_files_and_tables_have_any_characters(self) -> None:
        self.dev()
        file, here = self.folder / "t.csv", f"--node={self.node}"
        file.write_text("name,n\n表\uff3c,1.5\n", "shift_jis")
        run(PROGRAM, "load", here, "--encoding=shift_jis", file)
        table = run(PROGRAM, "query", here, "-o", "table", "SELECT name, n FROM t")
        self.assertEqual(table, "name   n\n表\uff3c 1.5\n")
        run(PROGRAM, "backup", here, self.folder / "copy.db")
        self.assertIn("表".encode(), (self.folder / "copy.db").read_bytes())

    def test_http_has_the_console_and_starts_jobs(self) -> None:
        self.dev()
        self.assertIn(b"<html", self.fetch("GET", "/console/"))
        self.fetch("POST", "/db/load", b"CREATE TABLE t AS SELECT hex(zeroblob(200000));")
        self.assertIn(b"0" * 400000, self.fetch("GET", "/db/backup?fmt=sql"))

    def test_http_notices_clients_that_leave(self) -> None:
        self.dev()
        with socket.create_connection(("127.0.0.1", self.port), PATIENCE_S) as link:
            link.sendall(b"GET /watch?prefix=a HTTP/1.1\r\nHost: localhost\r\n\r\n")
            self.assertIn(b" 200 ", link.recv(4096))
            link.shutdown(socket.SHUT_WR)
            until(lambda: not link.recv(4096), "the stream ends")

    def test_a_lock_ends_the_orphans_of_its_command(self) -> None:
        self.dev()
        script = "(sleep 200 & echo $!); echo $PPID started; exec sleep 200"
        for victim in "holder", "supervisor":
            lock = (PROGRAM, "kv", "lock", f"--node={self.node}", victim, "--")
            holder, text = self.start(*lock, "sh", "-c", script, last="started")
            orphan, supervisor = map(int, text.split()[:2])
            os.kill(holder.pid if victim == "holder" else supervisor, signal.SIGKILL)
            until(lambda pid=orphan: has_ended(pid), f"the orphan ends with the {victim}")

    def test_the_command_of_a_lock_gets_ctrl_c_once(self) -> None:
        self.dev()
        keys, terminal = pty.openpty()
        self.addCleanup(os.close, terminal)
        self.addCleanup(os.close, keys)
        login = "import os, sys; os.login_tty(0); os.execv(sys.argv[1], sys.argv[1:])"
        mark = self.folder / "started"
        words = [sys.executable, "-c", login, PROGRAM, "kv", "lock", f"--node={self.node}"]
        words += ["job", "--", sys.executable, "-c", COUNT_INTERRUPTS, str(mark)]
        holder = subprocess.Popen(words, stdin=terminal)
        self.addCleanup(holder.kill)
        until(mark.exists, "the command starts")
        os.write(keys, b"\x03")
        os.read(keys, 4096)  # on macOS, a session does not end with an unread echo
        self.assertEqual(holder.wait(PATIENCE_S), 41)


if __name__ == "__main__":
    unittest.main()
