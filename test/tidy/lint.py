#!/usr/bin/env python3
"""Runs a linter on the new files: those that older_files.txt does not name.

    lint.py clang-format|clang-tidy|ruff|shellcheck ROOT BUILD [FILE]...

BUILD is a build folder in which the library is built. With FILEs, only these are read.
With DEBROS_BRIEF, clang-tidy runs without the checks that follow each path, such as its static
analyzer, and checks the text of a macro only beside its own header. It does not read files
again that have passed, unless they, their includes, their flags or its settings have changed.
scripts/setup installs the linters. `.deps/lint/bin/clang-format -i FILE` formats a file.
"""

import functools
import hashlib
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import time

import house

STARTED = time.time()
OLDER_FILES = "test/tidy/older_files.txt"
DEPS = pathlib.Path(__file__).resolve().parents[2] / ".deps"
LANGUAGES = {".c": "c", ".h": "c", ".cpp": "c++", ".hpp": "c++", ".py": "python", ".sh": "sh"}
JOINED = ("cli/", "gateway/", "cpp/include/", "cpp/session/", "bindings/", "test/")
TEST_ENDINGS = ("_test.cpp", "_fuzz.cpp")
FOREIGN = re.compile(r"_(windows|macos)(_test)?\.")  # clang-tidy lacks their headers
# What git ignores, what others wrote, and the copies of released versions.
SKIPPED = re.compile(
    r"(build[^/]*|data|dist|\.(?!ci/)[^/]*|test/released/[\d.]+|(.*/)?(node_modules|corpus))/|"
    + "|".join(map(re.escape, house.NOT_OURS))
)


def language_of(path):
    if path.suffix or not path.is_file():
        return LANGUAGES.get(path.suffix)
    with path.open("rb") as file:
        program = re.match(rb"#!.*\b(python|(?:ba)?sh)", file.readline(80))
    return program and program[1].decode().removeprefix("ba")


def find_files(root):
    """Returns the language of each file that a linter can read, by its path below `root`."""
    found = {}
    for folder, folders, names in os.walk(root):
        here = pathlib.Path(folder).relative_to(root)
        folders[:] = [name for name in folders if not SKIPPED.match(f"{here / name}/")]
        found |= {str(here / name): language_of(root / here / name) for name in names}
    return {path: found[path] for path in sorted(found) if found[path]}


def find_new_files(root):
    files = find_files(root)
    lines = (root / OLDER_FILES).read_text().splitlines()
    older = {line for line in lines if not line.startswith("#")}
    if gone := sorted(older - files.keys()):
        sys.exit(
            f"{OLDER_FILES} names files that do not exist: {', '.join(gone)}\n"
            "If you have moved or removed them, run test/tidy/older_files.py."
        )
    return {path: language for path, language in files.items() if path not in older}


def run(root, program, *args):
    """Returns whether the linter has found nothing."""
    # The programs in lint/bin start Python first, which takes as long as a small file.
    folders = [*DEPS.glob("lint/lib/*/site-packages/clang_tidy/data/bin")]
    folders += [DEPS / "lint/bin", DEPS / "check/bin", "/usr/bin"]
    env = os.environ | {"PATH": os.pathsep.join(map(str, folders))}
    env.pop("MALLOC_PERTURB_", None)  # Meson sets it for the code under test
    # With fewer page faults, clang-tidy needs about a tenth less time.
    env["GLIBC_TUNABLES"] = "glibc.malloc.top_pad=67108864:glibc.malloc.hugetlb=1"
    try:
        return subprocess.run([program, *args], cwd=root, env=env, check=False).returncode == 0
    except FileNotFoundError:
        sys.exit(f"{program} is not installed: run scripts/setup test")


def flags_of(path, language, commands):
    """The flags with which the build compiles `path`. A header, or a source that is compiled
    as a part of another file, gets those of the source that is nearest to it."""
    ending = ".c" if language == "c" else (".cpp", ".cxx")

    def nearness(command):
        source = os.path.normpath(command["file"]).lstrip("./")  # it is relative to BUILD
        shared = os.path.commonprefix([source, path])  # noqa: RUF071 - test/cli_tests too
        return source.endswith(path), len(shared), command["command"].count(" -I")

    own = [one for one in commands if one["file"].endswith(path)]
    near = own or [one for one in commands if one["file"].endswith(ending)]
    command = max(near, key=nearness)
    flags = [f"-x{language}", f"-working-directory={command['directory']}"]
    words = shlex.split(command["command"])
    return flags + [word for word in words if word.startswith(("-I", "-isystem", "-D", "-std"))]


def skip_headers(flags: list[str], source: pathlib.Path, has_header: bool) -> list[str]:
    """The checks skip system headers, which saves a quarter of the time. So all headers
    count as such, but for the source's own. That must come first: whatever a system header
    includes is one too."""
    system = [re.sub(r"^-I", "-isystem", flag) for flag in flags]
    if not has_header:
        return system
    first = re.search(r'^#include "(.*)"', source.read_text(), re.MULTILINE)
    if first is None or not source.with_suffix(".h").match(first[1]):
        return flags
    return [*system, f"--no-system-header-prefix={first[1]}"]


def groups_of(files):
    """Which files clang-tidy reads together: a source and its header, or else the C++ files of
    a folder, which the build joins too. Each group parses its includes once."""
    groups = {}
    for path, language in files.items():
        is_joined = language == "c++" and path.startswith(JOINED)
        key = os.path.dirname(path) if is_joined else os.path.splitext(path)[0]
        groups.setdefault((key, language), []).append(path)
    # A source comes first, because it may include the headers.
    return [sorted(one, key=lambda path: path.endswith(".hpp")) for one in groups.values()]


@functools.cache
def digest_of_file(path: str) -> bytes:
    """A file that is missing, or has changed during this run, never matches."""
    if not os.path.exists(path) or STARTED <= os.path.getmtime(path) <= time.time():
        return os.urandom(32)
    return hashlib.sha256(pathlib.Path(path).read_bytes()).digest()


def digest_of(source: pathlib.Path, build: pathlib.Path, rule: pathlib.Path) -> str:
    """Covers the settings, and all files that clang-tidy has named in its rule for make."""
    names = re.findall(r"(?:\\.|[^\s\\])+", rule.read_text())[1:]
    paths = [os.path.join(build, name.replace("\\", "")) for name in names]
    settings = [parent / ".clang-tidy" for parent in source.parents]
    paths += map(str, filter(os.path.exists, [*settings, DEPS / "lint-requirements.txt"]))
    parts = [repr(paths).encode(), *map(digest_of_file, paths)]
    return hashlib.sha256(b"".join(parts)).hexdigest()


def join_tests(root: pathlib.Path, folder: pathlib.Path, tests: list[str]) -> pathlib.Path:
    """Tests share names, so each needs a namespace. The result lies below their settings."""
    source = folder / f"{os.path.dirname(tests[0])}.cpp"
    source.parent.mkdir(parents=True, exist_ok=True)
    for name in (".clang-tidy", "test/.clang-tidy"):
        shutil.copy2(root / name, folder / name)
    join = [sys.executable, DEPS.parent / "scripts/join-sources", source, "--tests"]
    subprocess.run([*join, *(root / path for path in tests)], check=True)
    os.utime(source, (0, 0))  # see digest_of_file()
    return source


def clang_tidy(root, build, files):
    commands = json.loads((build / "compile_commands.json").read_text())
    passed, n_kept = True, 0
    results = build / "clang-tidy-passed"
    results.mkdir(exist_ok=True)
    here = {path: language for path, language in files.items() if not FOREIGN.search(path)}
    for group in groups_of(here):
        first, *others = group
        options = ["--quiet", "--header-filter=" + "|".join(map(re.escape, group))]
        source, flags = root / first, flags_of(first, files[first], commands)
        if tests := [path for path in group if path.endswith(TEST_ENDINGS)]:
            flags += [f"-I{source.parent}", "-DDBR_FUZZ_REPLAY"]
            source = join_tests(root, results, tests)
            others = [path for path in group if path not in tests]
        if files[first] == "c++":
            # The analyzer would spend its time in the STL.
            options.append("--checks=-clang-analyzer-*,-bugprone-suspicious-include")
            if "DEBROS_BRIEF" in os.environ:  # it takes 23 s in cli/archive/ alone
                options[-1] += ",-bugprone-unchecked-optional-access"
            flags += [f"-include{root / path}" for path in others]
        elif "DEBROS_BRIEF" in os.environ:
            options.append("--checks=-clang-analyzer-*")  # it needs as long as all the rest
            flags = skip_headers(flags, source, bool(others))
        words = [*options, str(source), "--", *flags]
        result = results / hashlib.sha256(repr(words).encode()).hexdigest()
        rule = result.with_suffix(".d")
        if result.exists() and result.read_text() == digest_of(source, build, rule):
            n_kept += len(group)
            continue
        result.unlink(missing_ok=True)
        if run(root, "clang-tidy", *words, f"-Wp,-MD,{rule.relative_to(build)}"):
            result.write_text(digest_of(source, build, rule))
        else:
            passed = False
    print(f"{n_kept} of them had passed before")
    return passed


def clang_format(root, _, files):
    return run(root, "clang-format", "--dry-run", "--Werror", *files)


def ruff(root, _, files):
    # The packages have stricter checks of their own, which include the docstrings.
    return run(root, "ruff", "check", "--no-cache", "--ignore", "D", *files)


def shellcheck(root, _, files):
    return run(root, "shellcheck", "--external-sources", *files)


LINTERS = {
    "clang-format": (clang_format, ["c", "c++"]),
    "clang-tidy": (clang_tidy, ["c", "c++"]),
    "ruff": (ruff, ["python"]),
    "shellcheck": (shellcheck, ["sh"]),
}


def main(name, root, build, *only):
    linter, languages = LINTERS[name]
    root, build = pathlib.Path(root).resolve(), pathlib.Path(build).resolve()
    files = {
        path: language
        for path, language in find_new_files(root).items()
        if language in languages and (not only or path in only)
    }
    print(f"{name} reads {len(files)} files", flush=True)
    return 0 if not files or linter(root, build, files) else 1


if __name__ == "__main__":
    if len(sys.argv) < 4 or sys.argv[1] not in LINTERS:
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
