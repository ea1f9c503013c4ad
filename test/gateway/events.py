"""A reader of server-sent events that takes them only when it is asked."""

import http.client
import json
import socket
import time
import urllib.parse
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from harness import TIMEOUT


@dataclass
class Event:
    """An event with its decoded data."""

    name: str
    id: str
    data: Any


class Events:
    """A stream. With `is_small`, the socket holds little, so the reader stalls soon."""

    def __init__(
        self, url: str, path: str, headers: Mapping[str, str], *, is_small: bool = False
    ) -> None:
        """Returns when the event `ready` has come."""
        parts = urllib.parse.urlsplit(url)
        self.connection = http.client.HTTPConnection(parts.netloc)
        self.connection.sock = socket.socket()
        self.connection.sock.settimeout(TIMEOUT)
        if is_small:
            self.connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            self.connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)
        self.connection.sock.connect((parts.hostname, parts.port))
        self.connection.request("GET", path, headers=dict(headers))
        self.answer = self.connection.getresponse()
        assert self.answer.status == http.HTTPStatus.OK, self.answer.read()
        self.ready = self.next()
        assert self.ready.name == "ready", self.ready

    def next(self) -> Event:
        """Waits for an event. No field may come twice."""
        fields: dict[str, str] = {}
        end = time.monotonic() + TIMEOUT
        while (line := self.answer.readline().decode()) != "\n" or "data" not in fields:
            assert line.endswith("\n"), "the stream has ended"
            assert fields or line != ":\n" or time.monotonic() < end, "only comments come"
            assert "\r" not in line, line
            name, _, value = line[:-1].partition(": ")
            if name not in {"", ":"}:
                assert name in {"id", "event", "data", "retry"} - fields.keys(), line
                fields[name] = value
        return Event(fields["event"], fields.get("id", ""), json.loads(fields["data"]))

    def has_ended(self) -> bool:
        """Whether the body ends here, and is complete."""
        return self.answer.read() == b""

    def close(self) -> None:
        """Closes the connection."""
        self.answer.close()
        self.connection.close()
