"""A restore beside an application that writes keys."""

import functools
import itertools
import tempfile
import unittest

import debros
import package_test
from package_test import setUpModule  # noqa: F401  the same node


def write(target: debros.Namespace, key: str, *_: int) -> None:
    marker = "SELECT count(*) FROM sqlite_schema WHERE name = 'restore_is_not_finished'"
    if target.fetch_value(marker) and target.kv.get(key) is None:
        target.kv.put(key, "mine")


class Keys(unittest.TestCase):
    def test_a_key_that_is_written_meanwhile_stays(self) -> None:
        db = package_test.node
        path = self.enterContext(tempfile.TemporaryDirectory()) + "/backup.db"
        db.execute("CREATE TABLE before_the_keys(a)")
        for n in range(8):
            db.kv.put(f"k{n}", "old")
        db.kv.put("expires", "old", ttl=600)
        db.backup(path)
        for partitions, key in itertools.product((0, 2), ("other", "k5", "expires")):
            with self.subTest(name := f"{key}{partitions}"):
                db.create_namespace(name, partitions=partitions)
                target = db.namespace(name)
                progress = functools.partial(write, target, key)
                if key == "other":
                    target.restore(path, progress=progress)
                    self.assertEqual(target.kv.get("k5"), b"old")
                else:
                    with self.assertRaisesRegex(debros.ExistsError, f"{key} .*during"):
                        target.restore(path, progress=progress)
                self.assertEqual(target.kv.get(key), b"mine")


if __name__ == "__main__":
    unittest.main()
