#!/usr/bin/env python3
"""Follows docs/operate/recover.md, on machines like those of operate_test.py.

    recover_test.py SOURCE_ROOT

The comments `<!-- test: WORD MACHINE... -->` of the page are the methods of Story.
"""

import json
import pathlib
import tempfile

import console
import namespaces
import pages
import prescription
from nodes import eventually
from operate_test import SOURCE, Machine, have_all_writes

NAMES = [f"db{n}" for n in range(1, 7)]
FILL = "CREATE TABLE orders AS SELECT 'teapot' AS item"
FOLDER = "--data-dir /var/lib/debros"


class Story:
    def __init__(self, folder, network):
        self.folder, self.network = folder, network
        self.machines = {}
        self.advice = ""

    def must(self, name, command):
        code, text = self.machines[name].run(command)
        assert code == 0, f"{name}: {command}: {text}"
        return text.strip()

    def end(self):
        for machine in self.machines.values():
            machine.lose()

    def blank(self):
        """New machines. That of db1 gets the backup of the old ones."""
        self.end()
        root = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        for n, name in enumerate(NAMES, 1):
            self.machines[name] = Machine(root / name, self.network.inside(n))
            self.machines[name].install()
            self.must(name, "export DEBROS_NODE=/var/lib/debros")
        (root / "db1/home/shop.db").symlink_to(f"{self.folder}/shop.db")

    def cluster(self, *holders):
        """A new one, with shop on these members."""
        self.blank()
        self.must("db1", f"debros init {FOLDER}")
        self.machines["db1"].start()
        for name in NAMES[1:]:
            self.must(name, f"debros join {self.must('db1', 'debros invite')} {FOLDER}")
            self.machines[name].start()
            if name == "db3":
                eventually(lambda: self.machines["db1"].status()["voters"] == len(holders))
        self.must("db1", "debros ns create shop --group new")
        self.move(1, set(holders))
        self.must("db1", f'debros query -n shop "{FILL}"')
        self.must("db1", f"debros backup -n shop --replace {self.folder}/shop.db")
        for name in holders:
            self.must(name, "debros query -n shop 'SELECT * FROM orders'")

    def move(self, group, places):
        def holders():
            rows = json.loads(self.must("db1", "debros group list -o json"))
            roles = {row["name"]: row["role"] for row in rows if row["group"] == group}
            assert sorted(map(str, roles.values())) == ["follower", "follower", "leader"], rows
            return set(roles)

        while (now := eventually(holders)) != places:
            new = min(places - now)
            self.must("db1", f"debros group move {group} {min(now - places)} {new}")
            eventually(lambda name=new: name in holders())

    def inherit(self, founder, *returning):
        """Group 1 is recovered, and its other members return. The last one keeps its folder."""
        self.lose(founder, *returning)
        self.must(founder, f"debros cluster recover --group 1 {FOLDER}")
        self.machines[founder].start()
        self.must(founder, "debros cluster doctor --wait 2m")
        for name in returning:
            self.machines[name].start()
        self.move(2, {"db3", founder, returning[0]})

    def lose(self, *names):
        eventually(have_all_writes, {name: self.machines[name] for name in NAMES[:3]})
        for name in names:
            self.machines[name].lose()

    def follow(self, part):
        prescription.follow(
            self.advice, lambda name, line: self.machines[name].run(line), part == "second"
        )

    def run(self, step, command):
        if step.is_event:
            word, *names = command.split()
            getattr(self, word)(*names)
            return 0, ""
        code, text = self.machines[step.machine].run(command)
        if command == "debros cluster doctor":
            for machine in self.machines.values():
                text = text.replace(str(machine.root), "")
            self.advice = text
        return code, text


def main():
    namespaces.enter()
    network = namespaces.Network(len(NAMES))
    with tempfile.TemporaryDirectory() as folder:
        story = Story(folder, network)
        try:
            reader = console.Reader(story.run)
            reader.follow(SOURCE / "docs/operate/recover.md")
            pages.confirm(__file__, reader.ran)
        finally:
            story.end()
            network.close()


if __name__ == "__main__":
    main()
