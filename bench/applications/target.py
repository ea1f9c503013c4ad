"""What a client must know about a product."""

import dataclasses
import importlib
from typing import Any

from . import dqlite


@dataclasses.dataclass(frozen=True)
class Target:
    product: str
    host: str
    port: int
    # The rest is only for ours.
    folder: str = ""
    token: str = ""
    level: str = ""

    def options(self) -> dict[str, str]:
        return {"read_level": self.level} if self.level else {}

    def connect(self, *, autocommit: bool, namespace: str = "default") -> Any:
        """A connection of PEP 249. A client loads only the driver that it needs."""
        if self.product == "ours":
            return importlib.import_module("debros.dbapi").connect(
                self.folder, namespace=namespace, autocommit=autocommit, **self.options()
            )
        if self.product == "dqlite":
            return dqlite.Connection(self.host, self.port, namespace)
        address = f"postgresql://bench@{self.host}:{self.port}/postgres?sslmode=require"
        return importlib.import_module("psycopg").connect(address, autocommit=autocommit)

    def open_ours(self) -> Any:
        return importlib.import_module("debros").connect(self.folder).open()

    def dialect(self, sql: str) -> str:
        if self.product == "PostgreSQL":
            return sql.replace("?", "%s")
        return sql.replace(" FOR UPDATE", "")
