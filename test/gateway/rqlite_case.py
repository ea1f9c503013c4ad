"""A cluster for the tests of rqlite's API. Each test has a namespace of its own."""

import itertools
import re
from typing import Any

from harness import ROOT, Answer, GatewayCase

PAGE = (ROOT / "docs/use/rqlite.md").read_text("utf-8")
NUMBERS = itertools.count(1)


def example(language: str) -> str:
    """The program of the manual in this language."""
    (program,) = re.findall(rf"^```{language}\n(.*?)^```$", PAGE, re.M | re.S)
    return str(program)


class RqliteCase(GatewayCase):
    nodes = 3

    def setUp(self) -> None:
        self.node = next(NUMBERS) % self.nodes + 1
        self.use_new_namespace()

    def use_new_namespace(self) -> None:
        self.ns = f"shop{next(NUMBERS)}"
        self.debros("ns", "create", self.ns)
        self.key = self.token(self.ns)

    def call(self, path: str, body: Any = None, method: str = "", **more: Any) -> Answer:
        method = method or ("GET" if body is None else "POST")
        more = {"token": self.key, "node": self.node, **more}
        return self.request(method, f"/ns/{self.ns}{path}", body, **more)

    def results(self, path: str, body: Any = None, **more: Any) -> Any:
        """Whatever goes wrong with statements, the status is 200, and errors are items."""
        answer = self.call(path, body, **more)
        self.assertEqual(answer.status, 200, answer.text)
        self.assertNotIn("error", answer.json)
        return answer.json["results"]

    def errors(self, path: str, body: Any = None, **more: Any) -> list[str | None]:
        return [item.get("error") for item in self.results(path, body, **more)]

    def execute(self, *statements: Any) -> None:
        self.assertEqual(self.errors("/db/execute", statements), [None] * len(statements))

    def rows(self, sql: str) -> Any:
        (item,) = self.results("/db/query", [sql])
        self.assertNotIn("error", item)
        return item.get("values", [])

    def refused(self, answer: Answer, status: int, cause: str) -> None:
        self.assertEqual(answer.status, status, answer.text)
        self.assertIn(cause, answer.json["message"])

    def client_url(self) -> str:
        return self.url(self.node).replace("://", f"://{self.ns}:{self.key}@")
