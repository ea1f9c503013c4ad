"""The folders and the version of this checkout, and how a step runs a command."""

import os
import re
import shlex
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DIST = ROOT / "dist"
ZIG = ROOT / "scripts/zig"
JOBS = len(os.sched_getaffinity(0))
VERSION: str = re.findall(r"\bversion: '(.*?)'", (ROOT / "meson.build").read_text())[0]


def run(*command: str | Path, cwd: Path = ROOT, quiet: bool = False) -> str:
    """Ends the script if the command fails. With `quiet`, it returns the output."""
    pipe = subprocess.PIPE if quiet else None
    done = subprocess.run(
        command, cwd=cwd, stdout=pipe, stderr=pipe, errors="replace", check=False
    )
    if done.returncode != 0:
        said = (done.stdout + done.stderr).splitlines()[-30:] if quiet else []
        line = shlex.join(map(str, command))
        raise SystemExit("\n".join([*said, f"exit code {done.returncode} from: {line}"]))
    return done.stdout or ""


def has_text(file: Path, text: str) -> bool:
    return file.exists() and file.read_text() == text
