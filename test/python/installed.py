"""Makes the package of the build folder look installed, next to the libraries of .deps/.

Import it before SQLAlchemy. A program that lacks them starts again with the Python of .deps/.
With DEBROS_INSTALLED, pip has installed the package and these libraries.
"""
import atexit
import os
import pathlib
import sys
import tempfile
import tomllib

ROOT = pathlib.Path(__file__).resolve().parents[2]
VENV = ROOT / ".deps/check"
IS_INSTALLED = "DEBROS_INSTALLED" in os.environ

if not IS_INSTALLED and pathlib.Path(sys.prefix).resolve() != VENV.resolve():
    if not (VENV / "bin/python").exists():
        sys.exit("SQLAlchemy is missing: scripts/setup test installs it")
    os.execv(VENV / "bin/python", [VENV / "bin/python", *sys.argv])

# What pip writes for the entry points of pyproject.toml.
place = tempfile.TemporaryDirectory(prefix="debros-python-")
atexit.register(place.cleanup)
info = pathlib.Path(place.name, "debros-0.dist-info")
info.mkdir()
project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
(info / "entry_points.txt").write_text("".join(
    f"[{group}]\n" + "".join(f"{name} = {target}\n" for name, target in points.items())
    for group, points in project["entry-points"].items()))
if not IS_INSTALLED:
    sys.path.append(place.name)
