"""scripts/proto_to_c.py and protoc-c make the same of each .proto file."""

import re
import shutil
import sys
import unittest
from unittest import mock

from project import ROOT, ProjectCase

sys.path.append(str(ROOT / "scripts"))
import proto_to_c

FILES = [*ROOT.glob("libdebros/**/*.proto"), *ROOT.glob("test/common/**/*.proto")]


class Generator(ProjectCase):
    def facts(self) -> list[str]:
        """The declarations of the members, the constants, and the compiled descriptors."""
        text = "".join((self.root / f"{file.stem}.pb-c.h").read_text() for file in FILES)
        text = re.sub(r"/\*.*?\*/", "", text, flags=re.S)
        declared = re.findall(r"\w+[ *]+\w+;|\w+ = \d+(?=,?\n)", text)
        names = sorted(re.findall(r"ProtobufCMessageDescriptor +(\w+);", text))
        self.assertGreater(len(names), len(FILES))
        source = "".join(f'#include "{file.stem}.pb-c.c"\n' for file in FILES)
        source += "const ProtobufCMessageDescriptor *const messages[] = {"
        self.write("all.c", source + "".join(f"&{name}, " for name in names) + "NULL};\n")
        self.call("cc", "all.c", str(ROOT / "test/scripts/proto_dump.c"), "-lprotobuf-c")
        for file in self.root.glob("*.pb-c.*"):
            file.unlink()
        return sorted(x.replace(" ", "") for x in declared) + self.call("./a.out").splitlines()

    @unittest.skipUnless(shutil.which("protoc-c"), "there is no protoc-c to compare with")
    def test_the_same_as_protoc_c(self) -> None:
        for file in FILES:
            self.call("protoc-c", "--c_out=.", f"--proto_path={file.parent}", str(file))
        expected = self.facts()
        for file in FILES:
            with mock.patch("sys.argv", ["", f"--c_out={self.root}", str(file)]):
                proto_to_c.main()
        for ours, theirs in zip(self.facts(), expected, strict=True):
            self.assertEqual(ours, theirs)

    def test_what_it_does_not_know_is_refused(self) -> None:
        for line in "optional bool a = 1 [default = true];", "map<bool, bool> a = 1;", "a":
            with self.assertRaisesRegex(ValueError, "cannot read"):
                proto_to_c.parse(f"package p; message M {{ {line} }}")


if __name__ == "__main__":
    unittest.main()
