"""Configures the Meson folder of a target, and builds in it."""

import os
import platform
import shutil
import zlib
from collections.abc import Sequence
from pathlib import Path

from . import static_libraries
from .project import JOBS, ROOT, ZIG, has_text, run
from .targets import Target

MESON = ROOT / ".deps/zig/bin/meson"


def compiler(target: Target, language: str = "cc") -> list[str]:
    return [str(ZIG), language, "-target", target.triple]


def emulator(target: Target) -> list[str]:
    if target.system == "windows":
        return [str(ROOT / "scripts/wine")]
    return [f"qemu-{target.cpu}"] if target.is_musl and not runs_here(target) else []


def runs_here(target: Target) -> bool:
    return target.system == "linux" and target.cpu == platform.machine()


def cross_file(target: Target, folder: Path, quick: bool) -> str:
    wrapper = emulator(target) if quick else []
    packages = folder / "prefix/lib/pkgconfig"  # nothing of this machine
    if target.is_musl and not quick:
        packages = static_libraries.build(target)
    return f"""[binaries]
c = {compiler(target)}
cpp = {compiler(target, "c++")}
ar = ['{ZIG}', 'ar']
ranlib = ['{ZIG}', 'ranlib']
dlltool = ['{ZIG}', 'dlltool']
pkg-config = 'pkg-config'
{f"exe_wrapper = {wrapper}" if wrapper else ""}

[properties]
needs_exe_wrapper = {str(not runs_here(target)).lower()}
pkg_config_libdir = '{packages}'
sqlite_optimization = '{0 if quick else 2}'

[host_machine]
system = '{target.system}'
cpu_family = '{target.cpu}'
cpu = '{target.cpu}'
endian = 'little'
"""


def options_of(target: Target, quick: bool) -> list[str]:
    static = ["-Dtls=enabled", "-Dquic=enabled", "-Dmimalloc=enabled"]
    static += ["-Ds3=enabled", "-Dlink_curl=true"]
    return [
        *(static if target.is_musl and not quick else []),
        "--wrap-mode=nodownload",
        f"-Doptimization={0 if quick else 2}",
        "-Ddebug=false",
        "-Dprivate_sqlite=enabled",
        "-Dpython=disabled",
        f"-Dcli={str(target.program_target == target).lower()}",
    ]


def configure(target: Target, quick: bool = False, options: Sequence[str] = ()) -> Path:
    """Returns the folder. It keeps its options until a call gives other values."""
    folder = ROOT / f"build-{target.name}{'-quick' if quick else ''}"
    folder.mkdir(exist_ok=True)
    for name in ["PKG_CONFIG_PATH", "CFLAGS", "CXXFLAGS", "CPPFLAGS", "LDFLAGS"]:
        os.environ.pop(name, None)
    run("scripts/setup", "zig")
    run("scripts/wrap-source")
    file, text = folder / "cross.ini", cross_file(target, folder, quick)
    # In an old folder, Meson refuses an option that the project did not have then.
    text += f"# options {zlib.crc32((ROOT / 'meson_options.txt').read_bytes())}\n"
    stamp, wanted = folder / "configured-options", [*options_of(target, quick), *options]
    if not has_text(file, text):  # Meson reads the file only once
        shutil.rmtree(folder / "meson-private", ignore_errors=True)
        stamp.unlink(missing_ok=True)
        file.write_text(text)
    if not has_text(stamp, str(wanted)):
        print(f"setting up {folder.name}", flush=True)
        run(MESON, "setup", "--reconfigure", folder, "--cross-file", file, *wanted, quiet=True)
        stamp.write_text(str(wanted))
    return folder


def ninja(folder: Path, *names: str) -> None:
    run("ninja", "-C", folder, "--quiet", f"-j{JOBS}", *names)
