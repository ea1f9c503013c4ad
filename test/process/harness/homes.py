"""Members on public machines and in homes, and the commands of their owners."""

import dataclasses
import json
import subprocess
import time
from typing import Any

from harness import Process, run
from lines import Lines
from namespaces import Network, address, ip
from nodes import Nodes, eventually
from routers import Home

TCP = "/ip4/0.0.0.0/tcp/4001"
QUIC = "/ip4/0.0.0.0/udp/4001/quic-v1"


@dataclasses.dataclass(frozen=True)
class Router:
    """Members with the same `name` live in the same home."""

    name: str
    keeps_ports: bool = True
    resets: bool = False
    keeps_udp_ports: bool = False


PUBLIC = None


class Machines:
    """Machine n has place n of `places`, from 1."""

    def __init__(self, places: list[Router | None]) -> None:
        self.network = Network(len(places))
        self.homes: dict[str, Home] = {}
        self.insides: dict[int, tuple[str, ...]] = {}
        for n, place in enumerate(places, 1):
            if place is PUBLIC:
                self.insides[n] = self.network.inside(n)
                # Its dials of private addresses get no answer, as on the internet.
                hub = address(Network.hub)
                ip("route", "add", "default", "via", hub, inside=self.insides[n])
                continue
            if place.name not in self.homes:
                self.homes[place.name] = Home(
                    self.network, n, place.keeps_ports, place.resets, place.keeps_udp_ports
                )
            self.insides[n] = self.homes[place.name].add_machine()

    def inside(self, n: int) -> tuple[str, ...]:
        return self.insides[n]

    def close(self) -> None:
        for home in self.homes.values():
            home.close()
        self.network.close()


class Homes(Nodes):
    """Each command runs on the machine of its member. Member 1 must be public."""

    def __init__(
        self, folder: str, machines: Machines | Lines, listen: str, **env: str
    ) -> None:
        super().__init__(folder, 1, machines, lambda _: env)
        self.address = listen

    def listen(self, n: int) -> str:
        return self.address.split(",")[0]

    def launch(self, n: int, *more: str) -> None:
        others = [f"--listen={other}" for other in self.address.split(",")[1:]]
        super().launch(n, *others, *more)

    def run(
        self, n: int, command: str, *args: Any, **more: Any
    ) -> subprocess.CompletedProcess[str]:
        words = [*command.split(), "--node", self.dir(n), *args]
        return run(*words, inside=self.network.inside(n), **more)

    def ok(self, n: int, command: str, *args: Any, **more: Any) -> str:
        done = self.run(n, command, *args, **more)
        assert done.returncode == 0, f"{command} {args} at {n}: {done.stderr}"
        return done.stdout

    def spawn(self, n: int, command: str, *args: Any) -> Process:
        words = [*command.split(), "--node", self.dir(n), *args]
        return Process(*words, inside=self.network.inside(n))

    def join(self, inviter: int = 1) -> int:
        self.nodes += 1
        self.launch(self.nodes, "--invite", self.ok(inviter, "invite").strip())
        self.processes[self.nodes].wait_ready()
        return int(self.nodes)

    def id(self, n: int) -> str:
        return str(self.read(n, "peer.info").splitlines()[0].rpartition("/")[2])

    def route(self, n: int, other: int) -> str:
        rows = json.loads(self.ok(n, "peers", "-o", "json"))
        return next((str(row["route"]) for row in rows if row["id"] == self.id(other)), "")

    def wait_route(self, n: int, other: int, *routes: str) -> None:
        def has_route() -> bool:
            found = self.route(n, other), self.route(other, n)
            if not set(found) <= set(routes):
                time.sleep(0.5)  # each look starts two programs
                raise AssertionError(found)
            return True

        # If the first tries of hole punching fail, the next ones come 130 s later.
        eventually(has_route, timeout=300)

    def by_relay(self, n: int) -> str:
        return f"relay {self.id(n)}"

    def make_leader(self, n: int) -> None:
        def leads() -> bool:
            if self.status(n)["role"] != "leader":
                self.ok(n, "cluster transfer", self.id(n))
            return bool(self.status(n)["role"] == "leader")

        eventually(leads)

    def metric(self, n: int, name: str) -> float:
        lines = self.ok(n, "metrics").splitlines()
        return float(next(line for line in lines if line.startswith(name + " ")).split()[-1])
