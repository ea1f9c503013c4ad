"""A small client of Hrana, for the tests of the protocol itself."""

import base64
import http
import json
from typing import Any

from harness import Answer, fetch

Json = dict[str, Any]
CLOSE = {"type": "close"}
IN_TRANSACTION = {"type": "not", "cond": {"type": "is_autocommit"}}


class StatementError(Exception):
    """The error of one request of a pipeline."""

    def __init__(self, error: Json) -> None:
        """Takes the structure Error."""
        super().__init__(f"{error['code']}: {error['message']}")
        self.error = error


def encode(value: object) -> Json:
    """A value as Hrana has it."""
    if value is None:
        return {"type": "null"}
    if isinstance(value, bytes):
        return {"type": "blob", "base64": base64.b64encode(value).decode().rstrip("=")}
    if isinstance(value, float):
        return {"type": "float", "value": value}
    return {"type": "text" if isinstance(value, str) else "integer", "value": str(value)}


def decode(value: Json) -> object:
    """The reverse of encode()."""
    if value["type"] == "blob":
        return base64.b64decode(value["base64"])
    return int(value["value"]) if value["type"] == "integer" else value.get("value")


def rows_of(result: Json) -> list[tuple[Any, ...]]:
    """The rows of a result."""
    return [tuple(map(decode, row)) for row in result["rows"]]


def stmt(sql: str, *args: object, named: dict[str, object] | None = None) -> Json:
    """The structure Stmt."""
    named_args = [{"name": name, "value": encode(v)} for name, v in (named or {}).items()]
    return {"sql": sql, "args": list(map(encode, args)), "named_args": named_args}


def execute(sql: str, *args: object, named: dict[str, object] | None = None) -> Json:
    """The request."""
    return {"type": "execute", "stmt": stmt(sql, *args, named=named)}


def sequence(sql: str) -> Json:
    """The request."""
    return {"type": "sequence", "sql": sql}


def ok(step: int) -> Json:
    """The condition."""
    return {"type": "ok", "step": step}


def batch(*steps: str | Json) -> Json:
    """The request. A text is a step without a condition."""
    made = [{"stmt": {"sql": step}} if isinstance(step, str) else step for step in steps]
    return {"type": "batch", "batch": {"steps": made}}


def when(condition: Json, sql: str) -> Json:
    """A step with a condition."""
    return {"condition": condition, "stmt": {"sql": sql}}


def transaction(*sqls: str, before: tuple[str, ...] = ()) -> Json:
    """A batch as libSQL's clients make it."""
    at = len(before)
    chain = [when(ok(at + i), sql) for i, sql in enumerate((*sqls, "COMMIT"))]
    rollback = when({"type": "not", "cond": ok(at + len(chain))}, "ROLLBACK")
    return batch(*before, "BEGIN IMMEDIATE", *chain, rollback)


class Stream:
    """Passes the baton from one request to the next."""

    def __init__(self, url: str, ns: str, token: str) -> None:
        """A new stream."""
        self.url, self.ns, self.token = url, ns, token
        self.baton: str | None = None

    def post(self, path: str, body: object) -> Answer:
        """One HTTP request."""
        return fetch(self.url, "POST", f"/ns/{self.ns}{path}", body, token=self.token)

    def try_send(self, *requests: object) -> Answer:
        """A pipeline that can be refused."""
        answer = self.post("/v3/pipeline", {"baton": self.baton, "requests": requests})
        if answer.status == http.HTTPStatus.OK:
            self.baton = answer.json["baton"]
        return answer

    def send(self, *requests: Json) -> list[Json]:
        """The responses of a pipeline. Raises the first error."""
        answer = self.try_send(*requests)
        assert answer.status == http.HTTPStatus.OK, answer.text
        results = answer.json["results"]
        for result in results:
            if result["type"] == "error":
                raise StatementError(result["error"])
        return [result["response"] for result in results]

    def result(self, request: Json) -> Any:
        """The result of one request."""
        return self.send(request)[0]["result"]

    def rows(self, sql: str, *args: object, **more: Any) -> list[tuple[Any, ...]]:
        """The rows of one statement."""
        return rows_of(self.result(execute(sql, *args, **more)))

    def value(self, sql: str) -> Any:
        """The only value of a query."""
        [(value,)] = self.rows(sql)
        return value

    def run(self, *sqls: str) -> None:
        """Statements, each in an HTTP request of its own."""
        for sql in sqls:
            self.send(execute(sql))

    def is_autocommit(self) -> bool:
        """Whether no transaction is open."""
        return bool(self.send({"type": "get_autocommit"})[0]["is_autocommit"])

    def cursor(self, request: Json) -> list[Json]:
        """The entries of a batch."""
        answer = self.post("/v3/cursor", {"baton": self.baton, "batch": request["batch"]})
        assert answer.status == http.HTTPStatus.OK, answer.text
        head, *entries = map(json.loads, answer.body.splitlines())
        self.baton = head["baton"]
        return entries
