"""Compiles and links debros._native for one Python, without that Python."""

import re
import subprocess
import sys
from pathlib import Path

import lief
import pybind11
from headers import headers
from platforms import ROOT, Platform

SOURCES = ROOT / "bindings/python/src"
ENTRY = "PyInit__native"
# The parts of libc++ whose layout depends on the C library. A mutex alone does no harm:
# musl's is not larger than glibc's, and both begin as zeros.
OF_ONE_LIBC = re.compile(
    r"NSt3__1.*(timed_mutex|shared_mutex|assoc_sub_state|locale|ctype|ios_base|stream)"
)


def zig(*arguments: str | Path) -> None:
    """With the compiler cache."""
    if subprocess.run([ROOT / "scripts/zig", *arguments], cwd=ROOT, check=False).returncode:
        sys.exit(f"zig could not make {arguments[-1]}")


def compile_for(platform: Platform, python: str, quick: bool) -> Path:
    """The commands for glibc and musl are the same, so the second one is in the cache."""
    work = ROOT / "build-wheels" / f"{platform.conda}-{python}{'-quick' if quick else ''}"
    work.mkdir(parents=True, exist_ok=True)
    joined, out = work / "native.cpp", work / "native.o"
    sources = sorted(SOURCES.glob("*.cpp"))
    subprocess.run([ROOT / "scripts/join-sources", joined, *sources], check=True)
    flags = ["-std=c++17", "-O0" if quick else "-O2", "-DNDEBUG", "-fvisibility=hidden"]
    # A wheel has its own C++ runtime, so it must share nothing with other users of pybind11.
    flags.append('-DPYBIND11_COMPILER_TYPE="_debros"')
    flags += {
        "windows": ["-DPYBIND11_EXPORT_EXCEPTION=", "-DMS_WIN64="],
        "macos": ["-DPYBIND11_EXPORT_EXCEPTION="],
    }.get(platform.system, ["-DDBR_LINUX", "-fno-plt"])
    flags += ["-Icpp", "-Icpp/include", "-Ilibdebros/include", "-MD", "-MF", f"{out}.d"]
    for folder in pybind11.get_include(), headers(platform.conda, python, work):
        flags += ["-isystem", str(folder)]
    zig("c++", "-target", platform.compiles_as, *flags, "-c", joined, "-o", out)
    return out


def link_arguments(platform: Platform, python: str, compiled: Path) -> list[str | Path]:
    """How the extension finds the functions of Python, and hides its own."""
    names = compiled.with_name("names")
    if platform.system == "macos":
        return ["-Wl,-undefined,dynamic_lookup", "-Wl,-dead_strip"]
    if platform.system == "windows":
        used = sorted(set(re.findall(r"__imp_(_?Py\w+)", compiled.read_text("latin-1"))))
        dll, library = f"python{python.replace('.', '')}.dll", compiled.with_name("python.lib")
        names.write_text("\n".join([f"LIBRARY {dll}", "EXPORTS", *used, ""]))
        zig("dlltool", "-m", "i386:x86-64", "-d", names, "-l", library)
        return [library]
    names.write_text(f"{{ global: {ENTRY}; local: *; }};\n")
    arguments: list[str | Path] = [f"-Wl,--version-script={names}", "-Wl,--gc-sections"]
    if platform.system == "gnu":
        source, out = SOURCES / "thread_exit.c", compiled.with_name("thread_exit.o")
        zig("cc", "-target", platform.target, "-O2", "-c", source, "-o", out)
        return [*arguments, out]
    binary = lief.ELF.parse(compiled)
    for symbol in binary.symbols:
        if symbol.shndx == 0 and OF_ONE_LIBC.search(symbol.name):
            sys.exit(
                f"{symbol.name} differs between glibc and musl: do not use it in {SOURCES}"
            )
    return arguments


def check_symbols(platform: Platform, extension: Path) -> None:
    """The linker takes each missing function for one of Python."""
    binary = lief.parse(extension)
    if platform.system == "windows":
        exported, unbound = {entry.name for entry in binary.get_export().entries}, set()
    elif platform.system == "macos":
        # zig has no export lists there. But macOS binds each name to its own library.
        allowed = re.compile(r"_debros_|__mh_|___dso_handle|__Z(nw|na|dl|da)")  # new, delete
        exported = {x.name[1:] for x in binary.exported_symbols if not allowed.match(x.name)}
        flat_lookup = -2
        unbound = {x.symbol.name for x in binary.bindings if x.library_ordinal == flat_lookup}
    else:
        exported = {x.name for x in binary.dynamic_symbols if x.shndx != 0}
        strong = (x for x in binary.dynamic_symbols if x.binding == x.BINDING.GLOBAL)
        unbound = {x.name for x in strong if x.shndx == 0 and x.type == x.TYPE.NOTYPE}
    if exported != {ENTRY}:
        sys.exit(f"{extension} must export only {ENTRY}, but has: {sorted(exported)[:40]}")
    if missing := sorted(name for name in unbound if not name.lstrip("_").startswith("Py")):
        sys.exit(f"{extension} needs functions that no library has: {missing[:40]}")


def build(platform: Platform, python: str, libraries: list[str], quick: bool) -> Path:
    """Returns the file, with the name that this Python looks for."""
    compiled = compile_for(platform, python, quick)
    out = compiled.with_name("_native" + platform.suffix.format(python.replace(".", "")))
    more = link_arguments(platform, python, compiled)
    zig("c++", "-target", platform.target, "-shared", compiled, *more, *libraries, "-o", out)
    check_symbols(platform, out)
    return out
