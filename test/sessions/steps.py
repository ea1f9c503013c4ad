"""What an entrance has run, and what it has got."""

import re
from dataclasses import dataclass
from typing import Any

DRIVERS = ("knex", "kysely", "drizzle", "prisma")
CHANGES_ROWS = "INSERT|REPLACE|UPDATE|DELETE|WITH"
Rows = list[list[Any]]


@dataclass
class Step:
    """A field is None if the entrance does not tell it."""

    sql: str
    columns: list[str] | None = None
    rows: Rows | None = None
    changes: int | None = None
    last_id: int | None = None
    error: str = ""
    code: int | None = None  # SQLite's extended result code
    is_implied: bool = False  # the driver does it by itself, and only if it is needed
    is_undone: bool = False  # it is part of a batch that has failed


def matches(pattern: str, sql: str) -> bool:
    return re.match(pattern, sql, re.IGNORECASE) is not None


def control_of(sql: str) -> str:
    """Returns "begin", "commit", "rollback" or nothing."""
    forms = {"begin": "BEGIN", "commit": "COMMIT|END", "rollback": "ROLLBACK(?! TO)"}
    return next((name for name, pattern in forms.items() if matches(pattern, sql)), "")
