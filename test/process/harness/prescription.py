"""Does what `debros cluster doctor` has printed, as a person would."""

import re
from collections.abc import Callable

STEP = re.compile(r"^  # \d+\. on ([\w-]+).*\n(?:  #.*\n)*  (.*)", re.M)


def follow(printed: str, run: Callable[[str, str], tuple[int, str]], are_lost: bool) -> int:
    """Returns the number of lines. `run(machine, command)` returns the exit code and the
    output. It gets each part of a line by itself, because it has to stand in for systemd."""
    first, _, if_lost = printed.partition("Only if they are lost")
    steps = STEP.findall(if_lost if are_lost else first)
    assert steps, printed
    output = ""
    for machine, line in steps:
        token = output.strip()
        for command in line.split(" && "):
            pasted = f" <<<{token}" if command.startswith("debros join - ") else ""
            code, output = run(machine, command + pasted)
            assert code == 0, f"{machine}: {command}: exit code {code}: {output}\n{printed}"
    return len(steps)
