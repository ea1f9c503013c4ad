"""Unchanged clients of rqlite, and the examples of the manual. rqlite_test.py runs these."""

import re
import subprocess

from harness import ROOT, environment
from rqlite_case import PAGE, RqliteCase, example

PYTHON = [str(ROOT / ".deps/check/bin/python"), "-c"]
NODE = [str(ROOT / ".deps/bin/node"), "--input-type=module", "-e"]

MORE_PYTHON = """
import datetime, logging
import sqlalchemy as sa
from sqlalchemy import orm

logging.disable()
try:
    cursor.execute("INSERT INTO missing VALUES (1)")
except rqlite.Error as error:
    print("no such table" in str(error))
try:
    cursor.execute("INSERT INTO book VALUES ('a 400', ?)", ("\\0",))
except rqlite.Error:
    cursor.execute("INSERT INTO book VALUES ('only once', 1)")
print(*cursor.execute("SELECT count(*) FROM book").fetchone())

class Base(orm.DeclarativeBase):
    pass

class Sale(Base):
    __tablename__ = "sale"
    id: orm.Mapped[int] = orm.mapped_column(primary_key=True)
    at: orm.Mapped[datetime.datetime]
    paid: orm.Mapped[bool]

engine = sa.create_engine(os.environ["DB_URL"].replace("http", "rqlite+pyrqlite", 1))
Base.metadata.create_all(engine)
with orm.Session(engine) as session:
    session.add(Sale(at=datetime.datetime(2024, 2, 29, 10, 20), paid=False))
    session.commit()
    session.get(Sale, 1).paid = True
    session.commit()
    sale = session.scalars(sa.select(Sale)).one()
    print(sale.id, sale.at.date(), sale.paid, sa.inspect(engine).get_table_names())
"""

MORE_JAVASCRIPT = """
import { BackupApiClient, StatusApiClient } from 'rqlite-js';
import { text } from 'node:stream/consumers';

console.log((await db.execute('DROP TABLE missing')).hasError());
const files = new BackupApiClient(process.env.DB_URL);
const dump = await text(await files.backup('sql'));
console.log(await files.load(dump).catch((error) => error.response.status));
await db.execute('DROP TABLE book');
await text(await files.load(dump));
const count = await db.query(['SELECT count(*) AS n FROM book'], { level: 'strong' });
console.log(count.get(0).get('n'));
console.log((await new StatusApiClient(process.env.DB_URL).status()).body.store.ready);
process.exit(0);
"""


class ClientTests(RqliteCase):
    def output(self, command: list[str], folder: object = ROOT / "test/gateway") -> list[str]:
        env = environment(DB_URL=self.client_url(), no_proxy="*")
        text = subprocess.check_output(
            command, cwd=str(folder), env=env, text=True, timeout=120
        )
        return text.splitlines()

    def test_pyrqlite_and_sqlalchemy(self) -> None:
        self.assertEqual(
            self.output([*PYTHON, example("python") + MORE_PYTHON]),
            ["Solaris 1961", "True", "2", "1 2024-02-29 True ['book', 'sale']"],
        )

    def test_rqlite_js(self) -> None:
        self.assertEqual(
            self.output([*NODE, example("js") + MORE_JAVASCRIPT]),
            ["Solaris 1961", "true", "409", "1", "true"],
        )

    def test_the_commands_of_the_manual(self) -> None:
        steps = re.findall(r"^\$ (.*)\n((?:[^$`].*\n)*)", PAGE, re.M)
        self.assertTrue(steps)
        for shown, printed in steps:
            command = re.sub(r"localhost:500(\d)", lambda m: self.url(int(m[1])), shown)
            self.assertEqual(
                self.output(["sh", "-c", command], self.folder), printed.splitlines()
            )
