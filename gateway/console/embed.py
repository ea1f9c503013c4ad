#!/usr/bin/env python3
"""Writes the C++ file that has the files of the console: see files.hpp.

    embed.py OUTPUT DEPFILE WEB_FOLDER LIBRARY_FOLDER

The assembler reads the files. Their digests are the ETags, and they change the output with
each file, so that a compiler cache cannot give an old object.
"""

import hashlib
import os
import sys
from pathlib import Path

TYPES = {
    ".html": "text/html; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".css": "text/css; charset=utf-8",
    ".svg": "image/svg+xml",
}
# Of libjs-codemirror and libjs-chart.js. The console also works without them.
LIBRARIES = {
    "lib/codemirror.js": "codemirror/lib/codemirror.js",
    "lib/codemirror.css": "codemirror/lib/codemirror.css",
    "lib/sql.js": "codemirror/mode/sql/sql.js",
    "lib/show-hint.js": "codemirror/addon/hint/show-hint.js",
    "lib/sql-hint.js": "codemirror/addon/hint/sql-hint.js",
    "lib/chart.js": "chart.js/chart.min.js",
}


def quoted(text: str) -> str:
    """A string literal of C++, and of the assembler."""
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n") + '"'


def source(files: dict[str, Path]) -> str:
    """The C++ text for files with their names below /console/."""
    symbol = "debros_console_bytes"
    lines = [f".globl {symbol}", f"{symbol}:"]
    rows, offset = [], 0
    for name, path in sorted(files.items()):
        content = path.read_bytes()
        etag = f'"{hashlib.sha256(content).hexdigest()[:24]}"'
        lines.append(f".incbin {quoted(os.path.relpath(path))}, 0, {len(content)}")
        texts = ", ".join(map(quoted, (name, TYPES[path.suffix], etag)))
        rows.append(f"    {{{texts}, {{{symbol} + {offset}, {len(content)}}}}},\n")
        offset += len(content)
    assembly = "\n    ".join(quoted(line + "\n") for line in [*lines, ".popsection"])
    return (
        '#include "gateway/console/files.hpp"\n\n'
        "#ifdef __APPLE__\n"
        f'#define BEGIN ".pushsection __TEXT,__const\\n.private_extern {symbol}\\n"\n'
        f'#else\n#define BEGIN ".pushsection .rodata\\n.hidden {symbol}\\n"\n#endif\n'
        f'asm(BEGIN {assembly});\nextern const char {symbol}[] asm("{symbol}");\n\n'
        f"const gateway::console::File gateway::console::files[] = {{\n{''.join(rows)}}};\n"
        f"const std::size_t gateway::console::n_files = {len(rows)};\n"
    )


def main(output: str, depfile: str, web: Path, libraries: Path) -> None:
    """A folder is an input too: its time changes when it gets or loses a file."""
    inputs = [web, *web.rglob("[!.]*")]
    files = {str(path.relative_to(web)): path for path in inputs if path.suffix in TYPES}
    for name, place in LIBRARIES.items():
        path = libraries / place
        inputs.append(next(each for each in (path, *path.parents) if each.exists()))
        if path.exists():
            files[name] = path
    Path(output).write_text(source(files), "utf-8")
    names = (str(path).replace(" ", "\\ ") for path in inputs)
    Path(depfile).write_text(f"{output}: {' '.join(names)}\n", "utf-8")


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], Path(sys.argv[3]), Path(sys.argv[4]))
