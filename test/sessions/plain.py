"""The real SQLite connection that each entrance is compared with."""

import ctypes
import sqlite3
from collections.abc import Callable
from functools import lru_cache
from typing import Any

import sqlalchemy as sa
from by_python import execute
from steps import Rows, Step

SQLITE = ctypes.CDLL("libsqlite3.so.0")  # for calls that the module sqlite3 lacks
DBCONFIG_ENABLE_FKEY, DBSTATUS_DEFERRED_FKS = 1002, 10
SCHEMA = (
    "SELECT type, name, sql FROM main.sqlite_schema WHERE name NOT GLOB 'sqlite*' ORDER BY 2"
)


def state_of(query: Callable[[str], Any]) -> dict[str, Rows]:
    """The schema and all rows, by the query that reads them."""
    state = {sql: [list(row) for row in query(sql)] for sql in (SCHEMA, "PRAGMA user_version")}
    for kind, name, _ in state[SCHEMA]:
        if kind == "table":
            sql = f"SELECT * FROM main.{name} ORDER BY 1"
            state[sql] = [list(row) for row in query(sql)]
    return state


@lru_cache
def prepared(setup: str) -> sqlite3.Connection:
    return sqlite3.connect(":memory:").executescript(setup).connection


class Plain:
    def __init__(self, setup: list[str], *, by_sqlalchemy: bool = False) -> None:
        @ctypes.CFUNCTYPE(ctypes.c_int, *[ctypes.c_void_p] * 3)
        def note_handle(handle: int, *_: int) -> int:
            self.handle = ctypes.c_void_p(handle)
            return 0

        SQLITE.sqlite3_auto_extension(note_handle)
        level = "DEFERRED" if by_sqlalchemy else None
        self.db = sqlite3.connect(":memory:", isolation_level=level, cached_statements=0)
        SQLITE.sqlite3_cancel_auto_extension(note_handle)
        prepared(";".join(setup)).backup(self.db)
        self.db.execute("PRAGMA foreign_keys = ON")
        self.db.execute(SCHEMA).fetchall()  # its first reading resets defer_foreign_keys
        self.driver: Any = self.db
        if by_sqlalchemy:
            self.driver = sa.create_engine("sqlite://", creator=lambda: self.db).connect()

    def value(self, sql: str) -> Any:
        return self.db.execute(sql).fetchone()[0]

    @property
    def last_id(self) -> int:
        return int(SQLITE.sqlite3_last_insert_rowid(self.handle))

    @last_id.setter
    def last_id(self, rowid: int) -> None:
        SQLITE.sqlite3_set_last_insert_rowid(self.handle, ctypes.c_int64(rowid))

    @property
    def changes(self) -> int:
        return int(SQLITE.sqlite3_changes(self.handle))

    def counts_violations(self) -> bool:
        n, most = ctypes.c_int(), ctypes.c_int()
        outputs = map(ctypes.byref, (n, most))
        SQLITE.sqlite3_db_status(self.handle, DBSTATUS_DEFERRED_FKS, *outputs, 0)
        return n.value > 0

    def run(self, sql: str) -> Step:
        return execute(self.driver, sql)

    def set_foreign_keys(self, is_on: bool) -> None:
        """Unlike the PRAGMA, it works inside a transaction."""
        SQLITE.sqlite3_db_config(self.handle, DBCONFIG_ENABLE_FKEY, int(is_on), None)

    def final_state(self) -> dict[str, Rows]:
        self.db.rollback()
        return state_of(self.db.execute)

    def close(self) -> None:
        self.driver.close()
        self.db.close()
