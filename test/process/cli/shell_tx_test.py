"""Transactions in `debros sql`: at a terminal, in a dialogue over pipes, and in scripts."""
import csv
import json
import os
import pathlib
import pty
import select
import subprocess
import unittest

from harness import DEBROS, ClusterCase, environment


class ShellTransactions(ClusterCase):
    nodes = 1

    def setUp(self):
        super().setUp()
        self.script("DROP TABLE IF EXISTS t; CREATE TABLE t(n UNIQUE); INSERT INTO t VALUES (1);")

    def script(self, text):
        done = self.cluster.run(1, "sql", "-o", "csv", stdin=text)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.split()

    def committed(self):
        return self.script("SELECT n FROM t ORDER BY n;")[1:]

    def shorten_pauses(self):
        self.cluster.run(1, "ns", "set", "default", "max_pause=1s")
        self.addCleanup(self.cluster.run, 1, "ns", "set", "default", "max_pause=")

    def start(self, is_terminal):
        if is_terminal:
            self.input, stdin = pty.openpty()
            self.output, stdout = os.dup(self.input), os.dup(stdin)
        else:
            stdin, self.input = os.pipe()
            self.output, stdout = os.pipe()
        process = subprocess.Popen(
            [DEBROS, "sql", "-o", "csv", "--node", self.cluster.dir(1)], stdin=stdin,
            stdout=stdout, stderr=stdout, env=environment(HOME=self.cluster.folder, TERM="dumb"))
        for fd in (stdin, stdout, self.input, self.output):
            self.addCleanup(os.close, fd)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def say(self, text, expected):
        os.write(self.input, text.encode() + b"\n")
        seen = b""
        while expected.encode() not in seen:
            self.assertTrue(select.select([self.output], [], [], 20)[0], seen)
            seen += os.read(self.output, 4096)

    def test_a_terminal_shows_results_before_the_commit(self):
        self.start(True)
        self.say("BEGIN;\nINSERT INTO t VALUES (2);", "1 row affected")
        self.say("SAVEPOINT a;\nDELETE FROM t;", "2 rows affected")
        self.say("ROLLBACK TO a;\nSELECT 'sum ' || sum(n) FROM t;", "sum 3")
        self.assertEqual(self.committed(), ["1"])
        self.say("ROLLBACK;\nSELECT 'sum ' || sum(n) FROM t;", "sum 1")

    def test_two_shells_keep_their_history(self) -> None:
        shells = []
        for n in 41, 42:
            shells.append((self.start(True), self.input))
            self.say(f"SELECT 'is ' || {n};", f"is {n}")
        for process, keys in shells:
            os.write(keys, b".quit\n")
            self.assertEqual(process.wait(60), 0)
        (file,) = pathlib.Path(self.cluster.folder).rglob("sql_history")
        self.assertRegex(file.read_text(), r"(?s)41;.*42;")

    def test_begin_takes_the_lease_at_the_first_write(self):
        self.start(True)
        self.say("BEGIN;\nSELECT 'sum ' || sum(n) FROM t;", "sum 1")
        self.assertEqual(self.cluster.status(1)["leases"], [])
        self.say("DELETE FROM t;", "1 row affected")
        self.assertEqual(len(self.cluster.status(1)["leases"]), 1)

    def test_status_shows_the_lease_of_begin_immediate(self):
        self.start(True)
        self.say("BEGIN IMMEDIATE;\nSELECT 'sum ' || sum(n) FROM t;", "sum 1")
        before = self.cluster.status(1)
        (lease,) = before["leases"]
        self.assertEqual(list(lease), ["namespace", "holder", "held", "waiting"])
        self.assertEqual((lease["namespace"], lease["waiting"]), ("default", 0))
        (row,) = csv.DictReader(self.cluster.run(1, "status", "-o", "csv").stdout.splitlines())
        self.assertEqual(json.loads(row["leases"])[0]["holder"], lease["holder"])
        for form in ("table", "line", "box", "markdown"):
            self.assertRegex(self.cluster.run(1, "status", "-o", form).stdout,
                             rf"leases .* default: {lease['holder']} for \d+ ms, 0 waiting")
        self.shorten_pauses()
        self.script("UPDATE t SET n = 5;")
        self.assertEqual(self.cluster.status(1)["leases_lost_idle"], before["leases_lost_idle"] + 1)

    def test_another_insert_is_no_conflict(self):
        self.shorten_pauses()
        self.start(True)
        self.say("SAVEPOINT a;\nINSERT INTO t VALUES (2);", "1 row affected")
        self.script("INSERT INTO t VALUES (3);")
        self.say("RELEASE a;\nSELECT 'id ' || last_insert_rowid();", "id 3")
        self.assertEqual(self.committed(), ["1", "2", "3"])

    def test_a_pasted_script_with_an_error_is_not_committed(self):
        self.start(True)
        self.say("BEGIN;\nINSERT INTO t VALUES (1);\nINSERT INTO t VALUES (2);\nCOMMIT;",
                 "not committed")
        self.assertEqual(self.committed(), ["1"])
        self.say("COMMIT;\nSELECT 'sum ' || sum(n) FROM t;", "sum 3")
        self.assertEqual(self.committed(), ["1", "2"])

    def test_a_transaction_goes_on_after_a_wrong_file(self) -> None:
        file = pathlib.Path(self.cluster.folder, "wrong.sql")
        file.write_text("INSERT INTO t VALUES (2);\n.import x.csv t\n")
        self.start(True)
        self.say(f"BEGIN;\n.read {file}\nDELETE FROM t;", "affected")
        self.say("ROLLBACK;\nSELECT 'sum ' || total(n) FROM t;", "sum 1.0")

    def test_nothing_is_written_after_a_conflict(self):
        self.start(True)
        self.say("BEGIN;\nSELECT 'sum ' || sum(n) FROM t;", "sum 1")
        self.script("UPDATE t SET n = 5;")
        self.say("UPDATE t SET n = 2;", "run the transaction again")
        self.say("DELETE FROM t;", "was rolled back, run it again")
        self.say(".namespace default", "a transaction is open")
        self.say(".quit", "was rolled back")
        self.assertEqual(self.committed(), ["5"])

    def test_foreign_keys_can_be_off(self):
        self.script("CREATE TABLE child(n REFERENCES t(n) ON DELETE CASCADE);"
                    "INSERT INTO child VALUES (1);")
        self.start(True)
        self.say("PRAGMA foreign_keys=OFF;\nBEGIN;\nDELETE FROM t;", "1 row affected")
        self.say("INSERT INTO t VALUES (1), (2);\nCOMMIT;\n"
                 "SELECT 'left ' || count(*) FROM child;", "left 1")
        self.assertEqual(self.committed(), ["1", "2"])

    def test_foreign_keys_stay_off_for_a_second_transaction(self):
        self.script("CREATE TABLE kid(n REFERENCES t(n) ON DELETE CASCADE);"
                    "INSERT INTO kid VALUES (1);")
        again = "BEGIN; DELETE FROM t; INSERT INTO t VALUES (1); COMMIT;"
        left = "SELECT 'left ' || count(*) FROM kid;"
        self.start(False)
        self.say(f"PRAGMA foreign_keys=OFF; {again} {again} {left}", "left 1")
        self.say(f"PRAGMA foreign_keys=ON; {again} {left}", "left 0")

    def test_a_terminal_holds_nothing_back(self):
        self.script("CREATE TABLE p(n UNIQUE); INSERT INTO p VALUES (1);"
                    "CREATE TABLE c(n REFERENCES p(n) ON DELETE CASCADE); INSERT INTO c VALUES (1);")
        self.start(True)
        self.say("CREATE TABLE __new_p(n UNIQUE);\nINSERT INTO __new_p VALUES (1);", "1 row aff")
        self.say("DROP TABLE p;\nALTER TABLE __new_p RENAME TO p;\nPRAGMA foreign_keys=OFF;\n"
                 "REPLACE INTO p VALUES (1);\nSELECT 'left ' || count(*) FROM c;", "left 1")

    def test_settings_last_for_the_shell(self):
        like = "SELECT 'a' LIKE 'A' AS x;"
        self.assertEqual(self.script(
            f"BEGIN; PRAGMA case_sensitive_like = ON; DELETE FROM t WHERE 0; COMMIT; {like}"
            f"PRAGMA case_sensitive_like = OFF; {like} PRAGMA legacy_alter_table = ON;"
            "PRAGMA legacy_alter_table; PRAGMA foreign_keys = OFF; INSERT INTO t VALUES (2);"
        )[1::2], ["0", "1", "1"])
        self.assertEqual(self.committed(), ["1", "2"])

    def test_commands_see_the_writes_before_them(self):
        lines = self.script("PRAGMA foreign_keys = OFF; INSERT INTO t VALUES (4711);\n.dump\n")
        self.assertIn("4711", "".join(lines))

    def test_a_script_can_have_a_temporary_table(self):
        self.script("BEGIN; CREATE TEMP TABLE x AS SELECT 7; INSERT INTO t SELECT * FROM x;"
                    "COMMIT; INSERT INTO t VALUES (last_insert_rowid());")
        self.assertEqual(self.committed(), ["1", "2", "7"])

    def test_each_command_keeps_the_marks(self):
        for sql, code in (('/*strict_names*/DELETE FROM t WHERE "m" <> 1;', 1),
                          ("\n-- a\n/*case_sensitive_like*/ DELETE FROM t WHERE 'a' LIKE 'A';", 0)):
            for words in (["query", sql], ["sql"], ["tx", "-"]):
                self.assertEqual(self.cluster.run(1, *words, stdin=sql).returncode, code)
        self.assertEqual(self.committed(), ["1"])

    def test_a_table_can_keep_the_name_of_a_copy(self):
        self.script("CREATE TABLE _alembic_tmp_old(n); INSERT INTO t VALUES (2);")
        self.assertEqual(self.committed(), ["1", "2"])

    def test_a_program_reads_and_decides(self):
        process = self.start(False)
        self.say("BEGIN;\nUPDATE t SET n = 7;\nSELECT 'n ' || n FROM t;", "n 7")
        self.say("UPDATE t SET n = 8 RETURNING 'n ' || n;", "n 8")
        self.assertEqual(self.committed(), ["1"])
        self.say("INSERT INTO t VALUES (9);\nCOMMIT;\n.quit", "")
        self.assertEqual(process.wait(20), 0)
        self.assertEqual(self.committed(), ["8", "9"])

    def test_a_complete_script_is_one_request(self):
        done = self.cluster.run(1, "sql", stdin=(
            ".timer on\nSAVEPOINT a;\nSELECT 1;\nDELETE FROM t;\nROLLBACK TO a;\n"
            "INSERT INTO t VALUES (2);\nSELECT 2;\nRELEASE a;\n"))
        self.assertEqual(done.stderr.count(" ms\n"), 1, done.stderr)
        self.assertEqual(self.committed(), ["1", "2"])


if __name__ == "__main__":
    unittest.main()
