"""A cluster with tenants: keys that have roles."""
import itertools
import json
import pathlib
import shlex

from harness import Process, run
from nodes import NodesCase


class User:
    """Runs command lines with one key at one node."""

    def __init__(self, node, key, peer=None):
        self.key, self.peer = key, peer
        self.flags = ["--node", node, "--identity", key]

    def words(self, line):
        return [*self.flags, *shlex.split(line)]

    def run(self, line, *more, **options):
        return run(*self.words(line), *more, **options)

    def ok(self, line, *more, **options):
        done = self.run(line, *more, **options)
        assert done.returncode == 0, f"{line} {more}: exit {done.returncode}: {done.stderr}"
        return done.stdout.strip()

    def json(self, line, *more):
        return json.loads(self.ok(line, *more, "-o", "json"))


class TenantsCase(NodesCase):
    """Each test has a namespace of its own, `self.ns`."""
    numbers = itertools.count()

    def setUp(self):
        self.operator = User(self.cluster.dir(1), f"{self.cluster.dir(1)}/operator.key")
        self.ns = self.namespace()

    def name(self):
        return f"n{next(self.numbers):03}"

    def path(self):
        return f"{self.folder}/{self.name()}"

    def file(self, text, name="file.sql"):
        path = pathlib.Path(self.path(), name)
        path.parent.mkdir()
        path.write_text(text, "utf-8")
        return path

    def namespace(self):
        return self.operator.json("ns create", self.name())["name"]

    def tenant(self, roles, *namespaces):
        key = self.path()
        user = User(self.cluster.dir(2), key, run("identity", "new", key).stdout.strip())
        for ns in namespaces or [self.ns]:
            self.operator.ok("ns grant", ns, roles, user.peer)
        return user

    def start(self, user, line):
        process = Process(*user.words(line))
        self.addCleanup(process.kill)
        return process
