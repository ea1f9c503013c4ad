#!/usr/bin/env python3
"""Follows docs/operate/homes.md with real routers, as operate_test.py follows its pages.

homes_test.py SOURCE_ROOT
"""

import pathlib
import re
import tempfile

import console
import pages
import routers
from homes import PUBLIC, Machines, Router
from nodes import eventually
from operate_test import SOURCE, Machine, have_all_writes

PLACES = {
    "vps": PUBLIC,
    "anna": Router("anna"),
    "ben": Router("ben"),
    "cleo": Router("cleo", keeps_ports=False),
}


def follow(machines: dict[str, Machine]) -> None:
    def has_role(name: str, role: str) -> bool:
        return bool(machines[name].status()["role"] == role)

    def run_step(step: console.Step, command: str) -> tuple[int, str]:
        if not step.is_event:
            code, text = machines[str(step.machine)].run(command)
            return int(code), str(text)
        if votes := re.fullmatch(r"(\w+) votes", command):
            eventually(lambda: has_role(votes[1], "follower") or has_role(votes[1], "leader"))
        else:
            eventually(have_all_writes, machines)
            machines[command.removeprefix("lose ")].lose()
        return 0, ""

    reader = console.Reader(run_step)
    reader.follow(SOURCE / "docs/operate/homes.md")
    pages.confirm(__file__, reader.ran)


def main() -> None:
    routers.enter()
    network = Machines(list(PLACES.values()))
    with tempfile.TemporaryDirectory() as folder:
        machines = {
            name: Machine(pathlib.Path(folder, name), network.inside(n))
            for n, name in enumerate(PLACES, 1)
        }
        try:
            follow(machines)
        except AssertionError:
            for name, machine in machines.items():
                if machine.node:
                    print(f"the log of {name}:\n{''.join(machine.node.stderr[-20:])}")
            raise
        finally:
            for machine in machines.values():
                machine.lose()
            network.close()


if __name__ == "__main__":
    main()
