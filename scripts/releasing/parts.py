"""What the artefacts of one target are made of. Each part is built when a step asks for it."""

import json
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from . import cross, licences
from .targets import Target


@dataclass
class Parts:
    target: Target
    quick: bool = False

    @cached_property
    def folder(self) -> Path:
        return cross.configure(self.target, self.quick)

    @cached_property
    def program(self) -> Path | None:
        owner = self.target.program_target
        if owner != self.target:
            return Parts(owner, self.quick).program if owner else None
        cross.ninja(self.folder, "cli/debros-whole")
        return self.folder / "cli/debros-whole"

    @cached_property
    def licences(self) -> Path:
        return licences.write(self.target, self.folder / "licences")

    @property
    def expression(self) -> str:
        """Of the licences, for SPDX."""
        return licences.expression(self.target)

    def archives(self) -> list[str]:
        """The files and -l flags for a binding: those of the addon, which has no QUIC."""
        cross.ninja(self.folder, "build.ninja")
        targets = json.loads((self.folder / "meson-info/intro-targets.json").read_text())
        addon = next(x for x in targets if x["filename"][0].endswith("/debros.node"))
        link = next(x["parameters"] for x in addon["target_sources"] if "linker" in x)
        files = [x for x in link if x.endswith(".a") and not x.startswith(("bindings/", "-"))]
        cross.ninja(self.folder, *files)
        return [str(self.folder / x) for x in files] + [x for x in link if x.startswith("-l")]
