"""The Pythons that get a wheel, and Python's names for a target of zig."""

import dataclasses
import os
import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
VERSIONS = ("3.11", "3.12", "3.13", "3.14", "3.15")


def chosen_versions() -> list[str]:
    """All, or those in the variable DEBROS_PYTHONS."""
    chosen = set(os.environ.get("DEBROS_PYTHONS", "").split() or VERSIONS)
    if unknown := chosen.difference(VERSIONS):
        raise SystemExit(f"Python {min(unknown)} gets no wheel: use {', '.join(VERSIONS)}")
    return sorted(chosen)


@dataclasses.dataclass(frozen=True)
class Platform:
    """One kind of machine."""

    target: str  # of zig
    system: str  # gnu, musl, macos or windows
    tag: str  # of the wheel
    suffix: str  # of the extension; {} is the version, such as 311
    conda: str
    compiles_as: str  # the target of its object file


def platform_of(target: str) -> Platform:
    """`target` is such as x86_64-linux-gnu.2.28."""
    if found := re.fullmatch(r"(x86_64|aarch64)-linux-(gnu\.2\.28|musl)", target):
        cpu, libc = found[1], found[2].partition(".")[0]
        tag = f"manylinux_2_28_{cpu}" if libc == "gnu" else f"musllinux_1_2_{cpu}"
        conda = "linux-64" if cpu == "x86_64" else "linux-aarch64"
        suffix = f".cpython-{{}}-{cpu}-linux-{libc}.so"
        return Platform(target, libc, tag, suffix, conda, f"{cpu}-linux-gnu.2.28")
    if found := re.fullmatch(r"(x86_64|aarch64)-macos\.(\d+)(?:\.(\d+))?", target):
        cpu, conda = ("x86_64", "osx-64") if found[1] == "x86_64" else ("arm64", "osx-arm64")
        major = int(found[2]) + (int(found[3] or 0) > 0)  # pip knows only major versions
        tag = f"macosx_{major}_0_{cpu}"
        return Platform(target, "macos", tag, ".cpython-{}-darwin.so", conda, target)
    if target == "x86_64-windows-gnu":
        return Platform(target, "windows", "win_amd64", ".cp{}-win_amd64.pyd", "win-64", target)
    raise SystemExit(f"there is no wheel for the target {target}: add it to {__file__}")
