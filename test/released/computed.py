"""Writes whose effect can depend on the version of SQLite. Each returns what it has stored."""

SCHEMA = (
    "CREATE TABLE one AS SELECT '' AS v",
    "CREATE TABLE inputs(x)",
    "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 8) INSERT INTO inputs "
    "SELECT i / 7.0 FROM n UNION ALL SELECT 2.605 + i * 0.01 FROM n UNION ALL "
    "SELECT (100000000000000.5 + i * 7919) / 1e9 FROM n UNION ALL "
    "VALUES(2.675), (1.005), (1e100), (-1e100), (1e-300), (0), (NULL),"
    "('1.23456789012345678e-200'), ('2024-02-31'), ('Grüße'), (9007199254740993)",
    "CREATE TABLE results(id INTEGER PRIMARY KEY AUTOINCREMENT, what, v, "
    "fixed DEFAULT (round(2.675, 2)), text TEXT AS (v) STORED)",
    "CREATE INDEX by_round ON results(round(v, 2))",
    "CREATE VIRTUAL TABLE words USING fts5(x, content=inputs)",
    "INSERT INTO words(words) VALUES('rebuild')",
    "CREATE TABLE copies(id INTEGER PRIMARY KEY, v)",
    "CREATE TRIGGER copy AFTER INSERT ON results "
    "BEGIN INSERT INTO copies VALUES(new.id, quote(new.v)); END",
    "CREATE TABLE prices(net, touched, gross AS (round(net, 2)) STORED)",
    "CREATE INDEX prices_gross ON prices(gross)",
    "INSERT INTO prices(net) VALUES(2.675)",
    "CREATE TRIGGER touch AFTER DELETE ON results BEGIN UPDATE prices SET touched = 1; END",
    "CREATE TABLE added AS SELECT 1 AS a",
    "ALTER TABLE added ADD flag TEXT DEFAULT false",
    "CREATE INDEX added_flag ON added(flag)",
)

EXPRESSIONS = (
    *(f"{name}(x)" for name in ("round", "quote", "hex", "length", "upper", "abs", "unicode")),
    *(f"{name}(x)" for name in ("sqrt", "ln", "log10", "log2", "sin", "ceil", "degrees")),
    *(f"{name}(x)" for name in ("date", "datetime", "julianday", "json_array", "json_quote")),
    *(f"{name}(x)" for name in ("sum", "total", "avg", "group_concat", "json_group_array")),
    *(f"printf('%{form}', x)" for form in (".2f", ".20g", "!.20e", ",f", "#q")),
    *(f"CAST(x AS {kind})" for kind in ("TEXT", "REAL", "NUMERIC", "INTEGER")),
    "round(x, 2)",
    "x || ''",
    "(x || '') + 0",
    "sum(x) OVER (ROWS 3 PRECEDING)",
    "replace(x, '', '')",
    "json_valid(x)",
    "json_valid('{a:1}')",
    "json_set('{}', '$.a', x) ->> 'a'",
    "strftime('%J %f', x)",
    "strftime('%F', x)",
    "datetime(x, 'subsec')",
    "date(x, '+1 month', 'floor')",
    "hex(randomblob(4)) || random() || datetime('now')",
    "(SELECT v FROM copies ORDER BY id DESC LIMIT 1)",
    "(SELECT rank FROM words('grüße'))",
)


def insert(*expressions: str) -> str:
    selects = (f"""SELECT '{e.replace("'", "")}', {e} FROM inputs""" for e in expressions)
    return f"INSERT INTO results(what, v) {' UNION ALL '.join(selects)} RETURNING *"


WRITE = insert(*EXPRESSIONS)
# An older SQLite refuses them. Then no member may store their rows.
NEWER_WRITES = tuple(map(insert, ("concat(x, 1)", "1_000", "json('{a:1}')", "unistr('a')")))
DELETE = "DELETE FROM results WHERE round(v, 2) = 2.67 OR id % 7 = 0 RETURNING id"

CHECKS = (
    "SELECT count(*) = 0 AS ok FROM results a NOT INDEXED WHERE NOT EXISTS (SELECT 1 "
    "FROM results INDEXED BY by_round WHERE round(v, 2) IS round(a.v, 2) AND id = a.id)",
    "SELECT count(*) AS ok FROM words('grüße')",
    "SELECT count(*) AS ok FROM prices INDEXED BY prices_gross "
    "WHERE gross = (SELECT gross FROM prices NOT INDEXED)",
    "SELECT (SELECT count(*) FROM added INDEXED BY added_flag WHERE flag = '0') "
    "= (SELECT typeof(flag) = 'text' FROM added NOT INDEXED) AS ok",
    "SELECT count(*) AS ok FROM sqlite_schema WHERE name LIKE 'by%' "
    "AND trim(name, 'b') GLOB 'y*'",
)
ADDED_FUNCTIONS = "SELECT concat(1, datetime(0, 'subsec')) REGEXP '^1.*[.]000$' AS ok"
