#!/usr/bin/env python3
"""Follows the pages of docs/operate/ as one story, and compares the output: see console.py.

    operate_test.py SOURCE_ROOT

Each machine of the pages is a network namespace with a folder of its own, which holds its
/var/lib and /etc/debros. A comment `<!-- test: lose MACHINE... -->` kills their nodes.

A test cannot run apt and systemd, so these commands have stand-ins, which refuse other words:

- `apt install` of the package of this version copies conf/node.yaml, and restarts a running
  service as conf/debian/postinst does. The program stays the same: test/released/update.py
  tests updates from real older versions, and deb_test.py the content of the package.
- `systemctl` runs the ExecStart of conf/debros.service, and waits until the node is ready.
  It moves the folder to /var/lib/private, as DynamicUser= does. The user and the sandbox of
  the service are not tested. It runs conf/debros-archive.service likewise.
"""

import json
import os
import pathlib
import re
import shutil
import sys
import tempfile

import console
import namespaces
import pages
from harness import DEBROS, Process, environment, run
from nodes import eventually

SOURCE = pathlib.Path(sys.argv[1])
MACHINES = ["db1", "db2", "db3", "db4", "app"]  # the first one has the address 10.77.0.1
OWN_PATHS = re.compile(r"/var/lib/|/etc/debros")
UNIT = (SOURCE / "conf/debros.service").read_text(encoding="utf-8")
ARCHIVE_UNIT = (SOURCE / "conf/debros-archive.service").read_text(encoding="utf-8")


class Machine:
    def __init__(self, root, inside):
        self.root, self.inside = root, inside
        self.config = root / "etc/debros/node.yaml"
        self.node = self.archiver = None
        for folder in ("home", "var/lib/private", "etc/debros"):
            (root / folder).mkdir(parents=True)
        path = f"{os.path.dirname(os.path.abspath(DEBROS))}:{os.environ['PATH']}"
        env = environment(PATH=path, HOME=str(root / "home"), LC_ALL="C")
        self.terminal = console.Terminal(root / "home", env, inside)
        version = run("--version").stdout.split()[1]
        self.stand_ins = {
            f"apt install ./debros_{version}_amd64.deb": self.install,
            "systemctl enable --now debros": self.start,
            "systemctl start debros": self.start,
            "systemctl restart debros": self.restart,
            "systemctl stop debros": self.stop,
            "systemctl enable --now debros-archive": self.start_archiver,
        }

    def with_own_paths(self, text):
        return OWN_PATHS.sub(lambda path: f"{self.root}{path[0]}", text)

    def run(self, command):
        if command in self.stand_ins:
            self.stand_ins[command]()
            return 0, ""
        assert not re.search(r"\b(apt|systemctl|sudo)\b", command), f"no stand-in: {command}"
        assert self.config.exists(), f"the package is not installed: {command}"
        code, text = self.terminal.run(self.with_own_paths(command))
        return code, text.replace(str(self.root), "")

    def install(self):
        if not self.config.exists():
            shutil.copy(SOURCE / "conf/node.yaml", self.config)
            shutil.copy(SOURCE / "conf/archive.env", self.config.parent)
        elif self.node:
            self.restart()

    def start(self):
        assert self.config.exists(), "the package is not installed"
        assert not self.node, "the service runs already"
        folder = self.root / "var/lib/debros"
        if not folder.is_symlink():
            folder.rename(self.root / "var/lib/private/debros")
            folder.symlink_to("private/debros")
        words = re.search(r"^ExecStart=/usr/bin/debros (.*)", UNIT, re.M)[1].split()
        self.node = Process(
            *map(self.with_own_paths, words),
            inside=self.inside,
            DEBROS_NODE_NAME=self.root.name,  # the name of its host
            DEBROS_DATABASE_REPLACE_AFTER="1h",  # a slow restart must not change the roles
        )
        self.node.wait_ready()

    def start_archiver(self) -> None:
        setting = re.compile(r"^(\w+)=(.*)", re.M)
        unit = dict(setting.findall(self.with_own_paths(ARCHIVE_UNIT)))
        (self.root / "var/lib" / unit["StateDirectory"]).mkdir()
        credentials = self.root / "credentials"
        credentials.mkdir()
        name, file = unit["LoadCredential"].split(":")
        shutil.copy(file, credentials / name)
        text = pathlib.Path(unit["EnvironmentFile"]).read_text(encoding="utf-8")
        env = dict(setting.findall(f"{unit['Environment']}\n{text}"))
        env["CREDENTIALS_DIRECTORY"] = str(credentials)
        line = re.sub(r"\$\{?(\w+)\}?", lambda found: env.get(found[1], ""), unit["ExecStart"])
        self.archiver = Process(*line.split()[1:], inside=self.inside, **env)

    def stop(self):
        assert self.node, "the service does not run"
        assert self.node.stop(timeout=120) == 0, "".join(self.node.stderr)
        self.node = None

    def restart(self):
        self.stop()
        self.start()

    def status(self):
        code, text = self.run("debros status -o json")
        assert code == 0, text
        return json.loads(text)

    def lose(self):
        if self.archiver:
            self.archiver.kill()
        if self.node:
            self.node.kill()
            self.node = None


def have_all_writes(machines):
    states = [machine.status() for machine in machines.values() if machine.node]
    return min(s["applied_index"] for s in states) >= max(s["commit_index"] for s in states)


def follow(machines):
    def run_step(step, command):
        if step.is_event:
            eventually(have_all_writes, machines)
            for name in re.fullmatch(r"lose (.*)", command)[1].split():
                machines[name].lose()
            return 0, ""
        return machines[step.machine].run(command)

    reader = console.Reader(run_step)
    for name in pages.STORY:
        page = SOURCE / f"docs/operate/{name}.md"
        assert "```sh" not in page.read_text(encoding="utf-8"), f"{page}: use a console block"
        reader.follow(page)
    pages.confirm(__file__, reader.ran)


def main():
    namespaces.enter()
    network = namespaces.Network(len(MACHINES))
    with tempfile.TemporaryDirectory() as folder:
        machines = {
            name: Machine(pathlib.Path(folder, name), network.inside(n))
            for n, name in enumerate(MACHINES, 1)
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
