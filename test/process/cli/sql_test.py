"""Scripts and files as tools write them, into a cluster."""
import fcntl
import os
import pty
import select
import subprocess
import termios
import unittest

from harness import DEBROS, ClusterCase, environment

SCHEMA = """
CREATE TABLE customer(id INTEGER PRIMARY KEY, name TEXT);
CREATE TABLE orders(id INTEGER PRIMARY KEY AUTOINCREMENT,
  customer INTEGER REFERENCES customer(id) ON DELETE CASCADE, what TEXT);
INSERT INTO customer VALUES (1, 'Ana'), (2, 'Bo');
INSERT INTO orders VALUES (1, 1, 'tea; green'), (2, 2, 'two\nlines'), (7, 2, 'milk');
DELETE FROM orders WHERE id = 7;
CREATE VIRTUAL TABLE search USING fts5(what, content='orders', content_rowid='id');
CREATE VIRTUAL TABLE notes USING fts5(body);
CREATE TRIGGER added AFTER INSERT ON orders BEGIN
  INSERT INTO search(rowid, what) VALUES (new.id, new.what);
END;
CREATE INDEX by_what ON orders(what);
CREATE VIEW names AS SELECT what FROM orders;
INSERT INTO notes VALUES ('hello world');
INSERT INTO search(search) VALUES ('rebuild');
"""
NEWER = """
CREATE TABLE t(a CHECK (octet_length(a) > 0), b AS (concat(date(a), '!')) STORED,
  c NOT NULL AS (unixepoch(a, 'subsec')));
CREATE INDEX i ON t(concat_ws('-', a, b));
INSERT INTO t VALUES ('1970-01-01 00:00:00.25');
CREATE VIRTUAL TABLE book USING fts5(title, body);
INSERT INTO book VALUES ('fox', 'a b'), ('x', 'fox fox');
INSERT INTO book(book, rank) VALUES ('rank', 'bm25(100.0, 1.0)');
"""
REBUILD = """PRAGMA foreign_keys=OFF;
CREATE TABLE customer_new(id INTEGER PRIMARY KEY, name TEXT NOT NULL);
INSERT INTO customer_new SELECT id, name FROM customer;
DROP TABLE customer;
ALTER TABLE customer_new RENAME TO customer;
PRAGMA foreign_keys=ON;
"""


class Sql(ClusterCase):
    nodes = 1

    def command(self, *args, **more):
        done = self.cluster.run(1, *args, **more)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def cell(self, sql, namespace="default"):
        return self.command("query", "-ocsv", "-n", namespace, sql).splitlines()[1]

    def file(self, name, text):
        path = os.path.join(self.cluster.folder, name)
        with open(path, "wb") as out:
            out.write(text)
        return path

    def namespace(self):
        self.command("ns", "create", self._testMethodName)
        return self._testMethodName

    def test_a_migration(self):
        ns = self.namespace()
        self.command("tx", "-n", ns, "-", stdin=SCHEMA)
        self.command("tx", "-n", ns, self.file("m.sql", REBUILD.encode("utf-8-sig")))
        self.command("tx", "-n", ns, self.file("m16.sql", REBUILD.encode("utf-16")))
        self.assertEqual(self.cell("SELECT count(*) FROM orders", ns), "2")
        self.command("query", "-n", ns, "INSERT INTO orders(customer, what) VALUES (1, 'cake')")
        self.assertEqual(self.cell("SELECT rowid FROM search WHERE search MATCH 'cake'", ns), "8")

    def test_an_empty_script_does_nothing(self):
        for text in (b"", b"-- nothing\n;"):
            self.assertEqual(self.command("tx", "-ojson", self.file("empty.sql", text)),
                             '{"index": 0, "results": []}\n')

    def test_copies_keep_newer_functions_and_the_weights_of_a_search(self):
        ns = self.namespace()
        self.command("tx", "-n", ns, "-", stdin=NEWER)
        backup = os.path.join(self.cluster.folder, "newer.db")
        self.command("backup", "-n", ns, backup)
        self.command("restore", "-n", "restored", backup)
        dump = self.file("newer.sql", self.command("dump", "-n", ns).encode())
        for copy, source in (("from_file", backup), ("from_dump", dump)):
            self.command("ns", "create", copy)
            self.command("load", "-n", copy, source)
        for copy in ("restored", "from_file", "from_dump"):
            self.assertEqual(self.cell("SELECT concat(b, c) FROM t", copy), "1970-01-01!0.25")
            self.assertEqual(self.cell("SELECT rowid FROM book('fox') ORDER BY rank", copy), "1",
                             copy)

    def test_errors_have_the_line(self):
        path = self.file("wrong.sql", b"SELECT 1;\n\n-- here\nSELECT\n missing;")
        for command in ("tx", "load"):
            done = self.cluster.run(1, command, path)
            self.assertIn("wrong.sql, line 4: ", done.stderr)
            self.assertIn("no such column: missing", done.stderr)

    def check_loaded(self, ns):
        self.assertEqual(self.cell("SELECT group_concat(what, '|') FROM orders", ns),
                         '"tea; green|two')
        self.assertEqual(self.cell("SELECT body FROM notes WHERE notes MATCH 'world'", ns),
                         "hello world")
        self.assertEqual(self.cell("SELECT rowid FROM search WHERE search MATCH 'two'", ns), "2")
        self.assertEqual(self.cell("SELECT count(*) FROM names", ns), "2")
        self.command("query", "-n", ns, "INSERT INTO orders(customer) VALUES (1)")
        self.assertEqual(self.cell("SELECT max(id) FROM orders", ns), "8")
        self.command("query", "-n", ns, "DELETE FROM customer")
        self.assertEqual(self.cell("SELECT count(*) FROM orders", ns), "0")
        self.assertEqual(self.cell("SELECT count(*) FROM sqlite_schema WHERE name GLOB "
                                   "'_load_*'", ns), "0")

    def test_load(self):
        ns = self.namespace()
        path = os.path.join(self.cluster.folder, "old.db")
        subprocess.run(["sqlite3", path], input=SCHEMA, text=True, check=True)
        dump = subprocess.run(["sqlite3", path, ".dump"], capture_output=True, check=True).stdout
        self.command("load", "-n", ns, path)
        again = self.cluster.run(1, "load", "-n", ns, path)
        self.assertEqual(again.returncode, 6, again.stderr)
        self.check_loaded(ns)
        self.command("ns", "create", "dump")
        self.command("load", "-n", "dump", self.file("dump.sql", dump))
        self.check_loaded("dump")
        cut = self.cluster.run(1, "load", self.file("cut.sql", dump[:-8]))
        self.assertIn("the file is incomplete", cut.stderr)

    def test_dump_and_back(self):
        ns = self.namespace()
        self.command("tx", "-n", ns, "-", stdin=SCHEMA + (
            "CREATE TABLE odd(v); INSERT INTO odd VALUES (9e999), (0.1), "
            "('a' || char(0) || 'b'), (x'00ff'), (NULL), ('it''s');"))
        dump = self.command("dump", "-n", ns)
        copy = os.path.join(self.cluster.folder, "copy.db")
        subprocess.run(["sqlite3", "-bail", copy], input=dump, text=True, check=True)
        self.command("ns", "create", "copy")
        self.command("load", "-n", "copy", self.file("copy.sql", dump.encode()))
        look = "SELECT group_concat(typeof(v) || hex(v), '|') FROM odd"
        self.assertEqual(self.cell(look, "copy"), self.cell(look, ns))
        again = self.command("dump", "-n", "copy")  # names of tables stand in quotes there
        self.assertEqual(again.replace('"', ""), dump.replace('"', ""))
        self.check_loaded("copy")

    def test_what_cannot_be_loaded_leaves_nothing(self):
        ns = self.namespace()
        done = self.cluster.run(1, "load", "-n", ns, "-", stdin=(
            "CREATE TABLE a(b REFERENCES c); CREATE TABLE c(d PRIMARY KEY);"
            "INSERT INTO a VALUES (7);"))
        self.assertEqual(done.returncode, 1)
        self.assertIn("row 1 of a refers to a row of c that is not there", done.stderr)
        self.assertEqual(self.cell("SELECT count(*) FROM sqlite_schema WHERE name NOT LIKE "
                                   "'%debros%'", ns), "0")

    def test_a_csv_twice(self):
        ns = self.namespace()
        text = b'n,text\r\n1,"a,b"\r\n007,NULL\r\n2.5,"say ""x""\nhere"\r\n'
        for _ in range(2):
            self.command("load", "-n", ns, self.file("things.csv", text))
        out = self.command("query", "-ocsv", "-n", ns, "SELECT * FROM things")
        lines = text.decode().split("\r\n", 1)
        self.assertEqual(out, lines[0] + "\r\n" + 2 * lines[1])

    def test_a_schema(self):
        ns = self.namespace()
        self.command("tx", "-n", ns, "-", stdin=SCHEMA)
        out = self.command("schema", "-n", ns, "orders")
        for words in ("refers to customer(id)", "by_what", "on what", "added", "primary key"):
            self.assertIn(words, out)
        self.assertNotIn("names", out)
        self.command("ns", "create", "again")
        script = self.command("schema", "-n", ns, "--sql")
        self.command("tx", "-n", "again", "-", stdin=script)
        self.assertEqual(self.command("schema", "-n", "again", "-ojson"),
                         self.command("schema", "-n", ns, "-ojson"))
        done = self.cluster.run(1, "schema", "-n", ns, "nothing")
        self.assertEqual(done.returncode, 4)
        self.assertIn("has no table or view nothing", done.stderr)

    def test_a_script_asks_for_its_last_row(self):
        ns = self.namespace()
        script = """CREATE TABLE customer(id INTEGER PRIMARY KEY, name TEXT);
            CREATE TABLE bill(customer INTEGER, amount INTEGER);
            INSERT INTO customer(id, name) VALUES (7, 'Ada');
            INSERT INTO bill VALUES (last_insert_rowid(), 120);
            UPDATE bill SET amount = 130;
            SELECT changes(), last_insert_rowid();"""
        out = self.command("sql", "-n", ns, "-ocsv", stdin=script)
        self.assertEqual(out.split(), ["changes(),last_insert_rowid()", "1,1"])
        self.assertEqual(self.cell("SELECT customer FROM bill", ns), "7")
        for statement in ("INSERT INTO bill VALUES (last_insert_rowid(), 1)",
                          "SELECT last_insert_rowid()"):
            self.fails(self.cluster.run(1, "query", "-n", ns, statement), 1,
                       "send them together")

    def test_nothing_lives_in_temp(self):
        for statement in ("CREATE TABLE temp.a(b)", "CREATE VIEW 'temp'.a AS SELECT 1",
                          "CREATE TEMP TABLE a(b)"):
            self.fails(self.cluster.run(1, "query", statement), 3, "interactive")
        path = self.file("temp.sql", b"CREATE TABLE kept(a);\nCREATE TABLE temp.a(b);\n")
        self.fails(self.cluster.run(1, "tx", path), 3, "line 2", "interactive")
        self.assertEqual(self.cell("SELECT count(*) FROM pragma_table_info('kept')"), "0")

    def test_nothing_runs_after_quit(self):
        ns, path = self.namespace(), os.path.join(self.cluster.folder, "ends early.sql")
        ways = ("tx", path), ("load", path), ("sql",), ("sql",)
        for i, words in enumerate(ways):
            script = f"CREATE TABLE q{i} AS SELECT 1;\n/* end */\n.quit\nDELETE FROM q{i};\n"
            with open(path, "w") as file:
                file.write(script)
            self.command(*words, "-n", ns, stdin=f".read '{path}'" if i == 3 else script)
            self.assertEqual(len(self.cluster.json(1, "query", "-n", ns, f"SELECT * FROM q{i}")), 1)

    def test_the_shell_loads_no_file_ahead_of_earlier_writes(self):
        ns, path = self.namespace(), os.path.join(self.cluster.folder, "new rows.csv")
        with open(path, "w") as file:
            file.write("a\n1\n")
        load = f'.import "{path}" "t"'
        self.command("sql", "-n", ns, stdin=f"CREATE TABLE t(a);\nBEGIN IMMEDIATE;\n{load}\nEND;")
        for script, words in ((f"BEGIN;\nDELETE FROM t;\n{load}\nCOMMIT;", "COMMIT first"),
                              (f"{load} --skip 1", "'--skip'"), (load[:-1], "closing"),
                              (".read a.sql b.sql", "'b.sql'"), (".dump t", "'t'"),
                              (f".backup {path}", "'rows.csv'")):
            self.fails(self.cluster.run(1, "sql", "-n", ns, stdin=script), 2, words)
        self.assertEqual(self.cluster.json(1, "query", "-n", ns, "SELECT a FROM t"), [{"a": 1}])
        script = "CREATE TABLE u(a UNIQUE ON CONFLICT IGNORE);\n" + f".import '{path}' u\n" * 2
        self.assertIn("taken 0 of the 1", self.cluster.run(1, "sql", "-n", ns, stdin=script).stderr)
        self.command("sql", "-n", ns, stdin=f".backup main '{path}.db'")
        self.assertTrue(os.path.exists(f"{path}.db"))

    def test_the_shell_in_a_pipe(self):
        ns = self.namespace()
        out = self.command("sql", "-n", ns, stdin=(
            "PRAGMA foreign_keys=OFF;\nBEGIN;\nCREATE TABLE t(a,\n b);\n"
            "INSERT INTO t VALUES (1, 'x');\nCOMMIT;\n.mode csv\nSELECT * FROM t;\n"
            ".tables\n.schema t%\nSELECT 2 AS last"))
        self.assertEqual(out, "a,b\r\n1,x\r\nt\nCREATE TABLE t(a,\n b);\nlast\r\n2\r\n")
        copy = os.path.join(self.cluster.folder, "shell.db")
        self.command("sql", "-n", ns, stdin=f".backup {copy}")
        out = self.command("sql", "-n", "default", stdin=f".restore {copy}\n.dump")
        self.assertIn("INSERT INTO \"t\"", out)
        for script, words in (("SELECT 1;\nSELECT x;\nSELECT 3;", "line 2: "),
                              ("BEGIN;\nSELECT 1;", "there is no COMMIT"),
                              (".tabels", "did you mean .tables?")):
            done = self.cluster.run(1, "sql", stdin=script)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(words, done.stderr)

    def test_the_shell_at_a_terminal(self):
        ns = self.namespace()
        self.command("query", "-n", ns, "CREATE TABLE measurement(value)")
        shell, terminal = pty.openpty()
        process = subprocess.Popen(
            [DEBROS, "sql", "-n", ns, "--node", self.cluster.dir(1)], stdin=terminal,
            stdout=terminal, stderr=terminal,
            env=environment(HOME=self.cluster.folder, TERM="xterm"), start_new_session=True,
            preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))
        os.close(terminal)
        self.addCleanup(os.close, shell)
        self.addCleanup(process.kill)

        def until(words):
            seen = b""
            while words not in seen:
                self.assertTrue(select.select([shell], [], [], 20)[0], seen)
                seen += os.read(shell, 4096)

        until(b"> ")
        os.write(shell, b"SELECT nothing_\x03")
        until(b"> ")
        os.write(shell, b"INSERT INTO measur\t VALUES (40 + 2);\n")
        until(b"1 row affected")
        os.write(shell, b"SELECT value\nFROM measurement;\n")
        until("│    42 │".encode())
        os.write(shell, b"nonsense;\n")
        until(b"syntax error")
        os.write(shell, b".quit\n")
        self.assertEqual(process.wait(20), 0)


if __name__ == "__main__":
    unittest.main()
