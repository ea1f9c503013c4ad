"""What plain SQLite sees in a file. It knows nothing of how the product copies one."""

import re
import sqlite3
from contextlib import closing
from pathlib import Path

from generator import ROWID_NAMES, Database, quoted

State = dict[str, object]
# SQLite 3.40 says the first of healthy tables WITHOUT ROWID. Later ones say the others of
# an index without texts, or with only some rows of its table.
HARMLESS = re.compile(r"ok|NULL value in|(malformed|unable to validate the) inverted.*FTS4")


def connect(path: Path | str) -> sqlite3.Connection:
    db = sqlite3.connect(path, isolation_level=None)
    db.text_factory = lambda data: data.decode(errors="surrogateescape")
    db.execute("PRAGMA synchronous = OFF")
    return db


def answer(db: sqlite3.Connection, sql: str) -> list[str]:
    """As texts, in which 1 and 1.0 differ. An error is an answer too."""
    try:
        return [repr(row) for row in db.execute(sql)]
    except sqlite3.Error as error:
        return [f"error: {error}"]


def rows_of(db: sqlite3.Connection, table: str, has_rowid: bool) -> list[str]:
    names = {row[1].lower() for row in db.execute(f"PRAGMA table_xinfo({quoted(table)})")}
    rowid = [name for name in ROWID_NAMES if has_rowid and name.lower() not in names][:1]
    return sorted(answer(db, f"SELECT {', '.join([*rowid, '*'])} FROM {quoted(table)}"))


def look(db: sqlite3.Connection, made: Database) -> State:
    state: State = {}
    shadows = set()
    for schema, name, kind, _, without_rowid, _ in db.execute("PRAGMA table_list").fetchall():
        if kind == "shadow":
            shadows.add(name)
        elif schema == "main" and kind != "view" and not re.match("sqlite_|_debros_", name):
            state[f"rows of {name}"] = rows_of(db, name, not without_rowid)
    for kind, name, table, _, sql in db.execute("SELECT * FROM sqlite_schema").fetchall():
        if table not in shadows and not re.match("sqlite_|_debros_", table):
            state[f"{kind} {name}"] = (
                table,
                re.sub(r"\s*(-- why|/\* why \*/)\s*$", "", sql or ""),
            )
        elif name in ("sqlite_sequence", "sqlite_stat1"):
            for row in db.execute(f"SELECT * FROM {name}"):
                if row[0] not in shadows and not row[0].startswith("_debros_"):
                    state[f"{name} of {row[:-1]}"] = row[-1] or None  # a counter begins at 0
    for sql in [*made.searches, "PRAGMA user_version", "PRAGMA application_id"]:
        state[sql] = answer(db, sql)
    findings = db.execute("PRAGMA integrity_check(9999)")
    state["damage"] = [text for (text,) in findings if not HARMLESS.match(text)]
    return state


def state_of(path: Path, made: Database) -> State:
    """As it is, and after more writes. The file does not change."""
    with closing(connect(path)) as file, closing(connect(":memory:")) as db:
        file.backup(db)
        state = look(db, made)
        db.execute("PRAGMA foreign_keys = ON")
        state["later writes"] = [answer(db, sql) for sql in made.later]
        return state | {f"later, {what}": value for what, value in look(db, made).items()}


def difference(wanted: State, found: State) -> str:
    """The first one; empty if there is none."""
    for what in wanted | found:
        a, b = wanted.get(what), found.get(what)
        if a == b:
            continue
        if isinstance(a, list) and isinstance(b, list):
            if len(a) != len(b):
                return f"{what}: {len(b)} rows, not {len(a)}: {b!r:.200}"
            a, b = next(pair for pair in zip(a, b, strict=True) if pair[0] != pair[1])
        return f"{what}: {b!r:.300}, not {a!r:.300}"
    return ""
