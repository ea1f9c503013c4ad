"""Migrations have no deadline. They wait here behind an endless write, past request_timeout."""
import installed  # isort: skip  # noqa: F401

import contextlib
import math
import threading
import unittest

import debros
import django
import package_test
import sqlalchemy as sa
from alembic import op
from alembic.migration import MigrationContext
from alembic.operations import Operations
from django import conf
from django.db import OperationalError, connections, migrations
from django.db.migrations.state import ProjectState

USUAL = 1
ENDLESS = ("CREATE TABLE endless AS WITH RECURSIVE n(i) AS "
           "(SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n")
INSERT = "INSERT INTO t VALUES (1)"


def setUpModule():
    package_test.setUpModule()
    package_test.node.execute("CREATE TABLE t(a)")
    base = {"ENGINE": "debros.django", "HOST": package_test.folder, "NAME": "default"}
    conf.settings.configure(DATABASES={
        "default": {**base, "OPTIONS": {"request_timeout": USUAL}},
        "limited": {**base, "OPTIONS": {"request_timeout": 600, "migration_timeout": 0.2}}})
    django.setup()
    unittest.addModuleCleanup(connections.close_all)


class Migrations(unittest.TestCase):

    def setUp(self):
        package_test.node.execute("DELETE FROM t")

    def hold_writes(self):
        def write():
            with contextlib.suppress(debros.Error):
                package_test.node.execute(ENDLESS, timeout=USUAL * 1.5)
        thread = threading.Thread(target=write)
        thread.start()
        self.addCleanup(thread.join)
        thread.join(0.1)

    def assert_inserted(self):
        self.assertEqual(package_test.node.fetch_value("SELECT count(*) FROM t"), 1)

    def engine(self, options):
        engine = sa.create_engine(f"debros:///{package_test.folder}?{options}")
        self.addCleanup(engine.dispose)
        return engine

    def migrate_django(self, alias, sql):
        migration = migrations.Migration("first", "shop")
        migration.operations = [migrations.RunSQL([sql])]
        with connections[alias].schema_editor() as editor:
            migration.apply(ProjectState(), editor)

    def test_django(self):
        self.hold_writes()
        self.migrate_django("default", INSERT)
        self.assert_inserted()
        self.assertRaises(OperationalError, connections["default"].cursor().execute, ENDLESS)

    def test_alembic(self):
        with (self.engine(f"request_timeout={USUAL}").begin() as connection,
              Operations.context(MigrationContext.configure(connection))):
            self.hold_writes()
            op.execute(INSERT)
        self.assert_inserted()

    def test_the_commit_after_ddl(self):
        with self.engine(f"request_timeout={USUAL}").connect() as connection:
            connection.exec_driver_sql("CREATE INDEX by_a ON t(a)")
            self.hold_writes()
            connection.commit()
            endless = ENDLESS.replace("CREATE TABLE endless AS", "INSERT INTO t")
            self.assertRaises(sa.exc.OperationalError, connection.exec_driver_sql, endless)

    def test_an_explicit_timeout_counts(self):
        self.assertRaises(OperationalError, self.migrate_django, "limited", ENDLESS)
        with self.engine("request_timeout=600&migration_timeout=0.2").connect() as connection:
            self.assertRaises(sa.exc.OperationalError, connection.exec_driver_sql, ENDLESS)
        package_test.node.execute(INSERT)  # it waits for the end of the last lease
        self.assertRaises(TimeoutError, package_test.node.execute, ENDLESS, timeout=0.1)
        for wrong in (-1, math.nan):
            with self.assertRaises(debros.InvalidError):
                package_test.node.execute(INSERT, timeout=wrong)


if __name__ == "__main__":
    unittest.main()
