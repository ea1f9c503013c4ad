"""Real members with a low limit for open files. The member that takes the commands has no
replica of the group, and so has room."""

import itertools
import os
import resource

from harness import FolderCase, soak
from nodes import Nodes, eventually, main

FILES = 1024


@soak
class Files(FolderCase):
    def test_partitions_are_refused_before_the_members_of_their_group_run_out(self) -> None:
        cluster = Nodes(os.path.join(self.folder, "cluster"), 4)
        self.addCleanup(cluster.stop)
        cluster.create()
        for n in (2, 3, 4):  # the leader of group 0 would refuse by itself
            resource.prlimit(cluster.pid(n), resource.RLIMIT_NOFILE, (FILES, FILES))
        self.assertEqual(cluster.run(1, "ns", "create", "shop", "--group", "new").returncode, 0)
        holders = {
            row["member"] for row in cluster.json(1, "group", "list") if row["group"] == 1
        }
        peers = {n: cluster.status(n)["node_id"] for n in cluster.numbers()}
        [outsider] = [n for n, peer in peers.items() if peer not in holders]
        for i in itertools.count():
            done = cluster.run(
                outsider,
                "ns",
                "create",
                f"p{i}",
                "--partitions",
                64,
                "--group",
                1,
                "-t",
                "100s",
            )
            if done.returncode != 0:
                break
            self.assertLess(64 * i, FILES / 4)
        self.fails(done, 1, "a member of the group has no room for the files")
        self.assertGreater(i, 0)
        for ns in ("shop", "p0"):
            self.assertEqual(
                cluster.run(outsider, "kv", "put", "-n", ns, "k", "v").returncode, 0
            )
        for n in cluster.numbers():
            eventually(lambda n=n: cluster.run(n, "health").returncode == 0)
            self.assertNotIn("too many open files", cluster.said(n))


if __name__ == "__main__":
    main()
