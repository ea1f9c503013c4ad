"""The entrances of the Python package. The same functions drive the module sqlite3."""

import sqlite3
import warnings
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import sqlalchemy as sa
from debros import dbapi
from steps import Step, control_of

warnings.filterwarnings("ignore", ".*rolled back")  # scripts do that on purpose


def failure(sql: str, error: Any) -> Step:
    return Step(sql, error=str(error), code=error.sqlite_errorcode)


def execute(connection: Any, sql: str) -> Step:
    """Runs a statement, commit() or rollback() on a connection of PEP 249 or SQLAlchemy."""
    try:
        if sql in {"commit()", "rollback()"}:
            getattr(connection, sql[:-2])()
            if sql == "rollback()" and isinstance(connection, sa.Connection):
                connection.connection.rollback()  # SQLAlchemy does not, after a failed commit
            return Step(sql)
        if isinstance(connection, sa.Connection):
            cursor = connection.exec_driver_sql(sql)
            columns = list(cursor.keys()) if cursor.returns_rows else []
        else:
            cursor = connection.execute(sql)
            columns = [column[0] for column in cursor.description or ()]
        if columns:
            return Step(sql, columns, [list(row) for row in cursor.fetchall()])
        return Step(sql, [], [], cursor.rowcount, cursor.lastrowid)
    except sa.exc.DBAPIError as error:
        return failure(sql, error.orig)
    except (sqlite3.Error, dbapi.Error) as error:
        return failure(sql, error)


def with_methods(connection: Any, statements: list[str]) -> Iterator[Step]:
    """As programs do whose driver begins the transactions."""
    for sql in statements:
        control = control_of(sql)
        if control != "begin":
            step = execute(connection, f"{control}()" if control else sql)
            yield step
            if control and step.error:
                yield execute(connection, "rollback()")


def autocommit(folder: Path, statements: list[str]) -> list[Step]:
    with closing(dbapi.connect(folder)) as connection:
        steps = []
        for sql in statements:
            steps.append(execute(connection, sql))
            if control_of(sql) == "commit":
                steps.append(Step("ROLLBACK", is_implied=True))
        return steps


def manual(folder: Path, statements: list[str]) -> list[Step]:
    with closing(dbapi.connect(folder, autocommit=False)) as connection:
        return list(with_methods(connection, [*statements, "COMMIT"]))


def sqlalchemy(engine: sa.Engine, statements: list[str]) -> list[Step]:
    with engine.connect() as connection:
        return list(with_methods(connection, statements))
