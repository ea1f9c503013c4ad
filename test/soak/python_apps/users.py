"""Eight users work with an application at the same time, each in a process of its own.

Meanwhile the events of clusters.py happen, and a migration rebuilds a table that they write. No
step of a user may fail, and in the end the application must have the data of each step.
"""

import abc
import functools
import multiprocessing
import os
import sys
import time
import traceback
from typing import Any

import debros
from clusters import HOME, Groups, OneGroup
from nodes import eventually

USERS = 8
STEPS = 3  # of each user, before and after each event
PATIENCE = 300  # seconds for these steps

# The children inherit the open connections of the parent, as those of gunicorn --preload do.
forking = multiprocessing.get_context("fork")


class App(abc.ABC):
    """An application. Its constructor creates its tables."""

    workers = 0
    partitions = 0  # of its namespace

    @abc.abstractmethod
    def __init__(self, database: "Database") -> None: ...

    @abc.abstractmethod
    def step(self, user: int, number: int) -> None:
        """Does what a user does once. An exception is a failure."""

    def work(self, worker: int) -> None:  # noqa: B027  most have no workers
        """Runs a background worker until it gets SIGTERM."""

    def rebuild(self) -> None:  # noqa: B027  some have only keys
        """Migrates a table that step() writes."""

    @abc.abstractmethod
    def check(self, steps: list[int]) -> None:
        """Asserts that the data has this number of steps of each user."""


class Database:
    """The database setting, in the forms that applications take."""

    def __init__(self, cluster: OneGroup) -> None:
        self.cluster, self.namespace = cluster, cluster.namespace
        self.url = f"sqlite+debros:///{cluster.dir(HOME)}?namespace={self.namespace}"
        self.django = {
            "ENGINE": "debros.django",
            "HOST": cluster.dir(HOME),
            "NAME": self.namespace,
            "CONN_MAX_AGE": None,
        }

    def http_url(self) -> str:
        """It changes before an event kills that member."""
        return f"{self.cluster.read(self.cluster.door.value, 'http.url')}/ns/{self.namespace}/"

    def kv(self) -> debros.Kv:
        return connection(self.cluster.dir(HOME), os.getpid()).namespace(self.namespace).kv


@functools.cache
def connection(folder: str, pid: int) -> debros.Connection:
    """Each process needs its own."""
    return debros.connect(folder).open()


def rebuild_with_alembic(url: str, table: str) -> None:
    import sqlalchemy  # noqa: PLC0415  the applications for Django do not need it
    from alembic import migration, operations  # noqa: PLC0415

    engine = sqlalchemy.create_engine(url)
    with engine.begin() as connection:
        tool = operations.Operations(migration.MigrationContext.configure(connection))
        with tool.batch_alter_table(table, recreate="always") as batch:
            batch.add_column(sqlalchemy.Column("added", sqlalchemy.Integer))
    engine.dispose()


def rebuild_with_django(model: Any, name: str) -> None:
    """Makes a field longer, as `manage.py migrate` would."""
    from django.db import connection, migrations  # noqa: PLC0415  only with its settings
    from django.db.migrations.executor import MigrationExecutor  # noqa: PLC0415

    field = model._meta.get_field(name).clone()
    field.max_length += 1
    migration = migrations.Migration("9999_longer", model._meta.app_label)
    migration.operations = [migrations.AlterField(model._meta.model_name, name, field)]
    executor = MigrationExecutor(connection)
    state = executor.loader.project_state()
    assert state.apps  # it creates the models now, as the command does
    executor.apply_migration(state, migration)


class Crowd:
    def __init__(self, app: App) -> None:
        self.app = app
        self.steps = forking.RawArray("i", USERS)
        self.failures = forking.RawArray("i", USERS)
        self.slowest = forking.RawArray("d", USERS)
        self.ends = forking.Event()
        self.users = [forking.Process(target=self._use, args=(n,)) for n in range(USERS)]
        self.workers = [forking.Process(target=app.work, args=(n,)) for n in range(app.workers)]
        for process in self.users + self.workers:
            process.start()

    def _use(self, user: int) -> None:
        while not self.ends.is_set():
            start = time.monotonic()
            try:
                self.app.step(user, self.steps[user])
            except Exception:
                self.failures[user] += 1
                traceback.print_exc()
            self.steps[user] += 1
            self.slowest[user] = max(self.slowest[user], time.monotonic() - start)

    def go_on(self) -> None:
        goals = [n + STEPS for n in self.steps]

        def reached() -> bool:
            if not all(process.is_alive() for process in self.users + self.workers):
                raise RuntimeError("a user or a worker has ended")
            return all(n >= goal for n, goal in zip(self.steps, goals, strict=True))

        eventually(reached, timeout=PATIENCE)

    def end(self) -> None:
        self.ends.set()
        for process in self.users:
            process.join(PATIENCE)
        for process in self.users + self.workers:
            process.terminate()
            process.join(PATIENCE)
            process.kill()


def disturb(cluster: OneGroup, app: App, crowd: Crowd) -> None:
    for event in cluster.events():
        crowd.go_on()
        print(f"  {event}: {sum(crowd.steps)} steps, {sum(crowd.failures)} failed", flush=True)
    app.rebuild()
    crowd.go_on()


def run(create: type[App]) -> None:
    cluster = (Groups if "--groups" in sys.argv else OneGroup)(create.partitions)
    try:
        cluster.prepare()
        app = create(Database(cluster))
        start, crowd = time.monotonic(), Crowd(app)
        try:
            disturb(cluster, app, crowd)
        finally:
            crowd.end()
        print(
            f"{type(app).__name__}: {sum(crowd.failures)} of {sum(crowd.steps)} steps failed, "
            f"in {time.monotonic() - start:.0f} s; the slowest took {max(crowd.slowest):.1f} s"
        )
        if any(crowd.failures):
            sys.exit(1)
        app.check(list(crowd.steps))
    finally:
        cluster.stop()
