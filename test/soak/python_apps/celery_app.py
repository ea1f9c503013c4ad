"""Celery, with the database as its broker and for its results. Users wait for their jobs."""

from pathlib import Path

import celery
import users

app = celery.Celery("jobs")


@app.task(name="note")
def note(name: str) -> str:
    Path("done", name).touch(exist_ok=False)  # a second run of the job fails
    return name.upper()


class Celery(users.App):
    workers = 3

    def __init__(self, database: users.Database) -> None:
        self.url = database.url
        app.conf.update(broker_url=f"sqla+{self.url}", result_backend=f"db+{self.url}")
        Path("done").mkdir()
        # The first job creates the tables and the queue.
        assert note.delay("first").state == "PENDING"

    def work(self, worker: int) -> None:
        app.worker_main(
            [
                "--quiet",
                "worker",
                "--concurrency=2",
                f"--hostname={worker}",
                f"--logfile=worker{worker}.log",
            ]
        )

    def step(self, user: int, number: int) -> None:
        name = f"job-{user}-{number}"
        assert note.delay(name).get(timeout=users.PATIENCE, interval=0.1) == name.upper()

    def rebuild(self) -> None:
        users.rebuild_with_alembic(self.url, "kombu_message")

    def check(self, steps: list[int]) -> None:
        assert len(list(Path("done").iterdir())) == sum(steps) + 1
        for worker in range(self.workers):  # a worker survives its errors
            log = Path(f"worker{worker}.log").read_text()
            assert "Traceback" not in log, log


users.run(Celery)
