"""django-tasks-db: users put tasks into a table, and workers take them from there."""

import sys
from pathlib import Path

import django
import users
from django.apps import apps
from django.conf import settings
from django.core.management import call_command
from django.db import transaction
from nodes import eventually

JOBS = """
from django.contrib.auth.models import Group
from django_tasks import task

@task()
def create_group(name):
    return Group.objects.create(name=name).name  # a second run of the task fails
"""


class DjangoTasks(users.App):
    workers = 3

    def __init__(self, database: users.Database) -> None:
        settings.configure(
            DATABASES={"default": database.django},
            INSTALLED_APPS=[
                "django.contrib.auth",
                "django.contrib.contenttypes",
                "django_tasks",
                "django_tasks_db",
            ],
            TASKS={"default": {"BACKEND": "django_tasks_db.DatabaseBackend"}},
        )
        django.setup()
        call_command("migrate", verbosity=0)
        Path("jobs.py").write_text(JOBS)
        sys.path.append(".")
        self.task = __import__("jobs").create_group
        self.results = apps.get_model("django_tasks_database.DBTaskResult")

    def work(self, worker: int) -> None:
        call_command("db_worker", "--interval=0.1", "--no-reload", verbosity=0)

    def step(self, user: int, number: int) -> None:
        name = f"group-{user}-{number}"
        with transaction.atomic():
            apps.get_model("auth.User").objects.get_or_create(username=name)
            result = self.task.enqueue(name)

        def is_finished() -> bool:
            result.refresh()
            return bool(result.is_finished)

        eventually(is_finished, timeout=users.PATIENCE)
        assert not result.errors, result.errors
        assert result.return_value == name

    def rebuild(self) -> None:
        users.rebuild_with_django(self.results, "queue_name")

    def check(self, steps: list[int]) -> None:
        assert apps.get_model("auth.Group").objects.count() == sum(steps)
        assert [len(row.worker_ids) for row in self.results.objects.all()] == [1] * sum(steps)


users.run(DjangoTasks)
