"""A namespace with partitions, through the program."""
from harness import ClusterCase
from nodes import main


class Partitions(ClusterCase):
    nodes = 1

    def ok(self, *args: str, stdin: str | None = None) -> str:
        done = self.cluster.run(1, *args, stdin=stdin)
        self.assertEqual(done.returncode, 0, f"{args}: {done.stderr}")
        return done.stdout

    def test_keys_need_no_option(self) -> None:
        create = ("ns", "create", "sessions", "--partitions")
        self.fails(self.cluster.run(1, *create, "x"), 2, "--partitions")
        self.assertEqual(self.cluster.json(1, *create, "4"),
                         {"name": "sessions", "group": 0, "partitions": 4})
        keys = [f"users/{i}/name" for i in range(6)]
        for key in keys:
            self.ok("kv", "put", key, "v", "-n", "sessions")
        listed = self.cluster.json(1, "kv", "list", "-n", "sessions")
        self.assertEqual([row["key"] for row in listed], keys)
        shown = self.cluster.json(1, "ns", "show", "sessions")
        self.assertEqual((shown["keys"], shown["partition_groups"]), (6, "0 0 0 0"))
        self.assertNotIn("~", self.ok("ns", "list"))
        both = "".join(f'{{"op":"delete","key":"{key}"}}\n' for key in keys)
        done = self.cluster.run(1, "kv", "commit", "-", "-n", "sessions", stdin=both)
        self.assertIn("one transaction for each prefix", done.stderr)


if __name__ == "__main__":
    main()
