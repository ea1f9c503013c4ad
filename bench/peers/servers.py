"""Servers of redis, etcd and NATS on loopback, with ports that the kernel chooses."""

import contextlib
import dataclasses
import http.client
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence

from .common import ROOT

# scripts/setup unpacks the servers that the system does not have.
UNPACKED = ROOT / ".deps/servers/usr"
PATH = f"{os.environ.get('PATH', '')}:/usr/sbin:{UNPACKED}/bin:{UNPACKED}/sbin"
START_SECONDS = 60


@dataclasses.dataclass(frozen=True)
class Host:
    """A machine: its address, and the words before a command that runs there."""

    address: str = "127.0.0.1"
    inside: tuple[str, ...] = ()


@dataclasses.dataclass(frozen=True)
class Server:
    """How to start a server, and how to see that it is ready."""

    command: list[str]
    port: int
    question: bytes
    answer: bytes

    def is_ready(self) -> bool:
        """Asks it once."""
        try:
            with socket.create_connection(("127.0.0.1", self.port), 0.5) as connection:
                connection.sendall(self.question)
                return self.answer in connection.recv(4096)
        except OSError:
            return False


def find(program: str) -> str:
    """The path of a server's program."""
    return shutil.which(program, path=PATH) or sys.exit(f"{program} is not installed")


def free_ports(n: int) -> list[int]:
    """Different ports that nobody uses."""
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(socket.socket()) for _ in range(n)]
        for one in sockets:
            one.bind(("127.0.0.1", 0))
        return [one.getsockname()[1] for one in sockets]


@contextlib.contextmanager
def process(command: Sequence[object], folder: str, end: int = signal.SIGKILL) -> Iterator[int]:
    """Runs a server, and gives its process id. Shows its log if it has ended by itself."""
    words = list(map(str, command))
    with (
        tempfile.TemporaryFile("w+", errors="replace") as log,
        subprocess.Popen(words, cwd=folder, stdout=log, stderr=log) as server,
    ):
        try:
            yield server.pid
        finally:
            if server.poll() is not None:
                log.seek(0)
                print(*words, "has ended:\n", *log.readlines()[-20:], file=sys.stderr)
            server.send_signal(end)


def wait_for(what: str, is_ready: Callable[..., object], *args: object) -> None:
    """An error of the network or of a program counts as not ready."""
    deadline = time.monotonic() + START_SECONDS
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError, subprocess.CalledProcessError):
            if is_ready(*args):
                return
        time.sleep(0.1)
    sys.exit(f"waited {START_SECONDS} s in vain for {what}")


def redis(folder: str) -> list[Server]:
    """One server that flushes each write before it answers."""
    [port] = free_ports(1)
    command = [find("redis-server"), "--bind", "127.0.0.1", "--port", str(port)]
    command += ["--dir", folder, "--save", "", "--appendonly", "yes", "--appendfsync", "always"]
    return [Server(command, port, b"PING\r\n", b"PONG")]


def etcd(folder: str, nodes: int = 1) -> list[Server]:
    """A cluster."""
    ports = free_ports(2 * nodes)
    urls = [f"http://127.0.0.1:{port}" for port in ports]
    cluster = ",".join(f"n{i}={url}" for i, url in enumerate(urls[nodes:]))
    servers = []
    for i in range(nodes):
        command = [find("etcd"), "--name", f"n{i}", "--data-dir", f"{folder}/etcd{i}"]
        command += ["--listen-client-urls", urls[i], "--advertise-client-urls", urls[i]]
        command += ["--listen-peer-urls", urls[nodes + i], "--initial-cluster", cluster]
        command += ["--initial-advertise-peer-urls", urls[nodes + i]]
        command += ["--logger", "zap", "--log-level", "error"]
        question = b"GET /health HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"
        servers.append(Server(command, ports[i], question, b'"true"'))
    return servers


def etcd_leader(servers: list[Server]) -> Server:
    """The member that the load goes to."""
    for server in servers:
        connection = http.client.HTTPConnection("127.0.0.1", server.port, timeout=10)
        with contextlib.closing(connection):
            connection.request("POST", "/v3/maintenance/status", b"{}")
            status = json.load(connection.getresponse())
        if status.get("leader") == status["header"]["member_id"]:
            return server
    sys.exit("etcd has no leader")


def make_certificate(folder: str) -> str:
    """Writes cert.pem and key.pem for 127.0.0.1, and returns the path of the first."""
    command = (
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
        " -subj /CN=localhost -addext subjectAltName=IP:127.0.0.1,DNS:localhost"
        " -addext extendedKeyUsage=serverAuth,clientAuth -keyout key.pem -out cert.pem"
    )
    subprocess.run(command.split(), cwd=folder, check=True, stderr=subprocess.DEVNULL)
    return f"{folder}/cert.pem"


def nats(folder: str, nodes: int = 1, *, tls: bool = False) -> list[Server]:
    """A cluster. TLS needs make_certificate(), and several nodes need TLS."""
    ports = free_ports(2 * nodes)
    routes = ", ".join(f"nats-route://127.0.0.1:{port}" for port in ports[nodes:])
    keys = (
        f'cert_file: "{folder}/cert.pem", key_file: "{folder}/key.pem", '
        f'ca_file: "{folder}/cert.pem"'
    )
    servers = []
    for i in range(nodes):
        text = f"host: 127.0.0.1\nport: {ports[i]}\nserver_name: n{i}\nmax_pending: 256MB\n"
        if tls:
            text += f"tls {{ {keys} }}\n"
        if nodes > 1:
            text += (
                f"cluster {{ name: c, host: 127.0.0.1, port: {ports[nodes + i]}, "
                f"tls {{ {keys}, verify: true }}, routes: [ {routes} ] }}\n"
            )
        path = pathlib.Path(folder, f"nats{i}.conf")
        path.write_text(text)
        servers.append(Server([find("nats-server"), "-c", str(path)], ports[i], b"", b"INFO"))
    return servers


@contextlib.contextmanager
def running(servers: list[Server]) -> Iterator[list[int]]:
    """Starts the servers, and waits until they answer. Gives their process ids."""
    processes: list[subprocess.Popen[bytes]] = []
    try:
        for server in servers:
            quiet = subprocess.DEVNULL
            processes.append(subprocess.Popen(server.command, stdout=quiet, stderr=quiet))
        deadline = time.monotonic() + START_SECONDS
        for server, process in zip(servers, processes, strict=True):
            while not server.is_ready():
                if process.poll() is not None or time.monotonic() > deadline:
                    sys.exit(f"this server does not start: {' '.join(server.command)}")
                time.sleep(0.0005)
        yield [process.pid for process in processes]
    finally:
        for process in processes:
            process.kill()
            process.wait()
