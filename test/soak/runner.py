"""Runs all that scripts/test leaves out, in stages of at most 25 minutes.

    scripts/soak [NAME]...           runs all stages, or these
    scripts/soak rest [NAME]...      runs those that have not passed at this commit
    scripts/soak list [NAME]...      lists them; with a NAME, also their commands
    scripts/soak summary [NAME]...   says which have passed at this commit

NAME is a stage (fuzz-2) or its family (fuzz). Numbers change the size of the soak:

    scripts/soak SEEDS [SECONDS_PER_DECODER [SECONDS_OF_GARBAGE]]    default: 100000 60 7200

FIRST=SEED is the first seed of the stages `seeds`. SOAK_MINUTES is the limit on a slow machine.
"""

import collections
import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import time
from typing import TextIO

import stages
from stage import Stage

FOLDER = pathlib.Path("build/soak")
LIMIT_SECONDS = 60 * float(os.environ.get("SOAK_MINUTES", "25"))
GRACE_SECONDS = 10
TAIL_LINES = 40
# It would turn the stages into samples.
ENV = {name: value for name, value in os.environ.items() if name != "DEBROS_BRIEF"}


def clean_commit() -> str | None:
    """The commit, if the files are exactly those of a commit."""
    try:
        if subprocess.check_output(["git", "status", "--porcelain", "--untracked-files=all"]):
            return None
        return subprocess.check_output(["git", "rev-parse", "HEAD"], text=True).strip()
    except (OSError, subprocess.CalledProcessError):
        return None


def processes_of(first: int) -> set[int]:
    """It and its descendants. A process group is not enough: each test of Meson has its own."""
    children, found = collections.defaultdict(list), [first]
    for path in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            parent = (path / "stat").read_bytes().rpartition(b")")[2].split()[1]
            children[int(parent)].append(int(path.name))
    for pid in found:
        found += children.pop(pid, [])
    return set(found)


def end(process: subprocess.Popen[bytes]) -> None:
    pids: set[int] = set()
    for number in (signal.SIGTERM, signal.SIGKILL):
        if process.poll() is None:
            pids |= processes_of(process.pid)
        for pid in pids:
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.kill(pid, number)
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(GRACE_SECONDS)


def passes(command: str, log: TextIO, deadline: float) -> bool:
    for file in (sys.stdout, log):
        print(f"$ {command}", file=file, flush=True)
    process = subprocess.Popen(
        ["bash", "-c", command],
        env=ENV | {"PYTHONDONTWRITEBYTECODE": "1", "PYTHONUNBUFFERED": "1"},
        stdin=subprocess.DEVNULL,
        stdout=log,
        stderr=log,
    )
    try:
        return process.wait(deadline - time.monotonic()) == 0
    finally:
        end(process)
        if process.returncode != 0:
            subprocess.run(["tail", "-n", str(TAIL_LINES), log.name], check=False)


def verdict_of(stage: Stage, log: TextIO) -> str:
    verdict, began = "passed", time.monotonic()
    for command in stage.needs + stage.checks:
        if stage.limit_per_command:
            began = time.monotonic()
        try:
            if not passes(command, log, began + LIMIT_SECONDS):
                verdict = "FAILED"
                if command in stage.needs:
                    break
        except subprocess.TimeoutExpired:
            return "TIMEOUT"
    return verdict


def run(stage: Stage) -> bool:
    commit, began = clean_commit(), time.monotonic()
    path = FOLDER / "logs" / f"{stage.name}.log"
    path.parent.mkdir(parents=True, exist_ok=True)
    print(f"=== {stage.name}: {stage.about}. Log: {path}")
    with path.open("w") as log:
        verdict = verdict_of(stage, log)
    result = f"{verdict} after {time.monotonic() - began:.0f} s"
    if commit and commit == clean_commit():
        (FOLDER / "results" / commit).mkdir(parents=True, exist_ok=True)
        (FOLDER / "results" / commit / stage.key).write_text(result)
    else:
        result += "; not recorded, because the files were not those of one commit"
    print(f"{stage.name}: {result}\n", flush=True)
    return verdict == "passed"


def results_of(chosen: list[Stage], commit: str | None) -> dict[str, str]:
    if not commit:
        return {}
    paths = {stage.name: FOLDER / "results" / commit / stage.key for stage in chosen}
    return {name: path.read_text() for name, path in paths.items() if path.exists()}


def families_of(chosen: list[Stage]) -> dict[str, list[Stage]]:
    families = collections.defaultdict(list)
    for stage in chosen:
        families[stage.family].append(stage)
    return families


def summarize(chosen: list[Stage]) -> bool:
    commit = clean_commit()
    print(f"at {commit}" if commit else "the files differ from the commit: no result counts")
    results = results_of(chosen, commit)
    for name, result in results.items():
        print(f"{name:24} {result}")
    for family, members in families_of(chosen).items():
        if left := sum(stage.name not in results for stage in members):
            print(f"{family:24} {left} of {len(members)} not run")
    passed = sum(result.startswith("passed") for result in results.values())
    failed, left = len(results) - passed, len(chosen) - len(results)
    print(f"{passed} passed, {failed} failed, {left} not run")
    return passed == len(chosen)


def print_list(chosen: list[Stage], with_commands: bool) -> None:
    if with_commands:
        for stage in chosen:
            print(f"{stage.name}: {stage.about}", *stage.needs, *stage.checks, sep="\n    ")
        return
    for first, *others in families_of(chosen).values():
        last = ".." + others[-1].name.rpartition("-")[2] if others else ""
        print(f"{first.name + last:24} {first.about}")


def main(words: list[str]) -> int:
    if {"-h", "--help"} & set(words):
        print(__doc__)
        return 0
    action = words.pop(0) if words and words[0] in {"list", "summary", "rest"} else "run"
    numbers = [int(word) for word in words if word.isdecimal()]
    names = {word for word in words if not word.isdecimal()}
    if len(numbers) > 3:
        sys.exit("soak: there are more than three numbers: see scripts/soak --help")
    known = stages.plan(*numbers)
    if unknown := names - {name for stage in known for name in (stage.name, stage.family)}:
        sys.exit(f"soak: there is no stage {min(unknown)}: see scripts/soak list")
    chosen = [stage for stage in known if not names or names & {stage.name, stage.family}]
    if action == "list":
        print_list(chosen, with_commands=bool(names))
        return 0
    if action == "summary":
        return 0 if summarize(chosen) else 1
    if action == "rest":
        results = results_of(chosen, clean_commit())
        chosen = [one for one in chosen if not results.get(one.name, "").startswith("passed")]
    failed = [stage.name for stage in chosen if not run(stage)]
    if failed:
        print("failed:", *failed)
    print(f"{len(chosen) - len(failed)} passed, {len(failed)} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    for ending in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(ending) != signal.SIG_IGN:
            signal.signal(ending, lambda number, _: sys.exit(128 + number))
    sys.exit(main(sys.argv[1:]))
