"""A new cluster of one node, as its operator and its tenants use it."""

import base64
import http.client
import json
import subprocess
from contextlib import closing
from pathlib import Path

from generator import DAY_MS
from harness import DEBROS, Process, environment

Keys = dict[bytes, tuple[bytes, int]]


class RefusalError(Exception):
    """The product has answered with an error. A crash is not one."""


def debros(*args: object, stdin: bytes = b"") -> bytes:
    done = subprocess.run(
        [DEBROS, *map(str, args)],
        input=stdin,
        capture_output=True,
        env=environment(),
        timeout=300,
        check=False,
    )
    assert 0 <= done.returncode < 64, (args, done.returncode, done.stderr)
    if done.returncode != 0:
        raise RefusalError(done.stderr.decode(errors="replace").strip())
    return done.stdout


def bytes_of(line: dict[str, str], name: str) -> bytes:
    return line[name].encode() if name in line else base64.b64decode(line[name + "_base64"])


class Cluster:
    def __init__(self, folder: Path) -> None:
        self.folder, self.n_namespaces = folder, 0
        debros("init", "--data-dir", folder)
        where = ["--listen", "/ip4/127.0.0.1/tcp/0", "--http", "127.0.0.1:0"]
        self.node = Process("node", "--data-dir", folder, *where)

    def prepare(self) -> None:
        self.node.wait_ready()
        self.port = int((self.folder / "http.url").read_text().rsplit(":", 1)[1])
        self.token = self.run("ns", "token", "*", "admin").decode().strip()
        made = debros("identity", "new", self.folder / "tenant.key", "-ojson")
        self.tenant = json.loads(made)["peer_id"]
        debros("identity", "new", self.folder / "archive.key")
        self.archive = (f"{self.folder}-archive", "--key", self.folder / "archive.key")

    def update_archive(self) -> None:
        self.run("archive", "run", *self.archive, "--once")

    def close(self) -> None:
        self.node.kill()

    def run(self, *args: object, stdin: bytes = b"") -> bytes:
        return debros(*args, "--node", self.folder, stdin=stdin)

    def new_name(self) -> str:
        self.n_namespaces += 1
        return f"space{self.n_namespaces}"

    def create(self, is_tenant: bool, partitions: int = 0) -> "Namespace":
        name = self.new_name()
        self.run("ns", "create", name, *(["--partitions", partitions] if partitions else []))
        if is_tenant:
            self.run("ns", "grant", name, "admin", self.tenant)
        return Namespace(self, name, is_tenant)


class Namespace:
    def __init__(self, cluster: Cluster, name: str, is_tenant: bool = False) -> None:
        self.cluster, self.name, self.is_tenant = cluster, name, is_tenant

    def run(self, *args: object, stdin: bytes = b"") -> bytes:
        key = ["--identity", self.cluster.folder / "tenant.key"] if self.is_tenant else []
        return self.cluster.run(*args, "-n", self.name, *key, stdin=stdin)

    def http(self, path: str, body: bytes | None = None) -> bytes:
        token = self.cluster.token
        if self.is_tenant:
            token = self.cluster.run("ns", "token", self.name, "admin").decode().strip()
        headers = {"Authorization": f"Bearer {token}"}
        with closing(http.client.HTTPConnection("127.0.0.1", self.cluster.port, 300)) as link:
            method = "GET" if body is None else "POST"
            link.request(method, f"/ns/{self.name}{path}", body, headers)
            answer = link.getresponse()
            if answer.status != 200:
                raise RefusalError(f"{answer.status} {answer.read()!r}")
            return answer.read()

    def sql(self, path: str, statements: list[str]) -> list[list[list[object]]]:
        as_operator = Namespace(self.cluster, self.name)
        results = json.loads(as_operator.http(path, json.dumps(statements).encode()))["results"]
        for sql, result in zip(statements, results, strict=True):
            if "error" in result:
                raise RefusalError(f"{sql:.200}: {result['error']}")
        return [result.get("values", []) for result in results]

    def put(self, keys: Keys) -> None:
        lines = [
            {
                "key_base64": base64.b64encode(key).decode(),
                "value_base64": base64.b64encode(value).decode(),
                **({"ttl_ms": days * DAY_MS} if days else {}),
            }
            for key, (value, days) in keys.items()
        ]
        self.run("kv", "import", "-", stdin="\n".join(map(json.dumps, lines)).encode())

    def keys(self) -> Keys:
        return {
            bytes_of(line, "key"): (
                bytes_of(line, "value"),
                round(line.get("ttl_ms", 0) / DAY_MS),
            )
            for line in map(json.loads, self.run("kv", "export").splitlines())
        }
