"""The licence texts of all that is linked into an artefact."""

import re
import shutil
import tarfile
from pathlib import Path

from . import static_libraries, wraps
from .project import ROOT, VERSION, has_text
from .targets import Target

# By wrap, in the names of SPDX.
LIBRARY = {
    "jansson": "MIT",
    "libsodium": "ISC",
    "libuv": "MIT AND BSD-2-Clause AND ISC",
    "pcre2": "BSD-3-Clause",
    "protobuf-c": "BSD-2-Clause",
    "raft": "LGPL-3.0-only WITH LGPL-3.0-linking-exception",
    "uthash": "BSD-1-Clause",
}
PROGRAM = {
    "cli11": "BSD-3-Clause",
    "libmicrohttpd": "LGPL-2.1-or-later",
    "libyaml": "MIT",
    "zstd": "BSD-3-Clause",
}
STATIC = {
    "static/curl": "curl AND ISC",
    "static/gmp": "LGPL-3.0-or-later",
    "static/gnutls": "LGPL-2.1-or-later AND LGPL-3.0-or-later AND BSD-3-Clause",
    "static/libedit": "BSD-3-Clause",
    "static/mimalloc": "MIT",
    "static/ncurses": "X11",
    "static/nettle": "LGPL-3.0-or-later",
    "static/ngtcp2": "MIT",
    "static/pugixml": "MIT",
}
assert set(STATIC) == set(static_libraries.WRAPS)
# Below the folder of zig.
RUNTIMES = {"zig": "LICENSE", "llvm": "lib/libcxx/LICENSE.TXT"}
C_LIBRARIES = {
    "linux": {"musl": "lib/libc/musl/COPYRIGHT", "glibc": "lib/libc/glibc/LICENSES"},
    "windows": {"mingw-w64": "lib/libc/mingw/COPYING"},
}
TEXT = re.compile(r"[^/]+/((?:lib/.*/|deps/.*/)?(?:copying|licen[cs]e)[^/]*)", re.IGNORECASE)
NOTICE = """libdebros {version} has the MIT licence: see libdebros.txt.

These files also contain SQLite, which is in the public domain, the runtime libraries of zig,
and the following libraries. This folder has their copyright notices and licences.

{libraries}

The GNU LGPL covers some of these libraries and their use. You may change them, and link them
again. debros-{version}-sources.tar.gz is released beside these files, and has all sources.
Its page docs/internals/release.md says how to do this.
"""


def libraries(target: Target) -> dict[str, str]:
    program = PROGRAM if target.program_target else {}
    return LIBRARY | program | (STATIC if target.system == "linux" else {})


def expression(target: Target) -> str:
    names = ["MIT", "Apache-2.0 WITH LLVM-exception", *libraries(target).values()]
    names += ["ZPL-2.1"] if target.system == "windows" else []
    return " AND ".join(dict.fromkeys(" AND ".join(names).split(" AND ")))


def texts_in(archive: Path) -> bytes:
    texts = []
    with tarfile.open(archive) as tar:
        for member in tar:
            if (match := TEXT.fullmatch(member.name)) and (file := tar.extractfile(member)):
                texts.append(f"---- {match[1]}\n\n".encode() + file.read())
    if not texts:
        raise SystemExit(f"{archive} has no licence file: adapt TEXT in {__file__}")
    return b"\n".join(texts)


def other_files(target: Target) -> dict[str, Path]:
    zig = next(ROOT.glob(".deps/zig/lib/python*/site-packages/ziglang"))
    runtimes = RUNTIMES | C_LIBRARIES.get(target.system, {})
    files = {"libdebros": ROOT / "LICENSE"} | {name: zig / at for name, at in runtimes.items()}
    for name in "GPL-3", "LGPL-3", "LGPL-2.1":
        files[name] = Path("/usr/share/common-licenses", name)
    for name in ["codemirror", "chart.js"] if target.program_target else []:
        files[name] = Path(f"/usr/share/doc/libjs-{name}/copyright")
    return files


def write(target: Target, folder: Path) -> Path:
    used = libraries(target)
    archives = dict(zip(used, wraps.archives(*used), strict=True))
    rows = [f"  {file.name.split('.orig')[0]:24} {used[x]}" for x, file in archives.items()]
    notice = NOTICE.format(version=VERSION, libraries="\n".join(sorted(rows)))
    if not has_text(folder / "NOTICE.txt", notice):
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        for name, archive in archives.items():
            (folder / f"{Path(name).name}.txt").write_bytes(texts_in(archive))
        (folder / "NOTICE.txt").write_text(notice)
    for name, file in other_files(target).items():
        shutil.copy2(file, folder / f"{name}.txt")
    return folder
