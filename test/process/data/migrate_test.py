"""Numbered files of SQL, applied once each."""
import os
import sqlite3
import subprocess
import unittest

from harness import DEBROS, ClusterCase, environment

FIRST = """CREATE TABLE customer(id INTEGER PRIMARY KEY, name TEXT);
CREATE TABLE orders(customer REFERENCES customer(id) ON DELETE CASCADE);
INSERT INTO customer VALUES (1, 'Ana');
INSERT INTO orders VALUES (1);
"""
REBUILD = """PRAGMA foreign_keys=OFF;
BEGIN;
CREATE TABLE new(id INTEGER PRIMARY KEY, name TEXT NOT NULL);
INSERT INTO new SELECT * FROM customer;
DROP TABLE customer;
ALTER TABLE new RENAME TO customer;
COMMIT;
PRAGMA foreign_keys=ON;
"""


class Migrate(ClusterCase):
    nodes = 1

    def setUp(self):
        self.folder = os.path.join(self.cluster.folder, self._testMethodName)
        os.mkdir(self.folder)
        self.cluster.json(1, "ns", "create", self._testMethodName)

    def write(self, name, text):
        with open(os.path.join(self.folder, name), "wb") as out:
            out.write(text if isinstance(text, bytes) else text.encode())

    def migrate(self, *flags):
        return self.cluster.run(1, "migrate", "-n", self._testMethodName, "-ojsonl",
                                self.folder, *flags)

    def states(self, *flags):
        done = self.migrate(*flags)
        self.assertEqual(done.returncode, 0, done.stderr)
        return [line.split('"state": "')[1].split('"')[0] for line in done.stdout.splitlines()]

    def cell(self, sql):
        return self.cluster.run(1, "query", "-ocsv", "-n", self._testMethodName,
                                sql).stdout.splitlines()[1]

    def test_a_step_that_does_not_run_is_named(self) -> None:
        self.write("V1__users_up.sql", "CREATE TABLE t(a);")
        self.write("1_users_up.sql.bak", "")
        self.write("2024.png", "")
        self.assertEqual(self.migrate("--dry-run").stderr, "")
        for name in "V2__copy.py", "003_copy.sh", "004_copy.sql.tmpl":
            self.write(name, "")
            self.assertIn(f"{name} has the number of a migration", self.migrate("--dry-run").stderr)
        self.write("5_users_down.sql", "DROP TABLE t;")
        self.assertIn("seems to undo", self.migrate("--dry-run").stderr)

    def test_the_table_of_dbup_is_known_by_its_column(self) -> None:
        self.write("1.sql", "CREATE TABLE t(a);")
        ask = ("query", "-n", self._testMethodName)
        self.cluster.json(1, *ask, "CREATE TABLE SchemaVersions(ScriptName)")
        self.assertEqual(self.migrate().returncode, 6)
        self.cluster.json(1, *ask, "ALTER TABLE SchemaVersions RENAME ScriptName TO document")
        self.assertEqual(self.states(), ["applied"])

    def test_two_semicolons_of_play_are_one(self) -> None:
        self.write("1.sql", "# --- !Ups\nCREATE TABLE t AS SELECT 'a;; b;;;;' AS a;\n"
                   "CREATE TRIGGER g AFTER DELETE ON t BEGIN SELECT 1;; END;\n# --- !Downs\n")
        self.write("2.sql", "UPDATE t SET a = a || ';;';")
        self.assertEqual(self.states(), ["applied", "applied"])
        self.assertEqual(self.cell("SELECT a FROM t"), "a; b;;;;")

    def test_two_rebuilds_keep_the_rows_that_refer_to_them(self):
        copy = REBUILD.split("BEGIN;")[1].split("COMMIT;")[0]
        self.write("1.sql", FIRST)
        self.write("2_drizzle.sql", f"PRAGMA foreign_keys=OFF;{copy}PRAGMA foreign_keys=ON;{copy}")
        self.write("3_alembic.sql", copy + copy.replace("TO customer", 'TO "Customer"'))
        self.assertEqual(self.states(), ["applied"] * 3)
        self.assertEqual(self.cell("SELECT count(*) FROM orders"), "1")
        self.write("4.sql", copy + "DELETE FROM customer;")
        self.assertEqual(self.states(), ["applied"])
        self.assertEqual(self.cell("SELECT count(*) FROM orders"), "0")

    def test_each_form_of_a_rebuild_keeps_the_rows_that_sqlite_keeps(self):
        table = "customer(id INTEGER PRIMARY KEY, name TEXT)"
        copy = REBUILD.split("BEGIN;")[1].split("COMMIT;")[0]
        forms = [
            copy,
            "CREATE TABLE tmp AS SELECT c.* FROM (SELECT 1), main.customer c;"
            "DROP TABLE customer;"
            f"CREATE TABLE IF NOT EXISTS {table}; INSERT INTO customer SELECT * FROM tmp;"
            "DROP TABLE tmp;",
            copy.replace("DROP TABLE customer;", "PRAGMA legacy_alter_table=ON;"
                         "ALTER TABLE customer RENAME TO old; DROP TABLE old;"),
            "PRAGMA legacy_alter_table=ON; ALTER TABLE main.customer RENAME TO old;"
            f"CREATE TABLE {table}; INSERT INTO customer SELECT * FROM old; DROP TABLE old;",
        ]
        forms.append("DROP TABLE IF EXISTS old;" + forms[-1] * 2)  # the name was in use
        on, off = "PRAGMA foreign_keys=ON;", "PRAGMA foreign_keys=OFF;"
        scripts = [FIRST] + [form + end for form in forms
                             for end in ("", on, off + copy, off + copy + on + copy)]
        judge = sqlite3.connect(":memory:", isolation_level=None)
        self.addCleanup(judge.close)
        for n, script in enumerate(scripts):
            judge.executescript(f"BEGIN; {script} COMMIT; PRAGMA legacy_alter_table=OFF;")
            self.write(f"{n + 1}.sql", script)
            self.assertEqual(self.states(), ["applied"], script)
            rows = "SELECT count(*) FROM orders JOIN customer ON id = customer"
            self.assertEqual(int(self.cell(rows)), *judge.execute(rows).fetchone(), script)
        self.write("98.sql", forms[-2].replace("=ON", "=OFF"))  # SQLite leaves orphans
        self.fails(self.migrate(), 1, "orders")
        self.write("98.sql", "CREATE TABLE archive AS SELECT * FROM customer;"  # no rebuild
                             f"DROP TABLE customer; CREATE TABLE {table};"
                             "INSERT INTO customer VALUES (1, 'from');")
        self.assertEqual(self.states(), ["applied"])
        self.assertEqual(self.cell("SELECT count(*) FROM orders"), "0")

    def test_children_follow_a_rename_before_a_rebuild(self):
        copy = REBUILD.split("BEGIN;")[1].split("COMMIT;")[0].replace("customer", "client")
        self.write("1.sql", FIRST)
        self.write("2.sql", "PRAGMA legacy_alter_table=ON;"
                            "ALTER TABLE customer RENAME TO x; ALTER TABLE x RENAME TO customer;"
                            f"ALTER TABLE customer RENAME TO client; {copy}")
        self.assertEqual(self.states(), ["applied"] * 2)
        self.assertEqual(self.cell('SELECT "table" FROM pragma_foreign_key_list(\'orders\')'),
                         "client")
        self.assertEqual(self.cell("SELECT count(*) FROM orders"), "1")
        self.write("3.sql", "CREATE VIEW v AS SELECT id FROM client;"  # it follows too
                            "ALTER TABLE client RENAME TO guest; CREATE TABLE b AS SELECT * FROM v;"
                            "DROP VIEW v; DROP TABLE guest; CREATE TABLE guest(id PRIMARY KEY);"
                            "INSERT INTO guest SELECT * FROM b;")
        self.assertEqual(self.states(), ["applied"])
        self.assertEqual(self.cell("SELECT count(*) FROM orders"), "1")
        self.write("4.sql", "CREATE VIEW unread AS SELECT * FROM guest; DROP TABLE guest;"
                            "CREATE TABLE guest(id INTEGER PRIMARY KEY);"
                            "INSERT INTO guest SELECT * FROM (SELECT 7);")  # no rebuild
        self.assertEqual(self.states(), ["applied"])
        self.assertEqual(self.cell("SELECT count(*) FROM orders"), "0")

    def test_a_baseline_is_recorded_as_a_whole(self):
        self.write("1.sql", "SELECT 1;")
        self.states()
        self.write("2.sql", "SELECT 1;")
        self.write("3.sql", "SELECT 1;")
        self.cluster.json(1, "query", "-n", self._testMethodName,
                          "CREATE TRIGGER fails BEFORE INSERT ON debros_migrations "
                          "WHEN NEW.number = 3 BEGIN SELECT RAISE(ABORT, 'cut'); END")
        self.assertIn("cut", self.migrate("--baseline", "3").stderr)
        self.assertEqual(self.states("--status"), ["applied", "pending", "pending"])
        self.assertIn("no migration 4", self.migrate("--baseline", "4", "--dry-run").stderr)
        self.write("3_thumbs_down.sql", "SELECT 1;")
        self.assertIn("3_thumbs_down.sql does not run", self.migrate("--status").stderr)
        self.write("4_countries.sql", "SELECT 1;")
        self.write("4_count_down.sql", "SELECT 1;")
        self.assertIn("4_count_down.sql does not run", self.migrate("--status").stderr)

    def test_tx_and_the_shell_keep_them_too(self):
        copy = REBUILD.split("BEGIN;")[1].split("COMMIT;")[0]
        drizzle = copy.replace(" new", " `__new_customer`")
        alembic = copy.replace(" new", " _alembic_tmp_customer")
        for script in (FIRST, f"PRAGMA foreign_keys=OFF;{drizzle}PRAGMA foreign_keys=ON;{drizzle}",
                       alembic + alembic):
            for command in (["sql"], ["tx", "-"])[script == FIRST:]:
                done = self.cluster.run(1, *command, "-n", self._testMethodName, stdin=script)
                self.assertEqual((done.returncode, done.stdout), (0, ""), done.stderr)
                self.assertEqual(self.cell("SELECT count(*) FROM orders"), "1")

    def test_strict_names(self):
        self.write("1.sql", FIRST + 'DELETE FROM customer WHERE "nam" <> 1;')
        self.assertIn("no such column: nam", self.migrate("--strict-names").stderr)
        for command in (["query", 'SELECT "a"'], ["sql"], ["tx", "-"]):
            done = self.cluster.run(1, *command, "--strict-names", stdin='SELECT "a";')
            self.assertIn("no such column: a", done.stderr)
        self.write("old.sql", FIRST + 'CREATE VIEW v AS SELECT "text";')
        done = self.cluster.run(1, "sql", "--strict-names", "-n", self._testMethodName,
                                stdin=f".import {self.folder}/old.sql")
        self.assertEqual(self.cell("SELECT * FROM v"), "text", done.stderr)

    def test_files_as_people_save_them(self):
        self.write("001_first.sql", FIRST.encode("utf-8-sig"))
        self.write("002_rebuild.sql", REBUILD.encode("utf-16"))
        self.assertEqual(self.states("--dry-run"), ["pending", "pending"])
        self.assertEqual(self.states(), ["applied", "applied"])
        self.assertEqual(self.cell("SELECT count(*) FROM orders"), "1")
        self.write("001_first.sql", FIRST.replace("\n", "\r\n"))
        self.write("3.sql", "-- nothing yet\n")
        self.assertEqual(self.states("--status"), ["applied", "applied", "pending"])
        self.assertEqual(self.states(), ["applied"])
        self.assertEqual(self.states(), [])

    def test_a_folder_of_another_tool(self):
        """The way back stands in the same file, and does not run."""
        self.write("20240101120000_users.sql",
                   "-- migrate:up\nCREATE TABLE users(name TEXT);\n"
                   "INSERT INTO users VALUES ('Ada');\n\n"
                   "-- migrate:down\nDROP TABLE users;\n")
        done = self.migrate()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stdout, r'"applied_at": "\d{4}-\d\d-\d\d ')
        self.assertEqual(self.cell("SELECT count(*) FROM users"), "1")
        self.write("20240102120000_more.sql", "CREATE TABLE more(a);")
        self.write("20240103120000_odd.sql", "CREATE TABLE odd(a);\n-- undo:\nDROP TABLE odd;")
        self.fails(self.migrate(), 2, "20240103120000_odd.sql, line 2", "-- migrate:down")
        self.assertEqual(self.cell("SELECT count(*) FROM pragma_table_info('more')"), "0")

    def test_a_baseline_is_written_as_in_the_file(self):
        self.write("010_old.sql", "-- Undo\nDROP TABLE nothing;")
        self.fails(self.migrate("--baseline", ""), 2, "empty")
        self.assertIn("010_old.sql does not run",
                      self.migrate("--baseline", "010", "--dry-run").stderr)
        self.assertEqual(self.states("--baseline", "010"), ["applied"])

    def test_another_tool_has_begun(self):
        self.write("1_users.sql", "DROP TABLE IF EXISTS users; CREATE TABLE users(a);")
        self.write("2_more.sql", "CREATE TABLE more(a);")
        for sql in ("CREATE TABLE schema_migrations(version)", "CREATE TABLE users(a)",
                    "INSERT INTO users VALUES (1)"):
            self.assertEqual(self.cluster.run(1, "query", "-n", self._testMethodName,
                                              sql).returncode, 0)
        self.fails(self.migrate(), 6, "schema_migrations", "--baseline")
        self.assertEqual(self.states("--baseline", "1"), ["applied", "applied"])
        self.assertEqual(self.cell("SELECT count(*) FROM users"), "1")
        self.assertEqual(self.cell("SELECT count(*) FROM pragma_table_info('more')"), "1")
        self.assertEqual(self.states(), [])

    def test_a_link_to_a_missing_migration_stops_the_later_ones(self):
        self.write("3_c.sql", "CREATE TABLE c(a);")
        os.symlink("../shared/2_b", os.path.join(self.folder, "2_b"))
        self.fails(self.migrate(), 1, "2_b", "cannot be read")

    def test_it_warns_of_a_link_to_a_missing_folder(self):
        self.write("V1__a.sql", "CREATE TABLE a(a);")
        os.mkdir(os.path.join(self.folder, "more"))
        for link in "v2", "more/v3":
            os.symlink("../shared", os.path.join(self.folder, link))
        done = self.migrate()
        self.assertEqual(done.returncode, 0, done.stderr)
        for link in "v2", "more/v3":
            self.assertIn(f"{link} cannot be followed", done.stderr)

    def test_a_history_in_user_version(self):
        self.write("1_users.sql", "DROP TABLE IF EXISTS users; CREATE TABLE users(a);"
                                  "PRAGMA user_version = 001;")
        self.write("2_more.sql", "CREATE TABLE more(a); pragma main.user_version(2)")
        script = "CREATE TABLE users(a); INSERT INTO users VALUES (1); PRAGMA user_version = {};"
        for version, file in (2, "2_more.sql"), (1, "1_users.sql"):
            done = self.cluster.run(1, "tx", "-", "-n", self._testMethodName,
                                    stdin="DROP TABLE IF EXISTS users;" + script.format(version))
            self.assertEqual(done.returncode, 0, done.stderr)
            self.fails(self.migrate(), 6, f"user_version {version}", file, "--baseline")
        self.assertEqual(self.states("--baseline", "1"), ["applied", "applied"])
        self.assertEqual(self.cell("SELECT count(*) FROM users"), "1")
        self.assertEqual(self.states(), [])

    def test_each_file_up_to_the_user_version_counts(self):
        first = "CREATE TABLE IF NOT EXISTS users(a, b); PRAGMA user_version = 1;"
        self.write("1_users.sql", first)
        self.write("2_b.sql", "ALTER TABLE users DROP b; ALTER TABLE users ADD b;" + first)
        done = self.cluster.run(1, "tx", "-", "-n", self._testMethodName, stdin=first)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.fails(self.migrate(), 6, "2_b.sql", "--baseline")

    def test_files_that_change_no_rows_may_run_again(self):
        first = "CREATE TABLE IF NOT EXISTS users(a); PRAGMA user_version = 1;"
        self.write("1_users.sql", first)
        self.write("2_rows.sql", "INSERT INTO users VALUES (1); PRAGMA user_version = 2;")
        done = self.cluster.run(1, "tx", "-", "-n", self._testMethodName, stdin=first)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.states(), ["applied", "applied"])

    def test_a_user_version_that_no_file_sets_is_no_history(self):
        self.write("1_users.sql", "DELETE FROM old; PRAGMA user_version = 17;")
        done = self.cluster.run(1, "tx", "-", "-n", self._testMethodName,
                                stdin="CREATE TABLE old(a); PRAGMA user_version = 1;")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.states(), ["applied"])

    def test_a_file_that_fails(self):
        self.write("1_a.sql", "CREATE TABLE a(b);")
        self.write("2_b.sql", "INSERT INTO a VALUES (1);\n\nINSERT INTO\n c VALUES (1);")
        self.write("3_c.sql", "CREATE TABLE c(d);")
        done = self.migrate()
        self.assertEqual(done.returncode, 1)
        self.assertIn("2_b.sql, line 3: no such table: c", done.stderr)
        self.assertIn('"number": 1', done.stdout)
        self.assertEqual(self.cell("SELECT count(*) FROM a"), "0")
        self.write("2_b.sql", "INSERT INTO a VALUES (1);")
        self.assertEqual(self.states(), ["applied", "applied"])

    def test_a_file_whose_results_are_too_large_is_applied(self):
        self.write("1_a.sql", "CREATE TABLE a(b); SELECT zeroblob(17 << 20);")
        self.write("2_b.sql", "INSERT INTO a VALUES (1);")
        done = self.migrate()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(done.stdout, self.migrate("--status").stdout)
        self.assertEqual(self.cell("SELECT count(*) FROM a"), "1")

    def test_another_history_is_refused(self):
        self.write("2_b.sql", "CREATE TABLE b(c);")
        self.states()
        self.write("1_a.sql", "CREATE TABLE a(b);")
        done = self.migrate()
        self.assertEqual(done.returncode, 6)
        self.assertIn("1_a.sql was not applied, but later ones were", done.stderr)
        os.remove(os.path.join(self.folder, "1_a.sql"))
        self.write("2_b.sql", "CREATE TABLE b(c, d);")
        self.fails(self.migrate(), 6, "2_b.sql was changed after it was applied")
        os.rename(os.path.join(self.folder, "2_b.sql"), os.path.join(self.folder, "3_b.sql"))
        self.fails(self.migrate(), 6, "migration 2, b, was applied")
        self.assertEqual(self.cell("SELECT count(*) FROM pragma_table_info('b')"), "1")

    def test_dates_in_other_forms_keep_their_order(self):
        self.write("2018-01-14-171611_a.sql", "CREATE TABLE a(x)")
        self.write("2019-03-13_170000_b.sql", "ALTER TABLE a RENAME TO b")
        self.write("2020_01_02_c.sql", "ALTER TABLE b RENAME TO c")
        self.write("20210102_0930_d.sql", "ALTER TABLE c RENAME TO d")
        self.write("20210102100000_e.sql", "ALTER TABLE d RENAME TO e")
        self.assertEqual(self.states(), ["applied"] * 5)
        self.assertEqual(self.states(), [])

    def test_a_date_that_was_recorded_as_its_year_stays_so(self):
        self.write("2024-03-13_170000_b.sql", "CREATE TABLE b(x)")
        self.assertEqual(self.states(), ["applied"])
        self.write("2018-01-14-171611_a.sql", "CREATE TABLE a(x)")
        self.assertEqual(self.states(), ["applied"])
        self.assertEqual(self.cell("SELECT min(number) FROM debros_migrations"), "2024")

    def test_a_baseline_that_is_a_part_of_a_time_runs_nothing(self):
        self.write("20200101000000_a.sql", "CREATE TABLE a(x)")
        self.write("20210102_b.sql", "CREATE TABLE b(x)")
        self.fails(self.migrate("--baseline", "20200101"), 2, "20200101000000 for")
        for part in "2021", "2022", "202101", "20210102", "20210103", "2021010200000":
            self.fails(self.migrate("--baseline", part), 2, "20210102000000 for")
        self.assertEqual(self.states("--baseline", "20210102000000"), ["applied"] * 2)
        tables = "SELECT count(*) FROM sqlite_schema WHERE name IN ('a', 'b')"
        self.assertEqual(self.cell(tables), "0")

    def test_a_day_before_all_files_is_a_baseline(self):
        self.write("20200101000000_a.sql", "CREATE TABLE a(x)")
        self.assertEqual(self.states("--baseline", "20191231"), ["applied"])
        self.assertEqual(self.cell("SELECT count(*) FROM a"), "0")

    def test_a_short_baseline_finds_a_recorded_time(self):
        self.write("20200101000000_a.sql", "CREATE TABLE a(x)")
        self.write("20210102_b.sql", "CREATE TABLE b(x)")
        self.assertEqual(self.states(), ["applied"] * 2)
        self.assertEqual(self.states("--baseline", "20210102"), [])

    def test_a_temporary_table_gets_advice_for_a_file(self):
        for sql in "CREATE TEMP TABLE t(a)", "CREATE VIEW temp.v AS SELECT 1":
            self.write("1_a.sql", "SELECT 1;\n" + sql)
            self.assertIn("line 2: TEMP is not allowed in a migration", self.migrate().stderr)

    def test_two_operators_at_once(self):
        for n in range(1, 21):
            self.write(f"{n}.sql", f"CREATE TABLE t{n}(a); INSERT INTO t{n} VALUES ({n});")
        command = [DEBROS, "migrate", "--node", self.cluster.dir(1), "-ojsonl",
                   "-n", self._testMethodName, self.folder]
        both = [subprocess.Popen(command, env=environment(), stdout=subprocess.PIPE,
                                 stderr=subprocess.PIPE, text=True) for _ in range(2)]
        out = [process.communicate(timeout=60) for process in both]
        self.assertEqual([process.returncode for process in both], [0, 0], out)
        self.assertEqual(sum(len(stdout.splitlines()) for stdout, _ in out), 20)
        self.assertEqual(self.states("--status"), ["applied"] * 20)


if __name__ == "__main__":
    unittest.main()
