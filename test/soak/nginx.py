"""nginx with the file of docs/operate/http.md, but other addresses and another certificate."""

import contextlib
import os
import re
import shutil
import socket
import subprocess
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PATH = f"{os.environ['PATH']}:/usr/sbin:{ROOT}/.deps/nginx/usr/sbin"
MAIN_FILE = """
daemon off; master_process off; pid nginx.pid;
events {}
http {
    log_format members '$upstream_addr $uri';
    access_log access.log members;
    add_header X-Member $upstream_addr;
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp;
    uwsgi_temp_path tmp; scgi_temp_path tmp;
    include debros.conf;
}
"""
CERTIFICATE = (
    "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test "
    "-addext subjectAltName=IP:127.0.0.1 -keyout privkey.pem -out fullchain.pem"
)


def wait_for(port: int) -> None:
    """Returns when it listens."""
    for _ in range(3000):
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                return
        time.sleep(0.02)
    raise AssertionError("nginx does not listen")


@contextlib.contextmanager
def running(folder: str, members: Sequence[str]) -> Iterator[str]:
    """Gives its URL. The folder gets access.log and fullchain.pem."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    page = (ROOT / "docs/operate/http.md").read_text("utf-8")
    [text] = re.findall(r"^```nginx\n(.*?)^```$", page, re.M | re.S)
    text = re.sub(r"10\.0\.0\.(\d):5001", lambda found: members[int(found[1]) - 1], text)
    text = text.replace("listen 443", f"listen 127.0.0.1:{port}")
    hosts = re.findall(r"^ *(?:server|listen) ([^{:\s]+)", text, re.M)
    assert set(hosts) == {"127.0.0.1"}, hosts
    Path(folder, "debros.conf").write_text(text.replace("/etc/nginx/", ""), "utf-8")
    Path(folder, "nginx.conf").write_text(MAIN_FILE, "utf-8")
    subprocess.run(CERTIFICATE.split(), cwd=folder, check=True, capture_output=True)
    program = shutil.which("nginx", path=PATH)
    assert program, "there is no nginx: run scripts/setup soak"
    with subprocess.Popen([program, "-p", folder, "-c", "nginx.conf", "-e", "stderr"]) as nginx:
        try:
            wait_for(port)
            yield f"https://127.0.0.1:{port}"
        finally:
            nginx.kill()
