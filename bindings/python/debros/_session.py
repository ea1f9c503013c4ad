"""Makes the calls that the SQL session asks for. cpp/session/session.hpp has its rules."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from . import _native
from ._blocking import Namespace
from ._errors import Error
from ._large import count_from
from ._values import Rows, _row_type


class Text(NamedTuple):
    """What the session has read in a statement."""

    native: _native.Text
    kind: str
    """empty, several, ordinary, begin, begin immediate, commit, rollback, savepoint, other."""
    verb: str
    writes: bool
    changes_rows: bool
    may_insert: bool
    creates_temp: bool


def parse(sql: str) -> Text:
    """Reads one statement."""
    if not isinstance(sql, str):
        raise TypeError(f"the statement is of the type {type(sql).__name__}: use a str")
    return Text(*_native.parse_sql(sql))


def _setting(name: str, value: int) -> Rows:
    rows = Rows([_row_type((name,))((value,))])
    rows.columns, rows.types = (name,), ("",)
    rows.rowcount = rows.lastrowid = rows.log_index = 0
    return rows


class Session:
    """One SQLite connection in a namespace. Outside a transaction, its calls may overlap."""

    def __init__(self, database: Namespace, keeps_child_rows: bool) -> None:
        self.machine = _native.Session(keeps_child_rows)
        self.send_rollback: Callable[[int], object] = database._native.tx_rollback
        self._native = database._native
        self._name = database.name
        self._tx = 0

    def drive(
        self,
        step: _native.Step,
        rows: Sequence[Sequence[Any]] = (),
        timeout: float = 0.0,
        *,
        is_many: bool = False,
    ) -> Rows | None:
        """Makes all calls. The statement runs for each of `rows`; `rowcount` is the total."""
        result = None
        self._roll_back_for(step)
        step.check()
        while not step.is_done:
            try:
                answer = self._native.run_step(
                    self._name, self._tx, step, step.sql, rows, is_many, timeout
                )
            except BaseException as error:
                self._fail(step, error)
                raise
            if step.begins:
                self._tx = answer
                step = self.machine.after_success(step, 0, 0, 0)
                continue
            result, n_before = answer
            step = self.machine.after_success(step, result.lastrowid, result.rowcount, n_before)
            result.rowcount += n_before
        return result if step.column is None else _setting(step.column, step.value)

    def roll_back(self) -> None:
        """Ends the transaction, if there is one."""
        self._roll_back_for(self.machine.roll_back())

    def _roll_back_for(self, step: _native.Step) -> None:
        if step.rolls_back:
            with contextlib.suppress(Error):  # it has no effect in any case
                self.send_rollback(self._tx)

    def _fail(self, step: _native.Step, error: BaseException) -> None:
        # A wrong parameter or an interrupt counts as a canceled call.
        cause = error if isinstance(error, Error) else Error("the call was canceled")
        is_open = self._native.tx_is_open(self._tx)
        self._roll_back_for(self.machine.after_error(step, cause, is_open))
        if cause.statement > step.n_before:
            count_from(cause, -step.n_before)
