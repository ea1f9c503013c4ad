"""The clients of one product for one row."""

import abc
import contextlib
import dataclasses
import json
import math
import pathlib
import select
import subprocess
from collections.abc import Sequence
from typing import Any

from peers import common
from peers.common import ROOT, Figures
from peers.servers import Host

from .products import Product, fetch
from .rows import Row
from .works import ACCOUNTS, WORKS, require

HERE = pathlib.Path(__file__).parent
ANSWER_SECONDS = 120


class Client:
    """A process of client.py or client.js."""

    def __init__(self, command: Sequence[object]) -> None:
        words, pipe = list(map(str, command)), subprocess.PIPE
        self.process = subprocess.Popen(
            words, cwd=HERE.parent, stdin=pipe, stdout=pipe, text=True
        )
        self.steps = 0

    def send(self, line: object) -> None:
        print(line, file=self.process.stdin, flush=True)

    def receive(self, seconds: float = 0) -> Any:
        assert self.process.stdout is not None
        if not select.select([self.process.stdout], [], [], seconds + ANSWER_SECONDS)[0]:
            raise RuntimeError(f"a client has not answered for {ANSWER_SECONDS} s")
        if not (line := self.process.stdout.readline()):
            raise RuntimeError("a client has ended: its error is above")
        return json.loads(line)

    def ask(self, line: str) -> Any:
        self.send(line)
        return self.receive()

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()


class Load(contextlib.ExitStack):
    def __init__(self, product: Product, row: Row, host: Host) -> None:
        super().__init__()
        self.product, self.row, self.host = product, row, host
        self.clients: list[Client] = []

    @abc.abstractmethod
    def start(self) -> None:
        """Fills the tables, and starts the clients."""

    @abc.abstractmethod
    def turn(self, seconds: float) -> Figures:
        """Returns the `count` of steps, and their `seconds`."""

    def check(self) -> None:
        """Fails unless the product has done the work that was counted."""
        require(self.product.first_leads(), "the leader on the first host")


class DriverLoad(Load):
    def start(self) -> None:
        # The clients of each work, and the steps that its tables had before.
        self.teams: list[tuple[list[Client], int | None]] = []
        if self.row.work == "node":
            self.start_team("read", 1)  # it only fills the tables
            program = [ROOT / ".deps/bin/node", HERE / "client.js"]
            self.clients = [self.spawn(program, self.row.clients, ACCOUNTS)]
        else:
            self.clients = self.start_team(self.row.work, self.row.clients)
        self.neighbours = self.start_team("neighbour", 1) if self.row.has_neighbour else []

    def spawn(self, program: Sequence[object], *words: object) -> Client:
        target = dataclasses.asdict(self.product.target) | {"level": self.row.level}
        client = Client([*self.host.inside, *program, json.dumps(target), *words])
        self.callback(client.close)
        return client

    def start_team(self, work: str, size: int) -> list[Client]:
        program = [ROOT / ".deps/bench/bin/python", "-m", "applications.client"]
        team = [self.spawn(program, work) for _ in range(size)]
        if WORKS[work].data not in self.product.filled:
            team[0].ask("fill")
            self.product.filled.add(WORKS[work].data)
        self.teams.append((team, team[0].ask("stored")))
        return team

    def turn(self, seconds: float) -> Figures:
        everyone = self.neighbours + self.clients
        for client in everyone:
            client.send(seconds)
        parts = {client: client.receive(seconds) for client in everyone}
        for client, part in parts.items():
            client.steps += part["count"]
        return {
            "count": sum(parts[client]["count"] for client in self.clients),
            "seconds": max(parts[client]["seconds"] for client in self.clients),
        }

    def check(self) -> None:
        super().check()
        for team, before in self.teams:
            if before is not None:
                counted = sum(client.steps for client in team)
                stored = team[0].ask("stored") - before
                require(stored == counted, f"{counted} commits in the tables, not {stored}")


class HttpLoad(Load):
    """wrk with rqlite's API. Its turns take whole seconds."""

    READ, WRITE = "/db/query?level=linearizable", "/db/execute"

    def post(self, path: str, *statements: str) -> Any:
        target = self.product.target
        answer = fetch(target.host, target.port, path, json.dumps(statements), target.token)
        return json.loads(answer)["results"]

    def stored(self) -> int:
        return int(self.post(self.READ, "SELECT count(*) FROM item")[0]["values"][0][0])

    def start(self) -> None:
        self.post(
            self.WRITE,
            "CREATE TABLE IF NOT EXISTS item(id INTEGER PRIMARY KEY, value TEXT)",
            "INSERT OR IGNORE INTO item WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL "
            f"SELECT i + 1 FROM n WHERE i < 10000) SELECT i, '{'x' * 256}' FROM n",
        )
        self.least_rows = self.stored()  # wrk does not wait for its last answers

    def turn(self, seconds: float) -> Figures:
        target, writes = self.product.target, self.row.work == "http-write"
        command = ["wrk", "-t1", f"-c{self.row.clients}", f"-d{math.ceil(seconds)}"]
        command += ["-s", "client.lua", "-H", f"Authorization: Bearer {target.token}"]
        command += [f"http://{target.host}:{target.port}{self.WRITE if writes else self.READ}"]
        found = dict(json.loads(common.output_of(command, str(HERE)).splitlines()[-1]))
        require(found["count"] > 0 and found["wrong"] == 0, f"right answers, not {found}")
        self.least_rows += found["count"] if writes else 0
        return found

    def check(self) -> None:
        super().check()
        require(self.stored() >= self.least_rows, f"at least {self.least_rows} rows")
