"""Test vectors for all code that scans SQL: the library, the session, the shell, the bindings.

Each hides something that a scanner looks for. SQLite says what is right.
"""

import sqlite3
from contextlib import closing

from generator import Generator, Script
from steps import Rows

EXPRESSIONS = (
    "'a; COMMIT; :no'",
    "'it''s -- changes()'",
    "'/*' || 1 || '*/'",
    "'back\\' || ';'",
    '(SELECT 2 AS "q""; @no last_insert_rowid()")',
    "(SELECT 3 AS `q``; $no '`)",
    "(SELECT 4 AS [q; :no \"'])",
    "(SELECT 5 AS a$no)",
    "(SELECT 6 AS €$no)",
    "7 /* ; ' :no changes() ** / */ + 1",
    "8 /*/ ; */ - -1",
    "9 -- ; ' :no /*\n + 1",
    "hex(x'3b27')",
    "1e+1 > .5",
    "changes /* ( */ ( )",
    '"last_insert_rowid"()',
    "(SELECT 10 AS échanges)",
    "CASE 1 WHEN 1 THEN 'END;' END",
)
PARAMETERS = (":a", "@b", "$c", ":a$1", ":é", ":a€", ":7", "$a::b", "$a(b)", ":a")
VALUES = {name[1:]: n for n, name in enumerate(PARAMETERS)}
QUERIES = [
    f"SELECT {one}, {', '.join(PARAMETERS)}"
    for one in EXPRESSIONS
    if not one.startswith(("changes", '"last'))  # these need a connection
]


def script() -> Script:
    forms = ("INSERT INTO child(v) VALUES ({})", "SELECT {} AS v, last_insert_rowid()")
    statements = [form.format(one) for one in EXPRESSIONS for form in forms]
    return Script(Generator(0).setup(), [*statements, "BEGIN", *statements, "COMMIT"])


def rows_of_sqlite() -> Rows:
    with closing(sqlite3.connect(":memory:")) as db:
        return [list(db.execute(sql, VALUES).fetchone()) for sql in QUERIES]
