"""The rows of the tables."""

import dataclasses

TITLES = {
    "tpcb": "TPC-B",
    "retried": "TPC-B by `transaction()`",
    "transfer": "read, then write",
    "page": "Django page",
    "read": "Python read",
    "texts": "Python read of 90 texts",
    "node": "Node.js read",
    "http-read": "HTTP read",
    "http-write": "HTTP write",
}


@dataclasses.dataclass(frozen=True)
class Row:
    work: str
    clients: int = 1  # for Node.js and HTTP: the requests in flight
    nodes: int = 3
    apart_ms: int = 0  # the round trip between two machines
    is_distant: bool = False  # else the clients are on the machine of the leader
    has_neighbour: bool = False
    has_read_lease: bool = False
    level: str = ""

    def title(self) -> str:
        place = "1 node" if self.nodes == 1 else f"{self.nodes} nodes"
        if self.apart_ms:
            place += f"{' and clients' * self.is_distant} {self.apart_ms} ms apart"
        parts = [
            TITLES[self.work],
            "1 client" if self.clients == 1 else f"{self.clients} clients",
            place,
            "with a neighbour" * self.has_neighbour,
            "read lease" * self.has_read_lease,
            self.level and f"level `{self.level}`",
        ]
        return ", ".join(filter(None, parts))

    def place(self) -> tuple[int, bool]:
        """Rows of one place share their servers."""
        return self.nodes, self.apart_ms > 0


PEERS = {"transactions": ["PostgreSQL", "dqlite"], "reads": ["PostgreSQL"], "http": ["rqlite"]}
TABLES = {
    "transactions": [
        Row("tpcb", 1, nodes=1),
        Row("tpcb", 8, nodes=1),
        Row("transfer", 1, nodes=1),
        Row("transfer", 8, nodes=1),
        Row("tpcb", 1),
        Row("tpcb", 8),
        Row("transfer", 8),
        Row("tpcb", 8, apart_ms=2),
        Row("tpcb", 1, apart_ms=20, has_neighbour=True),
        Row("tpcb", 8, apart_ms=20),
        Row("transfer", 8, apart_ms=20),
        Row("transfer", 8, apart_ms=20, has_read_lease=True),
        Row("tpcb", 8, apart_ms=2, is_distant=True),
        Row("retried", 8, apart_ms=2, is_distant=True),
    ],
    "reads": [
        Row("read", nodes=1),
        Row("texts", nodes=1),
        Row("node", 1, nodes=1),
        Row("node", 64, nodes=1),
        Row("page", nodes=1),
        Row("read"),
        Row("read", has_read_lease=True),
        Row("page"),
        Row("page", apart_ms=2),
        Row("page", apart_ms=2, has_read_lease=True),
        Row("page", apart_ms=2, level="weak"),
    ],
    "http": [
        Row(work, clients, nodes)
        for nodes in (1, 3)
        for work in ("http-read", "http-write")
        for clients in (1, 64)
    ],
}
