"""The archives of sources that the wraps in subprojects/ name."""

import configparser
from pathlib import Path

import source_archives

from .project import ROOT, run

FOLDER = ROOT / "subprojects"


def names() -> list[str]:
    files = [*FOLDER.glob("*.wrap"), *FOLDER.glob("static/*.wrap")]
    return sorted(str(file.relative_to(FOLDER).with_suffix("")) for file in files)


def read(name: str) -> configparser.SectionProxy:
    file = configparser.ConfigParser(interpolation=None)
    file.read(FOLDER / f"{name}.wrap")
    return file["wrap-file"]


def archives(*wanted: str) -> list[Path]:
    """Gets and checks them."""
    run("scripts/wrap-source", *wanted)
    pins = [(wrap["source_filename"], wrap["source_hash"]) for wrap in map(read, wanted)]
    return [file for pin in pins if (file := source_archives.cached(*pin))]
