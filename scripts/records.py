#!/usr/bin/env python3
"""Writes the records of cpp/records.toml into the code of each language, and the manual.

    scripts/records.py            writes the files of PARTS
    scripts/records.py --check    changes nothing; fails if a file is out of date

record_table.py explains the columns of the table.
"""

import json
import re
import sys
from dataclasses import replace
from functools import partial
from typing import Any

from generated import Lines, Parts, main, wrap
from record_table import PATH, STRING, Field, Record, Table, Type, spelled


def _statement(code: str, indent: int = 4) -> list[str]:
    return wrap(code, " " * indent, " " * (indent + 4))


def _in_c(f: Field) -> str:
    if f.getter:
        return f"{f.getter}(&r)"
    return f"r.{f.name}, r.{f.count}" if f.count else f"r.{f.name}"


# ---- C++ and the program ----


def _cpp_structs(table: Table) -> Lines:
    for record in table.records_in("cpp"):
        yield ""
        yield from wrap(record.about, "// ", "// ")
        yield f"struct {record.name} {{"
        for f in record.fields_in("cpp"):
            yield from wrap(f.describe("cpp"), "    // ", "    // ")
            yield f"    {f.type.cpp} {f.cpp}{{{f.type.cpp_default}}};"
        yield "};"


def _cpp_conversions(table: Table) -> Lines:
    for record in table.records_in("cpp"):
        yield f"\ninline {record.name} from_c(const {record.c} &r)\n{{\n    return {{"
        for f in record.fields_in("cpp"):
            yield from _statement(f.type.from_c.format(_in_c(f)) + ",", 8)
        yield "    };\n}"


def _program(table: Table, *, first: bool) -> Lines:
    status = table.records["Status"]
    for f in status.fields_in("program"):
        if not f.by_hand and (f.name in status.order["program"].split()) == first:
            cell = f.type.to_cell.format(f"s.{f.cpp}")
            yield from _statement(f'add_field(record, "{f.cpp}", {cell});')


def _manual(table: Table) -> Lines:
    yield "\n| field | meaning |\n|---|---|"
    for f in table.records["Status"].fields_in("program"):
        other = f"; in C and HTTP `{f.name}`" if f.name != f.cpp else ""
        yield f"| `{f.cpp}`{other} | {f.describe('program')} |"
    yield ""


# ---- Python ----


def _has_default(record: Record, f: Field) -> bool:
    return record.fields_in("python").index(f) >= record.required_items


def _python_type(record: Record, f: Field) -> Type:
    """All objects share a default, so a list that has one is a tuple."""
    item = re.fullmatch(r"list\[(.*)\]", f.type.python)
    if item and _has_default(record, f):
        return replace(f.type, python=f"tuple[{item[1]}, ...]", to_python="tuple_of({})")
    return f.type


def _python_class(record: Record, head: str, about: str, fields: list[Field]) -> Lines:
    yield f"\n\nclass {head}:"
    if about:
        yield from wrap(about, '    """', "    ", '"""')
        yield ""
    for f in fields:
        kind = _python_type(record, f)
        default = f" = {kind.python_default}" if _has_default(record, f) else ""
        yield f"    {f.python}: {kind.python}{default}"
        if comment := f.describe("python"):
            yield from wrap(comment, '    """', "    ", '"""')


def _python_classes(table: Table) -> Lines:
    for record in table.records_in("python"):
        name, fields = record.name_in("python"), record.fields_in("python")
        if later := fields[record.items :]:
            about = f"{record.about} The fields below are no items of the tuple."
            yield from _python_class(record, f"_{name}(NamedTuple)", "", fields[: record.items])
            yield from _python_class(record, f"{name}(_{name})", about, later)
        else:
            yield from _python_class(record, f"{name}(NamedTuple)", record.about, fields)
        for method, function in record.methods.items():
            yield f"\n    {method} = {function}"
    yield "\n"


def _python_head(record: Record) -> str:
    return f"py::object to_python(const debros::{record.name} &r)"


def _python_declarations(table: Table) -> Lines:
    yield from (_python_head(record) + ";" for record in table.records_in("python"))


def _python_conversions(table: Table) -> Lines:
    for record in table.records_in("python"):
        fields = record.fields_in("python")
        values = [_python_type(record, f).to_python.format(f"r.{f.cpp}") for f in fields]
        items = ", ".join(values[: record.items])
        yield f"\n{_python_head(record)}\n{{"
        yield f'    static const py::handle type = type_named("{record.name_in("python")}");'
        yield from _statement(f"py::object out = record(type, {items});")
        for f, value in list(zip(fields, values, strict=True))[record.items :]:
            yield from _statement(f'py::setattr(out, "{f.python}", item({value}));')
        yield "    return out;\n}"


# ---- Node.js ----


def _js_type(f: Field) -> Type:
    if f.words and f.type.typescript == "string":
        return replace(f.type, typescript=" | ".join(f"'{word}'" for word in f.words))
    if f.type.typescript == "Date" and f.none and not f.omitted:
        return replace(f.type, typescript="Date | null", to_js="date_or_null(env, {})")
    return f.type


def _typescript(table: Table) -> Lines:
    for record in table.records_in("javascript"):
        yield ""
        yield from wrap(spelled(record.about, "javascript"), "/** ", " * ", " */")
        yield f"export interface {record.name_in('javascript')} {{"
        for f in record.fields_in("javascript"):
            if comment := f.describe("javascript"):
                yield from wrap(comment, "  /** ", "   * ", " */")
            mark = "" if f.is_required("javascript") else "?"
            yield f"  {f.javascript}{mark}: {_js_type(f).typescript};"
        yield "}"


def _js_head(record: Record) -> str:
    return f"inline Napi::Value to_js(Napi::Env env, const debros::{record.name} &r)"


def _js_declarations(table: Table) -> Lines:
    yield from (_js_head(record) + ";" for record in table.records_in("javascript"))


def _js_conversions(table: Table) -> Lines:
    for record in table.records_in("javascript"):
        yield f"\n{_js_head(record)}\n{{\n    Object object(env);"
        for f in record.fields_in("javascript"):
            code = f'object("{f.javascript}", {_js_type(f).to_js.format(f"r.{f.cpp}")});'
            if f.omitted:
                yield f"    if (r.{f.cpp} != decltype(r.{f.cpp}){{}}) {{"
                yield from _statement(code, 8)
                yield "    }"
            else:
                yield from _statement(code)
        yield "    return object;\n}"


# ---- HTTP ----


def _http_head(record: Record) -> str:
    return f"void put_fields(JsonWriter &json, const {record.c} &r)"


def _http_declarations(table: Table) -> Lines:
    yield from (_http_head(record) + ";" for record in table.records_in("http"))


def _http_writers(table: Table) -> Lines:
    for record in table.records_in("http"):
        yield f"\n{_http_head(record)}\n{{"
        for f in record.fields_in("http"):
            if not f.only_http:
                value = f.type.to_json.format(_in_c(f))
                yield from _statement(f'put(json.key("{f.name}"), {value});')
        yield "}"


def _properties(record: Record) -> dict[str, Any]:
    properties = {}
    for f in record.fields_in("http"):
        about = "" if "$ref" in f.type.schema else f.describe("http")  # OpenAPI 3.0 ignores it
        properties[f.name] = f.type.schema | ({"description": about} if about else {})
    return properties


def _schema(name: str, about: str, required: list[str], properties: dict[str, Any]) -> Lines:
    yield f'      "{name}": {{\n        "type": "object",'
    yield f'        "description": {json.dumps(about)},'
    yield from wrap(f'"required": {json.dumps(required)},', " " * 8, " " * 10)
    yield '        "properties": {'
    yield ",\n".join(f'          "{key}": {json.dumps(one)}' for key, one in properties.items())
    yield "        }\n      },"


def _openapi(table: Table) -> Lines:
    for record in table.records_in("http"):
        about, properties = spelled(record.about, "http"), _properties(record)
        required = [f.name for f in record.fields_in("http") if f.is_required("http")]
        yield from _schema(record.name_in("http"), about, required, properties)
    error = {"error": STRING, "reason": {"type": "integer"}, "message": STRING}
    survey = _properties(table.records["Survey"])
    yield from _schema("LastKnown", "An error with a Survey.", list(error), error | survey)


# JSON has no comments, so two handwritten schemas enclose the generated ones.
SCHEMAS = re.compile(r'"HealthState": .*\n((?:.*\n)*?) *"SchemaRow": ')
PARTS: Parts[Table] = {
    "cpp/include/debros/detail/records.hpp": {
        "structs": _cpp_structs,
        "conversions": _cpp_conversions,
    },
    "cli/commands/cmd_net.cpp": {
        "first": partial(_program, first=True),
        "later": partial(_program, first=False),
    },
    "docs/reference/status.md": {"fields": _manual},
    "bindings/python/debros/_values.py": {"records": _python_classes},
    "bindings/python/src/convert.hpp": {"records": _python_declarations},
    "bindings/python/src/convert.cpp": {"records": _python_conversions},
    "bindings/node/index.d.ts": {"records": _typescript},
    "bindings/node/native/to_js.hpp": {
        "declarations": _js_declarations,
        "records": _js_conversions,
    },
    "gateway/admin/answers.cpp": {"declarations": _http_declarations, "records": _http_writers},
    "gateway/openapi.json": {SCHEMAS: _openapi},
}

if __name__ == "__main__":
    sys.exit(main(PATH, Table, PARTS))
