#!/usr/bin/env python3
"""The read level of each driver reaches the node.

While both followers are stopped, the leader answers weak reads. The others wait for them.
"""

import asyncio
import json
import os
import signal
import subprocess
import sys
import unittest
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from functools import partial
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

TESTS = Path(__file__).resolve().parents[1]
sys.path += [str(TESTS / "process/harness"), str(TESTS / "python")]

# ruff: noqa: E402
import installed  # noqa: F401  # isort: skip

import debros
import django
import sqlalchemy as sa
from debros import dbapi
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.db.utils import ConnectionHandler
from harness import Cluster, FolderCase, pause, soak
from sqlalchemy.ext.asyncio import create_async_engine
from steps import DRIVERS

READ = "SELECT n FROM t"
settings.configure()
django.setup()


class Levels(FolderCase):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        config = Path(cls.folder, "config.yaml")
        config.write_text("database: {election_timeout: 1m}")
        cls.cluster = Cluster(f"{cls.folder}/cluster", http="127.0.0.1:0", config=config)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()
        cls.leader = cls.cluster.leader()
        cls.dir = cls.cluster.dir(cls.leader)
        cls.db = cls.enterClassContext(debros.connect(cls.dir))
        cls.db.execute("CREATE TABLE t AS SELECT 7 AS n")
        cls.db.kv.put("n", "7")

    @contextmanager
    def without_majority(self) -> Iterator[None]:
        pids = [self.cluster.pid(n) for n in self.cluster.numbers() if n != self.leader]
        try:
            for pid in pids:
                pause(pid)
            yield
        finally:
            for pid in pids:
                os.kill(pid, signal.SIGCONT)

    def pep249(self, begin: str = "", for_update: bool = False, **options: Any) -> Any:
        with dbapi.connect(self.dir, **options) as db:
            return db.execute(begin).execute(READ, for_update=for_update).fetchone()[0]

    def native(self, **options: Any) -> Any:
        with self.db.begin(mode="read_committed", **options) as tx:
            return tx.fetch_value(READ)

    def django(self, migrates: bool = False, **options: Any) -> Any:
        own = {"ENGINE": "debros.django", "HOST": self.dir, "NAME": "default"}
        handler = ConnectionHandler({"default": {**own, "OPTIONS": options}})
        with closing(handler["default"]) as db:
            if migrates:
                db.prepare_database()
            return db.cursor().execute(READ).fetchone()[0]

    def sqlalchemy(self, scheme: str = "debros", **options: Any) -> Any:
        url = sa.URL.create(scheme, database=self.dir, query=options)
        with sa.create_engine(url, poolclass=sa.NullPool).connect() as db:
            return db.execution_options(stream_results=True).scalar(sa.text(READ))

    def sqlalchemy_async(self, **options: Any) -> Any:
        async def read() -> Any:
            url = f"debros:///{self.dir}"
            engine = create_async_engine(url, poolclass=sa.NullPool, connect_args=options)
            async with engine.connect() as db:
                return await db.scalar(sa.text(READ))

        return asyncio.run(read())

    def fetch(self, path: str, body: Any, read_level: str = "") -> list[Any]:
        address = self.cluster.read(self.leader, "http.url").removeprefix("http://")
        prefix = read_level and f"/ns/default/read_level/{read_level}"
        with closing(HTTPConnection(address, timeout=60)) as http:
            http.request("POST" if body else "GET", prefix + path, body and json.dumps(body))
            return list(map(json.loads, http.getresponse().read().splitlines()))

    def hrana(self, *before: str, **options: Any) -> Any:
        requests = [{"type": "execute", "stmt": {"sql": sql}} for sql in (*before, READ)]
        body = {"requests": [*requests, {"type": "close"}]}
        result = self.fetch("/v2/pipeline", body, **options)[0]["results"][-2]
        return int(result["response"]["result"]["rows"][0][0]["value"])

    def cursor(self, **options: Any) -> Any:
        body = {"batch": {"steps": [{"stmt": {"sql": READ}}]}}
        return int(self.fetch("/v3/cursor", body, **options)[2]["row"][0]["value"])

    def rqlite(self, query: str = "", texts: Any = (READ, READ), **options: Any) -> Any:
        [answer] = self.fetch(f"/db/query{query}", texts, **options)
        return answer["results"][1]["values"][0][0]

    def key(self, query: str = "", **options: Any) -> Any:
        return self.fetch(f"/kv/n{query}", None, **options)[0]

    def test_python_and_http(self) -> None:
        reads: list[Callable[..., Any]] = [
            *(self.pep249, partial(self.pep249, "BEGIN"), self.native, self.django),
            *(self.sqlalchemy, partial(self.sqlalchemy, "sqlite+debros")),
            self.sqlalchemy_async,
            *(self.hrana, partial(self.hrana, "BEGIN"), self.cursor, self.rqlite, self.key),
        ]
        never_weak = [
            partial(self.pep249, "BEGIN IMMEDIATE"),
            partial(self.pep249, for_update=True),
            partial(self.pep249, "BEGIN", for_update=True),
            partial(self.django, migrates=True),
            partial(self.rqlite, "?level=linearizable"),
            partial(self.rqlite, "?level=weak&transaction"),
            partial(self.rqlite, "?level=none", ("BEGIN", READ, "COMMIT")),
            partial(self.key, "?level=linearizable"),
        ]
        self.assertEqual([read() for read in reads], [7] * len(reads))
        with ThreadPoolExecutor(len(reads + never_weak)) as pool, self.without_majority():
            waiting = {read: pool.submit(read) for read in reads}
            waiting |= {read: pool.submit(read, read_level="weak") for read in never_weak}
            for level in ("weak", "none"):
                self.assertEqual([read(read_level=level) for read in reads], [7] * len(reads))
            self.assertEqual([read for read, end in waiting.items() if end.done()], [])
        self.assertEqual({end.result() for end in waiting.values()}, {7})

    @soak
    def test_node(self) -> None:
        command = [TESTS / "nodejs/run", TESTS / "sessions/read_levels.js", self.dir, *DRIVERS]
        pipe = subprocess.PIPE
        with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True) as node:
            self.assertEqual(node.stdout.readline(), "connected\n")
            with self.without_majority():
                print(file=node.stdin, flush=True)
                self.assertEqual(node.stdout.readline(), "read\n")
            node.communicate("\n")
        self.assertEqual(node.returncode, 0)

    def test_a_transaction_loses_no_update(self) -> None:
        self.db.execute("CREATE TABLE counter AS SELECT 0 AS n")
        with closing(dbapi.connect(self.dir, autocommit=False, read_level="none")) as db:
            db.execute("SELECT n FROM counter")
            self.db.execute("UPDATE counter SET n = 5")
            self.assertRaises(dbapi.ConflictError, db.execute, "UPDATE counter SET n = 1")

    def test_a_wrong_level(self) -> None:
        for read, error in (
            (self.pep249, dbapi.ProgrammingError),
            (self.native, debros.InvalidError),
            (self.django, ImproperlyConfigured),
            (self.sqlalchemy, sa.exc.ArgumentError),
            (self.sqlalchemy_async, sa.exc.ArgumentError),
        ):
            self.assertRaisesRegex(error, "'week'.*weak", read, read_level="week")
        self.assertRegex(str(self.fetch("/kv/n", None, "week")), "week.*weak")


if __name__ == "__main__":
    unittest.main()
