"""The entrances of the gateway."""

import http.client
import json
import sqlite3
from contextlib import closing
from itertools import takewhile
from typing import Any

from steps import Rows, Step, control_of

TIMEOUT = 120


def hrana_step(sql: str, result: Any, error: Any) -> Step:
    if error:
        code = getattr(sqlite3, error.get("extended_code", ""), 0)
        return Step(sql, error=error["message"], code=code)
    rows = [
        [int(cell["value"]) if cell["type"] == "integer" else cell.get("value") for cell in row]
        for row in result["rows"]
    ]
    columns = [column["name"] for column in result["cols"]]
    last_id = int(result["last_insert_rowid"] or 0)
    return Step(sql, columns, rows, result["affected_row_count"], last_id)


def rqlite_step(sql: str, result: Any) -> Step:
    if "error" in result:
        code = result.get("error_v2", {}).get("sqlite", {}).get("extended_code", 0)
        return Step(sql, error=result["error"], code=code)
    if result.get("columns"):
        return Step(sql, result["columns"], result.get("values", []))
    return Step(sql, [], [], result.get("rows_affected", 0), result.get("last_insert_id", 0))


class Gateway:
    def __init__(self, port: int, token: str) -> None:
        self.link = http.client.HTTPConnection("127.0.0.1", port, TIMEOUT)
        self.headers = {"Authorization": f"Bearer {token}"}
        self.baton = None

    def post(self, path: str, body: object) -> Any:
        self.link.request("POST", path, json.dumps(body).encode(), self.headers)
        answer = self.link.getresponse()
        text = answer.read()
        assert answer.status == http.HTTPStatus.OK, text
        return json.loads(text)

    def request(self, **request: object) -> Any:
        answer = self.post("/v3/pipeline", {"baton": self.baton, "requests": [request]})
        self.baton = answer["baton"]
        return answer["results"][0]

    def execute(self, sql: str) -> Step:
        answer = self.request(type="execute", stmt={"sql": sql})
        return hrana_step(sql, answer.get("response", {}).get("result"), answer.get("error"))

    def close(self) -> None:
        """An OFF would outlast its stream, and reach the next script."""
        self.request(type="close")
        self.execute("PRAGMA foreign_keys = ON")
        self.request(type="close")
        self.link.close()

    def batch(self, statements: list[str]) -> list[Step]:
        """As libSQL's clients send it: a step needs the one before, and an error rolls back."""
        all_sql = [*statements, "ROLLBACK"]
        sent: list[dict[str, Any]] = [{"stmt": {"sql": sql}} for sql in all_sql]
        for i, step in enumerate(sent[1:]):
            step["condition"] = {"type": "ok", "step": i}
        sent[-1]["condition"] = {"type": "not", "cond": sent[-1]["condition"]}
        got = self.request(type="batch", batch={"steps": sent})["response"]["result"]
        answers = zip(statements, got["step_results"], got["step_errors"], strict=False)
        steps = [hrana_step(*answer) for answer in answers if any(answer[1:])]
        if not steps[-1].error:
            return steps
        # The clients raise the error, and show no result of such a batch.
        undone = [Step(x.sql, error=x.error, code=x.code, is_undone=True) for x in steps]
        return [*undone, Step("ROLLBACK", is_implied=True)]

    def hrana(self, statements: list[str]) -> list[Step]:
        with closing(self):
            return [self.execute(sql) for sql in statements]

    def hrana_batches(self, statements: list[str]) -> list[Step]:
        steps: list[Step] = []
        with closing(self):
            while statements:
                n = 2 + len(list(takewhile(lambda sql: not control_of(sql), statements[1:])))
                controls = [control_of(sql) for sql in statements[:n]]
                is_batch = (controls[0], controls[-1]) == ("begin", "commit")
                steps += (
                    self.batch(statements[:n]) if is_batch else [self.execute(statements[0])]
                )
                statements = statements[n if is_batch else 1 :]
        return steps

    def rqlite(self, statements: list[str]) -> list[Step]:
        """One request is one connection, so it ends its transaction."""
        statements = [*statements, "ROLLBACK"]
        with closing(self):
            results = self.post("/db/request", statements)["results"]
        return [rqlite_step(*pair) for pair in zip(statements, results, strict=True)]

    def first_rows(self, queries: list[str], values: dict[str, int]) -> Rows:
        with closing(self.link):
            results = self.post("/db/query", [[sql, values] for sql in queries])["results"]
        return [result["values"][0] for result in results]
