"""The longest and deepest inputs of SQL, for extremes_test.py."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass


@dataclass
class Case:
    """A statement. Its values are parameters, or strings in the places of its `?`."""

    name: str
    sql: str
    values: tuple[str, ...] = ()
    schema: tuple[str, ...] = ()
    may_last: bool = False  # it cannot be stopped: see docs/reference/system-sqlite.md


def fill(unit: str, size: int) -> str:
    """Repeats the unit."""
    return unit * (size // len(unit))


def numbered(unit: str, n: int) -> list[str]:
    """The unit for 1 to n: {0} is the number, and {1} the one before."""
    return [unit.format(i + 1, i) for i in range(n)]


def nest(before: str, core: str, after: str) -> Callable[[int], list[str]]:
    """An expression within itself."""
    return lambda n: [f"SELECT {before * n}{core}{after * n} FROM t"]


def chain(step: str) -> Callable[[int], list[str]]:
    """Tables of WITH, each of which reads the one before."""
    unit = ",s{0} AS " + step.replace("@", "s{1}")
    return lambda n: [
        f"WITH s0 AS(SELECT a FROM t){''.join(numbered(unit, n))} SELECT*FROM s{n}"
    ]


def objects(first: str, units: list[str], last: str) -> Callable[[int], list[str]]:
    """Objects of the schema, each of which uses the one before."""
    return lambda n: [first, *(s for unit in units for s in numbered(unit, n)), last.format(n)]


def wide(unit: str) -> Callable[[int], list[str]]:
    """Expressions side by side, which the planner may compare with each other."""
    return lambda n: [f"SELECT a IN(a{''.join(numbered(unit, n))})FROM t"]


def tree(operator: str, terms: list[str]) -> str:
    """Joins any number of terms, within the limit for the depth."""
    while len(terms) > 1:
        groups = (terms[i : i + 100] for i in range(0, len(terms), 100))
        terms = ["(" + f" {operator} ".join(group) + ")" for group in groups]
    return terms[0]


SUM = "+a" * 400
DEEP = "(SELECT*FROM" * 9
# For a depth: the schema, and then the statement.
GRAMMAR: dict[str, Callable[[int], list[str]]] = {
    "brackets": nest("(", "a", ")"),
    "open brackets": nest("(", "a", ""),
    "minus": nest("- ", "a", ""),
    "not": nest("NOT ", "a", ""),
    "sum": nest("", "a", "+a"),
    "and": nest("", "a", " AND a"),
    "arrow": nest("", "a", "->0"),
    "like": nest("", "a", " LIKE a"),
    "call": nest("abs(", "a", ")"),
    "cast": nest("CAST(", "a", " AS INT)"),
    "case": nest("CASE WHEN a THEN ", "a", " END"),
    "subquery": nest("(SELECT ", "a", ")"),
    "exists": nest("EXISTS(SELECT 1 WHERE ", "a", ")"),
    "in": nest("a IN(1,", "a", ")"),
    "collate": nest("", "a", " COLLATE binary"),
    "collate and isnull": nest("", "a", " ISNULL" * 400 + " COLLATE binary"),
    "collate and sums": nest("(", "a", SUM + ")COLLATE binary"),
    "between": nest("a BETWEEN ", "a", " AND a"),
    "between and sums": nest("(a BETWEEN ", "a", " AND a)" + SUM),
    "row values": nest("((1,", "a", ")=(1,1))" + SUM),
    "filter": nest("(SELECT count(*)FILTER(WHERE ", "a", "))" + SUM),
    "window": nest("(SELECT sum(1)OVER(ORDER BY ", "1", "))"),
    "from and sums": nest("(SELECT*FROM(SELECT ", "a", "))" + SUM),
    "from": lambda n: ["SELECT*FROM" + "(SELECT*FROM" * n + " t" + ")" * n],
    "joins": lambda n: ["SELECT 1 FROM " + "((SELECT 1)JOIN " * n + "t" + ")" * n],
    "union": lambda n: ["SELECT 1" + " UNION SELECT 1" * n],
    "unions": lambda n: ["SELECT*FROM(" * n + "SELECT 1" + (" UNION SELECT 1" * 400 + ")") * n],
    "values": lambda n: ["SELECT count(*)FROM(VALUES(1)" + ",(1)" * n + ")"],
    "list": lambda n: ["SELECT 1 IN(1" + ",1" * n + ")"],
    "branches": lambda n: ["SELECT CASE a" + " WHEN 0 THEN 0" * n + " END FROM t"],
    "upsert": lambda n: ["INSERT INTO t VALUES(1)" + " ON CONFLICT(a)DO NOTHING" * n],
    "windows": lambda n: ["SELECT 1 WINDOW w0 AS()" + "".join(numbered(",w{0} AS(w{1})", n))],
    "many windows": lambda n: ["SELECT 1" + "".join(numbered(",sum(1)OVER(ORDER BY {0})", n))],
    "used windows": lambda n: [
        f"SELECT 1 IN(1{',sum(1)OVER w0' * n})WINDOW w0 AS()"
        + "".join(numbered(",w{0} AS()", n))
    ],
    "constants": wide(",a+{0}"),
    "aggregates": wide(",sum({0})"),
    "subqueries": wide(",(SELECT {0})"),
    "lists": wide(",a IN(SELECT {0})"),
    "names": wide(",:p{0}"),
    "terms": lambda n: ["SELECT 1 FROM t,t u WHERE " + tree("AND", numbered("t.a>u.a+{0}", n))],
    "equals": lambda n: ["SELECT 1 FROM t,t u WHERE " + tree("AND", ["t.a=u.a"] * n)],
    "choices": lambda n: ["SELECT 1 FROM t WHERE " + tree("OR", numbered("a>{0}", n))],
    "with in with": lambda n: ["WITH s AS(" * n + "SELECT 1" + ")SELECT*FROM s" * n],
    "with": chain("(SELECT*FROM @)"),
    "with materialized": chain("MATERIALIZED(SELECT*FROM @)"),
    "with subquery": chain("(SELECT(SELECT a FROM @)a)"),
    "with sums": chain("(SELECT a" + "+1" * 400 + " a FROM @)"),
    "with isnull": chain("(SELECT(SELECT a FROM @)" + " ISNULL" * 200 + " COLLATE binary a)"),
    "with union": chain("(SELECT a FROM @" + " UNION SELECT 1" * 100 + ")"),
    "with twice": chain("(SELECT x.a FROM @ x,@)"),
    "views": objects(
        "CREATE TABLE v0(a)",
        ["CREATE VIEW v{0} AS SELECT*FROM" + DEEP + " v{1}" + ")" * 9],
        "SELECT*FROM v{0}",
    ),
    "triggers": objects(
        "CREATE TABLE g0(a)",
        [
            "CREATE TABLE g{0}(a)",
            "CREATE TRIGGER r{0} DELETE ON g{0} BEGIN DELETE FROM g{1};END",
        ],
        "DELETE FROM g{0}",
    ),
    "cascades": objects(
        "CREATE TABLE c0(a INTEGER PRIMARY KEY)",
        ["CREATE TABLE c{0}(a INTEGER PRIMARY KEY REFERENCES c{1} ON DELETE CASCADE)"],
        "DELETE FROM c0",
    ),
    "generated": lambda n: [
        "CREATE TABLE e(c0" + "".join(numbered(",c{0} AS(c{1}" + "+1" * 100 + ")", n)) + ")",
        f"SELECT c{n} FROM e",
    ],
}


def pairs(name: str, size: int) -> Iterator[tuple[str, str, str]]:
    """First and further arguments, each of about this size."""
    if name in {"like", "glob", "regexp", "debros_like", "debros_glob"}:
        many = {"glob": "*", "regexp": ".*"}.get(name, "%")
        longest = 7990 if name == "regexp" else 49990
        yield "near miss", many + "a" * longest + "b", "a" * size
        yield "wildcards", fill(many + "a", longest) + "b", "a" * size
    elif "trim" in name or name == "unhex":
        yield "set", "x" * size, "y" * size + "x"
    elif name in {"printf", "format", "strftime"}:
        yield "fields", fill("%s", size), "2000-01-01"
        yield "width", "%.2000000000c", "a"
    elif name.startswith(("json", "->")):
        keys = "{" + ",".join(numbered('"{0}":0', size // 14)) + "}"
        yield "keys", keys, keys
        yield "too deep", "[" * size, "$"
        deepest = '{"a":' * 999 + "1" + "}" * 999
        yield "deepest", deepest, deepest
        yield "path", "{}", "$" + fill(".a", size)
    else:
        yield "near miss", "1" * size, "1" * (size // 2) + "2"
        yield "number", "2000000000", "2000000000"


def calls(name: str, kind: str, n_args: int, size: int) -> Iterator[Case]:
    """The cases of a row of PRAGMA function_list."""
    n = n_args if n_args >= 0 else 3
    over = " OVER()" if kind == "w" else ""
    for shape, first, other in pairs(name, size // max(n, 1)):
        sql = f'SELECT typeof("{name}"({",".join("?" * n)}){over})'
        values = (first, other, "!") if "like" in name else (first, *[other] * n)
        may_last = "patch" in name or shape == "width"
        yield Case(f"{name}/{n} {shape}", sql, values[:n], may_last=may_last)
    for most in (127, 1000) if n_args < 0 else ():
        yield Case(f"{name}/{most}", f'SELECT "{name}"({",".join("a" * most)}){over} FROM t')


def repeated(module: str) -> tuple[str, ...]:
    """A document whose hits fit into memory also for thousands of terms."""
    text = "replace(hex(zeroblob(10000)),'00','a ')"
    return f"CREATE VIRTUAL TABLE f USING {module}(a)", f"INSERT INTO f VALUES({text})"


def searches(module: str, size: int) -> Iterator[Case]:
    """Queries, documents and functions of a full-text index."""
    schema = (f"CREATE VIRTUAL TABLE f USING {module}(a)", "INSERT INTO f VALUES('a b')")
    units = [" NOT c", " AND a", " OR a", " a", " NEAR a", "+a", " a*", "a", " OR a AND b"]
    queries = {unit: "a" + fill(unit, size) for unit in units}
    queries["brackets"] = "(" * (size // 2) + "a" + ")" * (size // 2)
    queries["deepest"] = "a" + " NOT c" * 10000
    for shape, query in queries.items():
        sql = "SELECT count(*) FROM f WHERE f MATCH ?"
        yield Case(f"{module} {shape}", sql, (query,), schema, may_last=True)
    yield Case(f"{module} document", "INSERT INTO f VALUES(?)", (fill("a ", size),), schema)
    filled = (
        *schema,
        f"INSERT INTO f VALUES(replace(hex(zeroblob({size // 2})),'00','a '))",
    )
    newer = ["snippet(f,0,'','','',64)", "highlight(f,0,'','')", "bm25(f)"]
    for call in newer if module == "fts5" else ["snippet(f)", "offsets(f)", "matchinfo(f,'s')"]:
        sql = f"SELECT length({call}) FROM f WHERE f MATCH 'a'"
        yield Case(f"{module} {call}", sql, (), filled, may_last=True)
        many = sql.replace("'a'", "'a" + " OR a" * 2000 + "'")
        yield Case(f"{module} {call} of many", many, (), repeated(module), may_last=True)
    near = f"NEAR({'a ' * 2000})" if module == "fts5" else "a" + " NEAR a" * 10
    for shape, query in {"near": near, "phrase": f'"{"a " * 2000}b"'}.items():
        sql = "SELECT count(*) FROM f WHERE f MATCH ?"
        yield Case(f"{module} hits {shape}", sql, (query,), repeated(module), may_last=True)
    rows = "WITH n(i) AS(SELECT 1 UNION ALL SELECT 1 FROM n LIMIT 100000)"
    filled = (schema[0], f"{rows} INSERT INTO f SELECT 'a' FROM n")
    query = f"({tree('OR', [*numbered('w{0}', 2000), 'a'])}) NOT a"
    yield Case(f"{module} rows", sql, (query,), filled, may_last=True)


def products(size: int) -> Iterator[Case]:
    """Many steps, each with the same large value."""
    value = "WITH v(x) AS MATERIALIZED(SELECT ?) SELECT "
    units = {"calls": ",length(x)", "sums": ",x+0", "bits": ",x|0"}
    for name, unit in (units | {"comparisons": ",x<x COLLATE NOCASE"}).items():
        sql = f"{value} 2 IN(1{unit * 20000})FROM v"
        yield Case(f"many {name}", sql, ("1" * size,), may_last=True)
    sql = "SELECT length(json_extract(?" + ",'$[#-1]'" * 999 + "))"
    yield Case("many paths", sql, (f"[{fill('1,', size)}1]",), may_last=True)
    key = '"' + "." * (size // 2) + '"'
    sql = "SELECT length(path) FROM json_tree(?,?)"
    yield Case("many dots", sql, (f"{{{key}:1}}", f"$.{key}"), may_last=True)


def tables(module: str, size: int) -> Iterator[Case]:
    """The cases of a module of virtual tables."""
    for shape, first, other in pairs(module, size // 2):
        values = (first, other) if module.startswith("json") else (first,)
        sql = f"SELECT count(*) FROM {module}({','.join('?' * len(values))})"
        yield Case(f"{module} {shape}", sql, values)
    if module.startswith(("pragma_", "json")):
        return
    create = f"CREATE VIRTUAL TABLE f USING {module}"
    for n in (1990, size // 9):
        yield Case(f"{module} {n} columns", f"{create}(a{''.join(numbered(',c{0}', n))})")
    yield Case(f"{module} tokenizers", f"{create}(a, tokenize='{fill('porter ', size)}ascii')")
    if module in {"fts3", "fts4", "fts5"}:
        yield from searches(module, size)
    elif module.startswith("rtree"):
        sql = "SELECT * FROM f WHERE id MATCH ?" + " AND x>0" * 990
        yield Case(f"{module} search", sql, ("1" * size,), (f"{create}(id,x,y)",))
