"""A load with `replace` keeps each sealed value readable. rqlite_test.py runs these."""

import copy
import dataclasses
import itertools
import sqlite3
import tempfile
from contextlib import closing
from pathlib import Path

from harness import soak
from rqlite_case import RqliteCase

CHANGES = ("add", "rotate")
READER = "12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN"
# What a version before 0.10.30 writes.
AS_OLD = "UPDATE debros_seals SET owners = substr(owners, 1, instr(owners, ' #') - 1)"


@dataclasses.dataclass
class Side:
    """The model of a seal in one namespace. Each key of the seal has sealed one value."""

    revision: int = 0
    values: list[str] = dataclasses.field(default_factory=list)

    def follows(self, other: "Side") -> bool:
        return self.revision > other.revision and set(self.values) >= set(other.values)


class SealTests(RqliteCase):
    def change(self, side: Side, commands: list[str]) -> None:
        for command in commands:
            self.debros("seal", command, "-n", self.ns, "s", *[READER] * (command == "add"))
            side.revision += 1
            if command != "add":
                value = f"{self.ns}-{side.revision}"
                self.debros("kv", "put", "-n", self.ns, "--seal", "s", value, value)
                side.values.append(value)

    def assert_open(self, values: list[str]) -> None:
        for value in set(values):
            found = self.debros("kv", "get", "-n", self.ns, "--seal", "s", value)
            self.assertRegex(found, f"value +{value}\n")

    def load(
        self, common: list[str], there: list[str], here: list[str], is_old: bool = False
    ) -> None:
        """Two namespaces have common changes, and then their own. One gets the other's file."""
        self.use_new_namespace()
        file = Side()
        self.change(file, common)
        origin, target = self.call("/db/backup").body, copy.deepcopy(file)
        both = list(file.values)
        self.change(file, there)
        if is_old:
            self.debros("sql", "-n", self.ns, AS_OLD)
        backup = self.call("/db/backup").body
        self.use_new_namespace()
        self.results("/db/load", origin)
        self.change(target, here)
        self.execute("CREATE TABLE own(a)")
        answer = self.call("/db/load?replace", backup)
        if file.follows(target) or target.follows(file) or not there + here:
            self.assertEqual(answer.status, 200, answer.text)
            self.assert_open(file.values + target.values)
        else:
            self.refused(answer, 409, "/s was created or changed separately")
            self.assert_open(target.values)
            keys = self.debros("kv", "list", "-n", self.ns)
            self.assertEqual([one for one in file.values if one in keys], both)
            self.assertEqual(self.rows("SELECT count(*) FROM own"), [[0]])

    def test_a_seal_keeps_the_keys_of_both_sides_or_the_load_fails(self) -> None:
        self.load([], ["create", "add"], ["create"])
        self.load(["create"], ["rotate", "rotate"], ["rotate"])

    def test_seals_of_older_versions_are_compared_by_their_newest_key(self) -> None:
        self.load([], ["create", "add"], ["create"], is_old=True)
        self.load(["create"], ["add", "add"], ["rotate"], is_old=True)
        self.load(["create"], ["add"], [], is_old=True)

    def test_a_file_loads_after_its_seal_is_deleted(self) -> None:
        self.change(Side(), ["create"])
        with tempfile.TemporaryDirectory() as folder:
            path = Path(folder, "shop.db")
            path.write_bytes(self.call("/db/backup").body)
            self.use_new_namespace()
            target = Side()
            self.change(target, ["create", "add"])
            self.refused(self.call("/db/load?replace&no_keys", path.read_bytes()), 409, "seal")
            with closing(sqlite3.connect(path)) as file:
                name = "debros_seals_delete"
                found = file.execute("SELECT sql FROM sqlite_schema WHERE name = ?", [name])
                (trigger,) = found.fetchone()
                file.executescript(f"DROP TRIGGER {name}; DELETE FROM debros_seals; {trigger}")
            self.results("/db/load?replace&no_keys", path.read_bytes())
        self.assert_open(target.values)

    @soak
    def test_all_pairs_of_short_histories(self) -> None:
        ways = [list(way) for n in range(3) for way in itertools.product(CHANGES, repeat=n)]
        for there, here in itertools.product(ways, ways):
            with self.subTest(there=there, here=here):
                self.load(["create"], there, here)
                if len(there + here) < 3:
                    self.load([], ["create", *there], ["create", *here])
