#!/usr/bin/env python3
"""Takes the place of protoc-c where a system lacks it: building that needs all of Protobuf.

    proto_to_c.py --c_out=FOLDER [--proto_path=FOLDER] FILE

It writes the structs and descriptors that the runtime of protobuf-c reads. It knows what our
.proto files use, and refuses the rest. test/scripts/proto_to_c_test.py compares the two.
"""

from __future__ import annotations

import argparse
import re
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

NUMBERS = {"bool": "protobuf_c_boolean", "double": "double", "float": "float"}
for bits in "32", "64":
    NUMBERS.update({kind + bits: f"int{bits}_t" for kind in ("int", "sint", "sfixed")})
    NUMBERS.update({kind + bits: f"uint{bits}_t" for kind in ("uint", "fixed")})
SCALARS = {**NUMBERS, "bytes": "ProtobufCBinaryData", "string": "char *"}
FIELD = r"(?:(optional|required|repeated) )?(\w+) ([a-z0-9_]+) = (\d+)( \[packed = true\])?;"


@dataclass(order=True)
class Field:
    """Or a value of an enum."""

    number: int
    name: str
    type: str = ""
    label: str = "none"
    oneof: str = ""
    packed: bool = False


@dataclass
class Type:
    kind: str  # message or enum
    path: list[str]  # from the package down
    package: str
    is_proto3: bool
    fields: list[Field] = field(default_factory=list)

    @property
    def c_name(self) -> str:
        return "__".join(map(camel, self.path))

    @property
    def prefix(self) -> str:
        return re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "_", "__".join(self.path)).lower()


def camel(name: str) -> str:
    return "".join(word[:1].upper() + word[1:] for word in name.split("_"))


def parse(text: str) -> list[Type]:
    types: list[Type] = []
    scopes: list[Type] = []
    package, oneof, is_proto3 = "", "", False
    for part in re.findall(r"[^;{}]*[;{}]|\S+", re.sub(r"//.*", "", text)):
        line = " ".join(part.split())
        if found := re.fullmatch(r'syntax = "proto([23])";', line):
            is_proto3 = found[1] == "3"
        elif found := re.fullmatch(r"package (\w+);", line):
            package = found[1]
        elif found := re.fullmatch(r"(message|enum) (\w+) \{", line):
            outer = scopes[-1].path if scopes else package.split()
            scopes.append(Type(found[1], [*outer, found[2]], package, is_proto3))
        elif found := re.fullmatch(r"oneof (\w+) \{", line):
            oneof = found[1]
        elif line == "}" and oneof:
            oneof = ""
        elif line == "}" and scopes:
            types.append(scopes.pop())
        elif scopes and (found := re.fullmatch(r"(\w+) = (\d+);", line)):
            scopes[-1].fields.append(Field(int(found[2]), found[1]))
        elif scopes and (found := re.fullmatch(FIELD, line)):
            label = found[1] or ("none" if is_proto3 else "optional")
            packed = label == "repeated" and (is_proto3 or bool(found[5]))
            new = Field(int(found[4]), found[3], found[2], label, oneof, packed)
            scopes[-1].fields.append(new)
        elif not line.startswith("reserved "):
            raise ValueError(f"cannot read '{line}'")
    if scopes:
        raise ValueError(f"{scopes[-1].path[-1]} has no end")
    return types


def find(types: list[Type], user: Type, name: str) -> Type:
    for depth in range(len(user.path), -1, -1):
        for each in types:
            if each.path == [*user.path[:depth], name]:
                return each
    raise ValueError(f"there is no type {name}")


class Member:
    """What a field is in C."""

    def __init__(self, types: list[Type], message: Type, one: Field) -> None:
        self.kind, self.descriptor, self.default, self.initial = one.type, "NULL", "NULL", ""
        self.c_type = SCALARS.get(one.type, "")
        if not self.c_type:
            other = find(types, message, one.type)
            self.kind, self.descriptor = other.kind, f"&{other.prefix}__descriptor"
            self.c_type = other.c_name + (" *" if other.kind == "message" else "")
            self.initial = str(other.fields[0].number) if other.kind == "enum" else ""
        elif one.type == "string" and message.is_proto3:
            self.default = self.initial = "(char *)protobuf_c_empty_string"
        self.quantifier, self.flags = "", "0"
        self.declaration = f"{self.c_type} {one.name};"
        if one.oneof:
            self.quantifier, self.initial = f"{one.oneof}_case", ""
            self.flags = "PROTOBUF_C_FIELD_FLAG_ONEOF"
        elif one.label == "repeated":
            self.quantifier, self.initial = f"n_{one.name}", ""
            self.declaration = f"size_t {self.quantifier}; {self.c_type} *{one.name};"
            if one.packed and self.kind in [*NUMBERS, "enum"]:
                self.flags = "PROTOBUF_C_FIELD_FLAG_PACKED"
        elif one.label == "optional" and self.kind not in ("message", "string"):
            self.quantifier = f"has_{one.name}"
            self.declaration = f"protobuf_c_boolean {self.quantifier}; {self.declaration}"


def c_enum(name: str, prefix: str, values: list[Field]) -> str:
    rows = "".join(f"{(prefix + one.name).upper()} = {one.number},\n" for one in values)
    return f"typedef enum {{\n{rows}{name}__IS_INT = INT_MAX\n}} {name};"


def functions(message: Type) -> Iterator[tuple[str, str]]:
    """The head and the body of each."""
    name, prefix, runtime = message.c_name, message.prefix, "protobuf_c_message"
    yield (
        f"void {prefix}__init({name} *m)",
        f"static const {name} empty = {prefix.upper()}__INIT; *m = empty;",
    )
    yield (
        f"size_t {prefix}__get_packed_size(const {name} *m)",
        f"return {runtime}_get_packed_size(&m->base);",
    )
    yield (
        f"size_t {prefix}__pack(const {name} *m, uint8_t *out)",
        f"return {runtime}_pack(&m->base, out);",
    )
    yield (
        f"{name} *{prefix}__unpack(ProtobufCAllocator *a, size_t size, const uint8_t *data)",
        f"return ({name} *){runtime}_unpack(&{prefix}__descriptor, a, size, data);",
    )
    yield (
        f"void {prefix}__free_unpacked({name} *m, ProtobufCAllocator *a)",
        f"{runtime}_free_unpacked((ProtobufCMessage *)m, a);",
    )


def struct(types: list[Type], message: Type) -> Iterator[str]:
    members = {one.name: Member(types, message, one) for one in message.fields}
    body = [members[one.name].declaration for one in message.fields if not one.oneof]
    for oneof in dict.fromkeys(one.oneof for one in message.fields if one.oneof):
        cases = [one for one in message.fields if one.oneof == oneof]
        name = f"{message.c_name}__{camel(oneof)}Case"
        yield c_enum(name, f"{message.prefix}__{oneof}_", [Field(0, "_not_set"), *cases])
        body += [f"{name} {oneof}_case;", "union {"]
        body += [*(members[one.name].declaration for one in cases), "};"]
    yield from [f"struct {message.c_name} {{", "ProtobufCMessage base;", *body, "};"]
    values = [f".base = PROTOBUF_C_MESSAGE_INIT(&{message.prefix}__descriptor)"]
    values += [f".{name} = {each.initial}" for name, each in members.items() if each.initial]
    yield f"#define {message.prefix.upper()}__INIT {{{', '.join(values)}}}"
    yield from (head + ";" for head, _ in functions(message))


def header(types: list[Type], stem: str) -> Iterator[str]:
    # A build has several copies of it, so `#pragma once` is not enough.
    yield f"#ifndef {stem.upper()}_PB_C_H\n#define {stem.upper()}_PB_C_H"
    yield "#include <protobuf-c/protobuf-c.h>\nPROTOBUF_C__BEGIN_DECLS"
    for each in types:
        yield f"extern const ProtobufC{camel(each.kind)}Descriptor {each.prefix}__descriptor;"
        if each.kind == "enum":
            yield c_enum(each.c_name, each.prefix + "__", each.fields)
        else:
            yield f"typedef struct {each.c_name} {each.c_name};"
    for each in types:
        if each.kind == "message":
            yield from struct(types, each)
    yield "PROTOBUF_C__END_DECLS\n#endif"


def array(c_type: str, rows: list[str]) -> str:
    return f"(const {c_type}[]){{\n" + ",\n".join(rows) + "}" if rows else "NULL"


def field_descriptor(types: list[Type], message: Type, one: Field) -> str:
    member = Member(types, message, one)
    quantifier = f"offsetof({message.c_name}, {member.quantifier})" if member.quantifier else 0
    return (
        f'{{"{one.name}", {one.number}, PROTOBUF_C_LABEL_{one.label.upper()}, '
        f"PROTOBUF_C_TYPE_{member.kind.upper()}, {quantifier}, "
        f"offsetof({message.c_name}, {one.name}), {member.descriptor}, {member.default}, "
        f"{member.flags}}}"
    )


def descriptor(types: list[Type], of: Type) -> Iterator[str]:
    """The members of ProtobufCMessageDescriptor or ProtobufCEnumDescriptor, in their order."""
    fields = sorted(of.fields)
    by_name = sorted((one.name, n) for n, one in enumerate(fields))
    yield f"PROTOBUF_C__{of.kind.upper()}_DESCRIPTOR_MAGIC"
    yield from (f'"{x}"' for x in (".".join(of.path), of.path[-1], of.c_name, of.package))
    if of.kind == "enum":
        rows = [f'{{"{x.name}", "{of.prefix.upper()}__{x.name}", {x.number}}}' for x in fields]
        yield f"{len(fields)}, {array('ProtobufCEnumValue', rows)}, {len(fields)}"
        yield array("ProtobufCEnumValueIndex", [f'{{"{name}", {n}}}' for name, n in by_name])
    else:
        rows = [field_descriptor(types, of, one) for one in fields]
        yield f"sizeof({of.c_name}), {len(fields)}, {array('ProtobufCFieldDescriptor', rows)}"
        yield array("unsigned", [str(n) for _, n in by_name])
    numbers = [one.number for one in fields]
    runs = [f"{{{x}, {n}}}" for n, x in enumerate(numbers) if x - 1 not in numbers]
    yield f"{len(runs)}, " + array("ProtobufCIntRange", [*runs, f"{{0, {len(fields)}}}"])
    if of.kind == "message":
        yield f"(ProtobufCMessageInit){of.prefix}__init"


def source(types: list[Type], stem: str) -> Iterator[str]:
    yield f'#include "{stem}.pb-c.h"'
    for each in types:
        yield f"const ProtobufC{camel(each.kind)}Descriptor {each.prefix}__descriptor = {{"
        yield ",\n".join(descriptor(types, each)) + "};"
        if each.kind == "message":
            yield from (f"{head} {{ {body} }}" for head, body in functions(each))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--c_out", type=Path, required=True)
    parser.add_argument("--proto_path", help="ignored: there are no imports")
    parser.add_argument("file", type=Path)
    arguments = parser.parse_args()
    stem = arguments.file.stem
    try:
        types = parse(arguments.file.read_text(encoding="utf-8"))
        for ending, lines in ("h", header(types, stem)), ("c", source(types, stem)):
            (arguments.c_out / f"{stem}.pb-c.{ending}").write_text("\n".join(lines) + "\n")
    except ValueError as error:
        sys.exit(f"{arguments.file}: {error}. Install protoc-c, or extend {sys.argv[0]}.")


if __name__ == "__main__":
    main()
