"""JSON arrays and JSON Lines, into a cluster by `debros load`."""

import json
import unittest

from namespace_case import NamespaceCase

PEOPLE = [
    {"name": "Zoë", "born": 1815},
    {"born": 1912, "name": 'A"\\\n😀', "tags": ["a", {}]},
    {},
]
ROWS = [["Zoë", 1815, None], ['A"\\\n😀', 1912, '["a",{}]'], [None, None, None]]


class LoadJson(NamespaceCase):
    def load(self, name, content, *flags):
        return self.ok("load", self.file(name, content), *flags).stderr

    def types(self, table):
        return dict(self.rows(f"SELECT name, type FROM pragma_table_info('{table}')"))

    def test_each_form_gives_the_same_rows(self):
        lines = "".join(json.dumps(one, ensure_ascii=False) + "\r\n" for one in PEOPLE)
        forms = {
            "array.json": json.dumps(PEOPLE, indent=2),
            "lines.jsonl": lines,
            "plain": lines.strip(),
            "wrong.csv": json.dumps(PEOPLE),
            "mark.json": lines.encode("utf-8-sig"),
            "wide.txt": lines.encode("utf-16"),
            "pages.json": json.dumps(PEOPLE[:1]) + "[]" + json.dumps(PEOPLE[1:]),
            "wrapped.json": json.dumps({"people": PEOPLE}),
        }
        for name, content in forms.items():
            self.load(name, content)
            self.assertEqual(self.rows(f"SELECT * FROM {name.split('.')[0]}"), ROWS, name)
        self.ok("load", "-", "--table", "piped", stdin=lines.encode("utf-16-be"))
        self.assertEqual(self.rows("SELECT * FROM piped"), ROWS)
        self.assertEqual(
            self.types("piped"), {"name": "TEXT", "born": "INTEGER", "tags": "TEXT"}
        )

    def test_an_array_in_a_row_is_a_value(self):
        self.load("two.json", '{"a": [{"b": 1}]}\n{"a": [{"b": 2}]}')
        self.assertEqual(self.rows("SELECT a ->> '$[0].b' FROM two"), [[1], [2]])
        self.assertIn("field items", self.load("one.json", '{"items": [{"b": 1}], "total": 1}'))
        self.assertEqual(self.rows("SELECT * FROM one"), [['[{"b":1}]', 1]])

    def test_numbers_stay_exact(self):
        said = self.load(
            "n.json",
            """[
            {"id": 9223372036854775807, "big": 1, "price": 1.10, "long": 0.5, "mixed": "007",
             "wide": 9007199254740993, "flag": true, "deep": [12345678901234567890123, 1.10]},
            {"id": -1, "big": 18446744073709551615, "price": 2, "long": 0.1234567890123456789,
             "mixed": 7, "wide": 0.10000000000000001, "flag": false, "deep": NaN}]""",
        )
        self.assertIn("line 4: big is 18446744073709551615", said)
        self.assertEqual(
            self.rows("SELECT * FROM n"),
            [
                [
                    2**63 - 1,
                    "1",
                    1.1,
                    "0.5",
                    "007",
                    2**53 + 1,
                    1,
                    "[12345678901234567890123,1.10]",
                ],
                [-1, "18446744073709551615", 2.0, "0.1234567890123456789", 7, 0.1, 0, None],
            ],
        )
        self.assertEqual(
            list(self.types("n").values()),
            ["INTEGER", "TEXT", "REAL", "TEXT", "", "", "INTEGER", "TEXT"],
        )

    def test_reals_of_sqlite3(self):
        self.load("r.json", '[{"r":19.989999999999998436},\n{"r":-1e999},\n{"r":9.0e+999}]')
        self.assertEqual(self.rows("SELECT r FROM r"), [[19.99], ["-Infinity"], ["Infinity"]])

    def test_an_infinity_returns_into_a_column_for_numbers(self):
        self.ok("query", "CREATE TABLE bounds(low REAL, high REAL, word TEXT)")
        self.load("bounds.json", '{"low": "-Infinity", "high": "Infinity", "word": "Infinity"}')
        self.assertEqual(
            self.rows("SELECT 5 BETWEEN low AND high, typeof(word) FROM bounds"), [[1, "text"]]
        )

    def test_no_field_is_lost_for_its_name(self):
        self.load("t.json", '{"id": 1, "id": 2, "ID": 3, "": 4, "a\\"; --": 5, "rowid": 6}')
        self.assertEqual(
            json.loads(self.ok("query", "-ojson", "SELECT * FROM t").stdout),
            [{"id": 1, "id_2": 2, "ID_3": 3, "column_4": 4, 'a"; --': 5, "rowid": 6}],
        )

    def test_what_query_writes_comes_back(self):
        sql = (
            "SELECT x'00ff' AS b, 9e999 AS r, 'a' || char(0) AS t, x'01' AS c, "
            "'YQ==' AS c_base64 UNION ALL VALUES "
            "(NULL, 0.1 + 0.2, 'Infinity', 'x', 'Yg=='), (x'', 1e300, '', 1, '')"
        )
        wanted = self.ok("query", "-ojson", sql).stdout
        for form in ("json", "jsonl"):
            text = self.ok("query", "-o", form, sql).stdout
            self.ok("load", "-", "--table", form, stdin=text.encode())
            self.assertEqual(self.ok("query", "-ojson", f"SELECT * FROM {form}").stdout, wanted)

    def test_rows_are_added_to_a_table(self):
        self.ok(
            "query",
            "CREATE TABLE t(id INTEGER PRIMARY KEY, version TEXT, photo_base64, "
            "n INTEGER NOT NULL DEFAULT (1 + 2), word DEFAULT none, s DEFAULT 'x')",
        )
        self.load(
            "t.json",
            '[{"version": 1.10, "n": 5, "word": null, "photo_base64": "YQ=="},'
            ' {"VERSION": "2", "s": "y"}]',
        )
        self.load("t.json", "[]")
        self.assertEqual(
            self.rows("SELECT * FROM t"),
            [[1, "1.10", "YQ==", 5, None, "x"], [2, "2", None, 3, "none", "y"]],
        )
        self.fails(
            self.call("load", self.file("t.json", '{"n": 1}\n{"colour": 1}')),
            1,
            "line 2: ",
            "no column 'colour'",
        )

    def test_mistakes_are_refused_with_their_line(self):
        for content, code, *words in (
            ('{"a": 1}\n{"a": 2\n{"a": 3}\n', 1, "line 3: ", "',' or '}'"),
            ('[{"a": 1},\n{"a": 2}', 1, "line 2: ", "incomplete"),
            ('[{"a": 1},]', 1, "an object"),
            ("[[1, 2]]", 1, "JSON needs an object"),
            ('{"a": 01}', 1, "01 is not a value"),
            ('{"a": [1 2]}', 1, "',' or ']'"),
            ('{"a": "\\ud83d"}', 1, "not JSON"),
            ("[]", 1, "create the table first"),
            (b'{"a": 1}\n{"a": "Zo\xeb"}', 1, "line 2: ", "WINDOWS-1252 reads 'Zoë'"),
            ('{"a": ' + "[" * 2000, 7, "1000 levels"),
            ("".join(f'{{"f{i}": 1}}' for i in range(2000)), 7, "1999"),
            ('{"a": "' + "x" * (16 << 20), 7, "16 MiB"),
        ):
            self.fails(self.call("load", self.file("bad", content)), code, *words)
        self.fails(self.call("load", self.file("bad.json", "{}"), "--skip", "1"), 2, "CSV")
        self.assertEqual(self.tables(), [])


if __name__ == "__main__":
    unittest.main(verbosity=2)
