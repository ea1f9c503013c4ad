"""Capture neither breaks the migrations of Django and Alembic, nor ends with them."""

import installed  # isort: skip  # noqa: F401

import itertools
import json
import unittest
from typing import Any

import django
import package_test
import sqlalchemy as sa
from alembic.migration import MigrationContext
from alembic.operations import Operations
from django import conf
from django.db import connection, migrations, models
from django.db.migrations.state import ProjectState


class Capture(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        package_test.setUpModule()

    def capture(self, table: str) -> None:
        self.table = table
        package_test.node.execute(f"INSERT INTO {table} VALUES (1, 'a', 0)")
        package_test.node.streams.create(table)
        package_test.node.streams.capture(table, table)

    def check(self) -> None:
        package_test.node.execute(f"DELETE FROM {self.table}")
        rows = package_test.node.execute(f"SELECT payload FROM debros_stream_{self.table}")
        events = [event for event, _ in itertools.groupby(json.loads(row[0]) for row in rows)]
        old, new = ({"id": 1, "title": "a", "price": price} for price in (7, 8))
        self.assertEqual(
            events,
            [
                {"op": "schema", "table": self.table},
                {"op": "update", "table": self.table, "before": old, "after": new},
                {"op": "delete", "table": self.table, "before": new},
            ],
        )

    def test_django(self) -> None:
        def migrate(state: ProjectState, *operations: Any) -> ProjectState:
            migration = migrations.Migration("next", "shop")
            migration.operations = list(operations)
            with connection.schema_editor() as editor:
                return migration.apply(state, editor)

        database = {"ENGINE": "debros.django", "HOST": package_test.folder, "NAME": "default"}
        conf.settings.configure(DATABASES={"default": database})
        django.setup()
        self.addCleanup(connection.close)
        fields = [
            ("id", models.AutoField(primary_key=True)),
            ("name", models.TextField()),
            ("old", models.IntegerField()),
        ]
        state = migrate(ProjectState(), migrations.CreateModel("Book", fields))
        self.capture("shop_book")
        migrate(
            state,
            migrations.AddField("Book", "price", models.IntegerField(default=7)),
            migrations.RemoveField("Book", "old"),
            migrations.RenameField("Book", "name", "title"),
            migrations.AlterField("Book", "title", models.TextField(unique=True)),
            migrations.RunSQL(["UPDATE shop_book SET price = 8"]),
        )
        self.check()

    def test_alembic(self) -> None:
        engine = sa.create_engine(f"debros:///{package_test.folder}")
        self.addCleanup(engine.dispose)
        package_test.node.execute(
            "CREATE TABLE book(id INTEGER PRIMARY KEY, name TEXT, old INT)"
        )
        self.capture("book")
        with engine.begin() as link:
            op = Operations(MigrationContext.configure(link))
            with op.batch_alter_table("book", recreate="always") as batch:
                batch.drop_column("old")
                batch.alter_column("name", new_column_name="title", nullable=False)
            op.add_column("book", sa.Column("price", sa.Integer, server_default="7"))
            op.execute("UPDATE book SET price = 8")
        self.check()
        # Autogenerate would drop each table that it finds here.
        self.assertFalse([x for x in sa.inspect(engine).get_table_names() if "debros" in x])


if __name__ == "__main__":
    unittest.main()
