#!/usr/bin/env python3
"""Writes the settings of libdebros/host/runtime/settings.toml into the code and the manuals.

    scripts/settings.py            writes the files
    scripts/settings.py --check    changes nothing; fails if a file is out of date

generated.py says how it fills the files of PARTS.
"""

import json
import sys
import textwrap
import tomllib
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from generated import COLUMNS, Lines, Parts, camel_case, main, wrap

TABLE = "libdebros/host/runtime/settings.toml"
UNITS = {
    "number": {"": 1},
    "duration": {"ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000},
    "bytes": {"": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "TiB": 1 << 40},
}
TEXTS = ("text", "path", "protocol", "word")
LISTS = ("listen", "advertise", "peers", "texts")
LANGUAGES = ("c", "cpp", "python", "javascript")
# The types in each of LANGUAGES.
TYPES = {
    "number": ("uint{bits}_t ", "std::uint{bits}_t", "int", "number"),
    "bytes": ("uint{bits}_t ", "std::uint{bits}_t", "int", "number"),
    "duration": ("debros_msec ", "std::chrono::milliseconds", "float", "number"),
    "flag": ("bool ", "bool", "bool", "boolean"),
    "level": ("enum debros_log_level ", "debros_log_level", "str", "LogLevel"),
    **dict.fromkeys(TEXTS, ("const char *", "std::string", "str", "string")),
    **dict.fromkeys(
        LISTS, ("const char *const *", "std::vector<std::string>", "Sequence[str]", "string[]")
    ),
}


@dataclass
class Setting:
    """One row of the table. docs/internals/settings.md explains the fields."""

    name: str
    type: str
    about: str
    key: str = ""
    default: int | str = ""
    min: int | str = 0
    max: int | str = ""
    min_name: str = ""
    max_name: str = ""
    none: str = ""
    unit: str = ""
    bits: int = 0
    alias: str = ""
    lenient: bool = False
    secret: bool = False
    only_program: bool = False
    words: list[str] = field(default_factory=list)
    flag: list[str] = field(default_factory=list)
    used_by: list[str] = field(default_factory=lambda: ["node"])
    hidden_in: list[str] = field(default_factory=list)
    c: dict[str, Any] = field(default_factory=dict)
    javascript: dict[str, Any] = field(default_factory=dict)
    program: dict[str, Any] = field(default_factory=dict)

    def __post_init__(self) -> None:
        """Refuses a row that would give wrong code."""
        self.bits = self.bits or (64 if self.type == "bytes" else 32)
        self._need(self.type in TYPES, f"the type must be one of {', '.join(TYPES)}")
        self._need(
            set(self.used_by) <= {"node", "client", "command"}, "unknown word in used_by"
        )
        self._need(self.type != "flag" or self.default == "", "a flag is false by default")
        self._need(self.type != "duration" or self.low > 0, "a duration needs a min above 0")
        self._need(self.low <= self.high < 1 << self.bits, "max is below min, or too large")
        if self.type in UNITS and self.default != "":
            inside = self.low <= self.number(self.default) <= self.high
            self._need(inside, f"the default {self.default} is not from min to max")

    def _need(self, holds: bool, text: str) -> None:
        if not holds:
            raise ValueError(f"{self.name}: {text}")

    def number(self, value: int | str) -> int:
        """Converts "30s" to milliseconds and "1MiB" to bytes; "" is 0."""
        units = UNITS.get(self.type, UNITS["number"])
        unit = str(value).lstrip("0123456789")
        self._need(not value or unit in units, f"{value} needs one of the units {list(units)}")
        return int(str(value).removesuffix(unit)) * units[unit] if value else 0

    @property
    def low(self) -> int:
        """The lowest value."""
        return self.number(self.min)

    @property
    def high(self) -> int:
        """The highest value, or the most items of a list."""
        return self.number(self.max) or ((1 << 32) - 1 if self.type == "duration" else 0)

    @property
    def shown_default(self) -> str:
        """The default as `debros config show` prints it."""
        if self.type == "bytes" and self.default:
            return str(self.number(self.default))
        return "false" if self.type == "flag" else str(self.default)

    def name_in(self, language: str) -> str:
        """The name that users of the language write."""
        if language == "javascript":
            return camel_case(self.name)
        return self.key if language == "program" else self.name

    def type_in(self, language: str) -> str:
        """The type in one of LANGUAGES."""
        return TYPES[self.type][LANGUAGES.index(language)].format(bits=self.bits)


class Table:
    """The content of settings.toml."""

    def __init__(self, text: str) -> None:
        data = tomllib.loads(text)
        self.all = {name: Setting(name, **row) for name, row in data["setting"].items()}
        self.members: dict[str, dict[str, list[str]]] = data["member"]
        self.library = [s for s in self.all.values() if not s.only_program]
        self.sections: dict[str, list[Setting]] = {}
        for s in self.all.values():
            if s.key:
                self.sections.setdefault(s.key.split(".")[0], []).append(
                    replace(s, **s.program)
                )
        self.keys = [s for section in self.sections.values() for s in section]
        layout = data["layout"]
        self.layout = {one: f"{layout[one]} {layout['both']}".split() for one in ("c", "cpp")}
        for names in self.layout.values():
            for name in set(names) ^ {*self.members, *(s.name for s in self.library)}:
                raise ValueError(f"{name} needs a row, and its name at the end of layout.both")

    def describe(self, s: Setting, language: str) -> str:
        """The sentence of a setting with its bounds and its default."""
        s = replace(s, **getattr(s, language, {}))
        parts = [s.about]
        if s.type in LISTS:
            parts.append(f"At most {s.max}{'' if s.type == 'texts' else ' multiaddrs'}.")
        elif s.type in UNITS:
            parts.append(f"From {s.min} to {s.max}." if s.max else f"At least {s.min}.")
        if s.none:
            parts.append(f"If not set: {s.none}.")
        if s.default != "" and language != "program":
            parts.append(f"Default: {s.default}.")
        return " ".join(parts).format(**{n: o.name_in(language) for n, o in self.all.items()})

    def options(self, language: str, *, client: bool) -> list[Setting]:
        """The settings of a package that clients have, or the ones that they do not have."""
        shown = [s for s in self.library if language not in s.hidden_in]
        return [s for s in shown if ("client" in s.used_by) == client]


def _literal(text: str) -> str:
    parts = textwrap.wrap(text, COLUMNS - 12, drop_whitespace=False, break_on_hyphens=False)
    return "\n     ".join(json.dumps(part) for part in parts) or "nullptr"


def _c_default(s: Setting) -> str:
    if s.type == "level":
        return f"DEBROS_LOG_{str(s.default).upper()}"
    return f"{s.number(s.default) if s.type in UNITS else 0}u"


def _c_members(table: Table) -> Lines:
    for name in table.layout["c"]:
        if s := table.all.get(name):
            code, about = f"{s.type_in('c')}{name};", table.describe(s, "c")
            code += f"\nsize_t n_{name};" if s.type in LISTS else ""
        else:
            code, about = table.members[name]["c"]
        yield from wrap(about, "    /* ", "     * ", " */")
        yield textwrap.indent(code, "    ")


def _c_limits(table: Table) -> Lines:
    for s in table.library:
        for name, value in ((s.min_name, s.low), (s.max_name, s.high)):
            if name:
                yield f"#define {name} {value}u"


def _c_rows(table: Table) -> Lines:
    for s in table.library:
        if s.type in TEXTS:
            yield f"    {{TEXT({s.name})}},"
        elif s.type in LISTS:
            yield f"    {{LIST({s.name}), .max = {s.high}u}},"
        elif s.type == "level" or s.lenient:
            yield f"    {{NUMBER({s.name}, {_c_default(s)}), .max = UINT64_MAX}},"
        elif s.type in UNITS:
            unit = {"duration": "ms", "bytes": "bytes"}.get(s.type, s.unit)
            yield f"    {{NUMBER({s.name}, {_c_default(s)}),"
            yield f'     .min = {s.low}u, .max = {s.high}u, .unit = "{unit and " " + unit}"}},'


def _cpp_member(s: Setting) -> str:
    if s.type in UNITS and s.low == 0 and s.default:
        return f"{'int' if s.bits == 32 else 'std::int64_t'} {s.name} = -1;"
    starts = {"duration": "{0}", "flag": " = false", "level": f" = {_c_default(s)}"}
    return (
        f"{s.type_in('cpp')} {s.name}{starts.get(s.type, ' = 0' if s.type in UNITS else '')};"
    )


def _cpp_members(table: Table) -> Lines:
    for name in table.layout["cpp"]:
        if s := table.all.get(name):
            code, about = _cpp_member(s), table.describe(s, "cpp")
        else:
            code, about = table.members[name]["cpp"]
        yield from wrap(about, "    // ", "    // ")
        yield f"    {code}"


def _cpp_visits(table: Table) -> Lines:
    for s in table.library:
        count = f", &debros_config::n_{s.name}" if s.type in LISTS else ""
        call = f'visit("{s.name}", &Config::{s.name}, &debros_config::{s.name}{count});'
        yield from wrap(call, " " * 4, " " * 10)


def _program_keys(table: Table) -> Lines:
    yield "enum class Key {"
    yield from (f"    {s.name}," for s in table.keys)
    yield "};"
    yield f"constexpr std::size_t key_count = {len(table.keys)};"


def _program_rows(table: Table) -> Lines:
    for s in table.keys:
        marks = json.dumps(["node" in s.used_by, "command" in s.used_by, s.secret])[1:-1]
        yield f'    {{"{s.key}", Kind::{s.type}, "{s.shown_default}",'
        yield f"     {_literal(table.describe(s, 'program'))},"
        row = f'     Use::works, {s.low}, {s.high}, "{s.name}", {marks}'
        if s.flag or s.alias or s.words:
            flag, value, about = map(_literal, s.flag or ["", "", ""])
            row += f",\n     {flag}, {value},\n     {about},"
            row += f"\n     {_literal(s.alias)}, {{{json.dumps(s.words)[1:-1]}}}"
        yield row + "},"


def _python(table: Table, *, client: bool) -> Lines:
    for s in table.options("python", client=client):
        yield f"    {s.name}: {s.type_in('python')}"
        yield from wrap(table.describe(s, "python"), '    """', "    ", '"""')


def _python_defaults(table: Table) -> Lines:
    for name in ("connect_timeout", "request_timeout"):
        s = table.all[name]
        yield f"{name.upper()} = {s.number(s.default) / 1000}"


def _typescript(table: Table, *, client: bool) -> Lines:
    for s in table.options("javascript", client=client):
        unit = " In milliseconds." if s.type == "duration" else ""
        yield from wrap(table.describe(s, "javascript") + unit, "  /** ", "   * ", " */")
        yield f"  {s.name_in('javascript')}?: {s.type_in('javascript')};"


def _yaml(table: Table, *, folder: str) -> Lines:
    examples = {"data_dir": f" {folder}", "listen": "\n    - /ip4/0.0.0.0/tcp/4001"}
    for section, settings in table.sections.items():
        yield f"\n{section}:"
        for s in settings:
            about = f"{table.describe(s, 'program')} (default: {s.shown_default or 'none'})"
            value = s.shown_default or ("[]" if s.type in LISTS else '""')
            yield ""
            yield from wrap(about, "  # ", "  # ")
            yield f"  {s.key.split('.')[1]}:{examples.get(s.name, ' ' + value)}"
    yield ""


def _manual(table: Table) -> Lines:
    def code(*words: str) -> str:
        return ", ".join(f"`{word}`" for word in words if word)

    yield "\n| key | default | meaning | variable and flag | in the library |"
    yield "|---|---|---|---|---|"
    for s in table.keys:
        ways = code("DEBROS_" + s.key.upper().replace(".", "_"), s.alias, *s.flag[:1])
        cells = [code(s.key), code(s.shown_default), table.describe(s, "program"), ways]
        yield f"| {' | '.join(cells)} | {'' if s.only_program else code(s.name)} |"
    for s in table.library:
        if not s.key:
            about = table.describe(s, "program")
            yield f"| | {code(s.shown_default)} | {about} | | `{s.name}` |"
    yield ""


PARTS: Parts[Table] = {
    "libdebros/include/debros.h": {"settings": _c_members},
    "libdebros/host/runtime/settings.h": {"limits": _c_limits},
    "libdebros/host/runtime/settings.c": {"rows": _c_rows},
    "cpp/include/debros/detail/config.hpp": {"settings": _cpp_members, "visits": _cpp_visits},
    "cli/config/config_keys.hpp": {"keys": _program_keys},
    "cli/config/config_keys.cpp": {"rows": _program_rows},
    "bindings/python/debros/_settings.py": {
        "defaults": _python_defaults,
        "client": partial(_python, client=True),
        "node": partial(_python, client=False),
    },
    "bindings/node/lib/settings.d.ts": {
        "client": partial(_typescript, client=True),
        "node": partial(_typescript, client=False),
    },
    "conf/bootstrap.yaml": {"keys": partial(_yaml, folder="data/bootstrap")},
    "conf/node.yaml": {"keys": partial(_yaml, folder="data/node")},
    "docs/reference/configuration.md": {"keys": _manual},
}

if __name__ == "__main__":
    sys.exit(main(TABLE, Table, PARTS))
