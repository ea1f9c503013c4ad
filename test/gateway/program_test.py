"""HTTP in the program: `ns token`, the keys http.*, `node --http` and `dev --http`."""

import json
import os
import re
import shlex
import signal
import socket
import ssl
import subprocess
import unittest
from pathlib import Path

from harness import GatewayCase, NodeCase, Process, debros, fetch, process, run, until

TOKEN = r"dbt_[a-z2-7]{32}"


class Dev(GatewayCase):
    nodes = 3

    def grants(self, token: str | None, node: int = 1) -> list[tuple[str, str]]:
        answer = self.request("GET", "/whoami", token=token, node=node)
        self.assertEqual(answer.status, 200, answer.body)
        return [(grant["ns"], grant["roles"]) for grant in answer.json["grants"]]

    def test_a_each_node_takes_both_tokens_when_dev_is_ready(self) -> None:
        for n in self.cluster.numbers():
            self.assertEqual(self.grants(None, n), [("default", "admin")])
            self.assertEqual(self.grants(self.admin_token, n), [("*", "admin")])
        lines = [f"node{n}: {self.url(n)}\n" for n in self.cluster.numbers()]
        lines.append(f"console: {self.url()}/console/#token={self.admin_token}\n")
        self.assertEqual(self.cluster.dev.stdout[:-1], lines)
        for name in ("default.token", "console.token"):
            self.assertEqual(Path(self.cluster.folder, name).stat().st_mode & 0o777, 0o600)

    def test_a_token_works_until_it_is_revoked(self) -> None:
        made = json.loads(self.debros("ns", "token", "default", "reader", "-o", "json"))
        token = made["token"]
        caller = self.request("GET", "/whoami", token=token).json
        self.assertEqual(caller["peer"], made["peer_id"])
        self.assertEqual(self.grants(token, 2), [("default", "reader")])
        said = json.loads(self.debros("ns", "revoke", "default", token, "-o", "json"))
        self.assertEqual(said, {"namespace": "default", "peer_id": made["peer_id"]})
        until(lambda: self.request("GET", "/whoami", token=token).status == 401)

    def test_a_token_has_a_note_and_a_time(self) -> None:
        token = self.token("default", "writer", "--note", "web", "--ttl", "1h")
        self.assertRegex(token, f"^{TOKEN}$")
        [grant] = json.loads(self.debros("ns", "grants", token, "-o", "json"))
        self.assertEqual((grant["roles"], grant["note"]), ("writer", "web"))
        self.assertIsNotNone(grant["expires"])
        for ttl in ("", "0s", "soon"):
            done = self.cluster.run(1, "ns", "token", "default", "reader", "--ttl", ttl)
            self.fails(done, 2, "--ttl")

    def test_no_message_shows_a_token(self) -> None:
        token, here = self.default_token, ("--node", self.cluster.dir(1))
        for args in (
            ("ns", "revoke", "default", token[:-1], *here),
            ("ns", "revoke", token, "default", *here),
            ("ns", "token", "default", "reader", "--note", token, *here),
            ("query", f"SELECT {token}", *here),
            ("status", "--identity", token, *here),
            ("status", "--node", token),
            ("node", "--http", token),
            ("node", "--set", f"http.default_token_file={token}"),
            (token,),
        ):
            done = run(*args)
            self.assertNotEqual(done.returncode, 0, args)
            self.assertNotIn(token[8:20], done.stdout + done.stderr, args)

    def test_z_dev_says_how_to_start_a_node_again(self) -> None:
        n = self.cluster.leader() % 3 + 1
        url = self.url(n)
        os.kill(self.cluster.pid(n), signal.SIGTERM)
        hint = until(lambda: re.search("again: debros (.*)", "".join(self.cluster.dev.stderr)))
        self.assertIn(f"--http {url.removeprefix('http://')} ", hint[1])
        self.assertIn(f" --name node{n} ", hint[1])
        # Another test may have taken the port.
        args = re.sub(r"(--http \S+):\d+", r"\1:0", hint[1])
        self.cluster.extra.append(Process(*shlex.split(args)).wait_ready())
        until(lambda: self.request("GET", "/whoami", node=n).status == 200)


class Single(NodeCase):
    def taken_port(self) -> int:
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        return int(taken.getsockname()[1])

    def test_dev_keeps_its_tokens(self) -> None:
        cluster = process.Cluster(f"{self.folder}/dev", 1, http="127.0.0.1:0")
        self.addCleanup(cluster.stop)
        peers = []
        for _ in range(2):
            cluster.start()
            peers.append(fetch(cluster.read(1, "http.url"), "GET", "/whoami").json["peer"])
            self.assertEqual(cluster.stop(), 0)
        self.assertEqual(peers[0], peers[1])

    def test_wrong_settings_are_refused(self) -> None:
        self.fails(run("node", "--check-config", "--http", "192.0.2.1:80"), 2, "http.plain")
        self.fails(run("node", "--check-config", "--http", "80"), 2, "http.listen")
        wrong = ("--set", "http.advertise=no URL")
        self.fails(run("node", "--check-config", *wrong), 2, "http.advertise")
        dev = ("dev", "--data-dir", f"{self.folder}/never", "--http")
        self.fails(run(*dev, "127.0.0.1:65535"), 2, "enough ports")
        self.fails(run(*dev, "127.0.0.1"), 2, "127.0.0.1")
        self.assertFalse(Path(self.folder, "never").exists())

    def test_a_node_prints_its_url_and_needs_a_token(self) -> None:
        node = self.single()
        until(lambda: len(node.process.stdout) == 2)
        self.assertRegex(node.process.stdout[0], r"^ready /\S+\n$")
        self.assertEqual(node.process.stdout[1], f"http {node.url}\n")
        node.process.process.send_signal(signal.SIGUSR1)  # it never ends a node
        self.assertEqual(node.request("GET", "/whoami").status, 401)
        self.assertEqual(node.request("GET", "/whoami", token=node.token()).status, 200)
        self.assertEqual(node.process.stop(signal.SIGHUP), 0)
        self.assertFalse(Path(node.dir, "http.url").exists())

    def test_a_reload_does_not_end_a_node_that_starts(self) -> None:
        node = self.single()
        self.assertEqual(node.process.stop(), 0)
        early = ("env", "--block-signal=USR1", "bash", "-c", 'kill -USR1 $$ && exec "$@"', "-")
        again = Process("node", "--data-dir", node.dir, inside=early)
        self.addCleanup(again.kill)
        self.assertEqual(again.wait_ready().stop(), 0)

    def test_a_taken_port_stops_a_node_unless_it_is_the_rqlite_port(self) -> None:
        port = self.taken_port()
        node = self.single({"http.listen": "", "database.rqlite_port": port})
        self.assertEqual(node.process.stop(), 0)
        self.assertRegex(node.log(), f"warn http: .*without HTTP.*{port}")
        done = run("node", "--data-dir", node.dir, "--http", f"127.0.0.1:{port}")
        self.fails(done, 5, str(port))

    def test_the_rqlite_port_serves_http(self) -> None:
        def serves() -> bool:  # another test can take the port first
            with socket.create_server(("127.0.0.1", 0)) as free:
                port = free.getsockname()[1]
            node = self.single({"http.listen": "", "database.rqlite_port": port})
            if not node.url:
                return False
            self.assertEqual(node.url, f"http://127.0.0.1:{port}")
            self.assertEqual(node.request("GET", "/whoami").status, 401)
            self.assertEqual((node.process.stop(), len(node.process.stdout)), (0, 1))
            return True

        self.assertTrue(any(serves() for _ in range(3)))

    def test_half_of_the_open_files_stay_for_the_node(self) -> None:
        folder = f"{self.folder}/few"
        debros("init", "--data-dir", folder)
        args = ("node", "--data-dir", folder, "--http", "127.0.0.1:0")
        node = Process(*args, inside=("prlimit", "--nofile=256:512"))
        self.addCleanup(node.kill)
        self.assertEqual(node.wait_ready().stop(), 0)
        self.assertIn("allows only 256 connections", "".join(node.stderr))

    def certificate(self) -> ssl.SSLContext:
        """Writes a new one, and returns a client that trusts only this one."""
        command = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=a -keyout key -out cert"
        args = [*command.split(), "-addext", "subjectAltName=IP:127.0.0.1"]
        subprocess.run(args, cwd=self.folder, check=True, capture_output=True)
        return ssl.create_default_context(cafile=f"{self.folder}/cert")

    def test_sighup_reads_the_certificate_again(self) -> None:
        first = self.certificate()
        cert = Path(self.folder, "cert")
        node = self.single({"http.cert_file": cert, "http.key_file": f"{self.folder}/key"})
        cert.write_text("damaged", "utf-8")
        node.process.process.send_signal(signal.SIGHUP)
        until(lambda: "error http: the old certificate" in node.log())
        self.assertEqual(node.request("GET", "/livez", tls=first).status, 200)
        second = self.certificate()
        node.process.process.send_signal(signal.SIGHUP)

        def has_second() -> bool:
            try:
                return node.request("GET", "/livez", tls=second).status == 200
            except ssl.SSLError:
                return False

        until(has_second)


if __name__ == "__main__":
    unittest.main(verbosity=2)
