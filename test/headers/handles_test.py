#!/usr/bin/env python3
"""No public function can overlook a handle of debros_node_as().

handles_test.py ROOT
"""

import pathlib
import re
import sys

# The files of api/ that may look into a node -> why a handle gets no right from that.
SEE_THE_NODE = {
    "node.c": "it creates, starts and destroys nodes and handles",
    "node_state.c": "each function asks first whether it has a handle",
    "auto_backup.c": "it has no public function",
}


def main(root: pathlib.Path) -> int:
    header = (root / "libdebros/include/debros.h").read_text(encoding="utf-8")
    tested = (root / "test/host/api/handle_test.c").read_text(encoding="utf-8")
    takes_node = r"^DEBROS_API [^;(]*\b(debros_\w+)\([^;]*debros_node \*\w"
    functions = re.findall(takes_node, header, re.M)
    wrong = [
        f"{name}() takes a node: call it with a handle in test/host/api/handle_test.c"
        for name in functions
        if not re.search(rf"\b{name}\b", tested)
    ]
    for path in sorted((root / "libdebros/host/api").rglob("*.[ch]")):
        text = path.read_text(encoding="utf-8")
        sees = re.search(r'#include "runtime/(node|fork|seal/internal)\.h"', text)
        if sees and path.name not in SEE_THE_NODE:
            wrong.append(f"api/{path.name} can get a handle: use only runtime/handle.h")
    print("\n".join(wrong))
    return 0 if functions and not wrong else 1


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
