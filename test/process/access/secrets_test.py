"""Join tokens, access codes and keys as text: how they arrive, and that nothing prints them."""
import json
import os
import pathlib
import re
import subprocess
import unittest

from harness import DEBROS, ClusterCase, Process, environment, run


def wrapped(text, width=72):
    return " " + re.sub(f"(.{{{width}}})", "\\1\r\n", text) + "\u00a0\r\n"


class Secrets(ClusterCase):
    nodes = 1

    def ok(self, *args, **more):
        done = run(*args, **{"DEBROS_NODE": self.cluster.dir(1), **more})
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.strip()

    def new_key(self):
        path = f"{self.folder}/{self._testMethodName}.key"
        return path, self.ok("identity", "new", path), self.ok("identity", "export", path)

    def assert_hidden(self, secret, done):
        body = secret.split("-", 2)[2][:100]  # the rest has only addresses
        for at in range(len(body) - 11):
            self.assertNotIn(body[at:at + 12], done.stdout + done.stderr, done.args)

    def test_a_key_comes_from_a_variable_a_pipe_or_a_file_with_its_text(self):
        path, peer, key = self.new_key()
        self.ok("ns", "grant", "default", "reader", peer)
        address = self.cluster.read(1, "peer.info").split()[0]
        ask = ["query", "SELECT debros_caller()", "--node", address]
        pathlib.Path(f"{path}.txt").write_text(wrapped(key, 40), "utf-8")
        self.assertIn(peer, self.ok(*ask, DEBROS_IDENTITY=wrapped(key)))
        self.assertIn(peer, self.ok(*ask, "--identity", "/dev/stdin", stdin=key + "\n"))
        self.assertIn(peer, self.ok(*ask, "--identity", f"{path}.txt"))
        self.assertIn(peer, self.ok("identity", "show", DEBROS_NODE="", DEBROS_IDENTITY=key))
        for script in ('"$@" --identity <(cat "$0")',
                       'mkfifo "$0.fifo"; cat "$0" >"$0.fifo" & "$@" --identity "$0.fifo"'):
            self.assertIn(peer, self.ok(*ask, inside=["bash", "-c", script, path]))
        self.fails(run(*ask, "--identity", "/dev/stdin"), 2, "is empty")
        self.fails(run(*ask, DEBROS_IDENTITY=key[:-2]), 2, "the text of the key is damaged")
        self.fails(run(*ask, DEBROS_IDENTITY=f'"{key}"'), 2, "without quotes")

    def test_a_node_joins_with_a_wrapped_token_and_runs_without_a_key_file(self):
        _, peer, key = self.new_key()
        folder, config = f"{self.folder}/keyless", pathlib.Path(f"{self.folder}/keyless.yaml")
        lines = wrapped(self.ok("invite")).replace("\r\n", "\n    ")
        config.write_text(f"node:\n  invite: |\n   {lines}\n", "utf-8")
        variables = {"DEBROS_SECURITY_IDENTITY_FILE": key, "LOG_LEVEL": "debug"}
        node = Process("node", "--data-dir", folder, "--config", config, **variables)
        self.addCleanup(node.kill)
        self.assertIn(peer, node.wait_ready().stdout[0])
        self.assertNotIn("identity.key", os.listdir(folder))
        self.assertNotIn(key[20:40], "".join(node.stderr))
        self.assert_hidden(key, run("config", "show", "-o", "json", **variables))
        self.ok("cluster", "remove", peer)

    def test_white_space_in_a_code_or_token_is_ignored(self):
        code = wrapped(self.ok("ns", "code", "default", "reader"), 7)
        self.ok("query", "SELECT 1", "--identity", self.new_key()[2], DEBROS_NODE=code)
        self.ok("ns", "revoke", "default", wrapped(self.ok("ns", "code", "default", "reader")))
        words = wrapped(self.ok("invite")).split()
        joined = self.ok("join", "--data-dir", f"{self.folder}/a", "-o", "json", "--", *words)
        self.ok("cluster", "remove", json.loads(joined)["node_id"])
        with subprocess.Popen([DEBROS, "join", "-", "--data-dir", f"{self.folder}/b", "-ojson"],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0,
                              env=environment()) as join:
            join.stdin.write(wrapped(self.ok("invite")).encode())  # stdin stays open
            self.ok("cluster", "remove", json.load(join.stdout)["node_id"])

    def test_a_secret_in_the_wrong_place_is_not_printed_and_names_no_file(self):
        code = self.ok("ns", "code", "default", "reader")
        places = ["query x --node @", "query x --identity @", "query x -n @", "query @", "@",
                  "status @", "status --@", "status -t @", "status -o @", "status --config @",
                  "status --set @", "ping @", "cluster remove @", "ns grant default reader @",
                  "seal create s @", "restore @", "load @", "init --data-dir @",
                  "join x --data-dir @", "identity new @", "identity show @",
                  "backup @", "dev --nodes 1 --data-dir @",
                  "config show --listen @", "config show --set logging.output_file=@",
                  f"query x --node {code[:-9]} --identity @"]
        forms = [str, wrapped, lambda s: s[:70], lambda s: f'"{s}"', lambda s: s[3:]]
        self.fails(run("status", "--node", code[:40], code[40:80], code[80:]), 2, "in quotes")
        here = pathlib.Path(self.folder, "empty")
        here.mkdir()
        for i, secret in enumerate([self.ok("invite"), code, self.new_key()[2]]):
            for k, place in enumerate(places):
                text = forms[(i + k) % len(forms)](secret)
                done = run(*[word.replace("@", text) for word in place.split()],
                           inside=["env", "-C", here], DEBROS_NODE=self.cluster.dir(1),
                           LOG_LEVEL="debug")
                self.assert_hidden(secret, done)
                self.assertEqual(os.listdir(here), [], place)

    def test_a_name_that_only_begins_like_a_secret_is_a_name(self):
        inside = ["env", "-C", self.folder]
        self.ok("init", "--data-dir", "debros-code-ReviewServer1", inside=inside)
        self.ok("identity", "new", "debros-key-WebServer2024", inside=inside)


if __name__ == "__main__":
    unittest.main()
