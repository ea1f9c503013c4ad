"""The life of a namespace: settings, copy, drop and undrop."""
import os
import pty
import subprocess

from harness import DEBROS, environment, soak
from nodes import PATIENCE, eventually, main
from tenants import TenantsCase, User


class Life(TenantsCase):

    def setUp(self):
        super().setUp()
        self.operator.ok("query 'CREATE TABLE old AS SELECT 1 AS a' -n", self.ns)
        self.operator.ok("kv put old v -n", self.ns)

    def shown(self, *fields, ns=None):
        info = self.operator.json("ns show", ns or self.ns)
        return [info[field] for field in fields]

    def test_settings(self):
        ok, run, ns = self.operator.ok, self.operator.run, self.ns
        for bad in "max_size", "max_size=-1", "backup=6", "read_only=maybe", "color=red", \
                "max_streams=1k", "backup.ceiling=1s":
            self.fails(run("ns set", ns, "read_only=true", bad), 2, bad.split("=")[0])
        ok("kv put a b -n", ns)
        ok(f"ns set {ns} max_size=1MiB backup=6h read_only=true")
        self.assertEqual(self.shown("max_size", "backup_ms", "read_only", "tables", "keys"),
                         [1 << 20, 21_600_000, True, 1, 2])
        self.fails(run("kv put a b -n", ns), 3, "read-only")
        ok(f"ns set {ns} read_only=false backup=1s")
        ok("query 'INSERT INTO old VALUES (zeroblob(1100000))' -n", ns)
        for line in "query 'INSERT INTO old VALUES (1)'", "kv put a b":
            self.fails(run(line, "-n", ns), 5, "max_size")
        ok(f"kv lock turn -n {ns} -- true")
        eventually(lambda: self.shown("last_backup") != [None])
        ok(f"ns set {ns} max_size= backup=")
        ok("kv put a b -n", ns)
        self.assertEqual(self.shown("max_size", "backup_ms"), [None, None])

        def forget_the_backup():  # one that still runs sets it again
            ok(f"ns set {ns} last_backup=")
            return self.shown("last_backup") == [None]

        eventually(forget_the_backup)
        ok(f"ns set {ns} max_streams.ceiling=2")
        ok(f"ns set {ns} max_streams=3 max_streams.ceiling=4 max_time=2s")
        self.assertEqual(self.shown("max_time_ms"), [2000])
        self.assertIn({"limit": "max_streams", "value": 3, "ceiling": 4, "unit": "", "default": False},
                      self.operator.json("ns show --limits", ns))

    def test_copy(self):
        self.tenant("reader")
        os.mkdir(folder := self.path())
        self.fails(self.operator.run("ns copy missing copy", TMPDIR=folder), 4)
        self.fails(self.operator.run("ns copy", self.ns, self.namespace(), TMPDIR=folder), 6)
        self.operator.ok("ns copy", self.ns, "copy", TMPDIR=folder)
        self.assertEqual(self.shown("tables", "keys", "grants", ns="copy"), [1, 1, 0])
        self.assertEqual(os.listdir(folder), [])

    def test_drop_asks(self):
        self.fails(self.operator.run("ns drop", self.ns), 2, "--yes")
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        for answer, code in ("y", 1), (self.ns, 0):
            os.write(keyboard, f"{answer}\n".encode())
            done = subprocess.run([DEBROS, *self.operator.words("ns drop"), self.ns],
                                  stdin=terminal, capture_output=True, env=environment(),
                                  timeout=PATIENCE, check=False)
            self.assertEqual((done.returncode, self.shown("dropped") == [None]), (code, code != 0))

    def test_undrop(self):
        user = self.tenant("admin")
        watch = self.start(user, f"kv watch --list -n {self.ns}")
        eventually(lambda: watch.stdout)
        user.ok("ns drop --yes", self.ns)
        self.assertEqual(watch.process.wait(PATIENCE), 4)
        self.fails(user.run("kv get old -n", self.ns), 4, "no namespace")
        self.fails(self.operator.run("ns create", self.ns), 6)
        self.operator.ok("ns undrop", self.ns)
        self.assertEqual(user.ok("kv get old --raw -n", self.ns), "v")

    @soak
    def test_a_new_namespace_inherits_nothing_while_members_restart(self):
        ok, ns, cluster = self.operator.ok, self.ns, self.cluster
        user, code = self.tenant("admin", ns, "default"), ok(f"ns code {ns} reader")
        ok(f"ns set {ns} read_only=true")
        cluster.kill(3)  # it misses the drop and the new namespace
        ok("ns drop --yes", ns)
        cluster.kill(1)
        cluster.start(1)
        ok("ns drop --yes --now", ns)
        cluster.kill(2)
        cluster.start(2)
        ok("ns create", ns)
        ok("query 'CREATE TABLE new(a)' -n", ns)
        cluster.kill(1, 2)
        cluster.start()
        cluster.settle()
        for n in cluster.numbers():
            local = ("-n", ns, "--level", "none")
            names = cluster.query(n, "SELECT name FROM sqlite_schema", *local)
            self.assertEqual({row["name"] for row in names} & {"old", "new"}, {"new"})
            self.fails(User(cluster.dir(n), user.key).run("query VALUES(1)", *local), 3, "no role")
        self.assertEqual(self.shown("keys", "grants"), [0, 0])
        self.fails(User(code, self.path()).run("status"), 3, "access code")


if __name__ == "__main__":
    main()
