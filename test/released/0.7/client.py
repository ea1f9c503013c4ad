"""A program that uses only what version 0.7 had. Do not adapt it to later versions.

client.py FOLDER_OF_A_FOLLOWER
"""

import os
import subprocess
import sys
import unittest

import debros
import django.conf
import django.db
import sqlalchemy
from debros import dbapi

FOLDER = sys.argv.pop()
YEAR = 'SELECT strftime("%Y", "1974-05-01")'


class Program(unittest.TestCase):
    def setUp(self) -> None:
        self.db = self.enterContext(debros.connect(FOLDER))

    def test_status_is_unpacked(self) -> None:
        status = self.db.status()
        node, _, _, _, _, _, _, _, _, _, members, _, _, _, _, _, _, _, _, _, _, last = status
        self.assertEqual((node, members, last), (status.node_id, 3, status.providers))

    def test_a_dump_loads_onto_an_equal_key(self) -> None:
        for name in ("live", "copy"):
            self.db.create_namespace(name)
            self.db.namespace(name).kv.put("theme", "dark")
        self.db.namespace("live").execute("CREATE TABLE t AS SELECT 7 AS n")
        line = '"$DEBROS" dump -n live | "$DEBROS" load -n copy -'
        subprocess.run(line, shell=True, check=True, env={**os.environ, "DEBROS_NODE": FOLDER})
        self.assertEqual(self.db.namespace("copy").fetch_value("SELECT n FROM t"), 7)

    def test_level_none_sees_the_own_write(self) -> None:
        self.db.execute("CREATE TABLE own AS SELECT 0 AS n")
        for n in range(30):
            self.db.execute("UPDATE own SET n = ?", (n,))
            self.assertEqual(self.db.fetch_value("SELECT n FROM own", level="none"), n)
            self.db.kv.put("own", bytes([n]))
            self.assertEqual(self.db.kv.get("own", level="none"), bytes([n]))

    def test_double_quotes(self) -> None:
        self.assertEqual(self.db.fetch_value(YEAR), "1974")
        with dbapi.connect(FOLDER) as own:
            self.assertEqual(own.cursor().execute(YEAR).fetchone()[0], "1974")

    def test_double_quotes_in_sqlalchemy(self) -> None:
        sqlalchemy.dialects.registry.register("debros", "debros.sqlalchemy", "Dialect")
        engine = sqlalchemy.create_engine(f"debros:///{FOLDER}")
        self.addCleanup(engine.dispose)
        with engine.connect() as own:
            self.assertEqual(own.scalar(sqlalchemy.text(YEAR)), "1974")
            self.assertEqual(own.exec_driver_sql(YEAR).scalar(), "1974")

    def test_double_quotes_in_django(self) -> None:
        database = {"ENGINE": "debros.django", "HOST": FOLDER, "NAME": "default"}
        django.conf.settings.configure(DATABASES={"default": database})
        django.setup()
        with django.db.connection.cursor() as cursor:
            cursor.execute(YEAR)
            self.assertEqual(cursor.fetchone()[0], "1974")


unittest.main()
