#!/usr/bin/env python3
"""Runs unchanged applications from PyPI at three nodes, or with --groups at five.

    python_apps.py BUILD_ROOT [--groups] [NAME]...   NAME is a file NAME_app.py in python_apps/
    RCLONE=PROGRAM python_apps.py BUILD_ROOT lost_site.py

The first run installs them into BUILD_ROOT/soak/python-apps. python_apps/users.py and
clusters.py say what happens to each one.
"""

import os
import shutil
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
APPS = ROOT / "test/soak/python_apps"
SECONDS = 1800  # for one application


def install(venv: Path) -> None:
    wanted, have = APPS / "requirements.txt", venv / "requirements.txt"
    if not have.exists() or have.read_text() != wanted.read_text():
        subprocess.run([sys.executable, "-m", "venv", "--clear", venv], check=True)
        pip = [venv / "bin/python", "-m", "pip", "--disable-pip-version-check"]
        subprocess.run([*pip, "install", "--quiet", "--no-compile", "-r", wanted], check=True)
        shutil.copy(wanted, have)
    # What pip writes for the entry points of the package, which stays in the build folder.
    info = next(venv.glob("lib/*/site-packages")) / "debros-0.dist-info"
    info.mkdir(exist_ok=True)
    (info / "METADATA").write_text("Metadata-Version: 2.1\nName: debros\nVersion: 0\n")
    groups = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["entry-points"]
    with open(info / "entry_points.txt", "w", encoding="utf-8") as file:
        for group, points in groups.items():
            print(f"[{group}]", *map(" = ".join, points.items()), sep="\n", file=file)


def passes(name: str, build: Path, venv: Path, flags: list[str]) -> bool:
    variables = {
        "DEBROS": str(build / "cli/debros"),
        "PYTHONPATH": f"{build}/bindings/python:{ROOT}/test/process/harness",
        "PYTHONPYCACHEPREFIX": str(venv / "cache"),
        "DO_NOT_TRACK": "1",
        "MLFLOW_DISABLE_TELEMETRY": "true",
    }
    with tempfile.TemporaryDirectory(prefix="debros-apps-") as folder:
        # `timeout` also ends the nodes and the users, which are in its process group.
        program = [
            "timeout",
            str(SECONDS),
            venv / "bin/python",
            APPS / (name if name.endswith(".py") else f"{name}_app.py"),
            *flags,
        ]
        done = subprocess.run(program, cwd=folder, env=os.environ | variables, check=False)
    return done.returncode == 0


def main(build_root: str, *words: str) -> None:
    flags = [word for word in words if word == "--groups"]
    names = [word for word in words if word not in flags]
    build = Path(build_root).resolve()
    venv = build / "soak/python-apps"
    install(venv)
    known = sorted(path.name.removesuffix("_app.py") for path in APPS.glob("*_app.py"))
    failed = [name for name in names or known if not passes(name, build, venv, flags)]
    sys.exit(f"failed: {', '.join(failed)}" if failed else 0)


if __name__ == "__main__":
    main(*sys.argv[1:] or sys.exit(__doc__))
