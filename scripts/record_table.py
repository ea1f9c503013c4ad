"""Reads cpp/records.toml. The classes Record and Field explain its columns."""

import re
import tomllib
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from typing import Any

from generated import camel_case

PATH = "cpp/records.toml"
LANGUAGES = ("cpp", "python", "javascript", "http", "program")


@dataclass(frozen=True)
class Type:
    """A type in each language. In a conversion, {} stands for the value."""

    c: str
    cpp: str
    python: str
    typescript: str
    schema: dict[str, Any]  # of OpenAPI
    cpp_default: str = ""
    python_default: str = "0"
    # From C:
    from_c: str = "{}"
    to_json: str = "{}"
    # From C++:
    to_python: str = "{}"
    to_js: str = "{}"
    to_cell: str = "debros::Value({})"  # of `debros status`
    # For the comments, by language:
    unit: dict[str, str] = field(default_factory=dict)
    nothing: dict[str, str] = field(default_factory=dict)  # the value of `none`; or 0


def reference(name: str) -> dict[str, Any]:
    """Refers to another schema of OpenAPI."""
    return {"$ref": f"#/components/schemas/{name}"}


def _enum(name: str, function: str, typescript: str, schema: dict[str, Any]) -> Type:
    """C++ keeps the number. The others get the word that `function` returns."""
    word = function + "({})"
    return replace(
        Type(f"enum {name}", name, "str", typescript, schema, python_default='""'),
        to_json=word,
        to_python=word,
        to_js=word,
        to_cell=f"debros::Value({word})",
    )


def _duration(cpp: str) -> Type:
    return replace(
        Type("uint64_t", cpp, "float", "number", NATURAL, python_default="0.0"),
        from_c=cpp + "({})",
        to_cell="debros::Value(std::chrono::duration<double>({}).count())",
        unit={"javascript": "In milliseconds."},
    )


def _time(from_c: str, unit: str) -> Type:
    return replace(
        Type("int64_t", "UnixTime", "float", "Date", NATURAL, python_default="0.0"),
        from_c=from_c,
        to_cell="time_value({})",
        unit={"http": f"Unix time in {unit}."},
        nothing={"javascript": "null"},
    )


NATURAL = {"type": "integer", "minimum": 0}
STRING = {"type": "string"}
EMPTY = dict.fromkeys(LANGUAGES, "Empty")
U64 = Type("uint64_t", "std::uint64_t", "int", "number", NATURAL, to_cell="integer({})")
TEXT = replace(
    Type("const char *", "std::string", "str", "string", STRING, python_default='""'),
    from_c="text({})",
    nothing=EMPTY,
)
TYPES = {
    "u32": replace(U64, c="uint32_t", cpp="std::uint32_t"),
    "u64": U64,
    "big": replace(U64, typescript="bigint", to_js="big(env, {})"),  # it can be above 2^53
    "real": Type("double", "double", "float", "number", {"type": "number"}),
    "flag": replace(
        Type("bool", "bool", "bool", "boolean", {"type": "boolean"}, python_default="False"),
        to_cell="{}",
    ),
    "text": TEXT,
    "bytes": replace(
        Type("debros_bytes", "std::string", "bytes", "Buffer", STRING, python_default='b""'),
        from_c="to_string({})",
        to_python="to_bytes({})",
        to_js="buffer(env, {})",
    ),
    "ms": _duration("std::chrono::milliseconds"),
    "us": _duration("std::chrono::microseconds"),
    "silence": replace(  # milliseconds, or DEBROS_NEVER_HEARD
        _duration("std::optional<std::chrono::milliseconds>"),
        python="float | None",
        typescript="number | null",
        schema=NATURAL | {"nullable": True},
        from_c="from_silence({})",
        to_json="Silence{{{}}}",
        nothing={"cpp": "None", "python": "None", "javascript": "null", "http": "null"},
    ),
    "unix_s": _time("from_unix_seconds({})", "seconds"),
    "unix_ms": _time("UnixTime(std::chrono::milliseconds({}))", "milliseconds"),
    "version": replace(
        TEXT,
        c="uint32_t",
        schema=NATURAL,
        from_c="version_text({})",
        unit=dict.fromkeys(LANGUAGES, 'Such as "3.40.1".') | {"http": "3040001 is 3.40.1."},
        nothing=EMPTY | {"http": "0"},
    ),
    "role": _enum("debros_role", "debros_role_name", "Role", reference("Role")),
    "health": _enum(
        "debros_health_state", "debros_health_name", "Health", reference("HealthState")
    ),
    "verify_state": _enum(
        "debros_verify_state",
        "debros::detail::verify_state_name",
        "'ok' | 'damaged' | 'unchecked'",
        STRING,
    ),
    "metric_type": replace(TEXT, c="enum debros_metric_type", from_c="metric_type_name({})"),
    "error": replace(
        _enum("int", "debros::detail::error_name", "string", STRING),
        c="int",
        to_json="debros_err_name({})",
        nothing=EMPTY | {"cpp": "0", "http": "OK"},
    ),
}


def _check_words(what: str, words: Iterable[str], known: Iterable[str]) -> None:
    for word in sorted(set(words) - set(known)):
        raise ValueError(f"{what} {word} is not one of {', '.join(known)}")


def spelled(text: str, language: str) -> str:
    """A comment with the quotes of the language, and its spelling of `such_names`."""
    if language == "javascript":
        return re.sub(r"`.*?`", lambda name: camel_case(name[0]), text).replace('"', "'")
    return text.replace('"', "`") if language in ("http", "program") else text


@dataclass
class Field:
    """A row of [RECORD.fields]."""

    name: str  # its key: the name in C and in HTTP
    type: Type  # one of TYPES, or a list: "text[]", "Lease[]". `unlike` replaces parts of it
    about: str = ""
    about_in: dict[str, str] = field(default_factory=dict)  # another text for a language
    none: str = ""  # what 0 or "" means. In JavaScript such a time is null,
    omitted: bool = False  # or with this, it is missing
    # TypeScript or OpenAPI had the record before this field, and so must not require it:
    # programs build such objects, and older members answer without it.
    optional_in: list[str] = field(default_factory=list)
    words: list[str] = field(default_factory=list)  # all values of a text
    cpp: str = ""  # its name there; by default `name` without _ms or _us
    python: str = ""  # by default that of C++
    javascript: str = ""  # by default that of Python, in camel case
    count: str = ""  # the member of C with the length of a list; by default n_NAME
    getter: str = ""  # C has this function in place of a member
    hidden_in: list[str] = field(default_factory=list)
    only_http: bool = False  # it is not in C: gateway/admin/answers.cpp writes it by hand
    by_hand: bool = False  # cli/commands/cmd_net.cpp gives it a form of its own

    def __post_init__(self) -> None:
        _check_words("the language", [*self.hidden_in, *self.about_in], LANGUAGES)
        _check_words("the language", self.optional_in, ("javascript", "http"))
        self.cpp = self.cpp or re.sub(r"_[mu]s$", "", self.name)
        self.python = self.python or self.cpp
        self.javascript = self.javascript or camel_case(self.python)
        if self.only_http:
            self.hidden_in = [language for language in LANGUAGES if language != "http"]

    def is_required(self, language: str) -> bool:
        """In TypeScript or OpenAPI."""
        is_omitted = self.omitted and language == "javascript"
        return not is_omitted and language not in self.optional_in

    def describe(self, language: str) -> str:
        """Its comment, or ""."""
        parts = [self.about_in.get(language, self.about), self.type.unit.get(language, "")]
        if self.words and language != "javascript":
            *others, last = (f'"{word}"' for word in self.words)
            parts.insert(0, f"One of {', '.join(others)} and {last}.")
        if self.omitted and language == "javascript":
            parts.append(f"Missing: {self.none}.")
        elif self.none:
            parts.append(f"{self.type.nothing.get(language, '0')}: {self.none}.")
        return spelled(" ".join(filter(None, parts)), language)


@dataclass
class Record:
    """A section of the table."""

    name: str  # its key: the name in C++
    fields: list[Field]  # in the order of C++
    c: str  # the struct in debros.h
    about: str
    names: dict[str, str] = field(default_factory=dict)  # another name in a language
    hidden_in: list[str] = field(default_factory=list)
    left_out: str = ""  # members of the struct that are inputs, or results of other calls
    order: dict[str, str] = field(default_factory=dict)  # the first fields in a language
    items: int = 0  # the length of Python's tuple. Later fields are only attributes
    required_items: int = 0  # the items behind so many have a default
    methods: dict[str, str] = field(default_factory=dict)  # functions of _values.py

    def __post_init__(self) -> None:
        _check_words("the language", [*self.hidden_in, *self.names, *self.order], LANGUAGES)
        for names in self.order.values():
            _check_words("the field", names.split(), [f.name for f in self.fields])
        most = len(self.fields_in("python"))
        if "python" not in self.hidden_in and not 0 < self.items <= most:
            raise ValueError(f"items is {self.items}, and must be from 1 to {most}")
        self.required_items = self.required_items or self.items

    def name_in(self, language: str) -> str:
        """The name that users of the language write."""
        return self.names.get(language, self.name)

    def fields_in(self, language: str) -> list[Field]:
        """The fields that the language has, in its order."""
        first = {name: i for i, name in enumerate(self.order.get(language, "").split())}
        shown = [f for f in self.fields if language not in f.hidden_in]
        return sorted(shown, key=lambda f: first.get(f.name, len(first)))

    def as_type(self) -> Type:
        """As the item of a list."""
        python, javascript, http = map(self.name_in, ("python", "javascript", "http"))
        return Type(self.c, self.name, python, javascript, reference(http))


def _list_of(item: Type, from_c: str) -> Type:
    """In its conversions from C, {} stands for the pointer and the count."""
    return Type(
        f"{item.c}const *" if item is TEXT else f"const {item.c} *",
        f"std::vector<{item.cpp}>",
        f"list[{item.python}]",
        f"{item.typescript}[]",
        {"type": "array", "items": item.schema},
        python_default="()",
        from_c=from_c,
        to_cell="{}" if item is TEXT else "Numbers({0}.begin(), {0}.end())",
    )


class Table:
    """The content of records.toml. Raises ValueError for a row that would give wrong code."""

    def __init__(self, text: str) -> None:
        self.records: dict[str, Record] = {}
        self._types = TYPES | {
            "text[]": _list_of(TEXT, "strings({})"),
            "u32[]": _list_of(TYPES["u32"], "numbers({})"),
            "u64[]": _list_of(U64, "numbers({})"),
        }
        for name, section in tomllib.loads(text).items():
            try:
                fields = [self._field(*row) for row in section.pop("fields", {}).items()]
                record = self.records[name] = Record(name, fields, **section)
            except (TypeError, ValueError) as error:
                raise ValueError(f"{name}: {error}") from None
            self._types[f"{name}[]"] = _list_of(record.as_type(), f"list<{name}>({{}}, from_c)")

    def _field(self, name: str, row: dict[str, Any]) -> Field:
        word = row.pop("type", "")
        _check_words(f"{name}: the type", [word], self._types)
        if word.endswith("[]"):
            row.setdefault("count", f"n_{name}")
        return Field(name, replace(self._types[word], **row.pop("unlike", {})), **row)

    def records_in(self, language: str) -> list[Record]:
        """The records that the language has."""
        return [record for record in self.records.values() if language not in record.hidden_in]
