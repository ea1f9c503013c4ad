"""Breaks text into the rows of a terminal.

If the terminal broke a long message itself, its author could choose what the next row
begins with, and imitate a message of somebody else.
"""

import re
import unicodedata

from prompt_toolkit.utils import get_cwidth

JOINERS = "\u200c\u200d"  # Persian and emojis need these invisible characters
EMOJI_STYLE = "\ufe0f"  # makes the character before it wide
FIRST_EMOJI = "\U0001f000"
MARKS_MAX = 4  # accents on one letter; more would cover other rows
TEXT_MIN = 20  # columns beside the head; with fewer, the text begins below it


def cells(char: str) -> int:
    """The columns of a character. If terminals do not agree, the larger number."""
    category = unicodedata.category(char)
    if char in JOINERS or category in ("Mn", "Me"):
        return int(char == EMOJI_STYLE)
    is_wide = char >= FIRST_EMOJI or unicodedata.east_asian_width(char) in ("W", "F")
    return 2 if is_wide or category == "Cn" else max(1, get_cwidth(char))


def width(text: str) -> int:
    """The columns of a text."""
    return sum(map(cells, text))


def clean(text: str) -> str:
    """Replaces what can move the cursor, hide text, or change its direction."""
    shown, marks = [], 0
    for char in text.replace("\t", " "):
        is_control = unicodedata.category(char) in ("Cc", "Cf", "Cs", "Zl", "Zp")
        safe = "?" if is_control and char not in JOINERS else char
        marks = 0 if cells(safe) else marks + 1
        if marks <= MARKS_MAX:
            shown.append(safe)
    return "".join(shown)


def wrap(text: str, columns: int) -> list[str]:
    """Breaks at spaces, and inside a word that is longer than a row."""
    done, row, used = [], "", 0
    for gap, word in re.findall(r"( *)([^ ]+)", clean(text).rstrip(" ")):
        if used + len(gap) + min(width(word), columns) <= columns:
            row, used = row + gap, used + len(gap)
        elif row:
            done.append(row)
            row, used = "", 0
        for char in word:
            if row and used + cells(char) > columns:
                done.append(row)
                row, used = "", 0
            row, used = row + char, used + cells(char)
    return [*done, row]


def rows(head: str, mark: str, text: str, columns: int) -> list[str]:
    """Lays out "HEAD MARK TEXT". Every further row of the text also begins with the mark."""
    columns -= 1  # the diamond is wide in some terminals
    indent = width(head)
    if columns - indent - len(mark) - 2 >= TEXT_MIN:
        first, *more = wrap(text, columns - indent - len(mark) - 2)
        return [f"{head} {mark} {first}", *(f"{'':{indent}} {mark} {row}" for row in more)]
    above = wrap(" ".join(head.split()), columns) if head.strip() else []
    return [*above, *(f"{mark} {row}" for row in wrap(text, columns - len(mark) - 1))]
