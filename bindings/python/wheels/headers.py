"""The headers of each Python for each platform."""

import re
import shutil
import subprocess
import sys
from pathlib import Path

from platforms import ROOT, VERSIONS

NOT_THERE = 3  # of scripts/conda-python


def fetch(platform: str, version: str) -> Path:
    """Raises LookupError if conda-forge lacks this Python."""
    command = [sys.executable, str(ROOT / "scripts/conda-python"), "headers", platform, version]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode == NOT_THERE:
        raise LookupError(done.stderr.strip())
    if done.returncode != 0:
        sys.exit(f"cannot get the headers of Python {version} for {platform}:\n{done.stderr}")
    return Path(done.stdout.strip())


def settings_of(folder: Path) -> set[str]:
    """The macros that configure decides about."""
    return set(re.findall(r"#\s*(?:define|undef) (\w+)", (folder / "pyconfig.h").read_text()))


def headers(platform: str, version: str, work: Path) -> Path:
    """Returns the folder of Python.h.

    A new Python comes to linux-64 first. Only pyconfig.h differs between platforms, and that
    of the version before is right unless the public headers ask for a new macro.
    """
    try:
        return fetch(platform, version)
    except LookupError:
        if version != VERSIONS[-1]:
            raise
    before, common = VERSIONS[-2], fetch("linux-64", version)
    new = settings_of(common) - settings_of(fetch("linux-64", before))
    folder = work / "include"
    others = shutil.ignore_patterns("internal", "pyconfig.h")
    shutil.copytree(common, folder, ignore=others, dirs_exist_ok=True)
    shutil.copy2(fetch(platform, before) / "pyconfig.h", folder)
    for path in folder.rglob("*.h"):
        used = new.intersection(re.findall(r"\w+", path.read_text("utf-8")))
        if used and path.name != "pyconfig.h":
            sys.exit(f"Python {version} needs its own pyconfig.h for {platform}: {min(used)}")
    print(f"Python {version} for {platform} takes the pyconfig.h of {before}", file=sys.stderr)
    return folder
