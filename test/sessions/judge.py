"""Repeats the steps of an entrance on SQLite, and notes what differs."""

import re
from collections import Counter
from collections.abc import Callable
from contextlib import closing

from differences import COPIES, Choices, Differences
from plain import Plain, state_of
from refusals import ROLLED_BACK, Refusals
from steps import Rows, Step, control_of, matches

MAX_TRIES = 500


class MismatchError(Exception):
    def __init__(self, kind: str, sql: str, got: object, wanted: object) -> None:
        super().__init__(f"{sql}: {kind} {got!r}; SQLite has {wanted!r}")
        self.kind = kind


def difference(got: Step, wanted: Step) -> str:
    """Returns the name of a field."""
    if got.error or wanted.error:
        if not (got.error and wanted.error):
            return "error"
        if got.code is None:
            return "" if wanted.error in got.error else "error"
        return "" if got.code == wanted.code else "code"
    fields = ["rows", "columns"]
    if matches("INSERT|REPLACE|UPDATE|DELETE", got.sql) and not wanted.columns:
        fields.append("changes")
    if matches("INSERT|REPLACE", got.sql) and wanted.changes:
        fields.append("last_id")
    return next((x for x in fields if getattr(got, x) not in (None, getattr(wanted, x))), "")


class Judge:
    def __init__(self, entrance: str, setup: list[str], choices: Choices) -> None:
        self.entrance = entrance
        self.tally: Counter[str] = Counter()
        self.plain = Plain(setup, by_sqlalchemy=entrance == "sqlalchemy")
        self.refusals = Refusals(entrance, self.plain)
        self.sqlite = Differences(entrance, self.plain, choices)
        self.earlier_states: list[dict[str, Rows]] = []  # a failed script may leave them

    def close(self) -> None:
        self.plain.close()

    def is_refusal(self, step: Step) -> bool:
        """If so, SQLite does not run the statement either."""
        words = self.refusals.words_of(step)
        if words == ROLLED_BACK and control_of(step.sql) == "commit":
            self.sqlite.run(Step("ROLLBACK"))
        if words:
            self.tally[f"refused: {words}"] += 1
        return bool(words)

    def take_steps(self, steps: list[Step]) -> None:
        for step in steps:
            self.sqlite.begin_as_the_driver(step.sql)
            was_open = self.plain.db.in_transaction
            if not self.is_refusal(step):
                self.compare(step, self.sqlite.run(step))
            self.refusals.note(step, was_open)

    def may_end_nothing(self, step: Step) -> bool:
        """Whether a COMMIT or ROLLBACK without a transaction may succeed."""
        return self.entrance == "pep249" or (
            step.sql == "ROLLBACK" and self.refusals.has_failed
        )

    def compare(self, step: Step, wanted: Step) -> None:
        if step.is_implied or (
            "no transaction is active" in wanted.error and self.may_end_nothing(step)
        ):
            return
        if step.is_undone and step.error and not wanted.error:  # a batch fails as a whole
            self.take_steps([Step("COMMIT", error=step.error, code=step.code)])
        elif field := difference(step, wanted):
            raise MismatchError(field, step.sql, getattr(step, field), getattr(wanted, field))
        else:
            self.tally["equal errors" if step.error else "equal results"] += 1

    def take_state(self, got: dict[str, Rows]) -> None:
        for sql, rows in self.plain.final_state().items():
            if got.get(sql) != rows and got not in self.earlier_states:
                raise MismatchError("final rows", sql, got.get(sql), rows)

    def note_held_back(self, sql: str) -> None:
        """The shell sends a rebuild, or what runs without foreign keys, as one request."""
        defers = self.plain.value("PRAGMA defer_foreign_keys")  # a read resets it
        is_rebuild = matches("CREATE TABLE _", sql) or self.plain.value(COPIES)
        if is_rebuild or not self.sqlite.has_keys:
            self.earlier_states.append(state_of(self.plain.db.execute))
        else:
            self.earlier_states.clear()
        self.refusals.is_held_back = len(self.earlier_states) > 1
        self.plain.db.execute(f"PRAGMA defer_foreign_keys = {defers}")

    def take_output(
        self, statements: list[str], rows: list[dict[str, object]], error: str
    ) -> None:
        """The shell need not print the rows of a transaction that fails."""
        line = re.search(r"line (\d+)", error)
        wanted: list[dict[str, object]] = []
        n_committed = 0
        for sql in statements[: int(line[1]) if line else None]:
            was_open = self.plain.db.in_transaction
            if error and not was_open:
                self.note_held_back(sql)
            words = self.refusals.words_of(Step(sql, error=error))
            if words and self.sqlite.choices.one_of(True, False):
                self.tally[f"refused: {words}"] += 1
                break
            step = self.sqlite.run(
                Step(sql, rows=[list(x.values()) for x in rows[len(wanted) :]])
            )
            if step.error:
                if step.error not in error and not (control_of(sql) and "BEGIN" in error):
                    raise MismatchError("error", sql, error, step.error)
                break
            self.refusals.note(step, was_open)
            self.tally["equal results"] += 1
            wanted += [dict(zip(step.columns or (), x, strict=True)) for x in step.rows or ()]
            if not (self.plain.db.in_transaction or self.earlier_states):
                n_committed = len(wanted)
        else:
            if error:
                raise MismatchError("error", "the script", error, "")
        if rows != wanted[: max(n_committed, len(rows))]:
            raise MismatchError("rows", "the script", rows, wanted)


def without_early_errors(setup: list[str], statements: list[str]) -> list[str]:
    """A script in a pipe ends at its first error, and must end its transaction."""
    while True:
        with closing(Plain(setup)) as trial:
            failed = next((i for i, sql in enumerate(statements) if trial.run(sql).error), None)
            if failed is None or failed >= len(statements) - 2:
                kept = statements if failed is None else statements[: failed + 1]
                return (
                    [*kept, "COMMIT"] if failed is not None or trial.db.in_transaction else kept
                )
        statements = statements[:failed] + statements[failed + 1 :]


def verdict(
    entrance: str, setup: list[str], repeat: Callable[[Judge], None], state: dict[str, Rows]
) -> Counter[str] | MismatchError:
    """Returns what was compared, or the mismatch of the try that came farthest."""
    choices, mismatches = Choices(), []
    for _ in range(MAX_TRIES):
        with closing(Judge(entrance, setup, choices)) as judge:
            try:
                repeat(judge)
                judge.take_state(state)
            except MismatchError as mismatch:
                mismatches.append((judge.tally.total(), mismatch))
            else:
                return judge.tally
        if not choices.advance():
            break
    return max(mismatches, key=lambda pair: pair[0])[1]
