"""The dialect for SQLAlchemy. scripts/soak also runs try_dialect_suite.py and try_tools.py."""
import installed  # isort: skip

import asyncio
import contextlib
import io
import itertools
import os
import re
import types
import unittest
import unittest.mock
from collections.abc import Iterator

import debros
import package_test
import sqlalchemy as sa
from debros.sqlalchemy import is_conflict, run_transaction, run_transaction_async
from lease_test import has_lease
from package_test import setUpModule  # noqa: F401  the same node
from sqlalchemy import orm
from sqlalchemy.dialects import sqlite
from sqlalchemy.ext.asyncio import (
    AsyncSession,
    async_scoped_session,
    async_sessionmaker,
    create_async_engine,
)

MEGABYTES = sa.text("WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 17) "
                    "SELECT zeroblob(1 << 20) AS part FROM n")
numbers = itertools.count()


class Base(orm.DeclarativeBase):
    pass


class Account(Base):
    __tablename__ = "account"
    id: orm.Mapped[int] = orm.mapped_column(primary_key=True)
    money: orm.Mapped[int]


class Card(Base):
    __tablename__ = "card"
    name: orm.Mapped[str] = orm.mapped_column(primary_key=True)
    owner = orm.mapped_column(sa.ForeignKey(Account.id, ondelete="CASCADE"))


class Bank:
    """A new namespace with one account and its card. `other` is a second connection."""

    def setUp(self):
        name = f"bank{next(numbers)}"
        package_test.node.create_namespace(name)
        self.other = package_test.node.namespace(name)
        self.url = f"debros:///{package_test.folder}?namespace={name}"
        self.engine = sa.create_engine(self.url, pool_pre_ping=True)
        self.addCleanup(self.engine.dispose)
        with self.engine.begin() as connection:
            Base.metadata.create_all(connection)
            connection.execute(sa.insert(Account).values(money=0))
            connection.execute(sa.insert(Card).values(name="a", owner=1))

    def assert_stored(self, money, cards=1):
        self.assertEqual([n for n, in self.other.execute("SELECT money FROM account")], money)
        self.assertEqual(self.other.fetch_value("SELECT count(*) FROM card"), cards)


def run_without_rows(connection):
    for sql in ("CREATE TABLE t(a)", "CREATE INDEX i ON t(a)", "INSERT INTO t VALUES (1)",
                "WITH n AS (SELECT 2) INSERT INTO t SELECT * FROM n", "UPDATE t SET a = 3",
                "ALTER TABLE t ADD b", "PRAGMA user_version = 1", "DELETE FROM t",
                "DROP INDEX i", "DROP TABLE t", "DROP TABLE IF EXISTS t"):
        assert not connection.exec_driver_sql(sql).returns_rows, sql
    Card.__table__.drop(connection)
    Card.__table__.create(connection)


class Blocking(Bank, unittest.TestCase):

    def test_a_session_commits_and_rolls_back(self):
        with orm.Session(self.engine) as session:
            session.add(account := Account(money=5))
            with self.assertRaises(sa.exc.IntegrityError), session.begin_nested():
                account.money = 6
                session.add(Card(name="b", owner=99))
            self.assertEqual(account.id, 2)
            self.assert_stored([0])
            session.commit()
            session.execute(sa.delete(Account))
        self.assert_stored([0, 5])

    def test_a_conflict_runs_the_function_again(self):
        def work(session):
            account = session.get(Account, 1)
            self.other.execute("UPDATE account SET money = min(money + 1, 2)")
            account.money += 10
        sessions = orm.sessionmaker(self.engine)
        with self.assertRaises(sa.exc.OperationalError) as caught:
            run_transaction(sessions, work, attempts=1)
        self.assertTrue(is_conflict(caught.exception))
        run_transaction(sessions, work)
        self.assert_stored([12])

    def test_a_caught_rollback_stores_no_part_and_loses_no_update(self):
        def fail(connection):
            with contextlib.suppress(sa.exc.IntegrityError):
                connection.exec_driver_sql("INSERT OR ROLLBACK INTO account VALUES (1, 0)")

        def in_the_middle(connection):
            connection.execute(sa.insert(Account).values(money=2))
            fail(connection)
            connection.execute(sa.insert(Account).values(money=3))

        def at_first(connection):
            fail(connection)
            money = connection.scalar(sa.select(Account.money))
            self.other.execute("UPDATE account SET money = max(money, 10)")
            connection.execute(sa.update(Account).values(money=money + 1))

        def at_last(connection):
            connection.scalar(sa.select(Account.money))
            fail(connection)

        engine = sa.create_engine("sqlite+" + self.url)
        self.addCleanup(engine.dispose)
        run_transaction(engine, at_last)
        self.assertRaises(sa.exc.PendingRollbackError, run_transaction, engine, in_the_middle)
        run_transaction(engine, at_first)
        self.assert_stored([11])

    def test_a_function_that_returns_after_a_rollback_is_told_of_its_writes(self):
        def work(scope):
            scope.execute(sa.insert(Account).values(money=2))
            with contextlib.suppress(sa.exc.IntegrityError):
                scope.execute(sa.text("INSERT OR ROLLBACK INTO account VALUES (1, 0)"))
            return scope.scalar(sa.select(sa.func.count(Account.id)))

        async def with_asyncio():
            engine = create_async_engine(self.url)
            await run_transaction_async(engine, lambda scope: scope.run_sync(work))
            await engine.dispose()
        for source in (self.engine, orm.sessionmaker(self.engine)):
            with self.assertWarnsRegex(RuntimeWarning, "rolled back.*UNIQUE") as caught:
                self.assertEqual(run_transaction(source, work), 1)
            self.assertEqual(caught.filename, __file__)
        with self.assertWarnsRegex(RuntimeWarning, "rolled back"):
            asyncio.run(with_asyncio())
        self.assert_stored([0])

    def test_a_number_is_no_blob(self):
        class Digits(sa.LargeBinary):
            def bind_processor(self, dialect):
                return lambda value: b"%d" % value
        with self.engine.connect() as connection:
            def sent(value, kind):
                return connection.scalar(sa.select(sa.literal(value, kind)))
            for kind in (sa.LargeBinary, sa.BLOB):
                for value in (5, 0, True, 1.5):
                    self.assertRaises(sa.exc.StatementError, sent, value, kind)
                for value in (b"a", bytearray(b"a"), memoryview(b"a"), [97], None):
                    self.assertEqual(sent(value, kind), value and b"a")
            self.assertEqual([sent(5, Digits), sent(5, sa.PickleType)], [b"5", 5])

    def test_the_namespace_of_the_url_comes_before_that_of_a_node(self):
        async def with_asyncio(url):
            async with debros.connect(package_test.folder) as db:
                node = db.namespace(self.other.name)
                engine = create_async_engine(url, connect_args={"node": node})
                found = await run_transaction_async(engine, lambda c: c.run_sync(has_cards))
                await engine.dispose()
            return found

        def has_cards(connection):
            return sa.inspect(connection).has_table("card")
        for url, expected in (("debros://", True), ("debros://?namespace=default", False)):
            engine = sa.create_engine(url, connect_args={"node": self.other})
            self.addCleanup(engine.dispose)
            self.assertEqual([has_cards(engine), asyncio.run(with_asyncio(url))], [expected] * 2)

    def test_a_conflict_after_its_own_commit_does_not_run_it_again(self) -> None:
        def hook(_: orm.Session) -> None:
            raise self.engine.dialect.dbapi.ConflictError("of another transaction")

        def work(session: orm.Session) -> None:
            sa.event.listen(session, "after_commit", hook)
            session.get(Account, 1).money += 1

        async def with_asyncio() -> None:
            engine = create_async_engine(self.url)
            sessions = async_sessionmaker(engine)
            with self.assertRaisesRegex(Exception, "another"):
                await run_transaction_async(sessions, lambda s: s.run_sync(work), attempts=2)
            await engine.dispose()
        with self.assertRaisesRegex(Exception, "another"):
            run_transaction(orm.sessionmaker(self.engine), work, attempts=2)
        asyncio.run(with_asyncio())
        self.assert_stored([2])

    def test_a_stale_receipt_does_not_run_the_function_again(self):
        def work(connection):
            calls.append(connection.execute(sa.update(Account).values(money=1)))
            connection.exec_driver_sql("INSERT INTO debros_ack VALUES ('1-1-1')")
        calls = []
        self.other.streams.create("orders")
        with self.assertRaises(sa.exc.OperationalError) as caught:
            run_transaction(self.engine, work)
        self.assertEqual((len(calls), is_conflict(caught.exception)), (1, False))
        self.assert_stored([0])

    def test_inserts_with_their_own_keys_do_not_conflict(self):
        with orm.sessionmaker(self.engine).begin() as session:
            session.add(Card(name="b"))
            session.flush()
            self.other.execute("INSERT INTO card VALUES ('c', 1)")
        self.assert_stored([0], cards=3)

    def test_autocommit_writes_at_once_and_streams(self):
        with self.engine.connect() as connection:
            connection.execution_options(isolation_level="AUTOCOMMIT", stream_results=True)
            connection.execute(sa.update(Account).values(money=1))
            self.assertEqual(sum(len(row.part) for row in connection.execute(MEGABYTES)), 17 << 20)
            self.assertEqual(connection.execute(sa.select(Card).where(False)).all(), [])
        with self.engine.connect() as connection:  # the pool has switched it off
            connection.execute(sa.update(Account).values(money=2))
        self.assert_stored([1])

    def test_statements_without_rows_run_with_streaming(self):
        for level in ("SERIALIZABLE", "AUTOCOMMIT"):
            engine = self.engine.execution_options(isolation_level=level, stream_results=True)
            with engine.begin() as connection:
                run_without_rows(connection)

    def test_drop_table_deletes_no_rows_of_other_tables(self):
        for level in ("SERIALIZABLE", "AUTOCOMMIT"):
            with self.assertRaises(sa.exc.IntegrityError):
                Account.__table__.drop(self.engine.execution_options(isolation_level=level))
        with self.engine.begin() as connection:
            for sql in ("CREATE TABLE new(id INTEGER PRIMARY KEY, money)",
                        "INSERT INTO new SELECT id, 3 FROM account", "DROP TABLE account",
                        "ALTER TABLE new RENAME TO account"):
                connection.exec_driver_sql(sql)
            self.assertEqual(connection.scalar(sa.text("PRAGMA foreign_keys")), 1)
        self.assert_stored([3])

    def test_an_unknown_column_is_an_error(self):
        unknown = sa.column("Mony") != 0
        for options in ({}, {"isolation_level": "AUTOCOMMIT", "stream_results": True}):
            for statement in (sa.delete(Account), sa.select(Account)):
                with (self.engine.connect().execution_options(**options) as connection,
                      self.assertRaisesRegex(sa.exc.OperationalError, "no such column: Mony")):
                    connection.execute(statement.where(unknown))

    def test_raw_sql_can_have_a_text_in_double_quotes(self):
        year = 'strftime("%Y", "2001-02-03")'
        with self.engine.connect() as connection:
            self.assertEqual(connection.exec_driver_sql(f"SELECT {year}").scalar(), "2001")
            source = sa.text('(SELECT 1 AS "A`""b")')
            mixed = sa.select(sa.text(year), sa.literal_column('"x"'), sa.column('A`"b'))
            self.assertEqual(connection.execute(mixed.select_from(source)).one(), ("2001", "x", 1))
            with self.assertRaisesRegex(sa.exc.OperationalError, "no such column: A"):
                connection.execute(mixed)

    def test_the_pool_replaces_a_closed_connection(self):
        with self.engine.connect() as connection:
            connection.connection.dbapi_connection.close()
            with self.assertRaises(sa.exc.DBAPIError) as caught:
                connection.execute(sa.select(1))
        self.assertTrue(caught.exception.connection_invalidated)
        self.assertEqual(run_transaction(self.engine, lambda c: c.scalar(sa.select(1))), 1)

    def test_the_pool_replaces_the_connection_of_a_closed_loop(self):
        engine = create_async_engine(self.url, pool_pre_ping=True)
        add = sa.update(Account).values(money=Account.money + 1)
        for _ in range(2):
            asyncio.run(run_transaction_async(engine, lambda c: c.execute(add)))
        asyncio.run(engine.dispose())
        self.assert_stored([2])

    def test_ways_to_name_the_cluster(self):
        self.other.kv.put("keys", "have a hidden table")
        self.other.sealed("seals_too").create()  # Alembic would drop it
        address = package_test.node.addresses[0]
        url = (f"debros://?node={address}&node={address}&namespace={self.other.name}"
               f"&identity={package_test.folder}/operator.key&request_timeout=20.5&mdns=false")
        for engine in (sa.create_engine(url),
                       sa.create_engine("debros://", connect_args={"node": self.other})):
            self.assertEqual(sa.inspect(engine).get_table_names(), ["account", "card"])
            engine.dispose()
        self.assert_stored([0])
        for rest in ("data/node", "/a?node=b", "/a?timeout=1", "/a?max_pending=many",
                     "/a?namespace=a&namespace=b", "/a?schema=main", "/a?schema=a.b"):
            self.assertRaises(sa.exc.ArgumentError, sa.create_engine, "debros://" + rest)


class Lease(Bank, unittest.TestCase):

    def create(self, prefix="sqlite+", more="", **options):
        engine = sa.create_engine(prefix + self.url + more, **options)
        self.addCleanup(engine.dispose)
        return engine

    def leases(self, engine, *statements):
        """Whether a transaction has the lease after each of its statements."""
        self.other.execute("DELETE FROM card WHERE false")  # it waits for the last holder
        with engine.begin() as connection:
            return [bool(connection.execute(one)) and has_lease(self.other) for one in statements]

    def test_a_write_or_for_update_takes_it(self):
        read = sa.select(Account.money)
        comment = sa.text("SELECT 'FOR UPDATE' /* FOR UPDATE */")
        locked = read.with_for_update(nowait=True, of=Account)
        for engine in (self.engine, self.create(), self.create(more="&schema=shop")):
            # The second `locked` comes from the cache of compiled statements.
            for last in (sa.update(Account).values(money=0), locked, locked,
                         sa.select(locked.subquery())):
                self.assertEqual(self.leases(engine, read, comment, last), [False, False, True])
            begin = sa.text("BEGIN IMMEDIATE TRANSACTION")
            self.assertEqual(self.leases(engine, read, begin, read), [False, False, True])

    def test_the_url_and_the_options_choose_the_level(self):
        weak, strong = {"isolation_level": "READ COMMITTED"}, {"isolation_level": "SERIALIZABLE"}
        engine = self.create(more="&timeout=5", connect_args={"check_same_thread": False})
        # As many programs do, it leaves a transaction open on each new connection.
        sa.event.listen(engine, "connect", lambda driver, _: driver.execute("SELECT 1"))
        for one, sees_more in ((engine.execution_options(**strong), False), (engine, True),
                               (self.engine.execution_options(**weak), True),
                               (self.engine, False), (self.create("", **weak), True),
                               (self.create(connect_args={"autocommit": False}), False)):
            with one.connect() as connection:
                before = connection.scalar(sa.select(Account.money))
                self.other.execute("UPDATE account SET money = money + 1")
                self.assertEqual(connection.scalar(sa.select(Account.money)) - before, sees_more)

    def test_run_transaction_takes_it_from_the_third_attempt(self):
        def work(scope):
            money = scope.scalar(sa.select(Account.money))
            seen.append(has_lease(self.other))
            if not seen[-1]:
                self.other.execute("UPDATE account SET money = money + 1")
            with contextlib.suppress(sa.exc.OperationalError):
                scope.execute(sa.update(Account).values(money=money))

        async def with_asyncio():
            engine = create_async_engine("sqlite+" + self.url)
            for source in (engine, async_sessionmaker(engine)):
                await run_transaction_async(source, lambda scope: scope.run_sync(work))
            await engine.dispose()
        seen = []
        for source in (self.engine, orm.sessionmaker(self.create())):
            run_transaction(source, work)
        asyncio.run(with_asyncio())
        self.assertEqual(seen, [False, False, True] * 4)

    def deposit(self, scope: orm.Session | sa.Connection) -> None:
        """Adds 1. In the first attempt, another write adds 1 between its read and its write."""
        money = scope.scalar(sa.select(Account.money))
        self.other.execute("UPDATE account SET money = money + 1 WHERE money % 2 = 0")
        scope.execute(sa.update(Account).values(money=money + 1))

    def test_run_transaction_is_a_transaction_with_autocommit(self) -> None:
        def with_recipe(engine: sa.Engine) -> None:
            sa.event.listen(engine, "connect", lambda c, _: setattr(c, "isolation_level", None))
            sa.event.listen(engine, "begin", lambda c: c.exec_driver_sql("BEGIN"))

        def fail(scope: orm.Session | sa.Connection) -> None:
            scope.execute(sa.delete(Card))
            raise KeyError

        async def with_asyncio() -> None:
            recipe = create_async_engine("sqlite+" + self.url)
            with_recipe(recipe.sync_engine)
            for engine in (recipe, create_async_engine(self.url, isolation_level="AUTOCOMMIT")):
                for source in (engine, async_sessionmaker(engine)):
                    with self.assertRaises(KeyError):
                        await run_transaction_async(source, lambda s: s.run_sync(fail))
                    await run_transaction_async(source, lambda s: s.run_sync(self.deposit))
                await engine.dispose()
        with_recipe(recipe := self.create())
        alone = self.create(isolation_level="AUTOCOMMIT", skip_autocommit_rollback=True)
        for engine in (recipe, alone, self.engine.execution_options(isolation_level="AUTOCOMMIT")):
            for source in (engine, orm.sessionmaker(engine)):
                self.assertRaises(KeyError, run_transaction, source, fail)
                run_transaction(source, self.deposit)
        asyncio.run(with_asyncio())
        self.assert_stored([20])
        with alone.connect() as connection:  # autocommit is on again
            connection.execute(sa.delete(Card))
            self.assert_stored([20], cards=0)

    def test_run_transaction_is_serializable_with_each_source(self) -> None:
        async def with_asyncio() -> None:
            engine = create_async_engine("sqlite+" + self.url)
            scoped = async_scoped_session(async_sessionmaker(engine), asyncio.current_task)
            async with AsyncSession(engine) as session, engine.connect() as connection:
                for source in (session, scoped):
                    await run_transaction_async(source, lambda t: t.session.run_sync(self.deposit))
                await run_transaction_async(connection, lambda _: connection.run_sync(self.deposit))
            await engine.dispose()
        for engine in (self.create(), self.create(isolation_level="AUTOCOMMIT")):
            scoped = orm.scoped_session(orm.sessionmaker(engine))
            with orm.Session(engine) as session, engine.connect() as connection:
                for source in (session, scoped):
                    run_transaction(source, lambda begun: self.deposit(begun.session))
                run_transaction(connection, lambda begun: self.deposit(begun.connection))
        asyncio.run(with_asyncio())
        self.assert_stored([18])

    def test_a_session_has_its_own_level_after_run_transaction(self) -> None:
        with orm.Session(self.create()) as session:
            run_transaction(session, lambda _: session.add(Card(name="b")))
            self.assertRaises(ZeroDivisionError, run_transaction, session, lambda _: 1 / 0)
            self.deposit(session)  # READ COMMITTED has no conflict
            session.commit()
        self.assert_stored([1], cards=2)

    def test_run_transaction_warns_of_an_unknown_source(self) -> None:
        @contextlib.contextmanager
        def begin() -> Iterator[types.SimpleNamespace]:
            with self.engine.begin() as connection:
                yield types.SimpleNamespace(run=connection.execute)
        source = types.SimpleNamespace(begin=begin)
        with self.assertWarnsRegex(RuntimeWarning, "not in a serializable .*sessionmaker"):
            deleted = run_transaction(source, lambda unit: unit.run(sa.delete(Card)).rowcount)
        self.assertEqual(deleted, 1)
        self.assert_stored([0], cards=0)

    def test_run_transaction_warns_if_it_joins_autocommit(self) -> None:
        with self.create(isolation_level="AUTOCOMMIT").connect() as connection:
            for cards, sessions in ((2, orm.sessionmaker(connection)),
                                    (3, orm.sessionmaker(binds={Card: connection}))):
                connection.execute(sa.select(1))
                card = Card(name=str(cards))
                with self.assertWarnsRegex(RuntimeWarning, "not in a serializable .*AUTOCOMMIT"):
                    run_transaction(sessions, lambda session, card=card: session.add(card))
                self.assert_stored([0], cards=cards)

    def test_run_transaction_keeps_the_reads_of_a_transaction_that_it_joins(self):
        with self.engine.connect() as connection:
            money = connection.scalar(sa.select(Account.money))
            self.other.execute("UPDATE account SET money = 5")
            write = sa.update(Account).values(money=money + 1)
            sessions = orm.sessionmaker(connection)
            with self.assertRaises(sa.exc.OperationalError):
                run_transaction(sessions, lambda session: session.execute(write), attempts=1)
                connection.commit()
        self.assert_stored([5])

    def test_a_conflict_is_found_among_the_causes(self):
        with self.assertRaises(KeyError) as caught, self.engine.begin() as connection:
            connection.scalar(sa.select(Account.money))
            self.other.execute("UPDATE account SET money = 1")
            try:
                connection.execute(sa.delete(Card))
            except sa.exc.OperationalError as error:
                raise KeyError from error
        self.assertTrue(is_conflict(caught.exception))
        self.assertFalse(is_conflict(KeyError()))

    @package_test.with_fork
    def test_a_child_process_opens_its_own_connection(self):
        engine = self.create()
        engine.connect().close()
        if (child := os.fork()) == 0:
            try:
                os._exit(engine.connect().scalar(sa.select(7)))
            finally:
                os._exit(1)
        self.assertEqual(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), 7)

    def test_regexp_match(self):
        with self.engine.connect() as connection:
            found = sa.select(Card.name.regexp_match(r"^\w$"), ~Card.name.regexp_match("a"))
            self.assertEqual(connection.execute(found).all(), [(True, False)])


class Schemas(Bank, unittest.TestCase):
    """A second table `account`, in the schema `shop`, refers to the first one."""

    def setUp(self):
        super().setUp()
        engine = sa.create_engine(self.url + "&schema=shop&schema=Other-1")
        self.addCleanup(engine.dispose)
        self.db = self.enterContext(engine.connect())
        tables = sa.MetaData()
        self.plain = Account.__table__.to_metadata(tables)
        self.table = sa.Table(
            "account", tables, sa.Column("id", sa.ForeignKey("account.id"), primary_key=True),
            sa.Column("money", sa.Integer), sa.Index("rich", "money"), schema="shop")
        tables.create_all(self.db)
        self.db.execute(self.table.insert().values(id=1, money=5))

    def test_statements_reach_the_table_of_their_schema(self):
        both = sa.select(self.plain.c.money, self.table.c.money).join(self.table)
        more = sa.select(self.table.alias().c.money + 1).scalar_subquery()
        self.db.execute(sqlite.insert(self.table).values(id=1).on_conflict_do_update(
            ["id"], set_={"money": more}))
        self.assertEqual(self.db.execute(both).all(), [(0, 6)])
        with self.assertRaises(sa.exc.IntegrityError):
            self.db.execute(self.table.insert(), [{"id": 8}, {"id": 9}])
        self.db.execution_options(schema_translate_map={"shop": "Other-1", None: None})
        self.table.create(self.db)
        self.assertEqual(self.db.execute(both).all(), [])
        self.db.commit()
        self.assertEqual(self.other.fetch_value('SELECT money FROM "shop.account"'), 6)

    def test_text_changes_only_in_its_names(self):
        run = self.db.exec_driver_sql
        self.assertEqual(run("SELECT /* ' */ 'a''shop.b', money FROM SHOP . [account]").all(),
                         [("a'shop.b", 5)])
        self.assertRaises(sa.exc.OperationalError, run, "SELECT shop.id FROM account AS shop")

    def test_a_trigger_and_a_view_find_the_tables_that_only_their_schema_has(self):
        oracle = self.enterContext(sa.create_engine("sqlite://").connect())
        oracle.exec_driver_sql("ATTACH ':memory:' AS shop")
        queries = (
            "SELECT t.a FROM t", "SELECT max(a) FROM [T]", "SELECT t.a FROM u, t WHERE u.t = t.a",
            "SELECT t.a FROM t AS t", "SELECT t.t FROM u t", "SELECT 2 IN t",
            "SELECT t.b FROM (SELECT a AS b FROM t) AS t", "SELECT a FROM (u JOIN t ON 1, u v)",
            "SELECT a FROM u JOIN u AS v ON max(1, u.t), t ORDER BY 1, a",
            "SELECT 2 IS DISTINCT FROM t FROM u GROUP BY 1 + t, t", "SELECT ' FROM t' -- FROM t",
            "WITH t(a) AS (SELECT t + 1 FROM u) SELECT t.a FROM t",
            "WITH v AS (SELECT 1), t AS NOT MATERIALIZED (SELECT 7 a) SELECT a FROM t",
            "SELECT (WITH t(a) AS (SELECT 7) SELECT t.a FROM t) + t.a FROM t",
            "WITH v AS (SELECT * FROM t), t AS (SELECT 7) SELECT * FROM v",
            "SELECT * FROM f('a')", "SELECT t.a FROM t, shop.t s", "SELECT * FROM t 'v'",
            "SELECT t.a FROM t, json_each('[1]')",
            "SELECT t.a FROM u v, (u JOIN t)", 'SELECT"t".a FROM"t"ORDER BY 1')
        writes = (
            "INSERT INTO t VALUES (new.n) ON CONFLICT DO UPDATE SET a = t.a + 1",
            "UPDATE OR IGNORE t SET a = t.a + u.t FROM u", "REPLACE INTO `u`(t) SELECT a FROM t",
            "DELETE FROM u WHERE u.t = 2; UPDATE u SET t = t + 1",
            "UPDATE t SET a = t.a + (SELECT sum(t.t) FROM u t) + (SELECT count(*) FROM t)")
        self.db.exec_driver_sql("CREATE INDEX t ON account(money)")  # it hides no table
        found = []
        for db in (oracle, self.db):
            run = db.exec_driver_sql
            run("CREATE TABLE shop.t AS SELECT 2 AS a")
            run("CREATE TABLE shop.u AS SELECT 2 AS t")
            run("CREATE UNIQUE INDEX shop.i ON t(a)")
            run("CREATE VIRTUAL TABLE shop.f USING fts5(x)")
            run("INSERT INTO shop.f VALUES ('a'), ('b')")
            run("CREATE TABLE shop.event(n)")
            found.append(results := {})
            for n, query in enumerate(queries):
                run(f"CREATE VIEW IF NOT EXISTS shop.v{n} AS {query}")
                results[query] = run(f"SELECT * FROM shop.v{n}").all()
            for n, write in enumerate(writes, 2):
                run(f"CREATE TRIGGER shop.w{n} AFTER INSERT ON event "
                    f"WHEN new.n = {n} AND (SELECT min(a) FROM t) > 1 BEGIN {write}; END")
                run(f"INSERT INTO shop.event VALUES ({n})")
                results[write] = [run(f"SELECT * FROM shop.{table}").all() for table in "tu"]
        self.assertEqual(*found)

    def test_a_trigger_and_a_view_prefer_the_table_without_a_schema(self):
        run = self.db.exec_driver_sql
        for schema in ("", "shop."):
            run(f"CREATE VIRTUAL TABLE {schema}f USING fts5(x)")
            run(f"INSERT INTO {schema}f VALUES ('a {schema}')")
        for sql in ("TABLE shop.of(x)", "TABLE shop.[on](x)", "INDEX i ON card(owner)",
                    "INDEX shop.i ON account(money)", "INDEX shop.card ON account(money)",
                    "TRIGGER shop.idle AFTER UPDATE ON account BEGIN SELECT 1; END",
                    "TRIGGER shop.copy AFTER UPDATE OF money ON account BEGIN "
                    "UPDATE account SET money = account.money + new.money; END"):
            run(f"CREATE {sql}")
        run("UPDATE shop.account SET money = 6")
        for n, query in enumerate((
                "main.account.money FROM account", 'account.money FROM account, "shop.account"',
                "x FROM f WHERE f MATCH 'a'", "x FROM f('a')", "name FROM card INDEXED BY i")):
            run(f"CREATE VIEW shop.v{n} AS SELECT {query}")
            self.assertEqual(run(f"SELECT * FROM shop.v{n}").all(), run(f"SELECT {query}").all())
        if hasattr(sa, "CreateView"):  # since SQLAlchemy 2.1
            later = sa.select(sa.table("of", sa.column("x")))
            self.db.execute(sa.CreateView(later, "early", schema="shop"))
            run("CREATE TABLE of AS SELECT 7 AS x")
            self.assertEqual(run("SELECT * FROM shop.early").all(), [(7,)])
        self.db.commit()
        self.assert_stored([6])

    def test_reflection(self):
        self.db.exec_driver_sql("ALTER TABLE shop.account RENAME TO till")
        self.db.exec_driver_sql("CREATE TABLE sale(till REFERENCES shop.till(id))")
        found = sa.inspect(self.db)
        self.assertEqual({name: found.get_table_names(name) for name in found.get_schema_names()},
                         {"main": ["account", "card", "sale"], "shop": ["till"], "Other-1": []})
        self.assertEqual([one["name"] for one in found.get_indexes("till", "shop")], ["rich"])
        tables = sa.MetaData()
        sa.Table("sale", tables, autoload_with=self.db)
        self.assertEqual([one.fullname for one in tables.sorted_tables],
                         ["account", "shop.till", "sale"])


class Asyncio(Bank, unittest.IsolatedAsyncioTestCase):

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.engine = create_async_engine(self.url, pool_pre_ping=True)
        self.addAsyncCleanup(self.engine.dispose)

    async def test_tasks_lose_no_update(self):
        async def work(session):
            (await session.get(Account, 1)).money += 1
        sessions = async_sessionmaker(self.engine)
        await asyncio.gather(*(run_transaction_async(sessions, work) for _ in range(5)))
        self.assert_stored([5])

    async def test_statements_without_rows_run_with_streaming(self):
        engine = self.engine.execution_options(isolation_level="AUTOCOMMIT", stream_results=True)
        async with engine.begin() as connection:
            await connection.run_sync(run_without_rows)

    async def test_tasks_share_a_connection(self):
        add = sa.update(Account).values(money=Account.money + 1)
        async with self.engine.begin() as connection:
            await asyncio.gather(*(connection.execute(add) for _ in range(3)))
        self.assert_stored([3])

    async def test_a_canceled_task_writes_nothing(self):
        with self.assertRaises(asyncio.CancelledError):
            async with self.engine.begin() as connection:
                await connection.execute(sa.delete(Card))
                asyncio.current_task().cancel()
                await connection.execute(sa.delete(Account))
        self.assertEqual(self.engine.pool.checkedout(), 0)
        self.assert_stored([0])

    @unittest.mock.patch("debros._reply.SPARED", 60)
    async def test_a_cancel_lets_a_short_commit_end(self):
        async def add():
            async with self.engine.begin() as connection:
                await connection.execute(sa.update(Account).values(money=Account.money + 1))
                await cancel_in_commit()

        async def cancel_in_commit():
            loop, task = asyncio.get_running_loop(), asyncio.current_task()
            loop.call_soon(loop.call_soon, task.cancel)

        for n in range(1, 6):
            with self.assertRaises(asyncio.CancelledError):
                await asyncio.create_task(add())
            self.assert_stored([n])

    async def test_streams(self):
        async with self.engine.connect() as connection:
            self.assertEqual(await (await connection.stream(sa.select(Card))).all(), [("a", 1)])
        async with self.engine.connect() as connection:
            await connection.execution_options(isolation_level="AUTOCOMMIT")
            self.assertEqual(sum([1 async for _ in await connection.stream(MEGABYTES)]), 17)


class Page(unittest.TestCase):

    def test_the_programs_of_the_page_run(self):
        page = (installed.ROOT / "docs/use/sqlalchemy.md").read_text("utf-8")
        program = "".join(re.findall(r"^```python\n(.*?)^```$", page, re.M | re.S))
        names = {"__name__": "__main__"}
        with contextlib.redirect_stdout(io.StringIO()) as said:
            exec(program.replace("data/dev/node1", repr(package_test.folder)[1:-1]), names)
        names["engine"].dispose()
        self.assertEqual(said.getvalue().splitlines(), re.findall(r"print.*# (.*)", program))


if __name__ == "__main__":
    unittest.main()
