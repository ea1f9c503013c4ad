"""Tests of one node, each in a namespace of its own, with files and input in any bytes."""

import json
import os
import subprocess

from harness import DEBROS, ClusterCase, environment


class NamespaceCase(ClusterCase):
    nodes = 1
    made = 0

    def setUp(self):
        self.ns = self.namespace()

    def namespace(self):
        NamespaceCase.made += 1
        name = f"space{NamespaceCase.made}"
        self.cluster.json(1, "ns", "create", name)
        return name

    def file(self, name, content):
        path = os.path.join(self.folder, self.ns, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "wb") as file:
            file.write(content.encode() if isinstance(content, str) else content)
        return path

    def call(self, *args, stdin=b"", ns=None):
        done = subprocess.run(
            [DEBROS, "-n", ns or self.ns, *args],
            input=stdin,
            timeout=120,
            env=environment(DEBROS_NODE=self.cluster.dir(1)),
            capture_output=True,
            check=False,
        )
        done.stdout, done.stderr = done.stdout.decode(), done.stderr.decode(errors="replace")
        return done

    def ok(self, *args, **more):
        done = self.call(*args, **more)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def rows(self, sql, ns=None):
        found = json.loads(self.ok("query", "-ojson", sql, ns=ns).stdout)
        return [list(row.values()) for row in found]

    def tables(self, ns=None):
        return [
            row[0]
            for row in self.rows(
                "SELECT name FROM sqlite_schema WHERE type = 'table' "
                "AND name NOT GLOB '_debros*' ORDER BY name",
                ns,
            )
        ]
