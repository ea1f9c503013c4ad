"""Runs the `console` blocks of a page as a reader does, and compares what they print.

A line with a prompt (`$ ` or `user@machine# `) is a command. The lines below it are its
stdout and stderr. A line `...` stands for any lines. The width of columns does not count.

Ids and tokens differ in each run. The first output that has one binds the page's value to
the real one. From then on a command gets the real one, and an output must have it.
Whatever else may differ is in VARIES.

With UPDATE_PAGES=1, a different output is written to the page and is no failure.
"""

import dataclasses
import difflib
import os
import re
import subprocess
import tempfile
import time

UPDATES = bool(os.environ.get("UPDATE_PAGES"))
PATIENCE = 5 if UPDATES else 120
PROMPT = re.compile(r"(?:\w+@(\w+))?[$#] (.*)")
EVENT = re.compile(r"<!-- test: (.*) -->")
NAMES = re.compile(r"12D3KooW\w{44}|debros-(?:invite|code)-[\w-]+(?:\.\.\.)?|\b[0-9a-f]{32}\b")
SHORT_ID = 8
SHOWN_OF_A_TOKEN = 56

# These change nothing. A reader repeats them until the cluster has settled, and so do we.
ONLY_LOOKS = re.compile(
    r"(debros (health|status|metrics|peers|cluster (members|doctor)|ns show|archive status"
    r"|query .*SELECT)|ls)\b"
)

VARIES = [
    # A page shows what a terminal gets, and this test reads a file.
    (r" NULL$", " -"),
    # Times, and ports that the kernel chooses.
    (r"\d{4}-?\d\d-?\d\d[T ]\d\d:?\d\d:?\d\d(\.\d+)?(Z| UTC)?", "TIME"),
    (r"^(uptime) (\d+[a-z]+ ?)+$", r"\1 TIME"),
    (r"^(leader_contact|catch_up|statements) (\w+) \d+ ms", r"\1 \2 TIME"),
    (r"^(\w{52} \w+ (?:yes|no)) (\d+) [\d.]+ ", r"\1 LAG TIME "),
    (r"^ready /ip4/127.0.0.1/tcp/\d+/", "ready /ip4/127.0.0.1/tcp/PORT/"),
    # A busy machine can cause an election, which adds entries and may change the leader.
    (r"^(\w{52}|role) (leader|follower)\b", r"\1 VOTER"),
    (r"^(leader) \w{52}$", r"\1 ID"),
    (r"\b(term|commit_index|applied_index|last_index|log index) \d+", r"\1 NUMBER"),
    (r"(last_term|and index|after index|--replica|heard a leader) \d+", r"\1 NUMBER"),
    (r"^(version) [0-9a-f]{24}$", r"\1 NUMBER"),
    # The machine of the test, and what depends on random ids or on the moment of a checkpoint.
    (r"^(loop_lag|disk_flush|disk_free) healthy [\d.]+ \w+", r"\1 healthy VALUE"),
    (r"^(disk_free healthy VALUE >=) [\d.]+ \w+", r"\1 LIMIT"),
    (r"^(health) (healthy|degraded)$", r"\1 WORKS"),
    (r"^(sqlite_version) 3[\d.]+$", r"\1 VERSION"),
    (r"^(database_size) [\d.]+ \w+$", r"\1 SIZE"),
    (r"^(buckets|providers|peer_count|known_peers) \d[\d ]*$", r"\1 NUMBER"),
]


@dataclasses.dataclass
class Step:
    """A command with its output, or an event that a comment of the page announces."""

    line: int
    machine: str | None
    command: str
    shown: list[str] = dataclasses.field(default_factory=list)
    is_event: bool = False


def steps_of(text):
    steps, fence, current = [], None, None
    for number, line in enumerate(text.splitlines(), 1):
        if line.lstrip().startswith("```"):
            assert line != line.lstrip() or fence or line != "```", f"{number}: no language"
            assert line.strip() != "```console" or line[0] == "`", f"{number}: indented"
            fence, current = None if fence else line.strip(), None
        elif fence is None and (event := EVENT.fullmatch(line)):
            steps.append(Step(number, None, event[1], is_event=True))
        elif fence == "```console" and (prompt := PROMPT.fullmatch(line)):
            current = Step(number, prompt[1], prompt[2])
            steps.append(current)
        elif fence == "```console":
            assert current, f"{number}: output without a command"
            current.shown.append(line)
    return steps


def masked(lines):
    result = []
    for line in lines:
        plain = " ".join(line.split())
        for pattern, mask in VARIES:
            plain = re.sub(pattern, mask, plain)
        result.append(plain)
    # Rows that begin with a peer id may be sorted by it.
    rows = iter(sorted(line for line in result if line.startswith("12D3KooW")))
    return [next(rows) if line.startswith("12D3KooW") else line for line in result]


def agrees(shown, printed):
    pattern = "".join("(?:.*\n)*" if s == "..." else re.escape(s) + "\n" for s in masked(shown))
    return re.fullmatch(pattern, "".join(line + "\n" for line in masked(printed))) is not None


def on_a_good_machine(code, text):
    """Three health checks measure the machine of the test, which may be slow or full."""
    pattern = r"^(loop_lag|disk_flush|disk_free)( +)degraded( .*?[<>]= \S+ \S+).*$"
    text, count = re.subn(pattern, r"\1\2healthy\3", text, flags=re.M)
    if count and not re.search(r"^\w+ +(degraded|unhealthy) ", text, re.M):
        return 0, text.replace("degraded: ", "healthy: ", 1)
    return code, text


def has_right_code(code, lines):
    first = lines[0] if lines else ""
    if first.startswith("debros: "):
        return code != 0
    return code == {"degraded": 5, "unhealthy": 1}.get(first.partition(": ")[0], 0)


class Terminal:
    """Each command has a bash of its own, which hands its variables on to the next one."""

    def __init__(self, folder, env, inside=()):
        self.folder, self.env, self.inside = folder, env, inside

    def run(self, command):
        with tempfile.NamedTemporaryFile() as env, tempfile.TemporaryFile() as output:
            script = f"set -a\n{command}\n(code=$?; env -0 >{env.name}; exit $code)"
            done = subprocess.run(
                [*self.inside, "bash", "-c", script],
                cwd=self.folder,
                env=self.env,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                timeout=300,
                check=False,
            )
            if variables := os.fsdecode(env.read()).split("\0")[:-1]:
                self.env = dict(variable.split("=", 1) for variable in variables)
            output.seek(0)
            return done.returncode, output.read().decode()


class Reader:
    """Follows pages. `run(step, command)` returns the exit code and the output."""

    def __init__(self, run, patience=PATIENCE):
        self.run, self.patience = run, patience
        self.real = {}  # for each id or token of the pages
        self.ran = []  # for pages.confirm()

    def in_page_terms(self, step, text):
        """Returns the lines of an output with the page's ids, and the new bindings."""
        printed = [n for n in dict.fromkeys(NAMES.findall(text)) if n not in self.real.values()]
        shown = [
            n for n in dict.fromkeys(NAMES.findall("\n".join(step.shown))) if n not in self.real
        ]
        if UPDATES:
            shown += [
                name[:SHOWN_OF_A_TOKEN] + "..." if name.startswith("debros-") else name
                for name in printed[len(shown) :]
            ]
        pairs = zip(shown, printed, strict=False)
        new = {ours: real for ours, real in pairs if ours[:8] == real[:8] or len(real) == 32}
        for ours, real in {**self.real, **new}.items():
            text = text.replace(real, ours)
            if real.startswith("12D3KooW"):
                text = text.replace(real[-SHORT_ID:], ours[-SHORT_ID:])
        return [line.rstrip() for line in text.splitlines()], new

    def take(self, step):
        """Returns whether the page is right, the exit code, and the output."""
        command = NAMES.sub(lambda name: self.real.get(name[0], name[0]), step.command)
        end = time.monotonic() + (self.patience if ONLY_LOOKS.match(command) else 0)
        while True:
            code, text = on_a_good_machine(*self.run(step, command))
            lines, new = self.in_page_terms(step, text)
            is_right = has_right_code(code, lines) and agrees(step.shown, lines)
            if is_right or time.monotonic() >= end:
                self.real.update(new)
                return is_right, code, lines
            time.sleep(0.25)

    def follow(self, page):
        text = page.read_text(encoding="utf-8")
        steps = steps_of(text)
        assert steps, f"{page} has no console block"
        content, added = text.splitlines(), 0
        for step in steps:
            print(f"{page.name}:{step.line}: {step.command}", flush=True)
            is_right, code, lines = self.take(step)
            self.ran.append(step.command)
            if is_right:
                continue
            difference = difflib.unified_diff(step.shown, lines, "page", "printed", lineterm="")
            report = f"{page}:{step.line}: {step.command}\nexit code {code}\n" + "\n".join(
                difference
            )
            assert UPDATES, report
            print(report)
            at = step.line + added
            content[at : at + len(step.shown)] = lines
            added += len(lines) - len(step.shown)
            page.write_text("\n".join(content) + "\n", encoding="utf-8")
