"""Load for JetStream with three replicas. Only the CPU of its servers is measured."""

import json
import os
import pathlib
import socket
from collections.abc import Sequence
from typing import Any

from . import servers


def cluster(folder: str) -> list[servers.Server]:
    """With its defaults: it has no TLS, and confirms a message before the flush."""
    ports = servers.free_ports(6)
    routes = ", ".join(f"nats-route://127.0.0.1:{port}" for port in ports[3:])
    found = []
    for i in range(3):
        path = pathlib.Path(folder, f"jetstream{i}.conf")
        path.write_text(
            f"host: 127.0.0.1\nport: {ports[i]}\nserver_name: n{ports[i]}\n"
            f'jetstream {{ store_dir: "{folder}/jetstream{i}" }}\n'
            f"cluster {{ name: c, host: 127.0.0.1, port: {ports[3 + i]}, routes: [{routes}] }}"
        )
        command = [servers.find("nats-server"), "-c", str(path)]
        found.append(servers.Server(command, ports[i], b"", b"INFO"))
    return found


class Client:
    """It waits for the confirmation of each append and each acknowledgement."""

    def __init__(self, port: int) -> None:
        """Connects."""
        self.socket = socket.create_connection(("127.0.0.1", port), 10)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.sendall(b'CONNECT {"verbose":false}\r\nSUB inbox 1\r\n')
        self.rest = b""

    def send(self, requests: Sequence[tuple[bytes, bytes]]) -> None:
        """Subjects with their payloads, in one write."""
        lines = (b"PUB %s inbox %d\r\n%s\r\n" % (to, len(body), body) for to, body in requests)
        self.socket.sendall(b"".join(lines))

    def receive(self, at_least: int) -> list[tuple[bytes, bytes]]:
        """All that has arrived: the subject for a reply, and the payload."""
        found: list[tuple[bytes, bytes]] = []
        while len(found) < at_least:
            if not (part := self.socket.recv(1 << 20)):
                raise ConnectionError("JetStream has closed the connection")
            data, at = self.rest + part, 0
            while end := data.find(b"\n", at) + 1:
                kind, *words = data[at:end].split()
                if kind == b"MSG":
                    begin, end = end, end + int(words[-1]) + 2
                    if end > len(data):
                        break
                    found.append((words[-2], data[begin : end - 2]))
                elif kind == b"PING":
                    self.socket.sendall(b"PONG\r\n")
                at = end
            self.rest = data[at:]
        return found

    def ask(self, subject: bytes, **body: object) -> Any:
        """A call of its API."""
        self.send([(b"$JS.API." + subject, json.dumps(body).encode())])
        answer = json.loads(self.receive(1)[0][1])
        if "error" in answer:
            raise OSError(answer["error"])
        return answer

    def append(self, n: int, flight: int, batch: int) -> None:
        """A batch is so many single messages in one write."""
        sent = done = 0
        while done < n:
            more = min(n, done + flight * batch) - sent
            self.send([(b"orders.new", os.urandom(256)) for _ in range(more)])
            answers = self.receive(batch)
            if any(b"error" in body for _, body in answers):
                raise OSError(answers)
            sent, done = sent + more, done + len(answers)

    def take(self, n: int, _flight: int, batch: int) -> None:
        """Also acknowledges them."""
        for _ in range(n // batch):
            self.send([(b"$JS.API.CONSUMER.MSG.NEXT.orders.billing", b"%d" % batch)])
            self.send([(reply, b"+ACK") for reply, _ in self.receive(batch)])
            self.receive(batch)


def create(port: int) -> dict[str, int]:
    """Creates a stream and a consumer. Returns the port of the leader for each work."""
    client = Client(port)
    config = {"durable_name": "billing", "ack_policy": "explicit"}
    with client.socket:
        answers = {
            "append": client.ask(
                b"STREAM.CREATE.orders", name="orders", subjects=["orders.>"], num_replicas=3
            ),
            "take": client.ask(
                b"CONSUMER.DURABLE.CREATE.orders.billing", stream_name="orders", config=config
            ),
        }
    return {work: int(answer["cluster"]["leader"][1:]) for work, answer in answers.items()}
