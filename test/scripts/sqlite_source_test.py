"""sqlite-source and wrap-source take no source without its checksum or Debian's signature."""

import pathlib
import re
import unittest

from project import ROOT, ProjectCase

SCRIPT = "scripts/sqlite-source"
(VERSION,) = re.findall(r'^VERSION = "(.*)"', (ROOT / SCRIPT).read_text(), re.M)
SYSTEM = pathlib.Path("/etc/os-release").read_text()


class Source(ProjectCase):
    def setUp(self) -> None:
        super().setUp()
        self.copy(SCRIPT, "scripts/wrap-source", "scripts/source_archives.py")

    def test_a_newer_source_stays_and_an_older_one_is_not_used(self) -> None:
        for version, code in (VERSION, 0), ("3.100.0", 0), ("3.9.0", 1):
            self.write(".deps/sqlite/version", version)
            said = self.call(SCRIPT, "--offline", code=code)
            self.assertEqual("lacks jsonb()" in said, code == 1)

    def test_a_changed_archive_is_refused(self) -> None:
        self.write(f"subprojects/packagecache/sqlite3_{VERSION}.orig.tar.xz", "something else")
        self.assertIn("does not have the SHA-256", self.call(SCRIPT, "--offline", code=1))
        self.assertFalse((self.root / ".deps/sqlite").exists())

    @unittest.skipUnless("ID=debian" in SYSTEM.split(), "only Debian uses apt for it")
    def test_a_mirror_without_a_signature_is_refused(self) -> None:
        (release,) = re.findall(r"^VERSION_CODENAME=(.*)", SYSTEM, re.M)
        self.root.chmod(0o755)
        for name in "trixie", "forky":
            self.write(f"mirror/dists/{name}/Release", f"Codename: {name}\n")
        self.write("etc/sources.list", f"deb file:{self.root}/mirror {release} main\n")
        self.write("apt.conf", f'Dir::Etc "{self.root}/etc"; Dir::Cache "{self.root}";\n')
        self.env["APT_CONFIG"] = str(self.root / "apt.conf")
        self.assertIn("is not signed", self.call(SCRIPT, code=1))
        self.assertFalse((self.root / ".deps/sqlite").exists())
        self.copy("subprojects/uthash.wrap")
        self.write("subprojects/packagecache/uthash_2.3.0.orig.tar.gz", "something else")
        said = self.call("scripts/wrap-source", code=1)
        self.assertRegex(
            said, "(?s)does not have the SHA-256.*is not signed.*cannot get uthash"
        )

    @unittest.skipUnless("ID=debian" in SYSTEM.split(), "only Debian uses apt for it")
    def test_a_wrap_follows_its_release_only_to_a_newer_version(self) -> None:
        """A test cannot sign as Debian, so a script stands for apt."""
        self.env["PATH"] = f"{self.root}/bin:{self.env['PATH']}"
        self.write("x-new/x.c", "theirs ")
        self.write("subprojects/packagefiles/x/meson.build", "ours")
        wrap = "[wrap-file]\ndirectory = x-1.9\npatch_directory = x\nsource_hash = 0\n"
        wrap += "source_filename = x_1.9.orig.tar.gz\ndebian_release = "
        cases = ("1.8", "forky", 1), ("1.9", "forky", 1), ("1.10", "", 1), ("1.10", "forky", 0)
        for version, release, code in cases:
            name = f"x_{version}.orig.tar.gz"
            pack = f"tar -czf {name} -C {self.root} x-new && touch {name}.asc"
            self.write("bin/apt-get", f"#!/bin/sh\necho mirror\n{pack}")
            self.write("subprojects/x.wrap", wrap + release)
            said = self.call("scripts/wrap-source", code=code)
            self.assertEqual("moved on" in said, code == 0)
        files = "subprojects/x-1.9/x.c", "subprojects/x-1.9/meson.build"
        self.assertEqual(self.call("cat", *files), "theirs ours")
        self.assertEqual(self.call("scripts/wrap-source"), "")

    def test_an_unpacked_wrap_gets_our_new_files(self) -> None:
        self.copy("subprojects/uthash.wrap")
        self.write("subprojects/packagefiles/uthash/meson.build", "new")
        self.write("subprojects/uthash-2.3.0/meson.build", "old")
        self.assertEqual(self.call("scripts/wrap-source", "--unless-unpacked"), "")
        self.assertEqual(self.call("cat", "subprojects/uthash-2.3.0/meson.build"), "new")


if __name__ == "__main__":
    unittest.main()
