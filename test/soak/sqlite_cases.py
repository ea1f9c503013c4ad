#!/usr/bin/env python3
"""Runs the cases of SQLite's own tests on libdebros and on SQLite, and compares the answers.

    sqlite_cases.py [FOLDER [FILE.test ...]]     default: the variable SQLITE_TESTS

FOLDER is the folder test/ in SQLite's source (Debian: `apt-get source sqlite3`). The program
does not interpret Tcl: it reads the SQL of `do_execsql_test NAME {SQL}` and
`do_catchsql_test NAME {SQL}` if Tcl would not change it. What the tests expect does not
matter, only whether both databases give the same answer.

Each file has a namespace of a cluster of one node, and a database of the module sqlite3 in
memory. Each statement is a request of its own; the statements from BEGIN to COMMIT are one
transaction, as in `debros tx`. If libdebros refuses a statement on purpose (REFUSED), SQLite
does not get it either, so the later cases of the file still start from the same content.
After a write with an unexpected difference, the content differs, and the file ends.
"""
from __future__ import annotations

import collections
import concurrent.futures
import contextlib
import os
import pathlib
import queue
import re
import sqlite3
import sys
import tempfile
import time
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / "process/harness"))

import debros
import harness  # type: ignore[import-not-found]

CASE = re.compile(r"^[ \t]*do_(?:execsql|catchsql)_test[ \t]+([^\s{}-]\S*)[ \t]+\{", re.M)
AT_ONCE = 2  # files, each with a node
PATIENCE = 10.0  # seconds for a statement
TOO_LARGE = {"bigsort", "unionall2"}  # files that need gigabytes, or longer than PATIENCE
# Without a journal, SQLite could not roll back.
JOURNAL_MODE = re.compile(r"(PRAGMA\s+(?:\w+\.)?journal_mode)\s*=\s*\w+", re.I)
WRITES = re.compile(r"\s*(INSERT|REPLACE|UPDATE|DELETE|WITH)\b", re.I)
READS = re.compile(r"\s*(SELECT|VALUES|EXPLAIN|PRAGMA)\b", re.I)

# What libdebros refuses on purpose (docs/use/sql.md), and why.
REFUSED = {
    "ATTACH: use a namespace": r"\b(ATTACH|DETACH)\b",
    "temp would be on one member only": r"\bTEMP(ORARY)?\b|\btemp\.|sqlite_temp_",
    "a PRAGMA that changes the meaning of statements":
        r"\bPRAGMA\s+(?!\w*(_info|_list|_check)\b)",
    "functions that reach outside": r"\b(load_extension|fts3_tokenizer|sqlite_offset)\s*\(",
    "last_insert_rowid() of an earlier request": r"\b(last_insert_rowid|(total_)?changes)\s*\(",
    "a transaction ends in its request": r"^\s*(BEGIN|SAVEPOINT|COMMIT|END|ROLLBACK|RELEASE)\b",
    "VACUUM INTO": r"\bVACUUM\b.*\bINTO\b",
    "a table that tells about one member only":
        r"\b(sqlite_stmt|dbstat|sqlite_dbpage|bytecode|tables_used|pragma_\w+)\b",
    "the tables inside a virtual table":
        r"_(segments|segdir|content|docsize|stat|data|idx|config|node|parent|rowid)\b",
    "an index or generated column on the current time":
        r"^\s*(CREATE|ALTER)\b.*\b(date|time|datetime|julianday|strftime|unixepoch)\s*\(",
    "modules other than fts3 to fts5, rtree and geopoly":
        r"\bVIRTUAL\s+TABLE\b.*\bUSING\s+(?!(fts[345]|fts5vocab|rtree|rtree_i32|geopoly)\b)",
    "optimize() writes, and a query must not": r"^\s*SELECT\s+optimize\(",
    "a date with more than 10 arguments": r"^\s*INSERT INTO t1\(a\) VALUES\(1\),\(2\)",
}
# Neither database gets a write of this kind: the content would differ from then on.
RANDOM = {"random numbers": r"\brandom(blob)?\s*\("}
# What can differ although both answer.
DIFFERS = {
    **RANDOM,
    "the schema has tables of libdebros":
        r"^table table-19|\bsqlite_(master|schema)\b|PRAGMA\s+table_list",
    "settings of the file": r"\bPRAGMA\b",
    "changes() in a trigger counts from the start of the request": r"^e_changes 7\.",
    "SQLite's test opens the file anew": r"^fts4content 6\.2\.",
    "query plans and statistics": r"^\s*EXPLAIN\b|\bsqlite_stat[134]\b",
}

Statements = list[str]
Rows = list[tuple[object, ...]]
Answer = list[Rows] | Exception


def blocks(text: str) -> Iterator[tuple[str, str]]:
    """The name and the SQL of each case that needs no Tcl."""
    for found in CASE.finditer(text):
        depth, end = 1, found.end()
        while depth and end < len(text):
            depth += {"{": 1, "}": -1}.get(text[end], 0)
            end += 2 if text[end] == "\\" else 1
        sql = text[found.end():end - 1]
        if not re.search(r"[$\[\]\\]", sql):
            yield found[1], sql


def statements(sql: str) -> Iterator[str]:
    one = ""
    for part in [*re.split(r"(?<=;)", sql), None]:
        one += part or ""
        if part is None or sqlite3.complete_statement(one):
            if without_comments(one).strip(" \t\r\n;"):
                yield one.strip()
            one = ""


def requests(sql: str) -> Iterator[Statements]:
    """One statement each, or a transaction from its BEGIN to its end."""
    scratch = sqlite3.connect(":memory:", isolation_level=None)
    group: Statements = []
    for one in statements(sql):
        group.append(one)
        words = without_comments(one)
        if re.match(r"\s*(BEGIN|SAVEPOINT|COMMIT|END|RELEASE|ROLLBACK)\b", words, re.I):
            with contextlib.suppress(sqlite3.Error):
                scratch.execute(one)
        if not scratch.in_transaction:
            yield group
            group = []
    scratch.close()
    if group:
        yield group


def without_comments(sql: str) -> str:
    return re.sub(r"--[^\n]*|/\*.*?(\*/|\Z)", " ", sql, flags=re.S)


def ask_debros(namespace: debros.Namespace, request: Statements) -> Answer:
    try:
        if len(request) == 1:
            return [[tuple(row) for row in namespace.execute(request[0])]]
        with namespace.transaction() as transaction:
            for one in request:
                transaction.execute(one)
        return [[tuple(row) for row in rows] for rows in transaction.results]
    except debros.Error as error:
        return error


def ask_sqlite(database: sqlite3.Connection, request: Statements) -> Answer:
    end = time.monotonic() + PATIENCE
    database.set_progress_handler(lambda: time.monotonic() > end, 100000)
    try:
        # As in libdebros, a request that fails changes nothing, also with OR FAIL.
        alone = len(request) == 1 and WRITES.match(without_comments(request[0]))
        ends = ("BEGIN", "COMMIT") if alone else ("", "")
        database.execute(ends[0])
        answer = [database.execute(JOURNAL_MODE.sub(r"\1", one)).fetchall() for one in request]
        database.execute(ends[1])
        return answer
    except (sqlite3.Error, sqlite3.Warning) as error:
        if database.in_transaction:
            database.execute("ROLLBACK")
        return error


def regexp(pattern: object, text: object) -> bool | None:
    return None if None in (pattern, text) else bool(re.search(str(pattern), str(text)))


def open_sqlite() -> sqlite3.Connection:
    """With the settings and limits that libdebros has."""
    database = sqlite3.connect(":memory:", isolation_level=None, check_same_thread=False)
    database.text_factory = lambda text: text.decode("utf-8", "surrogateescape")
    database.execute("PRAGMA foreign_keys = ON")
    database.create_function("regexp", 2, regexp, deterministic=True)
    database.setlimit(sqlite3.SQLITE_LIMIT_LENGTH, 64 << 20)
    return database


def equal(ours: Answer, theirs: Answer) -> bool:
    if isinstance(ours, Exception) or isinstance(theirs, Exception):
        return isinstance(ours, Exception) and isinstance(theirs, Exception)
    return repr(ours) == repr(theirs)  # 1 and 1.0 are not the same


def reason(table: dict[str, str], request: Statements) -> str | None:
    text = without_comments(" ".join(request))
    return next((why for why, sql in table.items() if re.search(sql, text, re.I | re.S)), None)


def only_reads(request: Statements) -> bool:
    return all(READS.match(without_comments(one)) for one in request)


def short(answer: Answer) -> str:
    text = f"error: {answer}" if isinstance(answer, Exception) else repr(answer)
    return text if len(text) < 400 else text[:400] + "..."


class File:
    """Runs the cases of a file."""

    def __init__(self, number: int, path: pathlib.Path) -> None:
        self.number, self.name = number, path.stem
        self.cases = list(blocks(path.read_text(encoding="utf-8", errors="replace")))
        self.equal = 0
        self.expected: collections.Counter[str] = collections.Counter()
        self.unexpected: list[str] = []

    def run(self, node: Node) -> None:
        name = f"file{self.number}"
        node.client.create_namespace(name)
        database = open_sqlite()
        for case, sql in self.cases:
            goes_on = self.compare(node.client.namespace(name), database, case, sql)
            if node.has_ended():
                self.unexpected.append(f"{self.name} {case}: the node has ended: "
                                       f"{node.last_words()}\n    {sql.strip()}")
            if not goes_on or node.has_ended():
                break
        database.close()

    def compare(self, namespace: debros.Namespace, database: sqlite3.Connection, case: str,
                sql: str) -> bool:
        """Returns whether both databases still have the same content."""
        why = None
        for request in requests(sql):
            if reason(RANDOM, request) and not only_reads(request):
                why = reason(RANDOM, request)
                continue
            ours = ask_debros(namespace, request)
            refused = reason(REFUSED, request) if isinstance(ours, Exception) else None
            if refused:
                why = refused
                continue
            theirs = ask_sqlite(database, request)
            if equal(ours, theirs):
                if isinstance(ours, Exception):
                    break  # SQLite does not run the rest of the text either
                continue
            why = reason(DIFFERS, [f"{self.name} {case}:"]) or reason(DIFFERS, request)
            if not why:
                self.unexpected.append(f"{self.name} {case}: {' '.join(request)}\n"
                                       f"    libdebros: {short(ours)}\n"
                                       f"    SQLite:    {short(theirs)}")
                return only_reads(request)
        if why:
            self.expected[why] += 1
        else:
            self.equal += 1
        return True


class Node:
    """A cluster of one node, and its client."""

    def __init__(self) -> None:
        self.folder = tempfile.TemporaryDirectory(prefix="debros-sqlite-")
        data = os.path.join(self.folder.name, "node")
        done = harness.run("init", "--data-dir", data)
        if done.returncode != 0:
            raise RuntimeError(f"debros init: {done.stderr}")
        self.process = harness.Process("node", "--data-dir", data, "--listen",
                                       "/ip4/127.0.0.1/tcp/0")
        self.process.wait_ready()
        self.client = debros.connect(data, request_timeout=PATIENCE).open()

    def has_ended(self) -> bool:
        return self.process.process.poll() is not None

    def last_words(self) -> str:
        return "".join(self.process.stderr[-1:]).strip()

    def close(self) -> None:
        self.client.close()
        if self.has_ended():
            self.process.kill()
        else:
            self.process.stop()
        self.folder.cleanup()


def work(files: queue.SimpleQueue[File]) -> None:
    """Runs files until none is left. A node that has ended gets a successor."""
    node = Node()
    try:
        while True:
            file = files.get_nowait()
            file.run(node)
            if file.unexpected:
                print("\n".join(file.unexpected), flush=True)
            if node.has_ended():
                node.close()
                node = Node()
    except queue.Empty:
        pass
    finally:
        node.close()


def main() -> int:
    words = sys.argv[1:] or [os.environ.get("SQLITE_TESTS", "")]
    paths = sorted(pathlib.Path(words[0]).glob("*.test")) if words[0] else []
    if not paths:
        print("SQLite's tests are skipped: get them with `apt-get source sqlite3` (needs a "
              "deb-src line in apt's sources), and set SQLITE_TESTS to the folder test/")
        return 0
    files = [File(i, path) for i, path in enumerate(paths)
             if not words[1:] or path.name in words[1:]]
    files = [file for file in files if file.cases and file.name not in TOO_LARGE]
    with tempfile.TemporaryDirectory(prefix="debros-sqlite-") as folder:
        os.chdir(folder)  # for the files that a statement may name
        todo: queue.SimpleQueue[File] = queue.SimpleQueue()
        for file in files:
            todo.put(file)
        with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
            for worker in [pool.submit(work, todo) for _ in range(AT_ONCE)]:
                worker.result()
    expected = sum((file.expected for file in files), collections.Counter[str]())
    unexpected = sum(len(file.unexpected) for file in files)
    print(f"\n{len(files)} files: {sum(file.equal for file in files)} cases equal")
    for why, count in expected.most_common():
        print(f"{count:6} expected differences: {why}")
    print(f"{unexpected:6} unexpected differences")
    return int(unexpected > 0)


if __name__ == "__main__":
    sys.exit(main())
