"""An S3 server on loopback that fails on demand. The soak has a real one.

It checks each signature by the rules of Signature Version 4, and its lists have tiny pages.
"""

import base64
import contextlib
import hashlib
import hmac
import http.server
import re
import ssl
import subprocess
import threading
from collections.abc import Callable, Iterable
from urllib.parse import parse_qsl, quote, unquote
from xml.sax.saxutils import escape

KEY_ID, SECRET, TOKEN, REGION = "tester", "se/cr+et:" * 8, "to+ken/=" * 200, "eu-test-1"
SIGNED = r"AWS4-HMAC-SHA256 Credential=(.*?)/(.*), ?SignedHeaders=(.*), ?Signature=(.*)"
Fault = Callable[["Request"], None]


def make_certificate(folder: str) -> tuple[str, str]:
    """Returns its file, and that of its key."""
    files = f"{folder}/s3.crt", f"{folder}/s3.key"
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650"
    names = ["-subj", "/CN=s3", "-addext", "subjectAltName=IP:127.0.0.1"]
    words = [*command.split(), *names, "-out", files[0], "-keyout", files[1]]
    subprocess.run(words, check=True, capture_output=True)
    return files


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "FaultyS3"

    def log_message(self, *_: object) -> None:
        pass

    def handle(self) -> None:
        with contextlib.suppress(OSError):
            super().handle()

    def answer(self, status: int, body: bytes = b"", lost: int = 0, **headers: str) -> None:
        self.send_response(status)
        for name, value in {"Content-Length": str(len(body) + lost), **headers}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(body)
        self.close_connection = lost > 0

    def refuse(self, status: int, code: str, more: str = "") -> None:
        self.answer(status, f"<Error><Code>{code}</Code>{more}</Error>".encode())

    def signature(self, scope: str, names: str) -> str:
        query = "&".join(f"{k}={quote(v, safe='')}" for k, v in sorted(self.query.items()))
        headers = "".join(f"{x}:{self.headers[x]}\n" for x in sorted(names.split(";")))
        parts = [self.command, quote(self.resource), query, headers, names]
        canonical = "\n".join([*parts, hashlib.sha256(self.body).hexdigest()])
        digest = hashlib.sha256(canonical.encode()).hexdigest()
        text = f"AWS4-HMAC-SHA256\n{self.headers['x-amz-date']}\n{scope}\n{digest}"
        key = f"AWS4{SECRET}".encode()
        for part in [*scope.split("/"), text]:
            key = hmac.digest(key, part.encode(), "sha256")
        return key.hex()

    def serve(self) -> None:
        path, _, query = self.path.partition("?")
        self.resource, self.query = unquote(path), dict(parse_qsl(query))
        self.body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        key_id, scope, names, signature = re.findall(SIGNED, self.headers["Authorization"])[0]
        unsigned = {name.lower() for name in self.headers} - set(names.split(";"))
        bucket, _, key = self.resource[1:].partition("/")
        kind = self.command if key else "LIST"
        if fault := self.server.take_fault(kind):
            fault(self)
        elif key_id != KEY_ID:
            self.refuse(403, "InvalidAccessKeyId")
        elif scope.split("/")[1:] != [REGION, "s3", "aws4_request"]:
            self.refuse(400, "AuthorizationHeaderMalformed", f"<Region>{REGION}</Region>")
        elif signature != self.signature(scope, names) or "x-amz-" in str(unsigned):
            self.refuse(403, "SignatureDoesNotMatch")
        elif self.headers["x-amz-security-token"] != TOKEN:
            self.refuse(400, "InvalidToken")
        elif bucket != "bucket":
            self.refuse(404, "NoSuchBucket")
        elif kind == "LIST":
            self.serve_list()
        else:
            self.serve_object(key)

    do_GET = do_PUT = do_DELETE = serve  # noqa: N815  the names of http.server

    def serve_object(self, key: str) -> None:
        objects = self.server.objects
        if self.command == "PUT":
            digest = base64.b64decode(self.headers["Content-MD5"])
            assert digest == hashlib.md5(self.body).digest()
            if self.headers["If-None-Match"] == "*" and key in objects:
                self.refuse(412, "PreconditionFailed")
            else:
                objects[key] = self.body
                self.answer(200)
        elif self.command == "DELETE":
            objects.pop(key, None)
            self.answer(204)
        elif key in objects:
            self.answer(200, objects[key])
        else:
            self.refuse(404, "NoSuchKey")

    def serve_list(self) -> None:
        """The first page is empty, as in a bucket with many deleted versions."""
        token, objects = self.query.get("continuation-token"), self.server.objects.copy()
        after = base64.b64decode((token or "").removeprefix("+/=")).decode()
        prefix = self.query.get("prefix", "")
        self.server.listed += [] if token else [prefix]
        keys = self.server.order(x for x in objects if x.startswith(prefix))
        keys = keys[keys.index(after) + 1 :] if after in keys else keys
        page = keys[: self.server.page_size] if token else []
        text = f"<IsTruncated>{str(page != keys).lower()}</IsTruncated>"
        for key in page:
            size = len(objects[key])
            text += f"<Contents><Key>{escape(key)}</Key><Size>{size}</Size></Contents>"
        last = base64.b64encode((page[-1] if page else after).encode()).decode()
        text += f"<NextContinuationToken>+/={last}</NextContinuationToken>"
        self.answer(200, f"<ListBucketResult>{text}</ListBucketResult>".encode())


class FaultyS3(http.server.ThreadingHTTPServer):
    request_queue_size = 64
    page_size = 3

    def __init__(self, folder: str) -> None:
        super().__init__(("127.0.0.1", 0), Request)
        self.objects: dict[str, bytes] = {}
        self.faults: dict[str, list[Fault]] = {}  # for the next GET, PUT, DELETE or LIST
        self.order: Callable[[Iterable[str]], list[str]] = sorted
        self.listed: list[str] = []  # the prefix of each list
        self.lock = threading.Lock()
        certificate, key = make_certificate(folder)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        self.socket = tls.wrap_socket(self.socket, True, do_handshake_on_connect=False)
        self.variables = {
            "AWS_ENDPOINT_URL": f"https://127.0.0.1:{self.server_port}",
            "AWS_ACCESS_KEY_ID": KEY_ID,
            "AWS_SECRET_ACCESS_KEY": SECRET,
            "AWS_SESSION_TOKEN": TOKEN,
            "AWS_REGION": REGION,
            "AWS_CA_BUNDLE": certificate,
        }
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def take_fault(self, kind: str) -> Fault | None:
        with self.lock:
            return self.faults[kind].pop(0) if self.faults.get(kind) else None

    def close(self) -> None:
        self.shutdown()
        self.server_close()
