"""Values, formats and transactions, through the whole program."""
import json
import os
import signal
import subprocess
import unittest

from harness import DEBROS, ClusterCase, environment, run

# What a shell, a parser of flags or a table could take for something else.
TEXTS = ['["a"]', "[]", "[a,b]", "{}", "%%", '""', "''", "", " ", "a b", "a=b", "=", "a,b", "++",
         "--", "-", "--node", "--help", "-o", "-x=1", "-5x", "--5", "-- x", "a\nb", "\\n", "\t",
         "@file", "?1", "query", "Grüße", "日本"]


class Output(ClusterCase):
    nodes = 1

    def query(self, *args):
        done = self.cluster.run(1, "query", *args)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def test_formats(self):
        sql = "SELECT 1 AS n, 'a,b' AS t, NULL AS z, x'00ff' AS b, 0.5 AS r"
        self.assertEqual(self.query(sql, "-o", "csv").stdout,
                         'n,t,z,b,r\r\n1,"a,b",NULL,blob:00ff,0.5\r\n')
        row = {"n": 1, "t": "a,b", "z": None, "b_base64": "AP8=", "r": 0.5}
        self.assertEqual(json.loads(self.query(sql, "-o", "json").stdout), [row])
        twice = self.query(sql + " UNION ALL SELECT 2, '', NULL, x'', 1.5", "-o", "jsonl")
        lines = twice.stdout.splitlines()
        self.assertEqual(json.loads(lines[0]), row)
        self.assertEqual(json.loads(lines[1])["n"], 2)
        table = self.query(sql).stdout.splitlines()
        self.assertEqual(table[0].split(), ["n", "t", "z", "b", "r"])
        self.assertEqual(table[1].split(), ["1", "a,b", "NULL", "00ff", "0.5"])

    def test_rows_of_any_number_come_as_one_result(self):
        """More than an answer holds, and more than one part."""
        sql = ("WITH RECURSIVE n(i) AS (VALUES (1) UNION ALL SELECT i + 1 FROM n WHERE i < 20000) "
               "SELECT i, printf('%0900d', i) AS pad FROM n")
        rows = self.query(sql, "-o", "csv").stdout.splitlines()
        self.assertEqual(rows[0], "i,pad")
        self.assertEqual([row.split(",")[0] for row in rows[1:]],
                         [str(i) for i in range(1, 20001)])
        sql = sql.replace("20000", "3000")
        for name in ("jsonl", "line"):
            parts = self.query(sql, "-o", name).stdout
            whole = self.cluster.run(1, "sql", "-o", name, stdin=sql + ";").stdout
            self.assertEqual(parts, whole)
            self.assertEqual(parts.count("\n"), 3000 if name == "jsonl" else 8999)

    def test_a_read_waits_for_a_write(self):
        done = self.query("CREATE TABLE later(a)", "-o", "json")
        index = json.loads(done.stdout)["index"]
        for name in ("csv", "table"):
            read = ["SELECT count(*) FROM later", "--level", "none", "-o", name, "--min-index"]
            self.assertIn("0", self.query(*read, str(index)).stdout)
            late = self.cluster.run(1, "query", *read, str(index + 1000), "--timeout", "100ms")
            self.assertEqual(late.returncode, 5)
            self.assertIn(f"waits for entry {index + 1000}", late.stderr)

    def test_integers_keep_64_bits(self):
        for number in (9223372036854775807, -9223372036854775808, 9007199254740993):
            done = self.query("SELECT ? AS n", str(number), "-o", "json")
            self.assertEqual(done.stdout, f'[{{"n": {number}}}]\n')

    def test_parameters(self):
        done = self.query("SELECT typeof(?1) a, typeof(?2) b, typeof(?3) c, typeof(?4) d, "
                          "typeof(?5) e, typeof(?6) f, ?6 g", "7", "7.5", "007", "NULL",
                          "blob:00ff", "text:7", "-o", "json")
        self.assertEqual(json.loads(done.stdout),
                         [{"a": "integer", "b": "real", "c": "text", "d": "null",
                           "e": "blob", "f": "text", "g": "7"}])
        self.assertEqual(self.query("SELECT ? AS n", "-5", "-o", "csv").stdout, "n\r\n-5\r\n")

    def test_texts_arrive_as_they_were_typed(self):
        columns = ", ".join(f"hex(?{i + 1}) AS c{i}" for i in range(len(TEXTS)))
        row = json.loads(self.query("-o", "json", "SELECT " + columns, "--", *TEXTS).stdout)[0]
        for text, stored in zip(TEXTS, row.values()):
            self.assertEqual(bytes.fromhex(stored), os.fsencode(text))
        # Without -- too, where the text is no flag's name.
        for text in ("--all of them\nSELECT 1 AS n", "-- all\nSELECT 1 AS n"):
            self.assertEqual(self.query(text, "-o", "csv").stdout, "n\r\n1\r\n")
        for text in ('["a"]', "{}", ""):
            self.assertEqual(self.query("SELECT ? AS t", text, "-o=json").stdout,
                             json.dumps([{"t": text}]) + "\n")

    def test_keys_and_values_arrive_as_they_were_typed(self):
        node = ["--node", self.cluster.dir(1)]
        for text in ('["a"]', "--ttl", "a\nb"):
            done = run("dht", "put", *node, "--", text, text)
            self.assertEqual(done.returncode, 0, done.stderr)
            key = json.loads(run("dht", "put", *node, "-ojson", "--", text, text).stdout)["key"]
            self.assertTrue(key.endswith("/" + text), key)
            self.assertEqual(run("dht", "get", "--raw", *node, "--", key).stdout, text)

    def test_flags_before_the_command(self):
        for words in (["--node", self.cluster.dir(1), "-o", "csv", "query", "SELECT 1 AS n"],
                      ["-ocsv", "query", "--node=" + self.cluster.dir(1), "SELECT 1 AS n"],
                      ["-o=csv", "query", "SELECT 1 AS n", "--node", self.cluster.dir(1)]):
            self.assertEqual(run(*words).stdout, "n\r\n1\r\n")
        names = run("--node", self.cluster.dir(1), "ns", "-o", "csv", "list").stdout.split()
        self.assertIn("default", names)

    def test_a_row_of_nothing_is_a_row(self):
        shown = {"''": {"table": "t\n\n", "csv": 't\r\n""\r\n', "json": '[{"t": ""}]\n',
                        "jsonl": '{"t": ""}\n'},
                 "NULL": {"table": "t\nNULL\n", "csv": "t\r\nNULL\r\n",
                          "json": '[{"t": null}]\n', "jsonl": '{"t": null}\n'}}
        for value, formats in shown.items():
            for name, text in formats.items():
                self.assertEqual(self.query(f"SELECT {value} AS t", "-o", name).stdout, text)

    def test_text_is_whole_in_any_locale(self):
        for locale in ("C", "POSIX", "de_DE.ISO-8859-1"):
            done = self.cluster.run(1, "query", "SELECT 'Grüße, 日本' AS täg", LC_ALL=locale)
            self.assertEqual(done.stdout, "täg\nGrüße, 日本\n")
        self.assertEqual(self.query("SELECT 'x' || char(0) || 'y' AS nul").stdout, "nul\nx␀y\n")

    def test_a_reader_that_has_enough_ends_it_quietly(self):
        rows = ("WITH RECURSIVE n(i) AS (VALUES (1) UNION ALL SELECT i + 1 FROM n WHERE i < 30000) "
                "SELECT i FROM n")
        with subprocess.Popen([DEBROS, "query", "--node", self.cluster.dir(1), rows], text=True,
                              env=environment(), stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE) as process:
            process.stdout.readline()
            process.stdout.close()
            self.assertEqual(process.stderr.read(), "")
            self.assertEqual(process.wait(30), -signal.SIGPIPE)

    def test_what_a_write_says(self):
        quiet = self.query("CREATE TABLE w(id INTEGER PRIMARY KEY, a)")
        self.assertEqual(quiet.stdout, "")
        done = self.query("INSERT INTO w(a) VALUES (1), (2)")
        self.assertEqual(done.stdout, "")
        self.assertIn("2 rows affected, last insert id 2", done.stderr)
        result = json.loads(self.query("UPDATE w SET a = 3", "-o", "json").stdout)
        self.assertEqual(result["rows_affected"], 2)
        returned = self.query("INSERT INTO w(a) VALUES (9) RETURNING id, a", "-o", "json")
        self.assertEqual(json.loads(returned.stdout), [{"id": 3, "a": 9}])
        added = self.query("WITH x(a) AS (VALUES (5)) INSERT INTO w(a) SELECT a FROM x",
                           "-o", "json")
        self.assertEqual(json.loads(added.stdout)["rows_affected"], 1)

    def test_tx_is_atomic_and_splits_triggers(self):
        script = """
            CREATE TABLE a(x); CREATE TABLE log(x);
            CREATE TRIGGER copy AFTER INSERT ON a BEGIN
                INSERT INTO log VALUES (new.x);
                INSERT INTO log VALUES ('a;b');
            END;
            INSERT INTO a VALUES (1); -- the last;
        """
        done = self.cluster.run(1, "tx", "-", "-o", "json", stdin=script)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(len(json.loads(done.stdout)["results"]), 4)
        self.assertEqual(self.cluster.cell(1, "SELECT count(*) FROM log"), 2)
        done = self.cluster.run(1, "tx", "-", stdin="INSERT INTO a VALUES (2); FAIL;")
        self.assertEqual(done.returncode, 1)
        self.assertEqual(self.cluster.cell(1, "SELECT count(*) FROM a"), 1)

    def test_namespaces_do_not_meet(self):
        node = ["--node", self.cluster.dir(1)]
        self.assertEqual(run("ns", "create", "shop", *node).returncode, 0)
        names = run("ns", "list", *node, "-o", "csv").stdout.split()
        self.assertEqual(sorted(names), ["default", "name", "shop"])
        self.query("-n", "shop", "CREATE TABLE only_here(a)")
        self.assertEqual(self.cluster.run(1, "query", "SELECT * FROM only_here").returncode, 1)

    def test_status_and_peers(self):
        status = self.cluster.status(1)
        self.assertEqual(list(status), ["node_id", "cluster_id", "role", "leader", "term",
                                        "commit_index", "applied_index", "members",
                                        "voters", "standbys", "peer_count", "health",
                                        "known_peers", "buckets", "values", "providers",
                                        "database_size", "uptime", "receiving_bytes",
                                        "receiving_total", "sending_bytes",
                                        "sending_total", "sqlite_version", "leases_lost_idle",
                                        "leases_lost_disconnected", "leases"])
        self.assertEqual(status["leases"], [])
        self.assertRegex(status["sqlite_version"], r"^3\.\d+\.\d+$")
        self.assertEqual(status["role"], "leader")
        self.assertEqual(status["leader"], status["node_id"])
        self.assertEqual(len(status["cluster_id"]), 32)
        self.assertGreaterEqual(status["commit_index"], status["applied_index"])
        self.assertIn(status["node_id"], self.cluster.read(1, "peer.info"))
        self.assertIsInstance(self.cluster.json(1, "peers"), list)
        shown = run("identity", "show", "--node", self.cluster.dir(1), "-o", "json")
        self.assertEqual(json.loads(shown.stdout)[0]["peer_id"], status["node_id"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
