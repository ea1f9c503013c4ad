"""No statement ends a node, or holds another namespace.

It walks through the functions and virtual tables that the node lists, and through the
recursive forms of the grammar. WALK_PART=K/N takes a part of all cases, with inputs of
WALK_BYTES. Without it, a sample runs. WALK_ONLY is a regular expression for names.
"""

import os
import pathlib
import re
import resource
import time
import unittest
from concurrent.futures import ThreadPoolExecutor, wait
from typing import Any

import extremes
from extremes import Case
from harness import Node, NodeCase, debros, soak

PART = os.environ.get("WALK_PART")
SIZE = int(os.environ.get("WALK_BYTES", "15000000" if PART else "400000"))
SAMPLE = r"(like|trim|with|collate|fts5)($|/2 (near|set)|  NOT)"
ONLY = re.compile(os.environ.get("WALK_ONLY", "" if PART else SAMPLE))
MEMORY = 2 << 30
MOST_OBJECTS = 3000  # each CREATE reads the whole schema
PATIENCE_S = 40
PRIVATE_SQLITE = pathlib.Path(os.environ["DEBROS"]).parents[1] / "libdebros/sqlite/sqlite3.c"
STOPS = pathlib.Path(__file__).parents[2] / "libdebros/sqlite/stops.sed"


def chosen(items: list[Any]) -> list[Any]:
    """Those of this part."""
    k, n = map(int, (PART or "1/1").split("/"))
    return items[k - 1 :: n]


class Extremes(NodeCase):
    """One member, so no other leader can hide a fault."""

    node: Node

    def setUp(self) -> None:
        """Starts a node with the small default stack of musl, and a cap on its memory."""
        usual = resource.getrlimit(resource.RLIMIT_STACK)
        is_plain = os.environ.get("DEBROS_SANITIZED") != "true"
        resource.setrlimit(resource.RLIMIT_STACK, (128 << 10, usual[1]) if is_plain else usual)
        try:
            self.node = self.single()
        finally:
            resource.setrlimit(resource.RLIMIT_STACK, usual)
        if is_plain:
            resource.prlimit(
                self.node.process.process.pid, resource.RLIMIT_DATA, (MEMORY, MEMORY)
            )
        self.tokens = {"default": self.node.token()}
        self.assertEqual(self.error(["CREATE TABLE t(a)"], "default"), "")
        self.plain = self.new_namespace(())

    def new_namespace(self, schema: tuple[str, ...]) -> str:
        """Returns its name. A schema that passes a limit is missing."""
        name = f"n{time.monotonic_ns()}"
        debros("ns", "create", name, "--node", self.node.dir)
        self.tokens[name] = self.node.token(name)
        self.error(["CREATE TABLE t(a UNIQUE)", "INSERT INTO t VALUES(1)", *schema], name)
        debros(
            "ns",
            "set",
            name,
            "max_time=" + ("2s" if PART else "100ms"),
            "--node",
            self.node.dir,
        )
        return name

    def error(
        self, body: list[Any], ns: str, route: str = "execute", s: int = PATIENCE_S
    ) -> str:
        """What the request has failed with, or nothing."""
        flags = f"timeout={s}s" + "&transaction" * (len(body) > 1)
        answer = self.node.request(
            "POST", f"/ns/{ns}/db/{route}?{flags}", body, token=self.tokens[ns]
        )
        self.assertNotIn(answer.status, (400, 401, 404, 413), answer.text[:200])
        self.assertNotIn("needs the role", answer.text[:200])
        found = re.search(r'"error": ?"(.{,200})', answer.text)
        return found[1] if found else "" if '"results"' in answer.text else answer.text

    def rows(self, sql: str) -> list[Any]:
        """The result of a query."""
        answer = self.node.request("POST", "/db/query", [sql], token=self.tokens["default"])
        return list(answer.json["results"][0]["values"])

    def send(self, case: Case, statement: list[str], route: str) -> str:
        """Runs it while the neighbour writes and reads. Returns its error."""
        is_plain = not case.schema and not case.sql.startswith("CREATE")
        ns = self.plain if is_plain else self.new_namespace(case.schema)
        may_last = case.may_last and not PRIVATE_SQLITE.exists()
        patience_s = 4 if may_last else PATIENCE_S
        began, longest, is_idle = time.monotonic(), 0.0, False
        try:
            with ThreadPoolExecutor(1) as pool:
                sent = pool.submit(self.error, [statement], ns, route, patience_s)
                while not is_idle:
                    is_idle = bool(wait([sent], 0.1).done)
                    asked = time.monotonic()
                    self.assertEqual(self.error(["INSERT INTO t VALUES(1)"], "default"), "")
                    self.assertEqual(self.rows("SELECT 42"), [[42]])
                    longest = max(longest, time.monotonic() - asked)
                    self.assertNotIn("has held all others", self.node.log())
            is_idle = False
            took = time.monotonic() - began
            times = f"{took:5.1f} s, neighbour {longest:4.1f} s"
            print(f"{times}: {route} {case.name}: {sent.result()[:70]}")
            is_idle = took < patience_s - 1
            self.assertTrue(is_idle or may_last, "max_time has not stopped it")
        except BaseException:
            is_idle = False
            raise
        finally:
            if not is_idle:
                self.node.process.kill()
                self.setUp()
        return sent.result()

    def walk(self, case: Case) -> None:
        """As parameters and as text, in a write and in a read."""
        pieces = zip(case.sql.split("?"), [*(f"'{v}'" for v in case.values), ""], strict=True)
        text, bound = ["".join(a + b for a, b in pieces)], [case.sql, *case.values]
        ways = [(bound, "execute"), (text, "query")]
        if case.values and PART and "WALK_BYTES" not in os.environ:
            ways += [(text, "execute"), (bound, "query")]
        for statement, route in ways if ONLY.match(case.name) else []:
            with self.subTest(case=case.name, route=route):
                self.send(case, statement, route)

    def test_functions(self) -> None:
        """All that the node lists."""
        listed = self.rows(
            "SELECT DISTINCT name, type, narg FROM pragma_function_list ORDER BY 1"
        )
        self.assertGreater(len(listed), 100)
        for name, kind, n_args in chosen(listed):
            for case in extremes.calls(name, kind, n_args, SIZE) if ONLY.match(name) else []:
                self.walk(case)

    def test_virtual_tables(self) -> None:
        """SQLite lists those of pragmas and of JSON only after their first use."""
        names = {name for (name,) in self.rows("PRAGMA module_list")}
        self.assertIn("fts5", names)
        names |= {f"pragma_{name}" for (name,) in self.rows("PRAGMA pragma_list")}
        names |= {"json_each", "json_tree", "jsonb_each", "jsonb_tree"}
        for name in filter(ONLY.match, chosen(sorted(names))):
            for case in extremes.tables(name, SIZE):
                self.walk(case)

    def test_products(self) -> None:
        """No single step of these is slow."""
        for case in chosen(list(extremes.products(SIZE))):
            self.walk(case)

    @soak
    def test_loops_of_sqlite_stop(self) -> None:
        """Each change has found its place. Without it, these would run for minutes."""
        if not PRIVATE_SQLITE.exists():
            return
        source = PRIVATE_SQLITE.read_text()
        added = re.findall(r"(?<=\\\n)(.*dbr.*?)\\?\n", STOPS.read_text())
        self.assertGreater(len(added), 20)
        self.assertEqual([s for s in added if source.count(s) < added.count(s)], [])
        cases = [c for c in extremes.searches("fts5", 400000) if "snippet" in c.name]
        cases.append(next(extremes.calls("json_patch", "s", 2, 4000000)))
        cases.append(Case("plan", extremes.GRAMMAR["constants"](200000)[0]))
        for unit in ",x+0", ",x|0", ",x<x COLLATE NOCASE":  # too few steps for SQLite to look
            sql = f"WITH v(x) AS MATERIALIZED(SELECT ?) SELECT 1{unit * 200} FROM v"
            cases += [] if PART else [Case(unit, sql, ("0" * 10000000,))]
        for case in cases:
            self.assertIn("max_time", self.send(case, [case.sql, *case.values], "query"))

    def is_too_deep(self, name: str, depth: int, route: str) -> bool:
        """Whether this form is refused, and not just stopped."""
        *schema, sql = extremes.GRAMMAR[name](depth)
        route = route if sql.startswith(("SELECT", "WITH")) else "execute"
        error = self.send(Case(f"{name} {depth}", sql, (), tuple(schema)), [sql], route)
        return bool(error) and (depth == 1 or not re.search("max_time|max_memory", error))

    def test_grammar(self) -> None:
        """The longest text of each form, and a search for the deepest that is allowed."""
        for name in filter(ONLY.match, chosen(list(extremes.GRAMMAR))):
            texts = extremes.GRAMMAR[name](1000)
            low, high = 1, 800 * SIZE // sum(map(len, texts))
            high = min(high, MOST_OBJECTS) if len(texts) > 1 else high
            while sum(map(len, extremes.GRAMMAR[name](high))) > SIZE:  # numbers get longer
                high = high * 4 // 5
            with self.subTest(form=name):
                self.is_too_deep(name, high, "execute")
                if not PART:
                    continue
                is_wrong = name in {"open brackets", "names"}  # these get no values
                self.assertEqual(self.is_too_deep(name, 1, "query"), is_wrong)
                while high - low > 1 + low // 4:
                    depth = max(int((low * high) ** 0.5), low + 1)
                    is_refused = self.is_too_deep(name, depth, "query")
                    low, high = (low, depth) if is_refused else (depth, high)
                self.is_too_deep(name, low, "execute")


if __name__ == "__main__":
    unittest.main()
