"""Workers of Optuna share one study."""

import functools

import optuna
import users


def objective(trial: optuna.Trial) -> float:
    x = trial.suggest_float("x", -10, 10)
    for step in range(2):
        trial.report(abs(x) + step, step)
    trial.set_user_attr("sign", x < 0)
    return x * x + trial.suggest_int("y", 0, 5)


@functools.cache
def study_at(url: str) -> optuna.Study:
    return optuna.load_study(study_name="shared", storage=url)


class Optuna(users.App):
    def __init__(self, database: users.Database) -> None:
        self.url = database.url
        optuna.logging.set_verbosity(optuna.logging.WARNING)
        optuna.create_study(study_name="shared", storage=self.url)

    def step(self, user: int, number: int) -> None:
        study_at(self.url).optimize(objective, n_trials=1)

    def rebuild(self) -> None:
        users.rebuild_with_alembic(self.url, "trials")

    def check(self, steps: list[int]) -> None:
        trials = study_at(self.url).trials
        assert [trial.number for trial in trials] == list(range(sum(steps)))
        for trial in trials:
            assert trial.value == trial.params["x"] * trial.params["x"] + trial.params["y"]
            assert len(trial.intermediate_values) == 2


users.run(Optuna)
