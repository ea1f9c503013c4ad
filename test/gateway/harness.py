"""Real nodes that serve HTTP on free ports, and a small client for them."""

import http.client
import importlib.util
import json
import os
import signal
import ssl
import tempfile
import time
import urllib.parse
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, ClassVar

ROOT = Path(__file__).resolve().parents[2]
TIMEOUT = 60


def _process_harness() -> Any:
    """Loads test/process/harness/harness.py, whose name is that of this module."""
    path = ROOT / "test/process/harness/harness.py"
    spec = importlib.util.spec_from_file_location("process_harness", path)
    assert spec
    assert spec.loader
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


process = _process_harness()
Process, run, pause = process.Process, process.run, process.pause
soak, environment = process.soak, process.environment


@dataclass
class Answer:
    """An answer with all of its body. The names of its headers ignore case."""

    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def text(self) -> str:
        """The body as text."""
        return self.body.decode()

    @property
    def json(self) -> Any:
        """The body as JSON."""
        return json.loads(self.body)


def connect(url: str, tls: ssl.SSLContext | None = None) -> http.client.HTTPConnection:
    """A connection to the host of the URL. The caller closes it."""
    parts = urllib.parse.urlsplit(url)
    if parts.scheme == "https":
        return http.client.HTTPSConnection(parts.netloc, timeout=TIMEOUT, context=tls)
    return http.client.HTTPConnection(parts.netloc, timeout=TIMEOUT)


def fetch(  # noqa: PLR0917
    url: str,
    method: str,
    path: str,
    body: Any = None,
    headers: Mapping[str, str] | None = None,
    token: str | None = None,
    tls: ssl.SSLContext | None = None,
) -> Answer:
    """One request on a new connection. A body that is not text or bytes is sent as JSON."""
    sent = {"Authorization": f"Bearer {token}"} if token else {}
    if body is not None and not isinstance(body, str | bytes):
        body = json.dumps(body)
        sent["Content-Type"] = "application/json"
    connection = connect(url, tls)
    try:
        data = body.encode() if isinstance(body, str) else body
        connection.request(method, path, data, {**sent, **(headers or {})})
        answer = connection.getresponse()
        return Answer(answer.status, answer.headers, answer.read())
    finally:
        connection.close()


def until(condition: Callable[[], Any], what: str = "the condition") -> Any:
    """Waits until the condition gives something true, and returns that."""
    end = time.monotonic() + TIMEOUT
    while not (result := condition()):
        if time.monotonic() > end:
            raise AssertionError(f"waited in vain for {what}")
        time.sleep(0.02)
    return result


def debros(*args: object) -> str:
    """Runs a command that must succeed, and returns its output."""
    done = run(*args)
    if done.returncode != 0:
        raise AssertionError(f"{args}: exit {done.returncode}: {done.stderr}")
    return str(done.stdout.strip())


def new_token(folder: str, ns: str, roles: str, *flags: str) -> str:
    """A new token from the node in the folder."""
    return debros("ns", "token", ns, roles, "--node", folder, *flags)


class Node:
    """`debros node` in a folder, with settings such as {"http.plain": "true"}."""

    def __init__(self, folder: str, settings: Mapping[str, object], **env: str) -> None:
        """Starts it. It listens at a free port, unless `http.listen` says otherwise."""
        self.dir = folder
        if not Path(folder, "cluster.json").exists():
            debros("init", "--data-dir", folder)
        pairs = {"http.listen": "127.0.0.1:0", **settings}.items()
        flags = [word for key, value in pairs for word in ("--set", f"{key}={value}")]
        self.process = Process("node", "--data-dir", folder, *flags, **env).wait_ready()
        file = Path(folder, "http.url")
        self.url = file.read_text("utf-8").strip() if file.exists() else ""

    def token(self, ns: str = "default", roles: str = "admin", *flags: str) -> str:
        """A new token."""
        return new_token(self.dir, ns, roles, *flags)

    def request(self, method: str, path: str, *args: Any, **more: Any) -> Answer:
        """See fetch()."""
        return fetch(self.url, method, path, *args, **more)

    def log(self) -> str:
        """What it has logged so far."""
        return "".join(self.process.stderr)


class NodeCase(process.FolderCase):
    """Tests that start single nodes."""

    def single(self, settings: Mapping[str, object] | None = None, folder: str = "") -> Node:
        """A node that runs until the test ends. Without a folder, it is a new cluster."""
        node = Node(folder or tempfile.mkdtemp(dir=self.folder), settings or {})
        self.addCleanup(node.process.kill)
        return node


class GatewayCase(NodeCase):
    """Tests that share one `debros dev --http`. Its nodes have the numbers 1, 2, ...

    A request without a token is admin of `default`.
    """

    nodes = 1
    settings: ClassVar[dict[str, object]] = {}  # of all nodes, such as "http.origins"
    cluster: Any
    default_token: str
    admin_token: str  # admin of "*"

    @classmethod
    def setUpClass(cls) -> None:
        """Starts the cluster."""
        super().setUpClass()
        sections: dict[str, dict[str, object]] = {}
        for key, value in cls.settings.items():
            section, name = key.split(".")
            sections.setdefault(section, {})[name] = value
        config = Path(cls.folder, "config.yaml")
        config.write_text(json.dumps(sections), "utf-8")
        folder = Path(cls.folder, "cluster")
        cls.cluster = process.Cluster(str(folder), cls.nodes, http="127.0.0.1:0", config=config)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()
        cls.default_token = (folder / "default.token").read_text("utf-8").strip()
        cls.admin_token = (folder / "console.token").read_text("utf-8").strip()

    @classmethod
    def url(cls, n: int = 1) -> str:
        """The URL of a node, without a slash at its end."""
        return str(cls.cluster.read(n, "http.url"))

    @classmethod
    def debros(cls, *args: object, node: int = 1) -> str:
        """Runs a command as the operator: debros("ns", "create", "shop")."""
        return debros(*args, "--node", cls.cluster.dir(node))

    @classmethod
    def token(cls, ns: str = "default", roles: str = "admin", *flags: str) -> str:
        """A new token. The namespace must exist."""
        return new_token(cls.cluster.dir(1), ns, roles, *flags)

    @classmethod
    def request(  # noqa: PLR0917
        cls,
        method: str,
        path: str,
        body: Any = None,
        headers: Mapping[str, str] | None = None,
        token: str | None = None,
        node: int = 1,
    ) -> Answer:
        """See fetch()."""
        return fetch(cls.url(node), method, path, body, headers, token)

    def kill_leader(self) -> int:
        """Kills the leader and returns its number. It runs again after the test."""
        n = int(self.cluster.leader())
        self.kill(n)
        return n

    def kill(self, n: int, number: int = signal.SIGKILL) -> None:
        """Ends a node with this signal. It runs again after the test, at another port."""
        pid = self.cluster.pid(n)
        os.kill(pid, number)
        self.addCleanup(self._start_again, n, pid)

    def has_ended(self, pid: int) -> bool:
        """Whether the process of a node is gone."""
        for earlier in self.cluster.extra:
            earlier.process.poll()  # a child exists until its parent collects it
        return not Path(f"/proc/{pid}").exists()

    def _start_again(self, n: int, pid: int) -> None:
        token_file = Path(self.cluster.folder, "default.token")
        args = ["node", "--data-dir", self.cluster.dir(n), "--http", "127.0.0.1:0"]
        args += ["--config", Path(self.folder, "config.yaml")]
        args += ["--set", f"http.default_token_file={token_file}"]
        until(lambda: self.has_ended(pid), "the end of the node")
        self.cluster.extra.append(Process(*args).wait_ready())
        until(lambda: self.request("GET", "/readyz", node=n).status == http.HTTPStatus.OK)
