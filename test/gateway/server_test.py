"""The server below all protocols: tokens, browsers, limits, TLS, probes, and its stop."""

import base64
import concurrent.futures
import http.client
import json
import pathlib
import re
import signal
import socket
import ssl
import subprocess
import unittest
import urllib.parse
from typing import ClassVar

from harness import ROOT, TIMEOUT, GatewayCase, NodeCase, connect, fetch, run, soak, until

MIB = 1 << 20
UNKNOWN = "dbt_" + "a" * 32
PAGE = "https://app.example.org"
NUMBERS = "WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c LIMIT {})"
ENDLESS = NUMBERS.format(-1) + " SELECT count(*) FROM c"


def basic(user, password):
    return {
        "Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()
    }


def dial(case, url, sent=b""):
    parts = urllib.parse.urlsplit(url)
    own = case.enterContext(socket.create_connection((parts.hostname, parts.port), TIMEOUT))
    own.sendall(sent)
    return own


def head(method, path, *headers):
    return "\r\n".join(
        [f"{method} {path} HTTP/1.1", "Host: localhost", *headers, "", ""]
    ).encode()


def status_from(own):
    with http.client.HTTPResponse(own) as answer:
        answer.begin()
        answer.read()
        return answer.status


def is_closed(own):
    try:
        return own.recv(1) == b""
    except ConnectionResetError:
        return True


class Server(GatewayCase):
    nodes = 3
    settings: ClassVar = {"http.origins": [PAGE + ":443/"]}

    def status(self, path="/whoami", headers=None, **more):
        return self.request("GET", path, headers=headers, **more).status

    def test_a_token_works_at_once_at_each_node_until_it_is_revoked(self):
        token = self.token("default", "reader")
        for n in (1, 2, 3):
            answer = self.request("GET", "/whoami", token=token, node=n).json
            self.assertEqual([grant["roles"] for grant in answer["grants"]], ["reader"])
        self.debros("ns", "revoke", "default", token)
        for n in (1, 2, 3):
            # A follower that has not heard of it yet passes the leader's refusal on.
            self.assertIn(self.status("/kv/a", token=token, node=n), (401, 403))
            until(lambda n=n: self.status(token=token, node=n) == http.HTTPStatus.UNAUTHORIZED)

    def test_a_wrong_token_never_falls_back_to_the_default(self):
        self.assertEqual(self.status(), 200)
        self.assertEqual(self.status(headers={"Authorization": "Bearer "}), 200)
        wrong = [f"Bearer {UNKNOWN}", "Bearer x", "Basic !", "Basic YQ==", f"Token {UNKNOWN}"]
        wrong += [basic("default", UNKNOWN)["Authorization"], self.default_token]
        wrong += [basic(self.default_token, "")["Authorization"]]
        for value in wrong:
            answer = self.request("GET", "/whoami", headers={"Authorization": value})
            self.assertEqual(answer.status, 401, value)
            self.assertEqual(answer.headers["WWW-Authenticate"], "Bearer")
            self.assertNotIn(self.default_token, answer.text)

    def test_many_unknown_tokens_get_their_answers(self):
        tokens = [UNKNOWN[:-2] + a + b for a in "bcdefghi" for b in "bcdefghi"]
        heads = [head("GET", "/whoami", f"Authorization: Bearer {one}") for one in tokens]
        sockets = [dial(self, self.url(2), one) for one in heads]
        for own in sockets[::2]:
            own.close()
        self.assertEqual({status_from(own) for own in sockets[1::2]}, {401})

    def test_the_namespace_is_that_of_the_path_or_of_the_user(self):
        self.debros("ns", "create", "shop")
        token = self.token("shop", "writer")
        self.assertEqual(self.request("PUT", "/kv/a", "1", basic("shop", token)).status, 204)
        self.assertEqual(self.status("/ns/shop/kv/a", basic("other", token)), 200)
        self.assertEqual(self.status("//ns/sh%6fp//kv/a", token=token), 200)
        self.assertEqual(self.status("/kv/a", token=token), 403)
        self.assertEqual(self.status("/ns/shop%00x/kv/a", token=token), 400)

    def test_no_route_with_data_ignores_the_name_of_another_namespace(self):
        paths = json.loads((ROOT / "gateway/openapi.json").read_text("utf-8"))["paths"]
        about_cluster = re.compile(
            r"/(livez|readyz|metrics|whoami|status|nodes|openapi|console|$)|/admin/"
            r"(status|health|members|groups|survey|namespaces|grants|tokens|requests)"
        )
        routes = [(m.upper(), path) for path in paths for m in paths[path]]
        routes = [(m, path) for m, path in routes if not about_cluster.match(path)]
        self.assertIn(("POST", "/v2/pipeline"), routes)
        other = {"x-namespace": "other"}
        for method, pattern in routes:
            path = re.sub("{.*}", "a", pattern)
            for query, headers in (("?ns=other", {}), ("?namespace=other", {}), ("", other)):
                answer = self.request(method, path + query, None, headers)
                self.assertEqual(answer.status, 400, (method, path + query))
                self.assertIn(b"/ns/NAME/", answer.body)
        for path in ("/ns/default/kv", "/metrics?namespace=other", "/status", "/nodes"):
            self.assertEqual(self.status(path, other), 200, path)
        self.assertEqual(self.status("/kv", {"X-Namespace": "default"}), 200)

    def test_a_token_in_the_url_counts_for_nothing_and_is_not_shown(self):
        other = {"Host": "db.example.org"}
        self.assertEqual(self.status(f"/whoami?token={self.default_token}", other), 401)
        self.assertNotIn(self.default_token, self.request("GET", f"/{self.default_token}").text)

    def test_the_default_token_needs_the_name_of_loopback(self):
        for host in ("localhost", "LOCALHOST:80", "127.0.0.1:1", "[::1]", "[::1]:5001"):
            self.assertEqual(self.status(headers={"Host": host}), 200, host)
        for host in ("example.org", "localhost.example.org", "127.0.0.1.example.org:80", ""):
            self.assertEqual(self.status(headers={"Host": host}), 401, host)
            self.assertEqual(self.status(headers={"Host": host}, token=self.default_token), 200)

    def test_pages_of_others_are_kept_out(self):
        for headers in (
            {"Origin": "https://example.org"},
            {"Origin": "null"},
            {"Origin": "http://127.0.0.1:1"},
            {"Origin": PAGE + ".example.net"},
            {"Sec-Fetch-Site": "cross-site"},
            {"Sec-Fetch-Site": "same-site", "Sec-Fetch-Mode": "navigate"},
        ):
            for method in ("GET", "PUT", "OPTIONS"):
                answer = self.request(method, "/kv/page", "1", headers, self.default_token)
                self.assertEqual(answer.status, 403, headers)
                self.assertNotIn("Access-Control-Allow-Origin", answer.headers)
        self.assertEqual(self.status("/kv/page"), 404)
        own = {"Origin": self.url(), "Sec-Fetch-Site": "same-origin"}
        self.assertEqual(self.status(headers=own), 200)
        link = {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate"}
        self.assertEqual(self.status("/livez", link), 200)

    def test_a_listed_page_gets_cors(self):
        page = {"Origin": PAGE, "Sec-Fetch-Site": "cross-site"}
        wish = {**page, "Access-Control-Request-Headers": "authorization", "Host": "db"}
        preflight = self.request("OPTIONS", "/kv/a", headers=wish)
        self.assertEqual(preflight.status, 204)
        self.assertEqual(preflight.headers["Access-Control-Allow-Headers"], "authorization")
        refused = self.request("GET", "/whoami", headers=page, token=UNKNOWN)
        for answer in (preflight, refused, self.request("GET", "/whoami", headers=page)):
            self.assertEqual(answer.headers["Access-Control-Allow-Origin"], PAGE)
            self.assertNotIn("Access-Control-Allow-Credentials", answer.headers)

    def test_wrong_requests_name_their_cause(self):
        for method, path, status, words in (
            ("GET", "/nothing", 404, "/nothing"),
            ("POST", "/ns/v2/pipeline", 404, "slash"),
            ("PATCH", "/kv/a", 405, "PUT"),
            ("GET", "/kv/%zz", 400, "%25"),
            ("GET", "/kv?prefix=%f", 400, "%25"),
            ("GET", "/ns//kv/a", 400, "/ns/NAME/"),
        ):
            answer = self.request(method, path)
            self.assertEqual(answer.status, status, path)
            self.assertIn(words, answer.json["message"])
        packed = self.request("PUT", "/kv/packed", "1", {"Content-Encoding": "gzip"})
        self.assertEqual((packed.status, self.status("/kv/packed")), (415, 404))

    def test_a_head_decides_before_its_body_is_sent(self):
        for status, line, *headers in (
            (401, "PUT /kv/a", "Content-Length: 10", f"Authorization: Bearer {UNKNOWN}"),
            (401, "PUT /kv/a", "Transfer-Encoding: chunked", "Authorization: Bearer x"),
            (413, "POST /db/execute", f"Content-Length: {16 * MIB + 1}"),
            (413, "POST /db/execute", f"Content-Length: {1 << 62}", "Expect: 100-continue"),
            (400, "GET /livez", "Content-Length: 10"),
        ):
            own = dial(self, self.url(), head(*line.split(), *headers))
            self.assertEqual(status_from(own), status, headers)

    def test_a_client_that_sends_too_much_still_gets_its_answer(self):
        self.assertEqual(self.request("POST", "/db/execute", b" " * 20 * MIB).status, 413)
        connection = connect(self.url())
        self.addCleanup(connection.close)
        connection.request("POST", "/db/execute", (b" " * MIB for _ in range(17)))
        self.assertEqual(connection.getresponse().status, 413)
        values = self.request("POST", "/db/execute", "[" + "[]," * 2_000_000 + "[]]")
        self.assertEqual(values.status, 413)

    def test_large_bodies_leave_room_for_small_ones_and_for_other_tokens(self):
        def offer(*headers, path="/db/query"):
            sent = head("POST", path, f"Content-Length: {16 * MIB}", *headers)
            own = dial(self, self.url(3), sent[:-2] + b"Expect: 100-continue\r\n\r\n")
            return own, int(own.recv(12)[9:])

        held = [offer() for _ in range(8)]
        self.assertEqual([status for _, status in held], [100] * 7 + [503])
        tokens = [f"Authorization: Bearer {self.token()}" for _ in range(2)]
        self.assertEqual([offer(token)[1] for token in tokens], [100, 503])
        self.assertEqual(offer(tokens[1], path="/ns/foreign/db/query")[1], 503)
        other = f"Authorization: Bearer {self.admin_token}"
        others = [offer(other) for _ in range(4)]
        self.assertEqual([status for _, status in others], [100] * 3 + [503])
        self.assertEqual(self.request("PUT", "/kv/small", "1", node=3).status, 204)
        for own, _ in held[0], *others:
            own.close()
        until(lambda: offer()[1] == http.HTTPStatus.CONTINUE, "room for a body")

    def test_a_long_url_fits_and_a_longer_one_is_refused(self):
        def ask(size):
            return self.request("GET", f"/db/query?q=SELECT+length('{'a' * size}')")

        self.assertEqual(ask(64_000).json["results"][0]["values"], [[64_000]])
        self.assertEqual(ask(100_000).status, 414)
        self.assertEqual(self.status(headers={"X-Large": "a" * 100_000}), 431)

    def test_other_protocols_and_halves_of_requests_do_no_harm(self):
        whole = head("PUT", "/kv/half", "Content-Length: 10") + b"12345"
        chunks = head("PUT", "/kv/half", "Transfer-Encoding: chunked") + b"1\r\na\r\nzz\r\n"
        for sent in (
            b"\x16\x03\x01\x02\x00\r\n\r\n",
            b"GET\r\n\r\n",
            whole[:30],
            whole,
            chunks,
        ):
            own = dial(self, self.url(), sent)
            own.shutdown(socket.SHUT_WR)
            self.assertNotIn(b" 20", own.makefile("rb").readline())
        self.assertEqual(self.status("/kv/half"), 404)

    def test_a_body_with_a_doubtful_end_is_refused(self):
        chunked = "Transfer-Encoding: chunked"
        for headers in (
            ["Content-Length: 0", "Content-Length: 11"],
            ["Content-Length : 11"],
            ["Content-Length: 3", chunked],
            [chunked, "Transfer-Encoding: gzip"],
            ["Transfer-Encoding: gzip, chunked"],
        ):
            sent = head("PUT", "/kv/doubt", *headers) + b"1\r\na\r\n0\r\n\r\n"
            own = dial(self, self.url(), sent + head("PUT", "/kv/doubt"))
            got = own.makefile("rb").read()
            self.assertEqual(set(re.findall(rb"HTTP/1.1 (\d+)", got)), {b"400"}, headers)
        self.assertEqual(self.status("/kv/doubt"), 404)

    def test_requests_can_follow_each_other_without_a_pause(self):
        sent = (
            head("PUT", "/kv/piped", "Content-Length: 3") + b"one" + head("HEAD", "/kv/piped")
        )
        own = dial(self, self.url(), sent + head("GET", "/kv/piped", "Connection: close"))
        got = own.makefile("rb").read()
        self.assertEqual(re.findall(rb"HTTP/1.1 (\d+)", got), [b"204", b"200", b"200"])
        self.assertEqual(got.count(b"\r\n\r\none"), 1)

    def test_a_closed_connection_cancels_its_request(self):
        def running():
            return self.request("GET", "/admin/requests").text.count("RECURSIVE")

        own = dial(self, self.url(2), head("GET", "/db/query?q=" + urllib.parse.quote(ENDLESS)))
        until(running, "the query")
        own.close()
        until(lambda: not running(), "the end of the query")
        slow = self.request("GET", "/admin/requests/slow").json["requests"]
        self.assertLess(max((one["age_ms"] for one in slow), default=0), 29_000)  # its timeout

    def test_the_metrics_of_http_are_those_of_the_manual(self):
        self.assertEqual(self.status("/kv/none"), 404)
        text = self.request("GET", "/metrics", token=self.token("default", "reader")).text
        self.assertRegex(text, r'debros_http_requests_total\{route="/kv/\{key}",code="404"} \d')
        self.assertIn("\ndebros_raft_has_leader 1\n", text)
        page = (ROOT / "docs/reference/metrics.md").read_text("utf-8").partition("## HTTP")[2]
        rows = re.findall(r"(?m)^\| `(\w+)` \| (\w+) \|.*?\| (.*) \|$", page)
        served = re.findall(r"# HELP (debros_http\w+) (.*)\n# TYPE \w+ (\w+)", text)
        self.assertEqual(rows, [(name, kind, about) for name, about, kind in served])

    def test_without_a_leader_a_node_lives_but_is_not_ready(self):
        self.assertEqual(self.status("/readyz", {"Host": "db"}), 200)
        self.kill(2)
        self.kill(3)
        until(lambda: self.status("/readyz") == http.HTTPStatus.SERVICE_UNAVAILABLE)
        for path in ("/livez", "/readyz?noleader", "/metrics"):
            self.assertEqual(self.status(path), 200, path)

    @soak
    def test_a_slow_head_is_cut_but_an_idle_connection_is_not(self):
        idle = dial(self, self.url(), head("GET", "/livez"))
        self.assertEqual(status_from(idle), 200)
        slow = dial(self, self.url())
        slow.settimeout(0.5)
        for _ in range(100):
            try:
                slow.sendall(b"G")
                if is_closed(slow):
                    break
            except TimeoutError:
                pass
        else:
            self.fail("the connection is still open")
        idle.sendall(head("GET", "/livez"))
        self.assertEqual(status_from(idle), 200)


class Single(NodeCase):
    def certify(self, name):
        """Writes the files of the node, and returns what trusts only them."""
        words = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 9 -subj"
        made = ["-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "key", "-out", "cert"]
        command = ["openssl", *words.split(), f"/CN={name}", *made]
        subprocess.run(command, cwd=self.folder, check=True, capture_output=True)
        return ssl.create_default_context(cafile=f"{self.folder}/cert")

    def test_the_thread_sleeps_while_handshakes_wait(self) -> None:
        trust = self.certify("node")
        node = self.single(
            {f"http.{name}_file": f"{self.folder}/{name}" for name in ("cert", "key")}
        )
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            trust.maximum_version = version
            sent = ssl.MemoryBIO()
            tls = trust.wrap_bio(ssl.MemoryBIO(), sent, server_hostname="127.0.0.1")
            self.assertRaises(ssl.SSLWantReadError, tls.do_handshake)
            hello = sent.read()
            _, slow, _, leaving = (dial(self, node.url, hello[:n]) for n in (0, 9, None, 9))
            self.assertEqual(node.request("GET", "/livez", tls=trust).status, 200)
            leaving.close()
            slow.sendall(hello[9:])
            self.assertTrue(slow.recv(1))
        stat = pathlib.Path(f"/proc/{node.process.process.pid}/stat")
        until(lambda: all(") S " in stat.read_text("utf-8") for _ in range(100)), "its sleep")
        self.assertEqual(node.process.stop(), 0)

    def test_tls_takes_a_new_certificate_at_sighup(self):
        def works(trust):
            try:
                return node.request("GET", "/livez", tls=trust).status == http.HTTPStatus.OK
            except ssl.SSLCertVerificationError:
                return False

        first = self.certify("first")
        key = pathlib.Path(self.folder, "key")
        first_key = key.read_bytes()
        node = self.single({"http.cert_file": f"{self.folder}/cert", "http.key_file": key})
        token, value = node.token(), bytes(range(256)) * 4000
        self.assertEqual(
            node.request("PUT", "/kv/a", value, token=token, tls=first).status, 204
        )
        self.assertEqual(node.request("GET", "/kv/a", token=token, tls=first).body, value)
        self.assertEqual(node.request("PUT", "/kv/a", value, tls=first).status, 401)
        self.assertRaises(OSError, fetch, node.url.replace("https", "http"), "GET", "/livez")
        kept = connect(node.url, first)
        self.addCleanup(kept.close)
        kept.connect()

        second = self.certify("second")
        node.process.process.send_signal(signal.SIGHUP)
        until(lambda: works(second), "the new certificate")
        self.assertFalse(works(first))
        kept.request("GET", "/livez")
        self.assertEqual(kept.getresponse().status, 200)

        key.write_bytes(first_key)
        node.process.process.send_signal(signal.SIGHUP)
        until(lambda: "is not the key of the first certificate" in node.log())
        self.assertTrue(works(second))

    def test_nobody_keeps_callers_out_and_a_stop_answers_first(self):
        def enter(token):
            own = dial(self, node.url, head("GET", "/whoami", token))
            return own, status_from(own)

        node = self.single({"http.max_connections": 4})
        greedy, bearer = (f"Authorization: Bearer {node.token()}" for _ in range(2))
        strangers = [dial(self, node.url, head("GET", "/livez")) for _ in range(4 + 16)]
        self.assertEqual({status_from(own) for own in strangers}, {200})
        held = [enter(greedy) for _ in range(5)]
        self.assertEqual([status for _, status in held], [200] * 4 + [503])
        self.assertTrue(all(map(is_closed, strangers[:5])))
        self.assertEqual(node.request("GET", "/livez").status, 200)
        callers, statuses = zip(*(enter(bearer) for _ in range(3)), strict=True)
        self.assertEqual(statuses, (200, 200, 503))
        self.assertTrue(is_closed(held[0][0]) and is_closed(held[1][0]))

        body = json.dumps(["CREATE TABLE t(a)"]).encode()
        more = [bearer, f"Content-Length: {len(body)}", "Expect: 100-continue"]
        callers[0].sendall(head("POST", "/db/execute", *more))
        self.assertEqual(callers[0].recv(100)[:12], b"HTTP/1.1 100")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            stopped = pool.submit(node.process.stop)
            until(lambda: not self.listens(node.url), "the end of the port")
            callers[0].sendall(body)
            self.assertEqual(status_from(callers[0]), 200)
            self.assertEqual(stopped.result(), 0)

    def test_a_stranger_that_does_not_read_cannot_keep_callers_out(self):
        node = self.single({"http.max_connections": 1})
        for _ in range(1 + 16):
            dial(self, node.url, head("GET", "/openapi.json") * 1000).recv(1)
        self.assertEqual(node.request("GET", "/whoami", token=node.token()).status, 200)

    def listens(self, url):
        try:
            dial(self, url).close()
        except ConnectionError:
            return False
        return True

    def test_the_settings_of_the_manual_are_valid(self):
        page = (ROOT / "docs/operate/http.md").read_text("utf-8")
        blocks = re.findall(r"(?ms)^```yaml\n(.*?)^```$", page)
        self.assertTrue(blocks)
        file = pathlib.Path(self.folder, "node.yaml")
        for block in blocks:
            file.write_text(block, "utf-8")
            done = run("node", "--check-config", "--config", file)
            self.assertEqual((done.returncode, done.stderr), (0, ""), block)


if __name__ == "__main__":
    unittest.main()
