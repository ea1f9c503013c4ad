"""The npm archive of a target."""

from . import cross
from .parts import Parts
from .project import DIST, ROOT, run

ADDON = "bindings/node/debros.node"


def make(parts: Parts) -> None:
    run("scripts/setup", "node")
    cross.ninja(parts.folder, ADDON)
    options = {
        "system": parts.target.name,
        "addon": parts.folder / ADDON,
        "program": parts.program,
        "licences": parts.licences,
        "license": parts.expression,
        "out": DIST,
    }
    words = [f"--{name}={value}" for name, value in options.items() if value is not None]
    run(ROOT / ".deps/bin/node", "bindings/node/pack.js", *words)
