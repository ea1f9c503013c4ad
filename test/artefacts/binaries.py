"""What compiled files import and export, read with LLVM's tools."""

import re
import subprocess
from pathlib import Path

MAGIC = (b"\x7fELF", b"\xcf\xfa\xed\xfe", b"MZ")


def output(*command: str | Path, cwd: Path | None = None) -> str:
    return subprocess.check_output(command, cwd=cwd, text=True, timeout=600)


def below(folder: Path) -> list[Path]:
    return [x for x in folder.rglob("*") if x.is_file() and x.read_bytes().startswith(MAGIC)]


def processor(file: Path) -> str:
    return str(re.findall(r"Arch: (\w+)", output("llvm-readobj", file))[0])


def libraries(file: Path) -> list[str]:
    return output("llvm-readobj", "--needed-libs", file).split("[")[1].split()[:-1]


def exports(file: Path, system: str) -> set[str]:
    if system == "windows":
        return set(re.findall(r"Name: (\S+)", output("llvm-readobj", "--coff-exports", file)))
    if system == "darwin":
        trie = output("llvm-objdump", "--macho", "--exports-trie", file)
        return set(re.findall(r"(?m)^0x\w+ +_(\S+)", trie))
    return set(output("llvm-nm", "--dynamic", "--defined-only", "-j", file).split())


def open_imports(file: Path, system: str) -> set[str]:
    """Those that the linker has found in no library. With musl, it cannot tell: so all."""
    if system == "darwin":
        binds = output("llvm-objdump", "--macho", "--bind", "--lazy-bind", file)
        return set(re.findall(r"flat-namespace +_(\S+)", binds))
    if system == "windows":
        return set()
    return set(re.findall(r"(?m) U (\w+)$", output("llvm-nm", "--quiet", "--dynamic", file)))


def glibc_minor(file: Path) -> int:
    versions = re.findall(r"GLIBC_2\.(\d+)", output("llvm-objdump", "-p", file))
    return max(map(int, versions), default=0)
