"""The --help of every command."""

import re
import unittest

from harness import run

MOST_UNDER_A_HEADING = 12


def sections(text):
    """The first word of each row, by heading."""
    found = re.findall(r"^\n([A-Z][\w ]+)\n((?:  .*\n)+)", text, re.M)
    return {title: re.findall(r"^  ([\w-]+)", rows, re.M) for title, rows in found}


class Help(unittest.TestCase):
    def test_each_text_is_narrow_and_has_headings(self):
        paths = [()]
        for path in paths:
            text = run(*path, "--help").stdout
            self.assertIn(" ".join(["\nUsage: debros", *path, ""]), text)
            self.assertNotRegex(text, r".{81}| \n")
            for names in sections(text).values():
                self.assertLessEqual(len(names), MOST_UNDER_A_HEADING, path)
                paths.extend((*path, name) for name in names if name[0].islower())
        page = run("completion", "man").stdout.replace("\\", "")
        found = re.findall(r'^\.SS "debros ([a-z -]+)', page, re.M)
        groups = {path[:-1] for path in paths} - {("invite",)}
        self.assertCountEqual([tuple(name.split()) for name in found], set(paths) - groups)
        self.assertIn(("invite", "cancel"), paths)

    def test_each_command_has_a_subject(self):
        for path in ([], ["ns"], ["kv"], ["storage"], ["cluster"]):
            left = sections(run(*path, "--help").stdout).get("Commands")
            self.assertIsNone(left, "add it to a heading in cli/help.cpp")

    def test_the_flags_of_a_command_come_before_the_common_ones(self):
        found = sections(run("kv", "put", "--help").stdout)
        self.assertEqual(list(found), ["Arguments", "Options", "Connection"])
        self.assertEqual(found["Options"][-4:], ["--ttl", "-n", "-o", "-h"])
        self.assertIn("--config", sections(run("init", "--help").stdout)["Options"])


if __name__ == "__main__":
    unittest.main()
