"""What the clients in Python do."""

import abc
import contextlib
import functools
import importlib
import random
from collections.abc import Callable
from typing import Any

from .target import Target

BRANCHES, TELLERS, ACCOUNTS, WALLETS = 10, 100, 100_000, 1000
FILL_ROWS = 10_000  # of one statement


def pick(count: int) -> int:
    return int(random.random() * count) + 1


def require(is_true: bool, what: str) -> None:
    if not is_true:
        raise RuntimeError(f"wrong result: expected {what}")


class Work(abc.ABC):
    data: str  # works with the same data share one fill()

    def __init__(self, target: Target) -> None:
        self.target = target

    @abc.abstractmethod
    def fill(self) -> None:
        """Creates the tables."""

    @abc.abstractmethod
    def step(self) -> None:
        """Does the work once, and checks its answers."""

    def stored(self) -> int | None:
        """Checks the tables, and counts the steps of all clients there. None for reads."""
        return None


class Bank(Work):
    data = "bank"
    autocommit = False

    def __init__(self, target: Target) -> None:
        super().__init__(target)
        self.db = target.connect(autocommit=self.autocommit)
        self.cursor = self.db.cursor()

    def fill(self) -> None:
        db = self.target.connect(autocommit=True)
        sizes = {"branch": BRANCHES, "teller": TELLERS, "account": ACCOUNTS, "wallet": WALLETS}
        for table, count in sizes.items():
            db.execute(
                f"CREATE TABLE {table}(id INTEGER PRIMARY KEY, balance INT, filler TEXT)"
            )
            for done in range(0, count, FILL_ROWS):
                db.execute(
                    f"INSERT INTO {table} WITH RECURSIVE n(i) AS (SELECT {done + 1} UNION ALL "
                    f"SELECT i + 1 FROM n WHERE i < {min(count, done + FILL_ROWS)}) "
                    f"SELECT i, 0, '{'x' * 84}' FROM n"
                )
        db.execute("CREATE TABLE history(account INT, teller INT, delta INT, at TIMESTAMP)")
        if self.target.product == "PostgreSQL":
            db.execute("VACUUM ANALYZE account, wallet")
        db.close()

    def sums(self, *parts: tuple[str, str]) -> list[int]:
        db = self.target.connect(autocommit=True)
        texts = [f"SELECT coalesce(sum({value}), 0) FROM {rows}" for value, rows in parts]
        found = [db.execute(sql).fetchone()[0] for sql in texts]
        db.close()
        return found


class Tpcb(Bank):
    """The five statements of TPC-B, and a commit."""

    TABLES = ("account", "teller", "branch")

    def __init__(self, target: Target) -> None:
        super().__init__(target)
        add = target.dialect("UPDATE {} SET balance = balance + ? WHERE id = ?")
        self.add = [add.format(table) for table in self.TABLES]
        self.read = target.dialect("SELECT balance FROM account WHERE id = ?")
        self.note = target.dialect("INSERT INTO history VALUES (?, ?, ?, CURRENT_TIMESTAMP)")

    def run(
        self, execute: Callable[..., Any], fetch: Callable[..., Any], **insert: bool
    ) -> None:
        account, teller, delta = pick(ACCOUNTS), pick(TELLERS), pick(1000) - 500
        require(execute(self.add[0], (delta, account)).rowcount == 1, "one changed account")
        require(fetch(self.read, (account,)) is not None, "a balance")
        execute(self.add[1], (delta, teller))
        execute(self.add[2], (delta, pick(BRANCHES)))
        execute(self.note, (account, teller, delta), **insert)

    def step(self) -> None:
        execute = self.cursor.execute
        if self.target.product == "dqlite":  # the other drivers begin by themselves
            execute("BEGIN IMMEDIATE")
        self.run(execute, lambda sql, values: execute(sql, values).fetchone())
        self.db.commit()

    def stored(self) -> int:
        balances = [("balance", table) for table in self.TABLES]
        count, *sums = self.sums(("1", "history"), ("delta", "history"), *balances)
        require(len(set(sums)) == 1, f"equal sums, not {sums}")
        return count


class Retried(Tpcb):
    """We take no lease, and run the function again after a conflict."""

    def __init__(self, target: Target) -> None:
        super().__init__(target)
        self.client = target.open_ours() if target.product == "ours" else None

    def step(self) -> None:
        if self.client is None:
            super().step()
        else:
            self.client.transaction(
                lambda tx: self.run(tx.execute, tx.fetch_one, lastrowid=False)
            )


class Transfer(Bank):
    """Reads two rows and then writes them, as an object mapper does."""

    HALF = WALLETS // 2

    def __init__(self, target: Target) -> None:
        super().__init__(target)
        self.read = target.dialect("SELECT balance FROM wallet WHERE id = ? FOR UPDATE")
        self.write = target.dialect("UPDATE wallet SET balance = ? WHERE id = ?")

    def step(self) -> None:
        payer, payee = pick(self.HALF), self.HALF + pick(self.HALF)
        if self.target.product != "PostgreSQL":
            self.cursor.execute("BEGIN IMMEDIATE")
        had = [self.cursor.execute(self.read, (key,)).fetchone()[0] for key in (payer, payee)]
        self.cursor.execute(self.write, (had[0] - 1, payer))
        self.cursor.execute(self.write, (had[1] + 1, payee))
        self.db.commit()

    def stored(self) -> int:
        payees = f"wallet WHERE id > {self.HALF}"
        total, paid = self.sums(("balance", "wallet"), ("balance", payees))
        require(total == 0, f"a sum of 0, not {total}")
        return paid


class Read(Bank):
    autocommit = True
    n_texts = 1

    def __init__(self, target: Target) -> None:
        super().__init__(target)
        sql = target.dialect("SELECT id, balance AS b{}, filler FROM account WHERE id = ?")
        self.texts = [sql.format(i) for i in range(self.n_texts)]

    def step(self) -> None:
        key = pick(ACCOUNTS)
        row = self.cursor.execute(self.texts[key % self.n_texts], (key,)).fetchone()
        require(row[0] == key, "the row of the key")


class Texts(Read):
    """An application has many different statements."""

    n_texts = 90


class Neighbour(Work):
    """Writes to another namespace, another database of dqlite, or a table of PostgreSQL."""

    data = "other"

    @functools.cached_property
    def db(self) -> Any:
        return self.target.connect(autocommit=True, namespace="other")

    def fill(self) -> None:
        if self.target.product == "ours":
            with contextlib.closing(self.target.open_ours()) as client:
                client.create_namespace("other")
        self.db.execute("CREATE TABLE other(n INT)")

    def step(self) -> None:
        self.db.execute("INSERT INTO other VALUES (1)")

    def stored(self) -> int:
        return int(self.db.execute("SELECT count(*) FROM other").fetchone()[0])


class Page(Work):
    data = "shop"

    def __init__(self, target: Target) -> None:
        super().__init__(target)
        database: dict[str, object]
        if target.product == "ours":
            database = {"ENGINE": "debros.django", "HOST": target.folder, "NAME": "default"}
            database["OPTIONS"] = target.options()
        else:
            database = {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"}
            database |= {"HOST": target.host, "PORT": target.port, "USER": "bench"}
            database["OPTIONS"] = {"sslmode": "require"}
        # Django needs its settings before the models.
        settings = importlib.import_module("django.conf").settings
        settings.configure(DATABASES={"default": database}, TIME_ZONE="UTC")
        importlib.import_module("django").setup()
        self.shop = importlib.import_module(".shop", __package__)

    def fill(self) -> None:
        self.shop.fill()

    def step(self) -> None:
        self.shop.page()

    def stored(self) -> int:
        return int(self.shop.sales())


WORKS: dict[str, type[Work]] = {
    "tpcb": Tpcb,
    "retried": Retried,
    "transfer": Transfer,
    "read": Read,
    "texts": Texts,
    "neighbour": Neighbour,
    "page": Page,
}
