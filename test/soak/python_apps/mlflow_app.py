"""MLflow creates its tables by its own migrations. Users log runs, and search for them."""

import logging

import mlflow
import users


class Mlflow(users.App):
    def __init__(self, database: users.Database) -> None:
        self.url = database.url
        logging.getLogger("mlflow").setLevel(logging.WARNING)
        self.client = mlflow.MlflowClient(self.url)
        self.experiment = self.client.create_experiment("shared")

    def search(self, condition: str) -> list[mlflow.entities.Run]:
        return list(self.client.search_runs([self.experiment], condition, max_results=50000))

    def step(self, user: int, number: int) -> None:
        name = f"Run-{user}-{number}"
        run = self.client.create_run(self.experiment, run_name=name).info.run_id
        self.client.log_param(run, "user", user)
        for step in range(3):
            self.client.log_metric(run, "loss", 3 - step, step=step)
        self.client.set_terminated(run)
        [found] = self.search(f"attributes.run_name LIKE '{name}'")
        assert found.data.metrics == {"loss": 1}
        assert not self.search(f"attributes.run_name LIKE '{name.lower()}'")

    def rebuild(self) -> None:
        users.rebuild_with_alembic(self.url, "runs")

    def check(self, steps: list[int]) -> None:
        for user, count in enumerate(steps):
            runs = self.search(f"params.user = '{user}'")
            assert [run.info.status for run in runs] == ["FINISHED"] * count


users.run(Mlflow)
