#!/usr/bin/env python3
"""cpp/records.toml and debros.h have the same records, fields and types."""

import re
import sys
import unittest
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from generated import ROOT
from record_table import PATH, Record, Table

HEADER = (ROOT / "libdebros/include/debros.h").read_text("utf-8")
TABLE = (ROOT / PATH).read_text("utf-8")
# Besides the requests: inputs, and what each language gives its own shape.
NO_RECORDS = re.compile(
    "debros_(bytes|config|counters|detail|event|header|kv_op|log_record|message|pair|post"
    "|presence|recovery|req|result|rpc_id|statement|stream_insert|stream_post|tx_scope|value)"
)


def structs_of(header: str) -> dict[str, dict[str, str]]:
    """The type of each member. A function such as debros_peer_route() counts as a member."""
    code = re.sub(r"(?s)/\*.*?\*/", "", header)
    getters = re.findall(r"DEBROS_API([^;(]*)\b(\w+)\(\s*const (\w+) \*\w+\);", code)
    structs = {}
    for name, body in re.findall(r"(?ms)^(?:typedef )?struct (\w+) \{(.*?)^\}", code):
        members = re.findall(r"([^;(]*?)(?:\(\*)?\b(\w+)(?:[\[)][^;]*)?;", body.strip())
        members += [(kind, function) for kind, function, of in getters if of == name]
        structs[name] = {one: kind.strip() for kind, one in members if one != "reserved"}
    return structs


def members_of(record: Record) -> dict[str, str]:
    fields = [f for f in record.fields if not f.only_http]
    counts = {f.count: "size_t" for f in fields if f.count}
    return {f.getter or f.name: f.type.c for f in fields} | counts


def differences(header: str, table: str) -> Iterator[str]:
    structs = structs_of(header)
    for record in Table(table).records.values():
        in_c = structs.pop(record.c, {})
        rows = {name: in_c.get(name, "left out") for name in record.left_out.split()}
        rows |= members_of(record)
        for name in in_c | rows:
            one, other = in_c.get(name, "missing"), rows.get(name, "missing")
            if one != other:
                yield f"{record.c}.{name} is {one} in debros.h, and {other} in {PATH}"
    for name, members in structs.items():
        if members.get("base") != "debros_req" and not NO_RECORDS.fullmatch(name):
            yield f"{name} needs a record in {PATH}"


class Records(unittest.TestCase):
    def test_the_table_fits_the_header(self) -> None:
        self.assertEqual(list(differences(HEADER, TABLE)), [])

    def test_no_record_requires_more_than_at_its_release(self) -> None:
        released = (ROOT / "test/released/required.txt").read_text("utf-8").splitlines()[1:]
        present = []
        for language in ("javascript", "http"):
            for record in Table(TABLE).records_in(language):
                fields = [f for f in record.fields_in(language) if f.is_required(language)]
                names = sorted(f.name if language == "http" else f.javascript for f in fields)
                present.append(f"{language} {record.name_in(language)}: {' '.join(names)}")
        advice = "a new field needs `optional_in`; a new record, a line in required.txt"
        self.assertCountEqual(present, released, advice)

    def test_a_change_of_the_header_is_found(self) -> None:
        member, end = "uint32_t n_waiting;", "} debros_lease;"
        for old, new, finding in (
            (member, "", "n_waiting is missing in debros.h"),
            (member, "uint64_t n_waiting;", "n_waiting is uint64_t in debros.h, and uint32_t"),
            (member, f"{member} bool more;", "more is bool in debros.h, and missing"),
            ("size_t n_leases;", "", "n_leases is missing in debros.h"),
            (end, f"{end} DEBROS_API int debros_x(const debros_lease *l);", "debros_x is int"),
            (end, f"{end}\nstruct debros_x {{ int y;\n}};", "debros_x needs a record"),
        ):
            self.assertIn(finding, "\n".join(differences(HEADER.replace(old, new), TABLE)))

    def test_a_wrong_row_is_refused(self) -> None:
        for old, new, error in (
            ('"u32[]"', '"u16"', "Status: buckets: the type u16"),
            ("order.http", "order.html", "Status: the language html"),
            ('"value ceiling"', '"value top"', "NamespaceLimit: the field top"),
            ("items = 26", "", "Status: items is 0"),
            ("by_hand =", "hand =", "Status: .*'hand'"),
        ):
            with self.assertRaisesRegex(ValueError, error):
                Table(TABLE.replace(old, new))


if __name__ == "__main__":
    unittest.main()
