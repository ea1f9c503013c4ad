"""Random values do not repeat. The ids of cursors and backups have the source of reads."""

import unittest

from harness import ClusterCase


class Random(ClusterCase):
    nodes = 1

    def test_no_group_and_no_start_repeats_a_value(self):
        self.cluster.json(1, "ns", "create", "other", "--group", "new")
        values = []
        for _ in range(2):
            self.cluster.stop()
            self.cluster.start()
            for ns in ("default", "other"):
                script = "SELECT random() AS r;\n" * 40
                done = self.cluster.run(1, "sql", "-n", ns, "-o", "csv", stdin=script)
                self.assertEqual(done.returncode, 0, done.stderr)
                values += [int(word) for word in done.stdout.split() if word != "r"]
        self.assertEqual(len(set(values)), 160)


if __name__ == "__main__":
    unittest.main()
