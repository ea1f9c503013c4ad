"""Celery, with its results in 64 partitions. Each job is a chord: its parts count in a key, and
the last one reads the results of all, which are in different partitions."""

import contextlib
from pathlib import Path

import celery
import debros
import users
from celery.backends.base import KeyValueStoreBackend

PARTS = 3

app = celery.Celery("jobs")


class Backend(KeyValueStoreBackend):
    """What a user writes for Celery."""

    implements_incr = True
    supports_native_join = True
    database: users.Database

    def get(self, key: bytes) -> bytes | None:
        return self.database.kv().get(key)

    def mget(self, keys: list[bytes]) -> list[bytes | None]:
        return [entry and entry.value for entry in self.database.kv().get_many(keys)]

    def set(self, key: bytes, value: str) -> None:
        self.database.kv().put(key, value, ttl=3600)

    def delete(self, key: bytes) -> None:
        self.database.kv().delete(key)

    def incr(self, key: bytes) -> int:
        return self.database.kv().add(key)

    def expire(self, key: bytes, value: float) -> None:
        with contextlib.suppress(debros.NotFoundError):
            self.database.kv().touch(key, value)


@app.task(name="part")
def part(name: str, number: int) -> int:
    Path("done", f"{name}-{number}").touch(exist_ok=False)  # a second run of the job fails
    return number


@app.task(name="whole")
def whole(numbers: list[int], name: str) -> list[object]:
    Path("done", name).touch(exist_ok=False)
    return [name, *numbers]


class CeleryKeys(users.App):
    workers = 2
    partitions = 64

    def __init__(self, database: users.Database) -> None:
        Backend.database = database
        app.conf.update(broker_url=f"sqla+{database.url}", result_backend="__main__:Backend")
        Path("done").mkdir()
        # The first job creates the tables and the queue.
        assert part.delay("first", 0).state == "PENDING"

    def work(self, worker: int) -> None:
        names = [f"--hostname={worker}", f"--logfile=worker{worker}.log"]
        app.worker_main(["--quiet", "worker", "--concurrency=2", *names])

    def step(self, user: int, number: int) -> None:
        name = f"job-{user}-{number}"
        result = celery.chord(part.s(name, n) for n in range(PARTS))(whole.s(name))
        assert result.get(timeout=users.PATIENCE, interval=0.1) == [name, *range(PARTS)]

    def check(self, steps: list[int]) -> None:
        n_jobs = sum(steps) * (PARTS + 1) + 1
        assert len(list(Path("done").iterdir())) == n_jobs
        keys = [entry.key for entry in Backend.database.kv().list("celery-task-meta-")]
        assert keys == sorted(set(keys))
        assert len(keys) == n_jobs, (len(keys), n_jobs)
        for worker in range(self.workers):  # a worker survives its errors
            log = Path(f"worker{worker}.log").read_text()
            assert "Traceback" not in log, log
            assert "too many times" not in log, log


users.run(CeleryKeys)
