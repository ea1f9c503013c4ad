"""Each command with each role, as the table in docs/operate/security.md says."""
import os

from harness import BRIEF, run, soak
from nodes import main
from tenants import TenantsCase

ADMIN = {"admin"}
WRITE = {"writer"} | ADMIN
READ = {"reader"} | WRITE
PUBLISH = {"publisher"} | WRITE

# The roles that may run a command, and its exit code for them if that is not 0.
IN_NAMESPACE = [
    (READ, "query -n {ns} 'SELECT * FROM t'"),
    (READ, "query -n {ns} --level none 'SELECT 1'"),
    (READ, "query -n {ns} --level strong 'SELECT * FROM t'"),
    (READ, "schema -n {ns}"),
    (READ, "kv get -n {ns} k"),
    (READ, "kv list -n {ns}"),
    (READ, "kv export -n {ns}"),
    (READ, "kv watch -n {ns} --list --count 1"),
    (READ, "backup -n {ns} {new_file}"),
    (READ, "dump -n {ns}"),
    (READ, "sql -n {ns} <SELECT * FROM t;"),
    (READ, "migrate -n {ns} {migrations} --status"),
    (READ, "pubsub subscribe -n {ns} a 1ms"),
    (READ, "pubsub topics -n {ns}"),
    (READ, "ns show {ns}"),
    (PUBLISH, "pubsub publish -n {ns} a b"),
    (WRITE, "pubsub subscribe -n {ns} a 1ms --group g"),
    (WRITE, "query -n {ns} 'INSERT INTO t VALUES (1)'"),
    (WRITE, "sql -n {ns} <BEGIN; UPDATE t SET a = 2; COMMIT;"),
    (WRITE, "tx -n {ns} - <DELETE FROM t; INSERT INTO t VALUES (3);"),
    (WRITE, "kv put -n {ns} k v --ttl 1h"),
    (WRITE, "kv clear -n {ns} k"),
    (WRITE, "kv lock -n {ns} turn -- true"),
    (ADMIN, "query -n {ns} 'CREATE TABLE u(a)'"),
    (ADMIN, "query -n {ns} VACUUM"),
    (ADMIN, "query -n {ns} 'PRAGMA user_version = 7'"),
    (ADMIN, "sql -n {ns} <ALTER TABLE t ADD b;"),
    (ADMIN, "load -n {ns} - <CREATE TABLE loaded(a);"),
    (ADMIN, "migrate -n {ns} {migrations}"),
    (ADMIN, "restore -n {empty} {backup}"),
    (ADMIN, "ns grant {ns} reader {peer}"),
    (ADMIN, "ns revoke {ns} {peer}"),
    (ADMIN, "ns code {ns} reader"),
    (ADMIN, "ns codes {ns}"),
    (ADMIN, "ns set {ns} max_size=1GiB"),
    (ADMIN, "ns drop {ns} --yes"),
]
IN_CLUSTER = [
    (READ, "cluster members"),
    (READ, "peers"),
    (READ, "dht table"),
    (READ, "ns show *"),
    (WRITE, "dht put a b"),
    (ADMIN, "invite"),
    (ADMIN, "invite --list"),
    (ADMIN, "ns grants"),
    (ADMIN, "ns create {ns}-new"),
    (ADMIN, "ns copy {ns} {ns}-copy"),
    (ADMIN, "ns undrop {ns}", 4),
    (ADMIN, "ns grant * reader {peer}"),
    (ADMIN, "ns code * reader"),
    (ADMIN, "cluster remove {peer}", 4),
]


class Roles(TenantsCase):

    def setUp(self):
        super().setUp()
        self.operator.ok(f"query -n {self.ns} 'CREATE TABLE t(a)'")
        self.operator.ok(f"kv put -n {self.ns} k v")
        self.values = {
            "ns": self.ns, "empty": self.namespace(), "backup": self.path(),
            "peer": run("identity", "new", self.path()).stdout.strip(),
            "migrations": self.file("CREATE TABLE migrated(a);", "1_first.sql").parent}
        self.operator.ok("backup -n", self.ns, self.values["backup"])

    def try_all(self, user, role, table):
        for allowed, text, *code in table:
            line, _, stdin = text.format(**self.values, new_file=self.path()).partition(" <")
            with self.subTest(role=role, command=text):
                done = user.run(line, stdin=stdin or None)
                if role in allowed:
                    self.assertEqual(done.returncode, code[0] if code else 0, done.stderr)
                else:
                    self.fails(done, 3, "needs the role")

    def try_role(self, role):
        # Where an admin is refused, the weaker roles are only tried by the soak.
        tries_refusals = role == "admin" or not BRIEF
        if tries_refusals:
            self.try_all(self.tenant(role, self.namespace()), None, IN_NAMESPACE)
        self.try_all(self.tenant(role, "*"), role, IN_CLUSTER)
        own = [self.ns, self.values["empty"]]
        user = self.tenant(role, *own)
        user.ok("status")
        self.assertEqual([row["name"] for row in user.json("ns list")], own)
        self.assertEqual([(g["namespace"], g["roles"]) for g in user.json("identity whoami")],
                         [(ns, role) for ns in own])
        if tries_refusals:
            self.try_all(user, None, IN_CLUSTER)
        self.try_all(user, role, IN_NAMESPACE)

    def test_reader(self):
        self.try_role("reader")

    @soak
    def test_publisher(self):
        self.try_role("publisher")

    def test_writer(self):
        self.try_role("writer")

    def test_admin(self):
        self.try_role("admin")

    def test_a_refusal_does_not_tell_whether_a_namespace_exists(self):
        user = self.tenant("admin", self.namespace())
        for line in ("query 'SELECT 1' -n", "kv put a b -n", "kv watch -n", "dump -n",
                     "pubsub publish a b -n", "ns show", "ns drop --yes",
                     f"restore {self.values['backup']} -n"):
            self.assertEqual(user.run(line, self.ns).stderr.replace(self.ns, "missing"),
                             user.run(line, "missing").stderr)

    def test_only_an_admin_sees_other_keys(self):
        admin, reader = self.tenant("admin"), self.tenant("publisher")
        admin.ok(f"ns grant {self.ns} reader {reader.peer} --note 'web: 1'")
        self.assertEqual(admin.ok("ns show", self.ns).count(reader.peer), 1)
        [grant] = reader.json("ns show --grants", self.ns)
        self.assertEqual([grant[name] for name in ("peer_id", "roles", "by", "note")],
                         [reader.peer, "reader", admin.peer, "web: 1"])

    def test_mistakes(self):
        user = self.tenant("reader")
        self.assertEqual(os.stat(user.key).st_mode & 0o777, 0o600)
        self.fails(run("identity", "new", user.key), 6)
        self.fails(run("identity", "new", f"{self.path()}/a.key"), 4)
        for line, code, words in (
                (f"grant {self.ns} owner {user.peer}", 2, "unknown role"),
                (f"grant {self.ns} reader alice", 2, "not a peer id"),
                (f"grant _system reader {user.peer}", 2, "not the name"),
                (f"grant missing reader {user.peer}", 4, "no such namespace"),
                (f"revoke default {user.peer}", 4, "no role"),
                (f"grant {self.ns} reader {user.peer} --ttl 0s", 2, "--ttl"),
                (f"grant {self.ns} reader {user.peer} --ttl ''", 2, "1 second"),
                (f"code {self.ns} reader --ttl 366d", 2, "365d"),
                (f"code {self.ns} reader --uses 0", 2, "--uses")):
            self.fails(self.operator.run("ns " + line), code, words)


if __name__ == "__main__":
    main()
