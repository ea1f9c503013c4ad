"""A copy of captured tables, which a reader of their stream builds as the manual says."""

import base64
import json
from collections import Counter
from collections.abc import Callable, Iterable
from typing import Any

Query = Callable[[str], Any]
Table = Counter[str]  # its rows as texts, in which 1 and 1.0 differ


class MirrorError(AssertionError):
    pass


def text_of(row: dict[str, Any]) -> str:
    def decoded(name: str, value: Any) -> tuple[str, Any]:
        if name.endswith("_base64"):
            return name.removesuffix("_base64"), base64.b64decode(value, validate=True)
        return name, value

    return repr(sorted(decoded(*pair) for pair in row.items()))


def read_table(query: Query, table: str) -> Table:
    where = f"pragma_table_xinfo('{table}', 'main') WHERE hidden <> 2"
    columns = [tuple(row) for row in query(f"SELECT name, pk FROM {where}")]
    if not columns:
        return Counter()
    names = [name for name, _ in columns] + ([] if any(pk for _, pk in columns) else ["rowid"])
    listed = ", ".join('"' + name.replace('"', '""') + '"' for name in names)
    rows = query(f'SELECT {listed} FROM main."{table}"')
    return Counter(text_of(dict(zip(names, row, strict=True))) for row in rows)


def replace_row(table: Table, event: dict[str, Any], old: str, new: str) -> None:
    if old in event:
        if not table[text_of(event[old])]:
            raise MirrorError(f"the table has no such row `{old}`: {event}; it has {[*+table]}")
        table[text_of(event[old])] -= 1
    if new in event:
        table[text_of(event[new])] += 1


class Mirror:
    def __init__(self, query: Query, stream: str, tables: Iterable[str]) -> None:
        self.source = f"main.debros_stream_{stream}"
        self.tables = {name: read_table(query, name) for name in tables}
        self.seq: int = query(f"SELECT ifnull(max(seq), 0) FROM {self.source}")[0][0]
        self.tally: Counter[str] = Counter()

    def read_events(self, query: Query) -> dict[str, list[dict[str, Any]]]:
        sides = {"insert": {"after"}, "delete": {"before"}, "update": {"before", "after"}}
        events: dict[str, list[dict[str, Any]]] = {name: [] for name in self.tables}
        for seq, topic, payload in query(
            f"SELECT seq, topic, payload FROM {self.source} WHERE seq > {self.seq} ORDER BY seq"
        ):
            event = json.loads(payload)
            fields = {"op", "table", *sides.get(event["op"], ())}
            self.seq += 1
            if seq != self.seq or topic != event["table"] or set(event) != fields:
                raise MirrorError(f"message {self.seq} is {seq}, {topic}, {payload}")
            events[topic].append(event)
            self.tally[event["op"]] += 1
        return events

    def follow(self, query: Query) -> None:
        """Takes the new messages, and compares. Nobody else may write meanwhile."""
        for name, events in self.read_events(query).items():
            copy, real = self.tables[name], read_table(query, name)
            while events and events[0]["op"] != "schema":
                replace_row(copy, events.pop(0), "before", "after")
            if events:  # it reads the table again, and the last messages must lead there
                self.tables[name] = real.copy()
                while events[-1]["op"] != "schema":
                    replace_row(real, events.pop(), "after", "before")
            elif +copy != real:
                raise MirrorError(f"{name} lacks {[*real - copy]}, and has {[*copy - real]}")
