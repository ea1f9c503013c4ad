#!/usr/bin/env python3
"""Installs the wheels of dist/ outside the checkout, and uses them. It needs an x86-64 machine.

    scripts/release TARGET wheel && test/python/try_wheel.py [TARGET [TEST...]]

The Pythons are those of conda-forge; DEBROS_PYTHONS chooses among them.
"""

import os
import re
import subprocess
import sys
import tempfile
import time
import zipfile
from pathlib import Path

from first_query import first_query

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path += [str(ROOT / "bindings/python/wheels"), str(ROOT / "scripts")]
from platforms import Platform, chosen_versions, platform_of  # noqa: E402
from releasing.project import VERSION  # noqa: E402
from releasing.targets import TARGETS  # noqa: E402

TOOLS = ROOT / ".deps/wheel/bin"
GOAL_SECONDS = 15
NO_PYTHON = 3  # of scripts/conda-python
# The one runs linters, and the other takes minutes.
NOT_OF_A_WHEEL = {"types_test", "moves_test"}
NODE = """
import debros
with debros.Node("data", create=True, listen=["/ip4/127.0.0.1/tcp/0"]):
    with debros.connect("data") as db:
        assert db.fetch_one("SELECT ?", (2**62,)) in {(2**62,)}
        try:
            db.execute("nonsense")
        except debros.SqlError:
            print("it works")
"""

Command = list[str | Path]


def attempt(*command: str | Path) -> tuple[int, str]:
    pipes = subprocess.PIPE, subprocess.STDOUT
    try:
        done = subprocess.run(
            command, input=b"", stdout=pipes[0], stderr=pipes[1], timeout=600, check=False
        )
    except subprocess.TimeoutExpired as late:  # its last line names the test that hangs
        return 124, f"{(late.output or b'').decode(errors='replace')}\n{late}"
    return done.returncode, done.stdout.decode(errors="replace").strip()


def run(*command: str | Path) -> str:
    code, said = attempt(*command)
    assert code == 0, f"exit code {code} from {command}:\n{said}"
    return said


def audit(wheel: Path, platform: Platform) -> None:
    said = " ".join(run(TOOLS / "auditwheel", "show", wheel).split())
    if platform.system == "musl":  # auditwheel knows only Alpine's name of the C library
        assert re.search(r'required by the wheel: { "libc.so": \S+ }', said), said
        return
    found = re.search(r'following platform tag: "m\w+linux_(\d+)_(\d+)_', said)
    ours = [int(number) for number in platform.tag.split("_")[1:3]]
    assert found and [int(found[1]), int(found[2])] <= ours, said


def install_on_linux(wheel: Path, home: Path) -> Command:
    venv = Path("venv").absolute()
    run(home / "bin/python", "-m", "venv", venv)
    start = time.monotonic()
    run("env", f"PATH={venv}/bin", "pip", "install", "--no-index", wheel)
    seconds = first_query(venv) - start
    print(f"  {seconds:.1f} s from pip install to the answer of debros dev")
    if seconds > GOAL_SECONDS:
        print(f"  SLOW: the goal is {GOAL_SECONDS} s on an idle machine")
    return [venv / "bin/python"]


def install_in_wine(wheel: Path, home: Path) -> Command:
    wine, scripts = ROOT / "scripts/wine", Path("venv/Scripts").absolute()
    os.environ["WINEPATH"] = f"Z:{home};Z:{home}/Library/bin"
    run("cp", "-r", home, "venv")  # the module venv needs CopyFile2(), which wine 8 lacks
    Path("venv/DLLs/_wmi.pyd").unlink(missing_ok=True)  # optional, and it ends wine 8
    python: Command = [wine, scripts.parent / "python.exe"]
    (pip,) = home.glob("Lib/ensurepip/_bundled/pip-*.whl")
    run(*python, f"Z:{pip}/pip", "--isolated", "install", "--no-index", f"Z:{wheel}")
    for command in [wine, scripts / "debros.exe"], [*python, "-m", "debros"]:
        code, said = attempt(*command, "dev")
        assert code == 1 and "debros.Node(" in said and "\n" not in said, said
    return python


def unpack_for_qemu(wheel: Path, home: Path) -> Command:
    with zipfile.ZipFile(wheel) as files:
        files.extractall()
    return ["qemu-aarch64", "-L", "/usr/aarch64-linux-gnu", home / "bin/python"]


def load_with_musl(wheel: Path) -> None:
    """No registry has a Python for musl. Its loader must miss only Python's functions."""
    with zipfile.ZipFile(wheel) as files:
        (native,) = (files.extract(name) for name in files.namelist() if name.endswith(".so"))
    _, said = attempt("/lib/ld-musl-x86_64.so.1", "--list", native)
    errors = [line for line in said.splitlines() if line.startswith("Error")]
    assert errors and all(re.search(r": _?Py\w+: symbol not found", x) for x in errors), said


def run_tests(python: Command, platform: Platform, version: str, names: list[str]) -> bool:
    packages = "venv/Lib/site-packages"
    libraries = ["alembic", "django", "gevent", "tzdata"]
    pip = [*python, "-m", "pip", "install"]
    if platform.system == "windows":  # wine gets no network
        pip = [
            ROOT / ".deps/pip/bin/pip",
            "install",
            "--target",
            packages,
            "--only-binary=:all:",
        ]
        pip += ["--platform", platform.tag, "--python-version", version, "cffi"]
    run(*pip, "--no-compile", "-c", ROOT / "scripts/python-requirements.txt", *libraries)
    usual = sorted({path.stem for path in HERE.glob("*_test.py")} - NOT_OF_A_WHEEL)
    passed = True
    for name in names or [*usual, "try_django_site"]:
        arguments = [str(ROOT), "."] if name in {"coverage_test", "docs_test"} else ["-v"]
        code, said = attempt(*python, HERE / f"{name}.py", *arguments)
        print(f"  {name}: {f'FAILED with {code}' if code else 'ok'}", flush=True)
        for line in said.splitlines():
            if "... skipped" in line or (code and not line.endswith("... ok")):
                print("   ", line)
        passed &= code == 0
    return passed


def try_wheel(platform: Platform, version: str, tests: list[str]) -> bool | None:
    """None: there is no Python for it."""
    abi = "cp" + version.replace(".", "")
    wheel = ROOT / f"dist/debros-{VERSION}-{abi}-{abi}-{platform.tag}.whl"
    print(f"{wheel.name}: {wheel.stat().st_size / 1e6:.1f} MB", flush=True)
    if platform.system != "windows":
        audit(wheel, platform)
    if platform.system == "musl":
        load_with_musl(wheel)
        return True
    get = TOOLS / "python", ROOT / "scripts/conda-python", "program", platform.conda, version
    code, said = attempt(*get)
    if code == NO_PYTHON:
        print(f"  NOT TRIED: {said}")
        return None
    assert code == 0, said
    ways = {"linux-64": install_on_linux, "win-64": install_in_wine}
    python = ways.get(platform.conda, unpack_for_qemu)(wheel, Path(said.splitlines()[-1]))
    assert run(*python, "-c", NODE) == "it works"
    return platform.conda not in ways or run_tests(python, platform, version, tests)


def main(target: str = "linux-x64-glibc", *tests: str) -> None:
    known = ["linux-x64-glibc", "linux-x64-musl", "linux-arm64-glibc", "win32-x64"]
    if target not in known:
        sys.exit(f"the wheels for {target} cannot run here: use {', '.join(known)}")
    os.environ.pop("PYTHONPATH", None)
    os.environ["DEBROS_INSTALLED"] = "1"
    results = []
    for version in chosen_versions():
        with tempfile.TemporaryDirectory(prefix="debros-wheel-") as folder:
            os.chdir(folder)
            results.append(try_wheel(platform_of(TARGETS[target].triple), version, [*tests]))
    sys.exit(False in results or True not in results)


if __name__ == "__main__":
    main(*sys.argv[1:])
