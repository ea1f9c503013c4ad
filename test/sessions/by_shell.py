"""`debros sql` at a terminal, and with a script on its standard input."""

import json
import os
import pty
import re
import select
import subprocess
import termios
from pathlib import Path

from harness import DEBROS, environment, run
from steps import Step

TIMEOUT = 120
PROMPT = re.compile(rb"\n\r?(debros|   tx)> $")


def step_of(sql: str, output: str) -> Step:
    if error := re.search("debros: sql: (.*)", output):
        return Step(sql, error=error[1].strip())
    lines = [json.loads(line) for line in output.splitlines() if line.startswith("{")]
    if not lines:
        return Step(sql, rows=[])
    if "rows_affected" in lines[0]:
        return Step(sql, [], [], lines[0]["rows_affected"], lines[0]["last_insert_id"])
    return Step(sql, list(lines[0]), [list(line.values()) for line in lines])


def until_prompt(fd: int) -> str:
    output = b""
    while not PROMPT.search(output):
        assert select.select([fd], [], [], TIMEOUT)[0], f"no prompt after {output!r}"
        output += os.read(fd, 1 << 16)
    return output.decode()


def enter(fd: int, sql: str) -> Step:
    os.write(fd, f"{sql};\n".encode())
    return step_of(sql, until_prompt(fd))


def terminal(folder: Path, statements: list[str]) -> list[Step]:
    ours, theirs = pty.openpty()
    termios.tcsetwinsize(theirs, (24, 400))
    command = [DEBROS, "sql", "--node", folder, "-o", "jsonl"]
    env = environment(TERM="dumb", XDG_STATE_HOME=str(folder.parent))
    with subprocess.Popen(
        command, stdin=theirs, stdout=theirs, stderr=theirs, env=env
    ) as shell:
        os.close(theirs)
        try:
            until_prompt(ours)
            steps = []
            for sql in statements:
                step = enter(ours, sql)
                steps.append(enter(ours, sql) if "COMMIT again" in step.error else step)
            return steps
        finally:
            shell.kill()
            os.close(ours)


def pipe(folder: Path, statements: list[str]) -> tuple[list[dict[str, object]], str]:
    """Returns all printed rows, and the error that has ended the script."""
    text = "".join(f"{sql};\n" for sql in statements)
    done = run("sql", "--node", folder, "-o", "jsonl", stdin=text or None)
    assert 0 <= done.returncode < 64, (done.returncode, done.stderr)
    lines = [json.loads(line) for line in done.stdout.splitlines()]
    error = done.stderr.strip() if done.returncode != 0 else ""
    return [line for line in lines if "rows_affected" not in line], error
