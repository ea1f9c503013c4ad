#!/usr/bin/env python3
"""Writes the blocking classes of the package: those for asyncio, without the waiting.

Run as blocking.py _async_kv.py _blocking_kv.py.
"""

import re
import sys

WORDS = {
    r"\bAsync(?=[A-Z])": "",  # AsyncConnection, AsyncIterator
    r"\b(async|await) ": "",
    r"\b_async(?=\w* import)": "_blocking",
    r"\b__a(?=(enter|exit|iter|next)__)": "__",
    r"\baclose\b": "close",
    "StopAsyncIteration": "StopIteration",
}


def without(word: str, text: str) -> str:
    """`word`[X] becomes X, also where X has brackets."""
    while (start := text.find(word + "[")) != -1:
        at = start + len(word) + 1
        depth = 1
        while depth > 0:
            depth += {"[": 1, "]": -1}.get(text[at], 0)
            at += 1
        text = text[:start] + text[start + len(word) + 1 : at - 1] + text[at:]
    return text


def main(source: str, target: str) -> None:
    """Reads the one and writes the other."""
    with open(source, encoding="utf-8") as file:
        text = file.read()
    text = without("Reply", without("Awaitable", text))
    text = text.replace("from ._reply import Reply\n", "")
    for pattern, word in WORDS.items():
        text = re.sub(pattern, word, text)
    with open(target, "w", encoding="utf-8") as file:
        file.write(text)


if __name__ == "__main__":
    main(*sys.argv[1:])
