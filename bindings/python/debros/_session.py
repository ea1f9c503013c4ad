"""Makes the calls that the SQL session asks for. cpp/session/session.hpp has its rules."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from . import _native
from ._blocking import Namespace
from ._errors import Error
from ._large import count_from
from ._text_cache import TextCache
from ._values import Rows, _row_type


@dataclass(slots=True)
class Text:
    """What the session has read in a statement."""

    sql: str
    native: _native.Text
    kind: str
    """empty, several, ordinary, begin, begin immediate, commit, rollback, savepoint, other."""
    verb: str
    writes: bool
    changes_rows: bool
    may_insert: bool
    creates_temp: bool
    native_bytes: int


_TEXT_BYTES = 400  # of the objects of one Text
_texts: TextCache[Text] = TextCache(
    lambda sql: Text(sql, *_native.parse_sql(sql)),
    lambda text: _TEXT_BYTES + len(text.verb) + text.native_bytes,
)


def parse(sql: str) -> Text:
    """Reads one statement."""
    if not isinstance(sql, str):
        raise TypeError(f"the statement is of the type {type(sql).__name__}: use a str")
    return _texts[sql]


def _setting(name: str, value: int) -> Rows:
    rows = Rows([_row_type((name,))((value,))])
    rows.columns, rows.types = (name,), ("",)
    rows.rowcount = rows.lastrowid = rows.log_index = 0
    return rows


class Session:
    """One SQLite connection in a namespace. Outside a transaction, its calls may overlap."""

    def __init__(self, database: Namespace, keeps_child_rows: bool) -> None:
        self.machine = _native.Session(database.name, keeps_child_rows)
        self.send_rollback = database._native.roll_back_session
        self._native = database._native
        self._run_step = database._native.run_step

    def drive(
        self,
        run: _native.Run,
        values: Sequence[Any] = (),
        timeout: float = 0.0,
        is_many: bool = False,
    ) -> Rows | None:
        """Makes all calls. With `is_many`, `values` are rows, and `rowcount` is their total."""
        while True:
            try:
                answer = self._run_step(run, values, is_many, timeout)
            except BaseException as error:
                self._fail(run, error)
                raise
            if answer is not None:
                if _native.after_success(run, answer):
                    result: Rows | None = answer[0]
                    return result
            elif _native.take_rollback(run):
                self.send_rollback(self.machine, False)
            else:
                column, value = _native.own_result(run)
                return None if column is None else _setting(column, value)

    def roll_back(self) -> None:
        """Ends the transaction, if there is one."""
        if self.machine.in_transaction:
            self.send_rollback(self.machine, True)

    def _fail(self, run: _native.Run, error: BaseException) -> None:
        # A wrong parameter or an interrupt counts as a canceled call.
        cause = error if isinstance(error, Error) else Error("the call was canceled")
        n_before = _native.after_error(run, cause, self._native.tx_is_open(self.machine.tx))
        if _native.take_rollback(run):
            self.send_rollback(self.machine, False)
        if cause.statement > n_before:
            count_from(cause, -n_before)
