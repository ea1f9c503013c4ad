"""A member without any replica: five others have group 0, and three the group of "shop"."""
import glob
import os

from harness import Process, run, soak
from nodes import Nodes, NodesCase, eventually, main
from tenants import User


class MemberWithoutReplica(NodesCase):
    nodes = 9
    cluster: Nodes

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        eventually(lambda: cls.cluster.status(1)["standbys"] == 2)
        cls.of_group_0 = [n for n in cls.cluster.numbers()
                          if cls.cluster.status(n)["role"] in ("leader", "follower", "standby")]
        cls.cluster.json(1, "ns", "create", "shop", "--group", "new", "--timeout", "2m")
        cls.bare = next(n for n in cls.cluster.numbers() if n not in cls.of_group_0
                        and not glob.glob(os.path.join(cls.cluster.dir(n), "groups", "1-*")))

    def setUp(self) -> None:
        folder = self.cluster.dir(self.bare)
        self.operator = User(folder, os.path.join(self.cluster.dir(1), "operator.key"))

    def tenant(self, name: str) -> User:
        key = os.path.join(self.folder, name)
        peer = run("identity", "new", key).stdout.strip()
        user = User(self.cluster.dir(self.bare), key, peer)
        self.operator.ok("ns grant shop writer", user.peer)
        eventually(lambda: user.ok("kv put -n shop", name, "v"))
        return user

    def test_it_takes_every_request_and_restarts(self) -> None:
        self.operator.ok("query -n shop 'CREATE TABLE t(id)'")
        self.operator.ok("sql -n shop", stdin="BEGIN;\nINSERT INTO t VALUES(1);\nCOMMIT;\n")
        self.operator.ok("kv lock turn -n shop -- true")
        watch = Process(*self.operator.words("kv watch --list -n shop"))
        self.addCleanup(watch.kill)
        user = self.tenant("first")
        eventually(lambda: "first" in "".join(watch.stdout))
        user.ok("kv put second v -n shop")
        eventually(lambda: "second" in "".join(watch.stdout))
        self.operator.ok("ns grant default reader", user.peer)  # so it stays connected
        self.operator.ok("ns revoke shop", user.peer)
        self.fails(user.run("kv put second late -n shop"), 3)

        self.assertEqual(self.cluster.processes[self.bare].stop(), 0)
        self.cluster.start(self.bare)
        self.assertEqual(self.cluster.query(self.bare, "SELECT id FROM t", "-n", "shop"),
                         [{"id": 1}])
        self.assertEqual(self.operator.json("kv get second -n shop")["value"], "v")

    @soak
    def test_it_restarts_while_group_0_is_away(self) -> None:
        user = self.tenant("third")
        self.assertEqual(self.cluster.processes[self.bare].stop(), 0)
        self.cluster.kill(*self.of_group_0)
        self.addCleanup(self.cluster.start, *self.of_group_0)
        self.cluster.start(self.bare)
        eventually(lambda: user.ok("kv put third again -n shop"))


if __name__ == "__main__":
    main()
