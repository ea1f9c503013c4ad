"""What a new user does after pip install: starts `debros dev`, and sends a query."""

import http.client
import re
import subprocess
import tempfile
import time
from pathlib import Path

QUERY = """
import debros
with debros.connect("data/dev/node1") as db:
    print(db.fetch_value("SELECT 'it works'"))
"""
PATIENCE = 120


def http_port(dev: "subprocess.Popen[bytes]", output: Path) -> int:
    end = time.monotonic() + PATIENCE
    while dev.poll() is None and time.monotonic() < end:
        if found := re.search(r"http://127\.0\.0\.1:(\d+)/console", output.read_text()):
            return int(found[1])
        time.sleep(0.05)
    raise AssertionError(f"debros dev is not ready:\n{output.read_text()}")


def check_console(port: int) -> None:
    for path in "/console/", "/console/lib/codemirror.js":
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE)
        connection.request("GET", path)
        answer = connection.getresponse()
        assert answer.status == 200 and answer.read(), (path, answer.status)
        connection.close()


def first_query(venv: Path) -> float:
    """Returns the time.monotonic() of the answer. PATH has only `venv`, so no compiler."""
    env = {"PATH": str(venv / "bin")}
    with tempfile.TemporaryDirectory() as folder, Path(folder, "output").open("w") as output:

        def ask(*command: str) -> bytes:
            return subprocess.check_output(command, cwd=folder, env=env, timeout=PATIENCE)

        command = ["debros", "dev", "--http", "127.0.0.1:0"]
        dev = subprocess.Popen(command, cwd=folder, env=env, stdout=output, stderr=output)
        try:
            port = http_port(dev, Path(output.name))
            assert ask("python", "-c", QUERY) == b"it works\n"
            answered = time.monotonic()
            check_console(port)
            assert ask("python", "-m", "debros", "--version") == ask("debros", "--version")
        finally:
            dev.terminate()
            dev.wait(PATIENCE)
    return answered
