"""Every key with a right is listed and can be revoked; the last admin key stays."""
import os

from harness import Cluster, FolderCase, run
from nodes import Nodes, eventually, main
from tenants import User


class AdminKeys(FolderCase):
    """Two members, each with its operator.key."""

    def setUp(self):
        self.top = f"{self.folder}/{self.id()}"
        self.cluster = Nodes(self.top, 2)
        self.addCleanup(self.cluster.stop)
        self.cluster.create()
        self.a, self.b = (self.user(f"{self.cluster.dir(n)}/operator.key") for n in (1, 2))
        self.members = [self.cluster.status(n)["node_id"] for n in (1, 2)]

    def user(self, key):
        if not os.path.exists(key):
            run("identity", "new", key)
        peer = run("identity", "show", key, "-o", "csv").stdout.split()[1].split(",")[0]
        return User(self.cluster.dir(1), key, peer)

    def admins(self, user):
        return {g["peer_id"]: g["by"] for g in user.json("ns show *") if g["roles"] == "admin"}

    def test_the_key_that_removes_its_own_member_is_listed_and_can_be_revoked(self):
        self.assertEqual(self.admins(self.a),
                         {self.a.peer: self.members[0], self.b.peer: self.members[1]})
        token = self.b.ok("invite")
        done = self.b.run("cluster remove", self.members[1])
        self.assertIn(f"ns revoke '*' {self.b.peer}", done.stderr)
        self.assertEqual(self.admins(self.b), {self.a.peer: self.members[0], self.b.peer: ""})
        self.a.ok("ns revoke *", self.b.peer)
        self.fails(self.b.run("ns create later"), 3)
        self.fails(run("join", token, "--data-dir", f"{self.top}/late"), 3)
        self.fails(self.a.run("ns revoke *", self.members[0]), 4, "cluster remove")
        for line in ("ns revoke *", "ns grant * writer", "ns grant --ttl 1h * admin"):
            self.fails(self.a.run(line, self.a.peer), 5, "last admin key")

    def test_recovery_ends_lost_keys_and_admits_no_revoked_one(self):
        new = self.user(f"{self.top}/new.key")
        self.a.ok("ns grant * admin", new.peer)
        self.a.ok("ns revoke *", self.a.peer)
        for has_file in (True, False):
            self.cluster.stop()
            done = run("cluster", "recover", "--force", "--data-dir", self.cluster.dir(1))
            self.assertEqual(done.returncode, 0, done.stderr)
            self.cluster.start(1)
            self.assertEqual(eventually(self.admins, new), {new.peer: self.a.peer})
            self.assertEqual(os.path.exists(self.a.key), has_file)
            if has_file:
                os.remove(self.a.key)
        self.fails(self.b.run("invite"), 3)


class Dev(FolderCase):

    def test_it_starts_without_an_operator_key(self):
        cluster = Cluster(self.folder, 1)
        self.addCleanup(cluster.stop)
        cluster.start().stop()
        key = f"{self.folder}/admin.key"
        os.rename(f"{cluster.dir(1)}/operator.key", key)
        cluster.start()
        eventually(User(cluster.dir(1), key).ok, "ns list")
        self.assertFalse(os.path.exists(f"{cluster.dir(1)}/operator.key"))

    def test_it_starts_with_a_revoked_operator_key(self):
        folder, key = f"{self.folder}/revoked", f"{self.folder}/new.key"
        cluster = Cluster(folder, 1)
        self.addCleanup(cluster.stop)
        cluster.start()
        old = User(cluster.dir(1), f"{cluster.dir(1)}/operator.key")
        peer = old.json("ns grants")[0]["peer_id"]
        old.ok("ns grant * admin", run("identity", "new", key).stdout.strip())
        old.ok("ns revoke *", peer)
        cluster.stop()
        cluster.start()
        eventually(User(cluster.dir(1), key).ok, "ns list")
        cluster.stop()
        self.fails(run("dev", "--nodes", 2, "--data-dir", folder), 3, "operator.key")


if __name__ == "__main__":
    main()
