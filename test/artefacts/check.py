#!/usr/bin/env python3
"""Checks the files that scripts/release has made for a target.

    test/artefacts/check.py TARGET [ARGUMENT OF UNITTEST]...

`scripts/setup artefacts` installs what it needs.
"""

import os
import platform
import re
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

import binaries
from binaries import output

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from releasing.cross import compiler
from releasing.project import DIST, ROOT, VERSION
from releasing.targets import TARGETS

if len(sys.argv) < 2 or sys.argv[1] not in TARGETS:
    sys.exit(f"{__doc__}The targets are: {' '.join(TARGETS)}")
TARGET = TARGETS[sys.argv.pop(1)]
QEMU = [] if TARGET.cpu == platform.machine() else [f"qemu-{TARGET.cpu}"]
SYSTEM_LIBRARY = {
    "linux": r"lib(c|m|dl|pthread|rt|util|resolv)\.so.*|ld-linux.*",
    "darwin": r"/usr/lib/lib(System\.B|iconv\.2)\.dylib|@rpath/libdebros\.0\.dylib",
    "windows": r"(?i)node\.exe|(api-ms-win-.*|python3\d+|(kernel|advapi|user|shell|ole|ws2_)32"
    r"|ntdll|dbghelp|iphlpapi|userenv|psapi)\.dll",
}[TARGET.system]
WHEEL_TAG = {
    "linux": f"{'musl' if TARGET.is_musl else 'many'}linux_*_{TARGET.cpu}",
    "darwin": f"macosx_*_{TARGET.cpu.replace('aarch64', 'arm64')}",
    "windows": "win_amd64",
}[TARGET.system]
OF_THE_HOST = re.compile(r"_?Py|napi_|node_api_")
ON_OLD_GLIBC = """
import debros, os
with debros.Node("node", create=True, listen=["/ip4/127.0.0.1/tcp/0"]) as node:
    node.execute("CREATE TABLE t AS SELECT ?", [os.confstr("CS_GNU_LIBC_VERSION")])
    print(node.fetch_value("SELECT * FROM t"))
"""


class Artefacts:
    """What holds for each kind."""

    class Case(unittest.TestCase):
        pattern: str
        entry: str  # what a library of this kind exports

        def setUp(self) -> None:
            self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
            self.files = sorted(DIST.glob(f"debros-{VERSION}-{self.pattern}"))
            self.assertTrue(self.files, f"run scripts/release {TARGET.name}")
            for file in self.files:
                kind = "zip" if file.suffix == ".whl" else None
                shutil.unpack_archive(file, self.work / file.name, kind)
            self.binaries = binaries.below(self.work)
            self.assertTrue(self.binaries)

        def test_checksums_and_licences(self) -> None:
            sums = (DIST / "SHA256SUMS").read_text()
            for file in self.files:
                self.assertIn(output("sha256sum", file.name, cwd=DIST), sums)
                texts = b"".join(x.read_bytes() for x in (self.work / file.name).rglob("*.txt"))
                for words in b"4. Combined Works", b"6. Conveying Non-Source", b"Canonical":
                    self.assertTrue(words in texts, f"{file.name} lacks {words!r}")

        def test_it_needs_only_the_system(self) -> None:
            musl = Path(f"/lib/ld-musl-{platform.machine()}.so.1")
            known = binaries.exports(musl, "linux") if TARGET.is_musl else set()
            for file in self.binaries:
                self.assertEqual(binaries.processor(file), TARGET.cpu, file)
                self.assertLessEqual(binaries.glibc_minor(file), 0 if known else 28, file)
                for name in binaries.libraries(file):
                    is_itself = Path(name).name == file.name
                    self.assertTrue(is_itself or re.fullmatch(SYSTEM_LIBRARY, name), name)
                names = binaries.open_imports(file, TARGET.system) - known
                self.assertEqual([x for x in names if not OF_THE_HOST.match(x)], [], file)

        @unittest.skipUnless(TARGET.system == "linux", "these are properties of ELF")
        def test_it_is_hardened(self) -> None:
            for file in self.binaries:
                headers = output("llvm-readelf", "--segments", "--dynamic", file)
                for pattern in "type is DYN", "GNU_RELRO", "BIND_NOW", "GNU_STACK.* RW ":
                    self.assertRegex(headers, pattern, file)

        def test_a_library_exports_only_its_interface(self) -> None:
            # zig has no export lists for macOS, so public names of C, C++ and the linker
            # remain. They cannot mix: macOS binds each name to one file.
            allowed = self.entry + ("|_|debros_" if TARGET.system == "darwin" else "")
            for file in (x for x in self.binaries if x.name != "debros"):
                names = binaries.exports(file, TARGET.system)
                self.assertTrue(any(re.match(self.entry, x) for x in names), file)
                self.assertEqual([x for x in names if not re.match(allowed, x)], [], file)


class Archive(Artefacts.Case):
    pattern = f"{TARGET.machine}.{'zip' if TARGET.system == 'windows' else 'tar.gz'}"
    entry = "debros_"

    def test_the_compiler_protects_the_stack(self) -> None:
        source = self.work / "array.c"
        source.write_text("void use(int *); void f(void) { int a[2]; use(a); }")
        output(*compiler(TARGET), "-O2", "-c", source, "-o", self.work / "array.o")
        self.assertIn("__stack_chk_fail", output("llvm-nm", self.work / "array.o"))

    @unittest.skipIf(TARGET.system == "linux", "it has no library")
    def test_programs_link_with_the_library(self) -> None:
        top = next(self.work.glob("*/debros-*"))
        library = next(x for x in self.binaries if x.name != "debros")
        header = (top / "include/debros.h").read_text()
        functions = set(re.findall(r"(?m)^DEBROS_API[^(]*\b(debros_\w+)\(", header))
        self.assertEqual(functions - binaries.exports(library, TARGET.system), set())
        flags = ["-Iinclude", "-Llib", "-ldebros", "-o", "bin/hello.exe"]
        output(*compiler(TARGET, "c++"), ROOT / "cpp/example/hello.cpp", *flags, cwd=top)
        output(*compiler(TARGET), ROOT / "examples/hello.c", *flags, cwd=top)
        for n in [1, 2] if TARGET.system == "windows" else []:
            self.assertIn(f"visit {n}", output(ROOT / "scripts/wine", "bin/hello.exe", cwd=top))

    @unittest.skipUnless(TARGET.system == "linux", "only that of Linux is static")
    def test_the_program_is_static_and_runs_a_node(self) -> None:
        (program,) = self.binaries
        self.assertEqual(binaries.libraries(program), [])
        verbose = ["sh", "-c", 'MIMALLOC_VERBOSE=1 "$@" --version 2>&1', "sh"]
        self.assertIn("mimalloc: ", output(*verbose, *QEMU, program))
        start = self.work / "debros"
        start.write_text(f'#!/bin/sh\nexec {" ".join(QEMU)} "{program}" "$@"\n')
        start.chmod(0o755)
        python = ["env", f"DEBROS={start}", "PYTHONPATH=process/harness", "DEBROS_BRIEF=1"]
        tests = ["gateway/server_test.py -k test_tls"]
        if not QEMU:  # it lacks options of UDP, and the program cannot start itself
            tests += ["process/network/quic_test.py", "process/cli/terminal_test.py"]
            tests += ["process/data/encodings_test.py", "process/data/s3_test.py"]
        for test in tests:
            with self.subTest(test):
                output(*python, sys.executable, *test.split(), cwd=ROOT / "test")

    @unittest.skipUnless(TARGET.system == "linux" and not QEMU, "it does not run here")
    def test_three_nodes_in_an_empty_chroot(self) -> None:
        output(ROOT / "test/artefacts/empty-chroot", *self.binaries)


class Wheels(Artefacts.Case):
    pattern = f"cp*-{WHEEL_TAG}.whl"
    entry = "PyInit_"

    @unittest.skipUnless(TARGET.name.endswith("glibc"), "it is not for glibc")
    def test_a_node_runs_on_the_oldest_glibc(self) -> None:
        conda = [ROOT / ".deps/wheel/bin/python", ROOT / "scripts/conda-python"]
        system = "linux-" + TARGET.cpu.removeprefix("x86_")
        python = Path(output(*conda, "program", system, "3.14").strip(), "bin/python3")
        glibc = Path(output(*conda, "glibc", system, "2.28").strip())
        start = [*QEMU, f"{glibc}/ld-2.28.so", "--library-path", str(glibc)]
        wheel = next(self.work.glob("*-cp314-*"))
        self.assertEqual(output(*start, python, "-c", ON_OLD_GLIBC, cwd=wheel), "glibc 2.28\n")


class Npm(Artefacts.Case):
    pattern = f"{TARGET.name}.tgz"
    entry = "napi_register_|node_api_module_"


os.environ["PYTHONDONTWRITEBYTECODE"] = "1"
unittest.main(verbosity=2)
