#!/usr/bin/env python3
"""Each HTTP request goes to any member, while members join, leave and lose their power.

    http_faults.py [--first SEED] [--count N] [--faults N]

No write is repeated, so each answer is judged: a write with a success is stored once, one with
an unknown outcome at most once, and a refused one never.
"""

import http.client
import json
import sqlite3
import time
from abc import abstractmethod
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from http import HTTPStatus
from typing import Any

import debros
from faulty_cluster import UNAVAILABLE, T, User, main
from member_faults import Turnover
from nodes import PATIENCE

Json = dict[str, Any]
PASSING = {*UNAVAILABLE, "ECANCELED", "ESTATE", "SQLITE_BUSY", "STREAM_EXPIRED"}
HOST = "127.0.61.{}"  # of each member, so that no other program gets its old port
WINDOW = 300  # the newest writes, which each check reads. The last check reads all
INSERT = "INSERT INTO entry VALUES ('{}', {})"


class NoAnswerError(Exception):
    """The request may have had an effect."""


class RefusedError(NoAnswerError):
    """It has had none."""


class Site(Turnover):
    def variables(self, n: int) -> dict[str, str]:
        return {
            **super().variables(n),
            "DEBROS_HTTP_LISTEN": f"{HOST.format(n)}:0",
            "DEBROS_DATABASE_REQUEST_TIMEOUT": "2s" if self.seed % 3 else "20s",
        }


def fail(code: str, reason: int, said: object) -> None:
    if code == "OUTCOME_UNKNOWN" or reason == debros.Reason.OUTCOME_UNKNOWN:
        raise NoAnswerError(said)
    assert code in PASSING, said
    raise RefusedError(said)


class Visitor(User):
    namespace = "keys"

    def __init__(self, trial: Site, name: str) -> None:
        super().__init__(trial, name)
        made = trial.nodes.run(1, "ns", "token", self.namespace, "admin")
        self.token, self.member = made.stdout.strip(), 0

    @contextmanager
    def open(self, method: str, path: str, body: Any = None, **headers: str) -> Iterator[Any]:
        self.member = self.dice.choice(list(self.trial.all))
        try:
            port = int(self.trial.nodes.read(self.member, "http.url").split(":")[-1])
            patience = self.dice.choice((1, 30))
            connection = http.client.HTTPConnection(HOST.format(self.member), port, patience)
            connection.connect()
        except (OSError, ValueError) as error:  # a loss of power can empty the file
            raise RefusedError(error) from None
        headers.setdefault("Authorization", f"Bearer {self.token}")
        data = body if body is None or isinstance(body, str) else json.dumps(body)
        try:
            connection.request(method, f"/ns/{self.namespace}{path}", data, headers)
            with connection.getresponse() as answer:
                if answer.status >= HTTPStatus.BAD_REQUEST:
                    said = json.load(answer)
                    about = f"{self.name}: node{self.member} {path}: {answer.status} {said}"
                    if answer.status == HTTPStatus.GATEWAY_TIMEOUT:
                        raise NoAnswerError(about)
                    fail(said.get("code") or said["error"], 0, about)
                yield answer
        except (OSError, http.client.HTTPException) as error:
            raise NoAnswerError(repr(error)) from None
        finally:
            connection.close()

    def ask(self, method: str, path: str, body: object = None, **headers: str) -> Any:
        with self.open(method, path, body, **headers) as answer:
            return json.loads(answer.read() or "null")

    def repeat(self, call: Callable[[], T]) -> T:
        end = time.monotonic() + PATIENCE
        while True:
            try:
                return call()
            except NoAnswerError as error:
                self.note(f"node{self.member} {error!r}")
                assert time.monotonic() < end, f"{self.name}: {error}"
                time.sleep(0.05)

    def events(self, path: str, last: str) -> Iterator[tuple[str, str, Json]]:
        """The name, id and data of each. It goes on at another member, like EventSource."""
        end = time.monotonic() + PATIENCE
        while time.monotonic() < end:
            headers = {"Last-Event-ID": last} if last else {}
            with suppress(NoAnswerError), self.open("GET", path, **headers) as answer:
                fields = {}
                while (line := answer.readline().decode()) and time.monotonic() < end:
                    name, _, fields[name] = line.rstrip("\n").partition(": ")
                    if line == "\n" and "data" in fields:
                        name, data = fields["event"], json.loads(fields.pop("data"))
                        if name == "closed":
                            fail(data["error"], 0, f"{self.name}: node{self.member} {data}")
                        last = fields["id"]
                        yield name, last, data
                        end = end if name == "ready" else time.monotonic() + PATIENCE
            time.sleep(0.05)
        raise AssertionError(f"{self.name}: no event after {last}")


class Writer(Visitor):
    """`outcomes[n]` says how often the number n may be stored."""

    def __init__(self, trial: Site, name: str) -> None:
        super().__init__(trial, name)
        self.outcomes: list[set[int]] = []
        self.copies = 1  # that one write stores

    @abstractmethod
    def write(self, n: int) -> None: ...

    @abstractmethod
    def read(self, first: int) -> list[int]: ...

    def attempt(self) -> None:
        self.outcomes.append({0, self.copies})
        self.note(f"writes {len(self.outcomes) - 1}")
        try:
            self.write(len(self.outcomes) - 1)
        except RefusedError:
            self.outcomes[-1] = {0}
            raise
        self.outcomes[-1] = {self.copies}

    def step(self) -> None:
        for _ in range(5):
            self.repeat(self.attempt)

    def check(self, db: debros.Connection) -> None:
        first = 0 if self.trial.ends.is_set() else max(len(self.outcomes) - WINDOW, 0)
        stored = Counter(self.repeat(lambda: self.read(first)))
        for n, allowed in enumerate(self.outcomes[first:], first):
            about = f"{self.name}: node{self.member} has {n} {stored[n]} times, not {allowed}"
            assert stored[n] in allowed, about
            if stored[n]:
                allowed.discard(0)


class KeyWriter(Writer):
    """No key may expire in the time of a trial."""

    def write(self, n: int) -> None:
        path = f"/kv/{self.name}/{n:06}?ttl_ms={n % 2 * 3600000}"
        self.ask("PUT", path, n, **{"If-None-Match": "*"})

    def read(self, first: int) -> list[int]:
        numbers = [first - 1]
        while True:
            after = f"{self.name}/{numbers[-1]:06}"
            page = self.ask("GET", f"/kv?prefix={self.name}/&after={after}")
            numbers += [int(pair["value"]) for pair in page["pairs"]]
            if not page["more"]:
                return numbers[1:]


class KeyWatcher(KeyWriter):
    def __init__(self, trial: Site, name: str) -> None:
        super().__init__(trial, name)
        self.watch = self.events(f"/watch?prefix={name}/", "")
        next(self.watch)
        self.seen: set[int] = set()

    def read(self, first: int) -> list[int]:
        while len(self.outcomes) - 1 not in self.seen:
            name, _, data = next(self.watch)
            assert name != "delete", data
            if name == "put":
                self.seen.add(int(data["value"]))
            elif name == "resync":
                self.seen = set(self.repeat(lambda: KeyWriter.read(self, 0)))
        return list(self.seen)


class StreamWriter(Writer):
    def __init__(self, trial: Site, name: str) -> None:
        super().__init__(trial, name)
        self.db.namespace(self.namespace).streams.create(name)
        self.reader = self.events(f"/streams/{name}", "")
        next(self.reader)
        self.seen: list[int] = []
        self.seq = 0

    def write(self, n: int) -> None:
        self.seq = self.ask("POST", f"/streams/{self.name}", n)["seq"]

    def read(self, first: int) -> list[int]:
        while len(self.seen) < self.seq:
            name, _, data = next(self.reader)
            if name != "ready":
                assert name == "message" and data["seq"] == len(self.seen) + 1, (name, data)
                self.seen.append(int(data["payload"]))
        return self.seen


class TokenWriter(KeyWriter):
    """A new token works at each member at once."""

    def write(self, n: int) -> None:
        wish = {"ns": self.namespace, "roles": "writer", "ttl_s": 3600}
        made = self.repeat(lambda: self.ask("POST", "/admin/tokens", wish))
        self.ask("PUT", f"/kv/{self.name}/{n:06}", n, Authorization=f"Bearer {made['token']}")
        self.insist(lambda: self.db.revoke(self.namespace, made["peer"]), debros.NotFoundError)


class GrantWriter(Writer):
    def write(self, n: int) -> None:
        wish = {"ns": self.namespace, "roles": "reader", "note": f"{self.name} {n}"}
        self.ask("POST", "/admin/tokens", wish)
        time.sleep(0.1)

    def read(self, first: int) -> list[int]:
        grants = self.ask("GET", "/admin/namespace")["grants"]
        notes = (grant["note"].partition(" ") for grant in grants)
        return [int(n) for name, _, n in notes if name == self.name]


class RqliteWriter(Writer):
    namespace = "bank"

    def run(self, path: str, *sqls: str) -> Json:
        results = self.ask("POST", path, sqls)["results"]
        for result in results:
            if "error" in result:
                cause = result["error_v2"].get("debros", {})
                fail(cause.get("error"), cause.get("reason"), f"{self.name}: {results}")
        assert len(results) == len(sqls), results
        return dict(results[-1])

    def write(self, n: int) -> None:
        path = self.dice.choice(("/db/execute", "/db/request"))
        path += "?transaction" if self.copies > 1 else ""
        result = self.run(path, *[INSERT.format(self.name, n)] * self.copies)
        assert result["rows_affected"] == 1, result

    def select(self, first: int) -> str:
        return f"SELECT n FROM entry WHERE writer = '{self.name}' AND n >= {first}"

    def read(self, first: int) -> list[int]:
        return [n for (n,) in self.run("/db/query", self.select(first)).get("values", [])]


class LibraryWriter(RqliteWriter):
    """The same judge for a client without HTTP."""

    def write(self, n: int) -> None:
        ns = self.dice.choice(self.trial.clients).namespace(self.namespace)
        insert, timeout = INSERT.format(self.name, n), self.dice.choice((0.02, 2))
        try:
            if self.copies == 1:
                ns.execute(insert, timeout=timeout)
                return
            with ns.transaction() as tx:
                for _ in range(self.copies):
                    tx.execute(insert)
        except debros.TimedOutError as error:
            raise NoAnswerError(error) from None
        except debros.ConflictError as error:
            raise RefusedError(error) from None
        except debros.Error as error:
            fail(error.code, error.reason, f"{self.name}: {error!r}")


class Loader(RqliteWriter):
    namespace = "loads"

    def write(self, n: int) -> None:
        time.sleep(0.3)
        self.ask("POST", "/db/load", f"CREATE TABLE t{n}(n); INSERT INTO t{n} VALUES (1);")

    def select(self, first: int) -> str:
        return "SELECT 0 + substr(name, 2) FROM sqlite_schema WHERE name GLOB 't*'"


class BackupReader(RqliteWriter):
    def read(self, first: int) -> list[int]:
        file = self.trial.folder / "backup.db"
        with self.open("GET", "/db/backup") as answer:
            file.write_bytes(answer.read())
        with closing(sqlite3.connect(file)) as db:
            return [n for (n,) in db.execute(self.select(first))]


class HranaWriter(RqliteWriter):
    def pipeline(self, baton: str | None, *requests: Json) -> tuple[str, Json]:
        answer = self.ask("POST", "/v3/pipeline", {"baton": baton, "requests": requests})
        result = answer["results"][0]
        self.judge(result.get("error"))
        return answer["baton"], result["response"]["result"]

    def judge(self, error: Json | None) -> None:
        if error:
            fail(error["code"], 0, f"{self.name}: node{self.member} {error}")

    def execute(self, baton: str | None, sql: str, *more: Json) -> str:
        return self.pipeline(baton, {"type": "execute", "stmt": {"sql": sql}}, *more)[0]

    def write(self, n: int) -> None:
        insert, close = INSERT.format(self.name, n), {"type": "close"}
        if self.copies == 1:
            self.execute(None, insert, close)
            return
        sqls = [self.dice.choice(("BEGIN", "BEGIN IMMEDIATE")), *[insert] * self.copies]
        if self.dice.random() < 0.5:
            steps: list[Json] = [{"stmt": {"sql": sql}} for sql in (*sqls, "COMMIT")]
            for i, step in enumerate(steps[1:]):
                step["condition"] = {"type": "ok", "step": i}
            _, result = self.pipeline(None, {"type": "batch", "batch": {"steps": steps}}, close)
            for error in result["step_errors"]:
                self.judge(error)
            return
        baton = None
        try:
            for sql in sqls:
                baton = self.execute(baton, sql)
        except NoAnswerError as error:
            raise RefusedError(error) from None
        self.execute(baton, "COMMIT", close)

    def read(self, first: int) -> list[int]:
        body = {"batch": {"steps": [{"stmt": {"sql": self.select(first)}}]}}
        with self.open("POST", "/v3/cursor", body) as answer:
            _, *entries = map(json.loads, answer.read().splitlines())
        self.judge(entries[-1].get("error"))
        assert entries[-1]["type"] == "step_end", entries[-1]
        return [int(entry["row"][0]["value"]) for entry in entries if "row" in entry]


def play(stack: ExitStack, seed: int, faults: int) -> None:
    trial = Site(stack, seed, 3 + seed // 2 % 3)
    for name in ("keys", "bank", "loads"):
        trial.clients[0].create_namespace(name)
    for sql in ("CREATE TABLE entry(writer, n)", "CREATE INDEX by_writer ON entry(writer, n)"):
        trial.clients[0].namespace("bank").execute(sql)
    kinds = KeyWriter, KeyWatcher, StreamWriter, TokenWriter, GrantWriter, Loader, BackupReader
    users: list[Writer] = [kind(trial, kind.__name__.lower()) for kind in kinds]
    for kind in (RqliteWriter, HranaWriter, LibraryWriter):
        for copies in (1, 2):
            users.append(kind(trial, f"{kind.__name__.lower()}{copies}"))
            users[-1].copies = copies
    trial.run(users, faults)


if __name__ == "__main__":
    main(play)
