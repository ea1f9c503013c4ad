"""Packs a wheel."""

import dataclasses
import importlib.metadata
import re
import runpy
import shutil
import tempfile
import tomllib
from pathlib import Path

from platforms import ROOT, Platform
from pyproject_metadata import StandardMetadata
from wheel.wheelfile import WheelFile

PACKAGE = ROOT / "bindings/python/debros"


@dataclasses.dataclass(frozen=True)
class Contents:
    """What all wheels of a platform share."""

    platform: Platform
    program: Path | None
    licences: Path  # a folder with the texts
    expression: str  # of SPDX


def add_modules(package: Path) -> None:
    """As debros/meson.build installs them."""
    others = shutil.ignore_patterns("meson.build", "__pycache__", ".*", "*~", "*.orig")
    shutil.copytree(PACKAGE, package, ignore=others)
    write_blocking = runpy.run_path(str(PACKAGE.parent / "blocking.py"))["main"]
    for path in PACKAGE.glob("_async*.py"):
        write_blocking(path, package / path.name.replace("_async", "_blocking"))


def add_metadata(info: Path, version: str, contents: Contents) -> None:
    """That of pyproject.toml, with the licences of all that is compiled in."""
    texts = info / "licenses"
    shutil.copytree(contents.licences, texts)
    pybind11 = importlib.metadata.distribution("pybind11")
    (text,) = (file for file in pybind11.files or () if file.name == "LICENSE")
    (texts / "pybind11.txt").write_bytes(text.read_binary())
    expression, its_own = contents.expression, pybind11.metadata["License-Expression"]
    if its_own not in expression.split(" AND "):
        expression += f" AND {its_own}"

    project = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))["project"]
    project |= {"version": version, "dynamic": [], "license": expression}
    project["classifiers"] = [x for x in project["classifiers"] if not x.startswith("License")]
    metadata = StandardMetadata.from_pyproject({"project": project}, ROOT)
    files = filter(Path.is_file, texts.rglob("*"))
    metadata.license_files = sorted(path.relative_to(texts) for path in files)
    (info / "METADATA").write_bytes(bytes(metadata.as_rfc822()))

    groups = project["entry-points"]
    if contents.program is None:  # the command says what to do instead
        groups["console_scripts"] = {"debros": "debros.__main__:main"}
    with (info / "entry_points.txt").open("w") as file:
        for group, points in groups.items():
            file.writelines([f"[{group}]\n", *(f"{x} = {points[x]}\n" for x in points)])


def pack(contents: Contents, python: str, extension: Path, out: Path) -> Path:
    """Returns the wheel, which appears in `out` when it is complete."""
    header = (ROOT / "libdebros/include/debros.h").read_text("utf-8")
    (version,) = re.findall(r'^#define DEBROS_VERSION "(.*)"', header, re.M)
    name, abi = f"debros-{version}", "cp" + python.replace(".", "")
    tag = f"{abi}-{abi}-{contents.platform.tag}"
    out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=out) as work:
        top = Path(work, "files")
        add_modules(top / "debros")
        shutil.copy(extension, top / "debros")
        if contents.program:
            (top / f"{name}.data/scripts").mkdir(parents=True)
            shutil.copy(contents.program, top / f"{name}.data/scripts/debros")
        add_metadata(top / f"{name}.dist-info", version, contents)
        (top / f"{name}.dist-info/WHEEL").write_text(
            f"Wheel-Version: 1.0\nGenerator: libdebros\nRoot-Is-Purelib: false\nTag: {tag}\n"
        )
        path = Path(work, f"{name}-{tag}.whl")
        with WheelFile(path, "w") as wheel:
            wheel.write_files(str(top))
        return path.replace(out / path.name)
