"""Libraries that stand on SQLAlchemy, used as their tutorials say. scripts/soak runs this."""
import installed  # noqa: F401  isort: skip

import pathlib
import tempfile
import unittest

import flask
import flask_sqlalchemy
import pandas
import sqlalchemy as sa
import sqlmodel
from alembic import autogenerate, command, config, migration, operations
from package_test import setUpModule  # noqa: F401  the same node
from sqlalchemy_test import Bank, Base


class Tools(Bank, unittest.TestCase):

    def test_pandas(self):
        frame = pandas.DataFrame({"n": range(20000), "x": 0.5, "text": "ä", "yes": True,
                                  "at": pandas.Timestamp("2024-01-31 12:30:00.000001")})
        frame.head().to_sql("frame", self.engine, method="multi")
        self.assertEqual(frame.to_sql("frame", self.engine, if_exists="replace", index=False),
                         len(frame))
        pandas.testing.assert_frame_equal(pandas.read_sql("frame", self.engine), frame)

    def test_pandas_beyond_the_size_of_a_transaction(self):
        frame = pandas.DataFrame({"text": ["x" * 10000] * 2000})
        engine = self.engine.execution_options(isolation_level="AUTOCOMMIT", stream_results=True)
        frame.to_sql("big", engine, chunksize=500, index=False)
        pandas.testing.assert_frame_equal(pandas.read_sql("SELECT * FROM big", engine), frame)

    def test_pandas_with_a_million_rows(self):
        frame = pandas.DataFrame({"n": range(1_000_000), "x": 0.5, "text": "x" * 40})
        for url in (self.url, "sqlite+" + self.url):
            engine = sa.create_engine(url)
            self.addCleanup(engine.dispose)
            written = frame.to_sql("big", engine, if_exists="replace", index=False)
            self.assertEqual(written, len(frame))
            pandas.testing.assert_frame_equal(pandas.read_sql("big", engine), frame)

    def test_sqlmodel(self):
        class Hero(sqlmodel.SQLModel, table=True):
            id: int | None = sqlmodel.Field(default=None, primary_key=True)
            name: str = sqlmodel.Field(index=True)
        sqlmodel.SQLModel.metadata.create_all(self.engine)
        with sqlmodel.Session(self.engine) as session:
            session.add_all([Hero(name="a"), Hero(name="b")])
            session.commit()
            hero = session.exec(sqlmodel.select(Hero).where(Hero.name == "b")).one()
            self.assertEqual(hero.id, 2)

    def test_flask(self):
        app = flask.Flask(__name__)
        app.config["SQLALCHEMY_DATABASE_URI"] = self.url
        db = flask_sqlalchemy.SQLAlchemy(app)

        class Visit(db.Model):
            id = db.Column(db.Integer, primary_key=True)

        @app.post("/")
        def visit():
            db.session.add(Visit())
            db.session.commit()
            return {"total": db.paginate(db.select(Visit)).total}
        with app.app_context():
            db.create_all()
            self.addCleanup(db.engine.dispose)
        self.assertEqual([app.test_client().post("/").json["total"] for _ in "ab"], [1, 2])

    def migrate(self, template):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        command.init(config.Config(folder / "alembic.ini"), str(folder / "m"), template)
        env = folder / "m/env.py"
        env.write_text(env.read_text()
                       .replace("target_metadata = None", "target_metadata = config.attributes[0]")
                       .replace("connection=connection,", "connection, render_as_batch=True,"))
        wanted = sa.MetaData()
        for table in Base.metadata.sorted_tables:
            table.to_metadata(wanted)
        settings = config.Config(folder / "alembic.ini", attributes={0: wanted})
        settings.set_main_option("sqlalchemy.url", self.url)
        self.other.kv.put("keys", "have a hidden table")

        wanted.tables["account"].c.money.nullable = True  # Alembic copies the table for this
        command.revision(settings, autogenerate=True)
        command.upgrade(settings, "head")
        command.check(settings)
        self.assert_stored([0])
        self.other.execute("UPDATE account SET money = NULL")
        self.assertRaises(sa.exc.IntegrityError, command.downgrade, settings, "base")
        command.check(settings)  # the failed migration has left nothing
        self.other.execute("UPDATE account SET money = 4")
        command.downgrade(settings, "base")
        self.assertFalse(sa.inspect(self.engine).get_columns("account")[1]["nullable"])
        self.assert_stored([4])

    def test_alembic_with_a_schema(self):
        engine = sa.create_engine(self.url + "&schema=shop")
        self.addCleanup(engine.dispose)
        wanted = sa.MetaData()
        wanted.reflect(engine)
        sa.Table("owner", wanted, sa.Column("id", sa.Integer, primary_key=True), schema="shop")
        item = sa.Table("item", wanted, sa.Column("n", sa.Integer, nullable=False, index=True),
                        sa.Column("owner", sa.ForeignKey("shop.owner.id")), schema="shop")
        with engine.begin() as connection:
            wanted.create_all(connection)
            connection.execute(item.insert().values(n=1))
            context = migration.MigrationContext.configure(
                connection, opts={"include_schemas": True})
            item.c.n.nullable = True
            self.assertEqual(len(autogenerate.compare_metadata(context, wanted)), 1)
            with operations.Operations(context).batch_alter_table("item", "shop") as batch:
                batch.alter_column("n", nullable=True)
            self.assertEqual(autogenerate.compare_metadata(context, wanted), [])
        self.assertEqual(self.other.fetch_value('SELECT n FROM "shop.item"'), 1)

    def test_alembic(self):
        self.migrate("generic")

    def test_alembic_with_asyncio(self):
        self.migrate("async")


if __name__ == "__main__":
    unittest.main()
