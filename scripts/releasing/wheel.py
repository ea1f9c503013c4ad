"""The wheels of a target. bindings/python/wheels makes them, with tools from PyPI."""

from .parts import Parts
from .project import DIST, ROOT, run


def make(parts: Parts) -> None:
    run("scripts/setup", "wheel")
    libraries = parts.archives()
    run(
        ROOT / ".deps/wheel/bin/python",
        "bindings/python/wheels",
        f"--target={parts.target.triple}",
        *([f"--program={parts.program}"] if parts.program else []),
        f"--licences={parts.licences}",
        f"--expression={parts.expression}",
        f"--out={DIST}",
        *(["--quick"] if parts.quick else []),
        "--",
        *libraries,
    )
