"""What Tab gives in bash, and the man page."""
import re
import subprocess
import unittest

from harness import DEBROS, environment, run

ASK = r"""
source <("$0" completion bash)
COMP_WORDS=("$0" "$@")
COMP_CWORD=$#
compopt() { :; }
_debros "$0" "${@: -1}"
printf '%s\n' "${COMPREPLY[@]}"
"""


class Completion(unittest.TestCase):
    def tab(self, *words, cwd="/"):
        done = subprocess.run(["bash", "-c", ASK, DEBROS, *words], capture_output=True, cwd=cwd,
                              text=True, check=True, env=environment())
        self.assertEqual(done.stderr, "")
        return done.stdout.split()

    def test_bash(self):
        self.assertIn("migrate", self.tab(""))
        self.assertEqual(self.tab("kv", "to"), ["touch"])
        self.assertEqual(self.tab("invite", ""), ["list", "cancel"])
        self.assertEqual(self.tab("group", "recover", "1", "--lo"), ["--lose-data"])
        self.assertEqual(self.tab("kv", "touch", "--nam"), ["--namespace"])
        self.assertEqual(self.tab("query", "-o", "m"), ["markdown"])
        self.assertEqual(self.tab("query", "--level", "=", "st"), ["strong"])
        self.assertEqual(self.tab("load", "us"), ["usr"])
        self.assertEqual(self.tab("query", "SELECT ' \" $x", ""), [])

    def test_other_shells_and_none(self):
        for shell in ("zsh", "fish"):
            script = run("completion", shell).stdout
            self.assertIn("completion words", script)
            subprocess.run([shell, "-n"], input=script, text=True, check=True)
        done = run("completion", "csh")
        self.assertEqual(done.returncode, 2)
        self.assertIn("csh is not one of bash, zsh, fish and man", done.stderr)

    def test_the_man_page_has_every_command(self):
        page = run("completion", "man").stdout
        known = re.findall(r"^  ([a-z]+) ", run("--help").stdout.split("Environment")[0], re.M)
        self.assertGreater(len(known), 25)
        for name in known:
            self.assertIn(f'.SS "debros {name}', page)
        said = subprocess.run(["groff", "-man", "-ww", "-Tutf8"], input=page, text=True,
                              capture_output=True, check=True)
        self.assertEqual(said.stderr, "")
        self.assertIn("debros migrate DIR", re.sub(".\x08", "", said.stdout))


if __name__ == "__main__":
    unittest.main()
