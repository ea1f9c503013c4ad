"""libSQL's client for Python, over HTTP. Users move money in transactions."""

import functools
from typing import Any

import libsql
import users

SCHEMA = """
CREATE TABLE account(id INTEGER PRIMARY KEY, balance INTEGER NOT NULL);
CREATE TABLE booking(user INTEGER NOT NULL, number INTEGER NOT NULL);
"""
REBUILD = """
BEGIN IMMEDIATE;
CREATE TABLE wider(user INTEGER NOT NULL, number INTEGER NOT NULL, note TEXT);
INSERT INTO wider SELECT user, number, NULL FROM booking;
DROP TABLE booking;
ALTER TABLE wider RENAME TO booking;
COMMIT;
"""
BANK = -1
ATTEMPTS = 20


@functools.cache
def connect(url: str, token: str) -> Any:
    return libsql.connect(url, auth_token=token, isolation_level=None)


class Libsql(users.App):
    """The threads of the client do not survive a fork, so the constructor does not use it."""

    def __init__(self, database: users.Database) -> None:
        self.database = database
        self.token = database.cluster.ok("ns", "token", database.namespace, "admin")
        accounts = ", ".join(f"({n}, 0)" for n in (BANK, *range(users.USERS)))
        for sql in (*SCHEMA.strip().splitlines(), f"INSERT INTO account VALUES {accounts}"):
            database.cluster.ok("query", "-n", database.namespace, sql)

    def db(self) -> Any:
        return connect(self.database.http_url(), self.token)

    def book(self, db: Any, user: int, number: int) -> None:
        db.execute("BEGIN IMMEDIATE")
        [(left,)] = db.execute("SELECT balance FROM account WHERE id = ?", (BANK,)).fetchall()
        db.execute("UPDATE account SET balance = ? WHERE id = ?", (left - 1, BANK))
        db.execute("UPDATE account SET balance = balance + 1 WHERE id = ?", (user,))
        db.execute("INSERT INTO booking(user, number) VALUES (?, ?)", (user, number))
        db.execute("COMMIT")

    def step(self, user: int, number: int) -> None:
        db = self.db()
        for attempt in range(1, ATTEMPTS + 1):
            try:
                self.book(db, user, number)
                break
            except ValueError as error:  # the manual says: run the transaction again
                if "SQLITE_BUSY" not in str(error) or attempt == ATTEMPTS:
                    raise
                if db.in_transaction:
                    db.execute("ROLLBACK")
        found = db.execute("SELECT balance FROM account WHERE id = ?", (user,)).fetchall()
        assert found == [(number + 1,)], found

    def rebuild(self) -> None:
        self.db().executescript(REBUILD)

    def check(self, steps: list[int]) -> None:
        db = self.db()
        balances = db.execute("SELECT balance FROM account ORDER BY id").fetchall()
        assert balances == [(n,) for n in (-sum(steps), *steps)], balances
        rows = db.execute("SELECT user, number, note FROM booking ORDER BY 1, 2").fetchall()
        assert rows == [
            (user, n, None) for user, count in enumerate(steps) for n in range(count)
        ]


users.run(Libsql)
