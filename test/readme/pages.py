"""The first commands of each page of the manual, and the test that runs them.

They are the first block that uses the product, and the blocks that prepare for it.
first_commands_test.py runs them, unless FOLLOWED names another test. What installs or
compiles is left to the soak.

    pages.py TEST    is confirm() for other languages: stdin has what the test has run
"""

import dataclasses
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
STORY = ["deploy", "zones", "size", "monitor", "upgrade", "replace", "backup"]

# Each of these tests proves by confirm() that it has run the first commands of its pages.
FOLLOWED = {
    "test/readme/readme_test.py": ["README.md"],
    "test/readme/start_test.py": ["docs/start.md"],
    "test/readme/operate_test.py": [f"docs/operate/{name}.md" for name in STORY],
    "test/readme/homes_test.py": ["docs/operate/homes.md"],
    "test/readme/recover_test.py": ["docs/operate/recover.md"],
    "test/gateway/hrana_test.py": ["docs/use/libsql.md"],
    "test/python/docs_test.py": ["docs/use/python.md"],
    "test/nodejs/prisma_test.js": ["docs/use/prisma.md"],
    "test/nodejs/docs_test.js": [
        f"docs/use/{name}.md" for name in ("node", "drizzle", "knex", "kysely")
    ],
}
# These are about a checkout, and need no cluster. The soak runs their first block.
OF_A_CHECKOUT = [
    "docs/internals/benchmarks.md",
    "docs/internals/testing.md",
    "docs/reference/api.md",
    "docs/use/install.md",
]

NO_COMMANDS = {"", "text", "json", "toml", "prisma"}
INSTALLS = re.compile(r"(\./)?scripts/|(pip|npm) install ")
PREPARES = re.compile(rf"{INSTALLS.pattern}|export |\S*debros dev\b")


@dataclasses.dataclass
class Block:
    language: str
    text: str
    before: str  # the page up to here

    def commands(self) -> list[str]:
        """A program counts as one."""
        if self.language == "console":
            return re.findall(r"^(?:\w+@\w+)?[$#] (.*)", self.text, re.M)
        if self.language == "sh":
            return re.findall(r"^[^#\n](?:.*\\\n)*.*", self.text, re.M)
        return [] if self.language == "yaml" else [self.text]


def all_pages() -> list[str]:
    return ["README.md", *sorted(str(x.relative_to(ROOT)) for x in ROOT.glob("docs/**/*.md"))]


def first_blocks_of(text: str) -> list[Block]:
    blocks = []
    for found in re.finditer(r"^```(\S*)\n(.*?)^```$", text, re.M | re.S):
        block = Block(found[1], found[2], text[: found.start()])
        if not block.language and re.match(r"debros |curl |\./|\$ ", block.text):
            block.language = "console" if block.text[0] == "$" else "sh"
        if block.language not in NO_COMMANDS:
            blocks.append(block)
            if not all(map(PREPARES.match, block.commands())):
                break
    return blocks


def first_blocks(page: str) -> list[Block]:
    return first_blocks_of((ROOT / page).read_text("utf-8"))


def first_commands(page: str) -> list[str]:
    return [command for block in first_blocks(page) for command in block.commands()]


def for_the_soak(page: str) -> list[str]:
    if page in OF_A_CHECKOUT:
        return first_blocks(page)[0].commands()
    return [command for command in first_commands(page) if INSTALLS.match(command)]


def confirm(test: str, ran: list[str]) -> None:
    """`ran` has the commands and programs that the file `test` has run with success."""
    lines = "\n".join(["", *ran, ""])
    for page in FOLLOWED[pathlib.Path(test).resolve().relative_to(ROOT).as_posix()]:
        for command in first_commands(page):
            has_run = INSTALLS.match(command) or f"\n{command}\n" in lines
            assert has_run, f"{page}: {test} has not run this as it is printed:\n{command}"


if __name__ == "__main__":
    confirm(sys.argv[1], [sys.stdin.read()])
