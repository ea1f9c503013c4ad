"""A small blocking client for dqlite's wire protocol: prepared statements and integers.

It does less than a full driver, but it is written in Python.
"""

import random
import socket
import struct
import time
from collections.abc import Sequence
from typing import Self

FAILURE, OPEN, PREPARE, EXEC, QUERY, CLUSTER = 0, 3, 4, 5, 6, 16
INTEGER, VOTER, SQLITE_BUSY = 1, 0, 5
WORD = 8
HEAD = struct.Struct("<IB3x")
BUSY_SECONDS = 60
BUSY_PAUSES = (0.001, 0.01)


def padded(data: bytes) -> bytes:
    return data + bytes(-len(data) % WORD)


def text(value: str) -> bytes:
    return padded(value.encode() + b"\0")


def after_text(body: bytes, at: int) -> int:
    return (body.index(0, at) // WORD + 1) * WORD


class Connection:
    """It is also its own cursor."""

    def __init__(self, host: str, port: int, database: str) -> None:
        self.socket = socket.create_connection((host, port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.sendall(struct.pack("<Q", 1))  # the version of the protocol
        self.file = self.socket.makefile("rb")
        self.prepared: dict[str, bytes] = {}
        self.answer = self.ask(OPEN, text(database) + bytes(WORD) + text("volatile"))

    def ask(self, kind: int, body: bytes) -> bytes:
        """dqlite refuses a second writer, so its clients try again."""
        deadline = time.monotonic() + BUSY_SECONDS
        while True:
            self.socket.sendall(HEAD.pack(len(body) // WORD, kind) + body)
            words, outcome = HEAD.unpack(self.file.read(HEAD.size))
            answer = self.file.read(WORD * words)
            if outcome != FAILURE:
                return answer
            if answer[0] != SQLITE_BUSY or time.monotonic() > deadline:
                raise OSError("dqlite: " + answer[WORD:].rstrip(b"\0").decode())
            time.sleep(random.uniform(*BUSY_PAUSES))

    def voters(self) -> int:
        body, at, count = self.ask(CLUSTER, struct.pack("<Q", 1)), WORD, 0
        for _ in range(body[0]):  # each has an id, an address and a role
            at = after_text(body, at + WORD) + WORD
            count += body[at - WORD] == VOTER
        return count

    def execute(self, sql: str, integers: Sequence[int] = ()) -> Self:
        if sql not in self.prepared:
            self.prepared[sql] = self.ask(PREPARE, bytes(WORD) + text(sql))[:WORD]
        body = self.prepared[sql]
        if n := len(integers):
            body += padded(bytes([n] + [INTEGER] * n)) + struct.pack(f"<{n}q", *integers)
        self.answer = self.ask(QUERY if sql.startswith("SELECT") else EXEC, body)
        return self

    @property
    def rowcount(self) -> int:
        return int(struct.unpack_from("<q", self.answer, WORD)[0])

    def fetchone(self) -> tuple[int]:
        """Of a result with one column. Its name and its type stand before the value."""
        at = after_text(self.answer, WORD)
        if self.answer[0] != 1 or self.answer[at] != INTEGER:
            raise OSError("dqlite: the result is not one integer")
        return (struct.unpack_from("<q", self.answer, at + WORD)[0],)

    def cursor(self) -> Self:
        return self

    def commit(self) -> None:
        self.execute("COMMIT")

    def close(self) -> None:
        self.file.close()
        self.socket.close()
