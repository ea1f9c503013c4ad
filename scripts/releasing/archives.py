"""The plain archives of a release, and the checksums of all its files."""

import hashlib
import tarfile
import zipfile
from pathlib import Path

from . import cross, wraps
from .parts import Parts
from .project import DIST, ROOT, VERSION, run

# The places in the archive, and the names in the build. Building the first makes both.
LIBRARIES = {
    "windows": {"bin/debros.dll": "debros.dll", "lib/debros.lib": "debros.dll.a"},
    "darwin": {f"lib/libdebros{x}.dylib": f"libdebros{x}.dylib" for x in [".0", ""]},
}


def below(folder: Path, place: str) -> dict[str, Path]:
    return {f"{place}/{x.relative_to(folder)}": x for x in folder.rglob("*") if x.is_file()}


def without_owner(member: tarfile.TarInfo) -> tarfile.TarInfo:
    member.uid = member.gid = 0
    member.uname = member.gname = "root"
    member.mode = 0o755 if member.mode & 0o100 else 0o644
    return member


def pack(kind: str, files: dict[str, Path], as_zip: bool = False) -> None:
    top = f"debros-{VERSION}-{kind}"
    if as_zip:
        with zipfile.ZipFile(DIST / f"{top}.zip", "w", zipfile.ZIP_DEFLATED) as archive:
            for name, file in sorted(files.items()):
                archive.write(file, f"{top}/{name}")
        return
    with tarfile.open(DIST / f"{top}.tar.gz", "w:gz", compresslevel=6) as tar:
        for name, file in sorted(files.items()):
            tar.add(file, f"{top}/{name}", filter=without_owner)


def native(parts: Parts) -> None:
    """The program; for Windows and macOS, the library with its headers."""
    target = parts.target
    files = below(parts.licences, "licences")
    if parts.program:
        files["bin/debros"] = parts.program
    if library := LIBRARIES.get(target.system):
        cross.ninja(parts.folder, f"libdebros/{next(iter(library.values()))}")
        files |= {place: parts.folder / "libdebros" / name for place, name in library.items()}
        files |= below(ROOT / "cpp/include", "include")
        files["include/debros.h"] = ROOT / "libdebros/include/debros.h"
    pack(target.machine, files, as_zip=target.system == "windows")


def sources() -> None:
    """The files that git knows, as they are now, and the sources of all libraries."""
    run("scripts/sqlite-source")
    names = run("git", "ls-files", "-z", quiet=True).split("\0")
    paths = [*(ROOT / name for name in names), *wraps.archives(*wraps.names())]
    files = {str(path.relative_to(ROOT)): path for path in paths if path.is_file()}
    pack("sources", files | below(ROOT / ".deps/sqlite", ".deps/sqlite"))


def checksums() -> None:
    files = sorted(DIST.glob(f"debros[-_]{VERSION}[-_.]*"))
    lines = [f"{hashlib.sha256(x.read_bytes()).hexdigest()}  {x.name}\n" for x in files]
    (DIST / "SHA256SUMS").write_text("".join(lines))
    for file in files:
        print(f"{file.stat().st_size / 1e6:5.1f} MB  {file.relative_to(ROOT)}")
