"""Keys and values as people use them: the program against three nodes."""
import json
import os
import signal
import subprocess
import unittest

from harness import BRIEF, DEBROS, ClusterCase, environment, run, soak
from nodes import eventually


class Kv(ClusterCase):

    def kv(self, command, *args, n=1, code=0, **more):
        done = run("kv", command, "--node", self.cluster.dir(n), *args, **more)
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def test_values_expire(self):
        self.kv("put", "short", "1", "--ttl", "1s")
        self.kv("put", "long", "1", "--ttl", "12h", n=2)
        self.assertEqual(self.kv("get", "short", "--raw", n=3).stdout, "1")
        eventually(lambda: run("kv", "get", "--node", self.cluster.dir(3),
                               "short").returncode == 4)
        left = json.loads(self.kv("get", "long", "-o", "json", n=3).stdout)["ttl_ms"]
        self.assertTrue(42_000_000 < left <= 43_200_000, left)
        self.assertIn("ttl_ms", self.kv("get", "long", "long", "-o", "jsonl").stdout)
        self.kv("touch", "long")
        self.assertNotIn("ttl_ms", self.kv("get", "long", "-o", "json").stdout)

    def test_numbers_and_several_keys(self):
        self.assertEqual(self.kv("add", "visits", "--raw").stdout, "1")
        self.assertEqual(self.kv("add", "visits", "41", "--raw", n=2).stdout, "42")
        self.kv("put", "visits", "many")
        self.kv("add", "visits", code=6)
        found = self.kv("get", "visits", "nobody", "-o", "json", code=4)
        self.assertEqual([row["key"] for row in json.loads(found.stdout)], ["visits"])
        self.assertIn("nobody", found.stderr)
        lines = ('{"op":"check","key":"order/1"}\n{"op":"put","key":"order/1","value":"x"}\n'
                 '{"op":"add","key":"orders"}')
        self.kv("commit", "-", stdin=lines)
        self.assertIn("operation 1 ", self.kv("commit", "-", stdin=lines, code=6).stderr)
        self.assertEqual(self.kv("get", "orders", "--raw").stdout, "1")

    def test_a_refused_command_deletes_nothing(self):
        old, new = (json.loads(self.kv("put", "kept", x, "-o", "json").stdout) for x in "12")
        line = '{"op":"delete","key":"kept","version":"%(version)s"}'
        self.kv("commit", "-", stdin=line % old, code=6)
        self.kv("take", "kept", "-o", "yaml", code=2)
        done = self.kv("commit", "-", "-o", "json", stdin=line % new)
        self.assertEqual(len(json.loads(done.stdout)), 1)
        self.kv("get", "kept", code=4)
        done = self.kv("commit", "-", stdin='{"op":"add","key":"kept","value":"5"}')
        self.assertIn("use delta", done.stderr)
        done = self.kv("commit", "-", stdin='{"op":"check","key":"none","value":"me"}')
        self.assertIn("ignores its value", done.stderr)
        for fields, warning in (('"put"', "no value"), ('"put","value":""', "^$"),
                                ('"delete","version":""', "no condition"), ('"delete"', "^$")):
            done = self.kv("commit", "-", stdin=f'{{"key":"kept","op":{fields}}}')
            self.assertRegex(done.stderr, warning)
        self.assertIn("--ttl is empty", self.kv("put", "kept", "1", "--ttl", "").stderr)

    def test_no_table_hides_the_count_of_keys(self):
        self.kv("put", "counted", "1")
        self.cluster.json(1, "query", "CREATE TABLE pragma_page_size(page_size)")
        self.assertGreater(self.cluster.json(1, "ns", "show", "default")["keys"], 0)

    def test_a_pipe_is_imported_up_to_its_wrong_line(self):
        self.kv("import", "-", stdin='{"key":"piped","value":"1"}\nbad\n', code=2)
        self.kv("take", "piped")

    def test_files_as_people_save_them(self):
        plain = '{"key":"i/%d","value":"Größe %d"}'
        text = "\r\n".join(plain % (i, i) for i in range(300))
        path = os.path.join(self.folder, "pairs.jsonl")
        for encoding in ("utf-8", "utf-8-sig", "utf-16", "utf-16-be"):
            with open(path, "w", encoding=encoding, newline="") as file:
                file.write(text)
            done = self.kv("import", path)
            self.assertEqual(done.stderr, "300 keys imported\n")  # and no bar in a pipe
            self.assertEqual(self.kv("get", "i/299", "--raw").stdout, "Größe 299")
            self.assertIn("300 keys deleted", self.kv("clear", "i/").stderr)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text.replace('{"key":"i/250"', '{"kye":"i/250"'))
        self.assertIn("line 251: ", self.kv("import", path, code=2).stderr)
        self.assertEqual(self.kv("list", "i/", "-o", "jsonl").stdout, "")

    def test_a_list_is_imported_as_it_was(self):
        """With its bytes, and the time that is left."""
        lines = ('{"key":"l/a","value_base64":"iVBORw0K"}\n{"key":"l/b","value":"01ff"}\n'
                 '{"key":"l/c","value":"\\u001b[31mred","ttl_ms":9000000}\n')
        self.kv("import", "-", stdin=lines)
        listed = self.kv("list", "l/", "--values", "-o", "jsonl").stdout
        self.assertEqual([sorted(json.loads(line)) for line in listed.splitlines()],
                         [["key", "value_base64"], ["key", "value"], ["key", "ttl_ms", "value"]])
        run("ns", "create", "--node", self.cluster.dir(1), "listed")
        self.kv("import", "-", "-n", "listed", stdin=listed)
        self.assertEqual(sorted(self.kv("export", "-n", "listed").stdout.split('"ttl_ms"')[0]),
                         sorted(self.kv("export", "l/").stdout.split('"ttl_ms"')[0]))
        got = self.kv("get", "l/a", "l/b", "-o", "jsonl").stdout  # with versions
        self.kv("import", "-", "-n", "listed", stdin=got)

    @soak
    def test_lists_of_any_size(self):
        """More than one answer holds."""
        large = "x" * 1000000
        keys = [f"p/{i}" for i in range(17)]
        self.kv("import", "-", stdin="".join(f'{{"key":"{key}","value":"{large}"}}\n'
                                             for key in keys))
        watched = self.kv("watch", "p/", "--list", "--count", "17", "-o", "jsonl", n=2).stdout
        many = self.kv("get", *keys, "-o", "jsonl", n=3).stdout
        listed = self.kv("list", "p/", "--values", "-o", "csv").stdout
        self.assertEqual({json.loads(line)["key"] for line in watched.splitlines()}, set(keys))
        self.assertEqual([json.loads(line)["key"] for line in many.splitlines()], keys)
        self.assertEqual(listed.count(large), 17)
        self.assertEqual(self.kv("list", "p/", "--limit", "3", "-o", "csv").stdout,
                         "key\r\np/0\r\np/1\r\np/10\r\n")
        self.kv("exists", "p/0")
        self.kv("exists", "p/", code=4)

    def test_stdin_is_read_up_to_the_limit(self):
        with subprocess.Popen(["yes"], stdout=subprocess.PIPE) as endless:
            for command in (("kv", "put", "big", "-"), ("pubsub", "publish", "big", "-"),
                            ("pubsub", "ask", "big", "-"), ("dht", "put", "big", "-"),
                            *([] if BRIEF else [("tx", "-"), ("sql",)])):
                done = subprocess.run([DEBROS, *command, "--node", self.cluster.dir(1)],
                                      stdin=endless.stdout, timeout=600, capture_output=True,
                                      env=environment(), check=False)
                self.assertEqual(done.returncode, 7, (command, done.stderr))
            endless.kill()

    def test_what_is_exported_is_imported(self):
        lines = ('{"key":"e/a","value":""}\n{"key":"e/b","value_base64":"AP8="}\n'
                 '{"key":"e/%","value":"\\"x\\"\\n"}\n')
        self.kv("import", "-", stdin=lines)
        exported = self.kv("export", "e/").stdout
        self.assertEqual(sorted(exported.splitlines()), sorted(lines.splitlines()))
        run("ns", "create", "--node", self.cluster.dir(1), "copy")
        self.kv("import", "-", "-n", "copy", stdin=exported)
        self.assertEqual(self.kv("export", "-n", "copy").stdout, exported)

    @soak
    def test_an_import_counts_the_keys_without_an_answer(self):
        line = '{"key":"unsure","value":"1"}\n'
        node = ("--node", self.cluster.dir(1))
        with subprocess.Popen([DEBROS, "kv", "import", "-", "--timeout", "10s", *node],
                              env=environment(), stdin=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True) as importer:
            importer.stdin.write(line * 50_000)
            importer.stdin.flush()
            eventually(lambda: run("kv", "get", "unsure", *node).returncode == 0)
            for pid in map(self.cluster.pid, self.cluster.numbers()):
                os.kill(pid, signal.SIGSTOP)
                self.addCleanup(os.kill, pid, signal.SIGCONT)
            try:
                self.assertIn("more may be written", importer.communicate(timeout=60)[1])
            finally:
                importer.kill()


if __name__ == "__main__":
    unittest.main()
