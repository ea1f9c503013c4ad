"""Files as spreadsheets and sqlite3 write them, into a cluster by `debros load`."""
import json
import os
import re
import subprocess
import tempfile
import unittest

from harness import DEBROS, ClusterCase, environment

SHOP = """id,item,price,zip
1,tea,12.50,01234
2,milk,7.25,12345
3,"chair, green",1000.75,54321
"""
GERMAN = "sep=;\r\nname;price\r\nJosé;1.234,50\r\nZoë;7,25\r\n;\r\n"
# Written by sqlite3 3.52.
DUMP = r"""/* WARNING: Script requires that SQLITE_DBCONFIG_DEFENSIVE be disabled */
PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE note(id INTEGER PRIMARY KEY AUTOINCREMENT, body);
INSERT INTO note VALUES(1,unistr('first\u000asecond\\'));
INSERT INTO note VALUES(2,-Inf);
INSERT INTO note VALUES(3,x'00ff');
ANALYZE sqlite_schema;
INSERT INTO sqlite_stat1 VALUES('note',NULL,'3');
PRAGMA writable_schema=ON;
CREATE TABLE IF NOT EXISTS sqlite_sequence(name,seq);
DELETE FROM sqlite_sequence;
INSERT INTO sqlite_sequence VALUES('note',20);
PRAGMA writable_schema=OFF;
COMMIT;
"""


class Load(ClusterCase):
    nodes = 1

    def setUp(self) -> None:
        self.ns = self._testMethodName
        self.assertEqual(self.cluster.run(1, "ns", "create", self.ns).returncode, 0)

    def load(self, name: str, text: str, *flags: str, encoding: str = "utf-8",
             command: str = "load") -> str:
        """What the program says of a file that it takes."""
        path = os.path.join(self.cluster.folder, name)
        with open(path, "w", encoding=encoding, newline="") as file:
            file.write(text)
        done = self.cluster.run(1, command, "-n", self.ns, path, *flags)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stderr

    def refused(self, name: str, text: str, *words: str, encoding: str = "utf-8") -> None:
        with self.assertRaises(AssertionError) as raised:
            self.load(name, text, encoding=encoding)
        for word in words:
            self.assertIn(word, str(raised.exception))

    def rows(self, sql: str) -> list[list[object]]:
        return [list(row.values()) for row in
                self.cluster.json(1, "query", "-n", self.ns, sql)]

    def test_declared_columns_keep_their_values(self) -> None:
        self.load("m.sql", "CREATE TABLE m(b BLOB, kg REAL, price REAL);")
        self.load("m.csv", 'b;kg\nblob:00ff;1.250\n"blob:00";-\nblob:0;2.5\n')
        self.assertEqual(self.rows("SELECT quote(b), kg FROM m"),
                         [["X'00FF'", 1.25], ["'blob:00'", "-"], ["'blob:0'", 2.5]])
        for rows in "1.250;1\n-;1", "2.5;1,5\n1.250;1", "2.5;1\n2,5;1\n1.250;1":
            self.refused("m.csv", f"kg;price\n{rows}\n", "'1.250'", "--decimal")

    def test_columns_that_take_all_get_each_number_as_it_is(self) -> None:
        self.load("t.sql", "CREATE TABLE plain(v); CREATE TABLE typed(v ANY) STRICT;")
        for table in "plain", "typed":
            self.load(f"{table}.csv", "v\n2\n1.5\n")
            self.assertEqual(self.rows(f"SELECT quote(v) FROM {table}"), [["2"], ["1.5"]])
        self.load("typed.csv", 'v\nNA\n"1,5"\n007\n1.10\n3\n')
        self.assertEqual(self.rows("SELECT v FROM typed WHERE rowid > 2"),
                         [["NA"], ["1,5"], ["007"], ["1.10"], [3]])

    def test_no_digit_is_lost_without_a_note(self) -> None:
        lost, fraction, long = "loses digits", "1234.123456789012345678", "89490200001234567891"
        self.assertIn(lost, self.load("new.csv", f"v\n{fraction}\n0.5\n"))
        self.assertEqual(self.rows("SELECT v FROM new"), [[float(fraction)], [0.5]])
        said = self.load("kept.csv", f"z,a,b,c\n1234567890123456.25,{long},{0.1:.18e},{19.99:.20f}\n")
        self.assertEqual((self.rows("SELECT * FROM kept"), lost in said),
                         ([["1234567890123456.25", long, 0.1, 19.99]], False))
        for n, declared in enumerate(("BIGINT", "REAL", "UUID", "TEXT", "")):
            self.load("t.sql", f"CREATE TABLE t{n}(v {declared})")
            for value in fraction, long, "01234", "9007199254740993":
                said = self.load(f"t{n}.csv", f"v\nnone\n{value}\n")
                stored = self.rows(f"SELECT v FROM t{n} ORDER BY rowid DESC")[0][0]
                self.assertEqual(lost in said, str(stored) != value, (declared, value))

    def test_columns_for_text_keep_it_or_get_a_note(self) -> None:
        self.load("t.sql", """CREATE TABLE t(v DECIMAL_TEXT);
            CREATE VIRTUAL TABLE f USING fts5(v, "a n" UNINDEXED);
            CREATE VIRTUAL TABLE g USING fts4(v, "a n", notindexed="a n");""")
        self.load("t.csv", "v\n1.10\ntrue\nNA\n")
        self.assertEqual(self.rows("SELECT v FROM t"), [["1.10"], ["true"], ["NA"]])
        for table in "F", "g":
            said = self.load(f"{table}.csv", "v,a n\n2,1.50\n1.10,2\n")
            self.assertEqual(re.findall("line .*, which loses", said),
                             ["line 3: v is '1.10', which loses"])

    def test_a_script_is_no_csv(self) -> None:
        dump = "PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\nCREATE TABLE t(a);\nCOMMIT;\n"
        for name, text in ("all.sql", "-- by hand\nCREATE TABLE t(a);\n"), ("all.txt", dump):
            with self.assertRaisesRegex(AssertionError, "it is an SQL script"):
                self.load(name, text, "--table", "t")
        self.load("all.sql", dump, "--table", "lines", "--delimiter", "tab")
        self.assertEqual(self.rows("SELECT count(*) FROM lines"), [[3]])

    def test_it_warns_if_it_changes_the_version_of_an_application(self) -> None:
        for n, (pragma, value, undo) in enumerate((
            ("user_version", 7, None), ("user_version", 7, None), ("user_version", 2, 7),
            ("user_version", 0, 2), ("application_id", 5, None), ("application_id", 6, 5),
        )):
            said = self.load("v.sql", f"CREATE TABLE t{n}(a); PRAGMA {pragma} = {value};")
            self.assertEqual(re.findall("To undo that: (.*)", said),
                             [f"PRAGMA {pragma} = {undo}"] if undo else [])

    def test_a_column_named_rowid_does_not_sort_the_rows(self) -> None:
        self.load("t.sql", "CREATE TABLE t(id INTEGER PRIMARY KEY, rowid, v);")
        self.load("t.csv", "rowid,v\n9,first\n1,second\n")
        self.assertEqual(self.rows("SELECT v FROM t ORDER BY id"), [["first"], ["second"]])

    def test_a_table_named_like_those_of_a_load_has_its_keys(self) -> None:
        self.load("t.sql", "CREATE TABLE p(a UNIQUE); CREATE TABLE _load_log(a REFERENCES p(a));")
        orphan = 'INSERT INTO "_load_log" VALUES (2);'
        for script in orphan, "PRAGMA foreign_keys = OFF;" + orphan:
            done = self.cluster.run(1, "tx", "-", "-n", self.ns, stdin=script)
            self.assertIn("FOREIGN KEY", done.stderr)

    def test_a_load_checks_the_foreign_keys_of_its_own_tables(self) -> None:
        dump = "CREATE TABLE {0}(a REFERENCES gone);\r\nINSERT INTO {0} VALUES (1);\r\n"
        self.load("old.sql", "/*debros:orphans*/" + dump.format("old"), encoding="utf-16")
        self.refused("new.sql", dump.format("new"), "row 1 of new")
        self.refused("old.csv", "a\n2\n", "FOREIGN KEY")
        self.refused("gone.sql", "CREATE TABLE gone(id INTEGER PRIMARY KEY);", "row 1 of old")
        self.load("other.csv", "a\n2\n")

    def test_one_column_keeps_the_character_that_ends_each_value(self) -> None:
        for n, end in enumerate(";|\t"):
            self.load(f"css{n}.csv", f"rule\ncolor: red{end}\nmargin: 0{end}\n")
            self.assertEqual(self.rows(f"SELECT rule FROM css{n}"),
                             [[f"color: red{end}"], [f"margin: 0{end}"]])

    def test_a_long_real_can_end_in_zeros(self) -> None:
        self.load("us.csv", "t\n1700000000123450.0\n1700000000123456.50\n2\n")
        self.assertEqual(self.rows("SELECT typeof(t), t - 1700000000123000 FROM us"),
                         [["real", 450], ["real", 456.5], ["real", -1700000000122998]])

    def test_stdin_begins_where_another_program_has_stopped(self) -> None:
        words = ["load", "-", "--table", "t", "-n", self.ns, "--node", self.cluster.dir(1)]
        with tempfile.TemporaryFile(buffering=0) as file:
            file.write(b"title\na\n1\n")
            file.seek(6)
            subprocess.run([DEBROS, *words], stdin=file, env=environment(), check=True)
        self.assertEqual(self.rows("SELECT * FROM t"), [[1]])

    def test_a_column_has_one_type(self) -> None:
        self.load("shop.csv", SHOP)
        self.assertEqual(self.rows("SELECT item FROM shop WHERE price > 100"),
                         [["chair, green"]])
        self.assertEqual(self.rows("SELECT id FROM shop ORDER BY price"), [[2], [1], [3]])
        self.assertEqual(self.rows("SELECT id FROM shop WHERE zip IN ('01234', '12345')"),
                         [[1], [2]])
        self.load("shop.csv", "zip,price\n0099,3\n")  # rows are added, as the table has them
        self.assertEqual(self.rows("SELECT zip, typeof(price) FROM shop WHERE id IS NULL"),
                         [["0099", "real"]])
        self.refused("shop.csv", "zip,colour\n1,red\n", "line 1: ", "no column 'colour'")

    def test_as_spreadsheets_save(self) -> None:
        right = [["José", 1234.5], ["Zoë", 7.25]]
        for name, encoding, flags in (("mark", "utf-8-sig", ()), ("wide", "utf-16", ()),
                                      ("page", "cp1252", ("--encoding", "windows-1252"))):
            said = self.load(name + ".csv", GERMAN, *flags, encoding=encoding)
            self.assertIn("1 row without any value at the end", said)
            self.assertEqual(self.rows(f"SELECT name, price FROM {name}"), right)
        self.load("tabs.TXT", "name\tprice\rJosé\t1234.5\rZoë\t7.25")
        self.assertEqual(self.rows("SELECT name, price FROM tabs"), right)
        self.load("colons.csv", "name:price\nJosé:1.234,50\nZoë:7,25\n", "--delimiter", ":")
        self.assertEqual(self.rows("SELECT name, price FROM colons"), right)

    def test_what_is_unclear_is_refused(self) -> None:
        self.refused("page.csv", "name\nAna\nJosé\n", "page.csv, line 3: ", "--encoding",
                     "WINDOWS-1252 reads 'José'", encoding="cp1252")
        self.refused("point.csv", "item;price\ntea;1.234\n", "line 2: price is '1.234'",
                     "--decimal")
        self.refused("long.csv", "a,b\n1,2\n1,2,3\n", "line 3: 3 cells")
        self.assertEqual(self.rows("SELECT name FROM sqlite_schema WHERE name NOT LIKE "
                                   "'%debros%'"), [])

    def test_rows_that_lack_cells(self) -> None:
        self.load("one.csv", "name\nAna\n\nBo\n")
        self.assertEqual(self.rows("SELECT name FROM one"), [["Ana"], [None], ["Bo"]])
        self.assertIn("line 2: 1 row from here on has fewer cells",
                      self.load("two.csv", "a,b\n1\n1,2\n"))
        self.assertEqual(self.rows("SELECT * FROM two"), [[1, None], [1, 2]])

    def test_lines_above_the_header_and_no_header(self) -> None:
        title = 'Report, "2024\r\n\r\n'
        self.load("t.csv", title + "a;b\r\n1;x\r\n", "--skip", "2", encoding="utf-16")
        self.load("t.csv", title + "2;y\n3\n", "--skip", "2", "--no-header")
        self.assertEqual(self.rows("SELECT a, b FROM t"), [[1, "x"], [2, "y"], [3, None]])
        self.load("new.csv", "1,x\n2,y\n", "--no-header")
        self.assertEqual(self.rows("SELECT column_1, column_2 FROM new"), [[1, "x"], [2, "y"]])
        for text, flags, words in (("x\na,b\n1,2,3\n", ["--skip", "1"], "line 3: 3 cells"),
                                   ("1,2,3\n", ["--no-header"], "than the 2 columns"),
                                   ("a,b\n", ["--skip", "5"], "no row after 5 lines")):
            with self.assertRaisesRegex(AssertionError, words):
                self.load("t.csv", text, *flags)

    def test_a_delimiter_that_only_ends_lines_gets_a_note(self) -> None:
        for name, text, flags, has_note, rows in (
            ("guessed", "a;\nb;\n", [], True, [["a", None], ["b", None]]),
            ("other", "a;\nb;\n", ["--delimiter", ","], False, [["a;"], ["b;"]]),
            ("named", "a;\n", ["--delimiter", ";"], False, [["a", None]]),
            ("filled", "a;\nb;c\n", [], False, [["a", None], ["b", "c"]]),
        ):
            said = self.load(f"{name}.csv", text, "--no-header", *flags)
            self.assertEqual("';' at the end of the lines" in said, has_note, said)
            self.assertEqual(self.rows(f"SELECT * FROM {name}"), rows)

    def test_a_dump_of_a_newer_sqlite3(self) -> None:
        for command in ("load", "tx"):
            self.load("note.sql", DUMP, command=command)
            self.assertEqual(self.rows("SELECT hex(body), typeof(body) FROM note"),
                             [["first\nsecond\\".encode().hex().upper(), "text"],
                              [b"-Inf".hex().upper(), "real"], ["00FF", "blob"]])
            done = self.cluster.run(1, "query", "-n", self.ns, "-ojson",
                                    "INSERT INTO note(body) VALUES (1)")
            self.assertEqual(json.loads(done.stdout)["last_insert_id"], 21)
            self.cluster.run(1, "query", "-n", self.ns, "DROP TABLE note")


if __name__ == "__main__":
    unittest.main()
