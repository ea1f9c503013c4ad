"""Lists show the names of members, also without a leader, and commands take them."""
import os

from harness import FolderCase
from nodes import Nodes, eventually, main


class Names(FolderCase):

    def test_lists_and_commands(self) -> None:
        cluster = Nodes(os.path.join(self.folder, "cluster"), 2,
                        env=lambda n: {"DEBROS_NODE_NAME": f"db{n}"})
        self.addCleanup(cluster.stop)
        cluster.create()

        def shows(pattern: str, *command: str) -> bool:
            self.assertRegex(cluster.run(1, *command).stdout, pattern)
            return True

        eventually(shows, r"name +db2\n", "cluster", "transfer", "db2")
        eventually(shows, r"\nname +db1\nleader_name +db\d\n", "status")
        eventually(shows, cluster.status(2)["node_id"], "dht", "find", "db2")
        eventually(shows, r" name\n.* db2\n", "dht", "table")
        cluster.kill(2)
        eventually(shows, r"\nname +db1\nleader_name *\n", "status")
        eventually(shows, r" name\n.* db2\n", "peers")


if __name__ == "__main__":
    main()
