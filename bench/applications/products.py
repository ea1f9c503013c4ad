"""Starts and ends the products. The server on the first host leads."""

import contextlib
import dataclasses
import http.client
import os
import sys
import tempfile
from collections.abc import Callable

import harness
import namespaces
from nodes import Nodes
from peers import common, postgres, servers
from peers.servers import Host

from . import dqlite
from .target import Target
from .zones import Zones

READ_LEASE = {"DEBROS_DATABASE_READ_LEASE": "200ms"}


@dataclasses.dataclass
class Product:
    target: Target
    pids: list[int]
    first_leads: Callable[[], bool] = lambda: True  # the peers would refuse the work
    filled: set[str] = dataclasses.field(default_factory=set)


def fetch(host: str, port: int, path: str, body: str | None = None, token: str = "") -> bytes:
    """One request of HTTP, which must succeed."""
    headers = {"Content-Type": "application/json", "Authorization": f"Bearer {token}"}
    with contextlib.closing(http.client.HTTPConnection(host, port, timeout=60)) as connection:
        connection.request("POST" if body else "GET", path, body, headers)
        answer = connection.getresponse()
        if answer.status != 200:
            raise OSError(f"{path}: {answer.status} {answer.read()!r}")
        return answer.read()


class Place(contextlib.ExitStack):
    """The machines of some rows. A product starts when the first row needs it."""

    def __init__(self, nodes: int, has_delay: bool) -> None:
        super().__init__()
        self.folder = self.enter_context(common.scratch(postgres.DATA_PARENT))
        self.products: dict[tuple[str, bool], Product] = {}
        self.zones = Zones(nodes + 1) if has_delay else None
        hosts = [Host()] * (nodes + 1)
        if zones := self.zones:
            self.callback(zones.close)
            hosts = [Host(namespaces.address(n), zones.inside(n)) for n in zones.devices]
        *self.hosts, self.distant = hosts

    def delay(self, round_trip_ms: int) -> None:
        if self.zones:
            self.zones.round_trip_s = round_trip_ms / 1e3

    def get(self, name: str, has_read_lease: bool) -> Product:
        starts: dict[str, Callable[[], Product]] = {
            "ours": lambda: self.start_ours(READ_LEASE if has_read_lease else {}),
            "PostgreSQL": self.start_postgres,
            "dqlite": self.start_dqlite,
            "rqlite": self.start_rqlite,
        }
        key = name, has_read_lease and name == "ours"
        if key not in self.products:
            self.products[key] = starts[name]()
        return self.products[key]

    def start_ours(self, settings: dict[str, str]) -> Product:
        folder, [port] = tempfile.mkdtemp(dir=self.folder), servers.free_ports(1)
        first = settings | {"DEBROS_HTTP_LISTEN": f"127.0.0.1:{port}"}
        nodes = Nodes(
            folder, len(self.hosts), self.zones, lambda n: settings if n > 1 else first
        )
        self.callback(lambda: [process.kill() for process in nodes.processes.values()])
        nodes.create()
        shown = harness.run("config", "show", "--data-dir", nodes.dir(1), **settings).stdout
        if unknown := [name for name in settings if name not in shown]:
            sys.exit(f"this build ignores {unknown[0]}: select other rows with --only")
        token = harness.run("ns", "token", "default", "admin", "--node", nodes.dir(1)).stdout
        target = Target("ours", "127.0.0.1", port, nodes.dir(1), token.split()[-1])
        pids = [nodes.pid(n) for n in nodes.numbers()]
        return Product(target, pids, lambda: nodes.status(1)["role"] == "leader")

    def start_postgres(self) -> Product:
        port, pids = self.enter_context(postgres.running(self.hosts))
        return Product(Target("PostgreSQL", self.hosts[0].address, port), pids)

    def start_members(
        self, program: list[str], flags: str, ready_path: str
    ) -> tuple[int, int, list[int]]:
        """Returns the ports of the first one for HTTP and for Raft, and all process ids."""
        ports, pids = servers.free_ports(2 * len(self.hosts)), []
        for n, host in enumerate(self.hosts):
            api, raft = (f"{host.address}:{port}" for port in ports[2 * n : 2 * n + 2])
            join = ["--join", f"{self.hosts[0].address}:{ports[1]}"] if n > 0 else []
            command = [*host.inside, *program, *join, *flags.format(api=api, raft=raft).split()]
            folder = tempfile.mkdtemp(dir=self.folder)
            pids.append(self.enter_context(servers.process(command, folder)))
            servers.wait_for(program[-1], fetch, host.address, ports[2 * n], ready_path)
        return ports[0], ports[1], pids

    def start_dqlite(self) -> Product:
        libraries = ":".join(map(str, servers.UNPACKED.glob("lib/*-linux-*")))
        program = ["env", f"LD_LIBRARY_PATH={libraries}", servers.find("dqlite-demo")]
        _, port, pids = self.start_members(program, "--api {api} --db {raft} --dir .", "/key")
        host = self.hosts[0].address
        with contextlib.closing(dqlite.Connection(host, port, "default")) as connection:
            servers.wait_for("the voters of dqlite", lambda: connection.voters() == len(pids))
        return Product(Target("dqlite", host, port), pids)

    def start_rqlite(self) -> Product:
        program = os.path.abspath(servers.find(os.environ["RQLITED"]))
        flags = "--http-addr {api} --raft-addr {raft} data"
        port, _, pids = self.start_members([program], flags, "/readyz")
        host = self.hosts[0].address
        return Product(
            Target("rqlite", host, port),
            pids,
            lambda: b'"state":"Leader"' in fetch(host, port, "/status"),
        )
