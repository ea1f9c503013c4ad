#!/usr/bin/env python3
"""Doxygen's input filter: turns the plain comments of a public header into Doxygen's.

    comments.py HEADER

The first comment of debros.h or debros.hpp becomes the main page. A line such as
`/* ---- Errors ---- */` begins a group, and a comment above an empty line describes this
group. Any other comment describes the declaration below it, or the one before it on its line.
Indented lines keep their layout.
"""

import itertools
import pathlib
import re
import sys
import textwrap

MAIN_HEADERS = ("debros.h", "debros.hpp")
TOKEN = re.compile(
    r"""(?P<literal>"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])')"""
    r"|/\*.*?\*/"
    r"|^(?P<indent>[ ]*)//[^\n]*(?:\n(?P=indent)//[^\n]*)*"
    r"|//[^\n]*(?:\n[ ]{12,}//[^\n]*)*",
    re.DOTALL | re.MULTILINE,
)
SECTION = re.compile(r"-{4} (.*?) -+")
HEADING = r"^    /\* (out|in: [\w, ]+) \*/\n"
MEMBERS = re.compile(rf"{HEADING}(.*?)(?={HEADING}|^\}})", re.DOTALL | re.MULTILINE)
FUNCTIONS = re.compile(r"(?ms)^(/\*(?:(?!\*/).)*\*/\n)((?:DEBROS_API[^;]*;\n){2,})")
FOR_TOOLS = re.compile(r"clang-format |NOLINT|(BEGIN|END) [a-z]|namespace \w+$|DEBROS_H$")


def text_of(comment: str) -> str:
    if comment.lstrip().startswith("//"):
        return re.sub(r"(?m)^ *// ?", "", comment).strip()
    return re.sub(r"(?m)^ *\*( |$)", "", comment[2:-2]).strip()


def escape(text: str) -> str:
    text = re.sub(r'[\\@<>&#%"]|--', r"\\\g<0>", text)
    return re.sub(r"`([^`]+)`", r"<tt>\1</tt>", text)


def markup_of(text: str) -> str:
    parts = []
    for is_indented, lines in itertools.groupby(
        re.split(r"\n\n+", text), lambda paragraph: paragraph.startswith("  ")
    ):
        joined = "\n\n".join(lines)
        if is_indented:
            parts.append(f"\\verbatim\n{textwrap.dedent(joined)}\n\\endverbatim")
        else:
            parts.append(escape(joined))
    # Doxygen would take these for the limits of a comment.
    return "\n\n".join(parts).replace("*/", "*&zwj;/").replace("/*", "/&zwj;*")


def with_member_groups(source: str) -> str:
    """A line such as `/* out */` describes the members below it, up to the next such line."""
    return MEMBERS.sub(lambda match: f"@MEMBERS {match[1]}\n{match[2]}@END\n", source)


def with_shared_comments(source: str) -> str:
    """Functions that follow each other without an empty line share their comment."""
    return FUNCTIONS.sub(
        lambda match: re.sub(r"(?m)^(?=DEBROS_API)", lambda _: match[1], match[2]), source
    )


def convert(original: str, is_main: bool) -> str:
    source = with_shared_comments(with_member_groups(original))
    groups: list[str] = []

    def begin_group(title: str) -> str:
        end = "/** @} */\n" if groups else ""
        groups.append("-".join(re.findall(r"\w+", title.lower())))
        return f"{end}/** \\defgroup {groups[-1]} {title}\n@{{ */"

    def replace(match: re.Match[str]) -> str:
        text = text_of(match[0])
        if match["literal"] or FOR_TOOLS.match(text):
            return match[0]
        if match.start() == 0:
            return f"/** \\mainpage Overview\n{markup_of(text)}\n<TOPICS> */" * is_main
        if section := SECTION.fullmatch(text):
            # The classes of C++ need no groups.
            return "" if match[0].lstrip().startswith("//") else begin_group(section[1])
        before = source[source.rfind("\n", 0, match.start()) + 1 : match.start()]
        if before.strip():
            is_member = before.rstrip()[-1] not in "({"
            return f"/**< {markup_of(re.sub(r'[ ]{2,}', ' ', text))} */" * is_member
        is_alone = source.startswith("\n\n", match.end()) and not text.startswith("The next")
        if groups and is_alone:
            return f"/** @}} */\n/** \\addtogroup {groups[-1]}\n{markup_of(text)}\n@{{ */"
        return f"/** {markup_of(text)} */"

    result = TOKEN.sub(replace, source)
    result = re.sub(r"@MEMBERS (.*)", r"/** \\name \1 */\n/**@{*/", result)
    result = result.replace("@END\n", "/**@}*/\n")
    topics = "".join(f"<li>\\ref {name}</li>" for name in groups)
    index = f"<h2>Topics</h2><ul>{topics}</ul>" if groups else "See the namespace \\ref debros."
    return result.replace("<TOPICS>", f"\n{index}") + ("/** @} */\n" if groups else "")


if __name__ == "__main__":
    header = pathlib.Path(sys.argv[1])
    sys.stdout.write(convert(header.read_text(), header.name in MAIN_HEADERS))
