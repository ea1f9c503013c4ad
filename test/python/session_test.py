"""Programs for the module sqlite3. Each runs there and here, and must return the same."""

import installed  # noqa: F401  isort: skip

import concurrent.futures
import contextlib
import itertools
import sqlite3
import unittest
from collections.abc import Callable
from typing import Any

import debros
import package_test
import sqlalchemy as sa
from debros import dbapi
from debros._text_cache import MAX_BYTES, TextCache
from package_test import setUpModule  # noqa: F401  the same node
from sqlalchemy import orm

TABLES = """
    PRAGMA foreign_keys = ON;
    CREATE TABLE parent(id INTEGER PRIMARY KEY, name);
    CREATE TABLE child(id REFERENCES parent ON DELETE CASCADE);
    INSERT INTO parent VALUES (1, 'a;'), (2, 'b'), (3, 'c');
    INSERT INTO child SELECT id FROM parent; -- the end
"""
LEVELS = ("SERIALIZABLE", "READ COMMITTED", "autocommit")
numbers = itertools.count()


def _namespace() -> str:
    name = f"session{next(numbers)}"
    package_test.node.create_namespace(name)
    return name


def _result(db: Any, sql: str) -> object:
    try:
        cursor = db.execute(sql)
    except sqlite3.Error as error:
        return type(error).__name__, error.sqlite_errorname
    return [column[0] for column in cursor.description or ()], cursor.fetchall()


class _Point:
    def __conform__(self, protocol: object) -> str:
        return "1;2"


class Texts(unittest.TestCase):
    """A cache reads each text once, within its bytes."""

    def test_the_bounds(self) -> None:
        cache = TextCache(str.upper)
        for i in range(200):
            sql = f"select {i}".ljust(MAX_BYTES // 40)
            self.assertIs(cache[sql], cache[sql])
            self.assertLessEqual(2 * sum(map(len, cache)), MAX_BYTES)
        large = "a" * (MAX_BYTES // 4)
        self.assertEqual(cache[large], large.upper())
        self.assertNotIn(large, cache)


class Connections(unittest.TestCase):
    """debros.dbapi beside sqlite3."""

    def _connect(self, level: str, **options: Any) -> dbapi.Connection:
        if level != "autocommit":
            options |= {"autocommit": False, "isolation_level": level}
        db = dbapi.connect(package_test.folder, namespace=_namespace(), **options)
        self.addCleanup(db.close)
        db.executescript(TABLES)
        return db

    def _compare(self, program: Callable[[Any], object], **options: Any) -> None:
        for level in LEVELS:
            own = sqlite3.connect(":memory:", **options)
            with self.subTest(level), contextlib.closing(own):
                own.isolation_level = None if level == "autocommit" else "DEFERRED"
                own.executescript(TABLES)
                db = self._connect(level, **options)
                self.assertEqual(program(db), program(own))
                db.commit()

    def test_a_release_travels_with_the_next_statement(self) -> None:
        db = self._connect("SERIALIZABLE")
        send, answers = db._session._run_step, []
        db.execute("DELETE FROM child")
        db._session._run_step = lambda *args: answers.append(send(*args)) or answers[-1]
        for sql in ("SAVEPOINT a", "INSERT INTO child VALUES (1)", "RELEASE a") * 2:
            db.execute(sql)
        db.commit()
        self.assertEqual(sum(map(bool, answers)), 5)
        self.assertEqual(db.execute("SELECT * FROM child").fetchall(), [(1,), (1,)])

    def _interrupt(self, db: Any, sql: str, has_run: bool) -> None:
        """Python runs the handler of a signal before a short call, or behind it."""
        send = db._session._run_step

        def interrupted(*args: Any) -> None:
            if has_run:
                send(*args)
            raise KeyboardInterrupt

        db._session._run_step = interrupted
        self.assertRaises(KeyboardInterrupt, db.execute, sql)
        db._session._run_step = send

    def test_rollback_to_undoes_an_interrupted_write(self) -> None:
        db = self._connect("SERIALIZABLE")
        kept = ("DELETE FROM child", "INSERT INTO child VALUES (1)")
        for has_run, before in itertools.product(
            (False, True),
            (
                (*kept, "SAVEPOINT a"),
                (*kept, "SAVEPOINT a", "SAVEPOINT b", "DELETE FROM child", "RELEASE b"),
                ("SAVEPOINT b", *kept, "RELEASE b", "SAVEPOINT a"),
            ),
        ):
            with self.subTest(has_run=has_run, before=before):
                db.rollback()
                for sql in before:
                    db.execute(sql)
                self._interrupt(db, "INSERT INTO child VALUES (2)", has_run)
                db.execute("ROLLBACK TO a")
                db.commit()
                self.assertEqual(db.execute("SELECT * FROM child").fetchall(), [(1,)])

    def test_a_release_that_waits_changes_no_count_and_no_check(self) -> None:
        def program(db: Any) -> object:
            block = ("SAVEPOINT a", "INSERT INTO child VALUES (8), (9)", "RELEASE a")
            for sql in ("BEGIN", "PRAGMA defer_foreign_keys = ON", *block):
                db.execute(sql)
            count = db.execute("DELETE FROM child WHERE id > 7").rowcount
            rest = (*block, "COMMIT", "ROLLBACK", "SELECT * FROM child")
            return count, [_result(db, sql) for sql in rest]

        self._compare(program)

    def test_savepoints_survive_errors(self) -> None:
        def program(db: Any) -> object:
            seen = []
            db.execute("BEGIN")
            for depth, end in itertools.product((1, 5, 7), ("RELEASE", "ROLLBACK TO")):
                for i in range(depth):
                    db.execute(f"SAVEPOINT s{i}")
                self.assertRaises(sqlite3.Error, db.execute, "SELECT ?", [object()])
                for sql in (
                    "INSERT INTO child VALUES (9)",
                    "INSERT INTO child VALUES (1)",
                    f"RELEASE s{depth - 1}",
                    "SAVEPOINT last",
                    f"{end} s0",
                    "SELECT count(*), changes() FROM child",
                ):
                    seen.append(_result(db, sql))
            return seen

        self._compare(program)

    def test_each_result_has_its_own_names(self) -> None:
        cursor = self._connect("autocommit").cursor()
        for name in [*(f"c{i}" for i in range(100)), "long" * 1000] * 2:
            row = cursor.execute(f"SELECT 7 AS {name}").fetchone()
            self.assertEqual((row[name], row[-1], row[:1]), (7, 7, (7,)))
            self.assertEqual(cursor.description[0][0], name)

    def _compare_script(self, script: str) -> None:
        """A line is a transaction."""
        self._compare(
            lambda db: [
                ([_result(db, sql) for sql in line.split(";")], db.commit())
                for line in script.splitlines()
            ]
        )

    def test_settings_last(self) -> None:
        """Also if a read has begun the transaction."""
        self._compare_script("""
            SELECT 1; PRAGMA foreign_keys = OFF; REPLACE INTO parent VALUES (1, 'A')
            REPLACE INTO parent VALUES (2, 'a'); PRAGMA foreign_keys
            BEGIN; PRAGMA foreign_keys = ON; REPLACE INTO parent VALUES (2, 'a')
            PRAGMA main.foreign_keys('yes'); REPLACE INTO parent VALUES (3, 'c')
            PRAGMA case_sensitive_like = 1; PRAGMA legacy_alter_table = 1
            DELETE FROM parent WHERE name LIKE 'a'; PRAGMA legacy_alter_table
            SELECT * FROM child; INSERT INTO child VALUES (9); SELECT * FROM nowhere""")

    def test_counters_last(self) -> None:
        """Their columns keep their names."""
        self._compare_script("""
            INSERT INTO parent VALUES (41, 'x')
            INSERT INTO parent(name) VALUES (Last_Insert_Rowid( )), (last_insert_rowid())
            SELECT last_insert_rowid() + 1, changes() n, (SELECT changes()), total_changes()
            INSERT OR IGNORE INTO parent VALUES (1, 1); SELECT last_insert_rowid(), changes()
            UPDATE parent SET name = 1 WHERE id < 3 RETURNING last_insert_rowid() -- all
            UPDATE parent SET name = 2 WHERE id = 3 RETURNING"last_insert_rowid"(), [changes]()
            CREATE TABLE changes AS SELECT DISTINCT changes(), 'changes()' AS changes
            INSERT INTO parent VALUES (1, 1); SELECT changes(), total_changes()
            SELECT * FROM changes, parent ORDER BY changes(), id""")

    def test_savepoints(self) -> None:
        """And the errors that end a transaction."""
        self._compare_script("""
            SAVEPOINT a; DELETE FROM child; SAVEPOINT b; ROLLBACK TO a; RELEASE b; RELEASE A
            BEGIN; DELETE FROM child; INSERT OR ROLLBACK INTO parent VALUES (1, 1); SELECT 1
            SELECT * FROM child""")

    def test_executemany(self) -> None:
        """The counters tell of its last row."""

        def program(db: Any) -> object:
            db.execute("PRAGMA foreign_keys = OFF")
            count = db.executemany("REPLACE INTO parent VALUES (?, 0)", [(1,), (7,)]).rowcount
            ask = "SELECT last_insert_rowid(), changes(), total_changes(), count(*) FROM child"
            return count, _result(db, ask), db.commit(), _result(db, ask)

        self._compare(program)

    def test_counters_inside_executemany(self) -> None:
        """Each row sees the row before it."""
        insert = "INSERT INTO parent VALUES (?, changes() || ' ' || total_changes())"

        def program(db: Any) -> object:
            db.executemany(insert, [(7,), (8,), (9,)])
            return _result(db, "SELECT * FROM parent")

        self._compare(program)

    def test_a_rowid_that_is_no_integer(self) -> None:
        """The error has the class of sqlite3."""

        def program(db: Any) -> object:
            with self.assertRaises(sqlite3.IntegrityError):
                db.execute("INSERT INTO parent VALUES ('text', 'x')")
            return _result(db, "SELECT * FROM parent")

        self._compare(program)

    def test_hooks(self) -> None:
        """Adapters, converters and factories."""
        sqlite3.register_adapter(complex, str)
        sqlite3.register_converter("complex", lambda text: complex(text.decode()))

        def program(db: Any) -> object:
            db.execute("CREATE TABLE z(z complex(2), point)")
            db.executemany("INSERT INTO z VALUES (:z, :p)", [{"z": 1j, "p": _Point()}])
            db.row_factory = sqlite3.Row
            row = db.execute('SELECT *, ? AS "y [complex]" FROM z', (2j,)).fetchone()
            db.row_factory = lambda cursor, values: (cursor.description[0][0], values)
            db.text_factory = bytes
            return dict(row), db.execute("SELECT point, 1 FROM z").fetchall()

        self._compare(program, detect_types=dbapi.PARSE_DECLTYPES | dbapi.PARSE_COLNAMES)

    def test_an_unknown_id_is_refused(self) -> None:
        """Only a session knows the id of a row that was rolled back."""
        db = self._connect("SERIALIZABLE")
        db.executemany("INSERT INTO parent VALUES (?, 0)", [(7,)])
        db.rollback()
        insert = "INSERT INTO parent(name) VALUES (last_insert_rowid())"
        self.assertEqual(db.execute(f"{insert} RETURNING name").fetchall(), [(7,)])
        db.rollback()
        with db._database().begin() as tx:
            count = "UPDATE parent SET name = changes()"
            self.assertRaisesRegex(debros.SqlError, "same request", tx.execute, count)
            tx.execute("CREATE TABLE first(n)")
            self.assertEqual(tx.execute("SELECT total_changes()"), [(0,)])
            tx.execute("DELETE FROM child")
            for sql in (
                insert,
                "CREATE TABLE t AS SELECT last_insert_rowid()",
                "DELETE FROM parent RETURNING last_insert_rowid()",
            ):
                self.assertRaisesRegex(debros.SqlError, "same request", tx.execute, sql)
            tx.execute("INSERT INTO parent VALUES (41, changes())")
            tx.execute(insert)
            self.assertEqual(tx.execute("SELECT name FROM parent WHERE id > 3"), [(3,), (41,)])

    def test_an_upsert_may_leave_the_id(self) -> None:
        """Only the leader knows whether it has inserted a row."""
        db = self._connect("SERIALIZABLE")
        upsert = "INSERT INTO parent VALUES (?, 0) ON CONFLICT DO UPDATE SET name = 1"
        ask = "SELECT last_insert_rowid()"
        db.executemany(upsert, [(7,)])
        db.rollback()
        db.executemany(upsert, [(1,)])
        self.assertEqual(db.execute(ask).fetchall(), [(7,)])
        db.executemany(upsert, [(8,)])
        self.assertEqual(db.execute(ask).fetchall(), [(8,)])
        db.commit()

    def test_the_schema_stores_no_unknown_id(self) -> None:
        """Without a session, its expressions know only the rows of their transaction."""
        db = self._connect("autocommit")
        db.executescript("""
            CREATE TABLE log(id DEFAULT (last_insert_rowid()));
            CREATE VIEW v AS SELECT last_insert_rowid();
            CREATE TRIGGER d AFTER DELETE ON child BEGIN INSERT INTO log SELECT * FROM v; END;
            CREATE TRIGGER i AFTER INSERT ON parent BEGIN INSERT INTO log SELECT * FROM v; END
        """)
        for sql in ("INSERT INTO log DEFAULT VALUES", "DELETE FROM child WHERE id = 1"):
            self.assertRaisesRegex(debros.SqlError, "is not known", db._database().execute, sql)
            db.executescript(f"REPLACE INTO parent VALUES (7, 0); {sql}")
        db.execute("INSERT INTO parent VALUES (0, 0)")
        self.assertEqual(db.execute("SELECT * FROM log").fetchall(), [(7,)] * 4 + [(0,)])

    def test_a_default_in_a_trigger_sees_its_changes(self) -> None:
        """SQLite's authorizer does not show this call."""
        script = """
            CREATE TABLE log(n DEFAULT (changes()), id);
            CREATE TRIGGER i AFTER INSERT ON parent BEGIN
                INSERT INTO log(id) VALUES (1); INSERT INTO log(id) VALUES (2); END;
            UPDATE parent SET name = 0;
            INSERT INTO parent VALUES (7, 0);
        """
        self._compare(
            lambda db: db.executescript(script).execute("SELECT * FROM log").fetchall()
        )

    def test_a_setting_does_not_forget_a_broken_key(self) -> None:
        """SQLite 3.53 does."""
        db = self._connect("SERIALIZABLE")
        db.executescript("CREATE TABLE late(p REFERENCES parent DEFERRABLE INITIALLY DEFERRED)")
        with self.assertRaisesRegex(debros.SqlError, "FOREIGN"), db._database().begin() as tx:
            tx.execute("INSERT INTO late VALUES (77)")
            tx.execute("PRAGMA defer_foreign_keys = OFF")

    def test_like_uses_an_index(self) -> None:
        """The node has its own LIKE."""
        db = self._connect("autocommit")
        db.execute("CREATE TABLE t(a TEXT COLLATE NOCASE UNIQUE)")
        plan = db.execute("EXPLAIN QUERY PLAN SELECT * FROM t WHERE a LIKE 'x%'").fetchall()
        self.assertIn("SEARCH", plan[0][-1])

    def test_a_change_of_the_schema_can_be_rolled_back(self) -> None:
        """Unlike in sqlite3, also as the first statement."""
        db = self._connect("READ COMMITTED")
        db.execute("DROP TABLE child")
        db.rollback()
        self.assertEqual(len(db.execute("SELECT * FROM child").fetchall()), 3)

    def test_no_real_table_replaces_a_temporary_one(self) -> None:
        """That has ended with its transaction."""
        self._compare_script("""
            BEGIN; SAVEPOINT a; CREATE TEMP TABLE child(id); ROLLBACK TO a
            BEGIN; CREATE TEMP TABLE t AS SELECT * FROM child; ALTER TABLE t RENAME TO child
            SELECT id, 1 AS child FROM main.child; DROP TABLE child
            SELECT * FROM child""")
        db = self._connect("autocommit")
        db.executescript("BEGIN; CREATE TEMP TABLE IF NOT EXISTS [Child](id); COMMIT")
        db.execute("SELECT * FROM (VALUES ('a'), ('child'))")
        db.execute("CREATE INDEX main.real ON child(id)")
        for sql in (
            "DELETE FROM child",
            'SELECT 1 FROM (SELECT 1), "child"',
            "SELECT 1 FROM ((child) JOIN sqlite_schema)",
            "CREATE UNIQUE INDEX IF NOT EXISTS i ON child(id)",
            "CREATE TRIGGER g AFTER UPDATE OF id ON child BEGIN DELETE FROM child; END",
        ):
            self.assertRaisesRegex(dbapi.OperationalError, "TEMP table ends", db.execute, sql)

    def test_a_waiting_write_holds_up_no_other_thread(self) -> None:
        """Threads can share a connection with autocommit."""
        db = self._connect("autocommit")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            with db._database().begin(mode="immediate") as tx:
                tx.execute("DELETE FROM child")
                write = pool.submit(db.execute, "INSERT INTO child VALUES (1)")
                while not (write.done() or package_test.node.status().leases[0].waiting):
                    tx.execute("SELECT 1")
                self.assertEqual(len(db.execute("SELECT * FROM child").fetchall()), 3)
            self.assertEqual(write.result().rowcount, 1)

    def test_a_replaced_function_warns(self) -> None:
        """The node uses its own."""
        db = self._connect("autocommit")
        db.create_function("lower", 1, str.lower)
        db.execute("SELECT 1 AS lower")
        self.assertWarnsRegex(UserWarning, "own lower", db.execute, "SELECT LOWER ('A')")


class Engines(unittest.TestCase):
    """The dialects of SQLAlchemy."""

    def _engine(self, scheme: str) -> sa.Engine:
        engine = sa.create_engine(f"{scheme}:///{package_test.folder}?namespace={_namespace()}")
        self.addCleanup(engine.dispose)
        return engine

    def test_the_schema_needs_no_commit(self) -> None:
        """Only with sqlite+debros://, and before the first row changes."""
        for scheme, left in (("debros", []), ("sqlite+debros", ["a"])):
            engine = self._engine(scheme)
            with engine.connect() as db:
                for sql in ("CREATE TABLE a(x)", "DELETE FROM a", "CREATE TABLE b(x)"):
                    db.exec_driver_sql(sql)
            self.assertEqual(sa.inspect(engine).get_table_names(), left)

    def test_begin_includes_the_schema(self) -> None:
        """Otherwise a failed import would lose the table that it replaces."""
        engine = self._engine("sqlite+debros")
        for connect in (engine.connect, orm.sessionmaker(engine)):
            with connect() as db:
                db.execute(sa.text("CREATE TABLE a(x)"))
            with contextlib.suppress(KeyError), connect() as db, db.begin():
                db.execute(sa.text("DROP TABLE a"))
                raise KeyError
            with contextlib.closing(engine.raw_connection()) as raw:
                raw.cursor().execute("DROP TABLE a")

    def test_a_lost_change_of_the_schema_warns(self) -> None:
        """Unlike in sqlite3, a temporary table begins a transaction."""
        engine = self._engine("sqlite+debros")
        with self.assertWarnsRegex(UserWarning, "call commit"), engine.connect() as db:
            for sql in ("SELECT 1", "VACUUM", "CREATE TEMP TABLE a(x)", "CREATE TABLE b(x)"):
                db.exec_driver_sql(sql)

    def test_large_rows_in_one_flush(self) -> None:
        """They do not fit into one INSERT."""
        key = sa.Column("id", sa.Integer, primary_key=True)
        table = sa.Table("document", sa.MetaData(), key, sa.Column("body", sa.Text))
        rows = [{"body": "\u20ac" * size} for size in [1] * 20 + [300_000] * 20]
        with self._engine("sqlite+debros").connect() as db:
            table.create(db)
            ids = db.scalars(table.insert().returning(key), rows)
            self.assertCountEqual(ids, range(1, 41))


if __name__ == "__main__":
    unittest.main()
