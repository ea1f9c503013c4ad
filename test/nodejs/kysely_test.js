'use strict';
const assert = require('node:assert/strict');
const { dirname, join } = require('node:path');
const { test } = require('node:test');
const { banks, moneyOf, need, times } = require('./project');

const { ConflictError, StateError, retryOnConflict } = need('debros');
const { DebrosDialect } = need('debros/kysely');
const { CompiledQuery, Kysely, SqliteDialect, sql } = need('kysely');
const { Migrator } = need('kysely/migration');

const bank = banks();

async function open(options) {
  const database = await bank();
  return [new Kysely({ dialect: new DebrosDialect({ database, ...options }) }), database];
}

test('results, streams and introspection', async () => {
  const [db, raw] = await open();
  await raw.sealed('hidden').create();
  const [inserted] = await db.insertInto('account').values({ money: 5 }).execute();
  assert.deepEqual({ ...inserted }, { insertId: 3n, numInsertedOrUpdatedRows: 1n });
  assert.deepEqual(await db.deleteFrom('account').where('id', '=', 3).returning('money').execute(),
    [{ money: 5 }]);
  const ids = (from) => Array.fromAsync(from.selectFrom('account').select('id').stream());
  assert.deepEqual(await ids(db), [{ id: 1 }, { id: 2 }]);
  assert.deepEqual(await db.transaction().execute(ids), [{ id: 1 }, { id: 2 }]);
  assert.deepEqual((await db.introspection.getTables()).map(({ name }) => name), ['account']);
});

test('libraries see a dialect of SQLite, and a failed connection in each query', async () => {
  const dialect = new DebrosDialect({ database: Promise.reject(new RangeError()) });
  assert(dialect instanceof SqliteDialect);
  await assert.rejects(new Kysely({ dialect }).selectFrom('a').selectAll().execute(), RangeError);
});

test('statements that arrive during a rollback do not commit', async () => {
  const database = await bank();
  const driver = new DebrosDialect({ database }).createDriver();
  for (const wrong of ['wrong', 'INSERT OR ROLLBACK INTO account(id) VALUES (1)']) {
    const connection = await driver.acquireConnection();
    const run = (text) => connection.executeQuery(CompiledQuery.raw(text));
    await driver.beginTransaction(connection, {});
    await assert.rejects(run(wrong));
    const ended = driver.rollbackTransaction(connection);
    for (let i = 0; i < 5; i++) { // as in Kysely 0.28, which does not queue the rollback
      await assert.rejects(run('DELETE FROM account'), StateError);
    }
    await ended;
    assert.equal((await run('SELECT * FROM account')).rows.length, 2);
    await driver.releaseConnection(connection);
  }
});

test('a commit without an answer does not count as rolled back', async () => {
  const { SharedConnection } = need(join(dirname(need.resolve('debros/knex')), 'session'));
  const database = await bank();
  await new SharedConnection(database).withSession(async (session) => {
    await session.begin({});
    await session.run('DELETE FROM account');
    const holder = await database.begin({ mode: 'immediate' }); // the commit waits for its lease
    await holder.query('SELECT * FROM account');
    const stop = new AbortController();
    const commit = session.commit({ signal: stop.signal });
    stop.abort();
    await assert.rejects(commit, { name: 'AbortError' });
    await holder.rollback();
    await assert.rejects(session.run('SELECT 1'), /the transaction has ended/);
  });
});

test('an unknown column is an error', async () => {
  const [db, raw] = await open();
  const refused = /no such column: mony/;
  const remove = (from) => from.deleteFrom('account').where('mony', '!=', 0).execute();
  await assert.rejects(remove(db), refused);
  await assert.rejects(db.transaction().execute(remove), refused);
  await assert.rejects(Array.fromAsync(db.selectFrom('account').select('mony').stream()), refused);
  await assert.rejects(db.schema.createIndex('i').on('account').column('mony').execute(), refused);
  assert.equal(await raw.queryValue('SELECT "mony" FROM account'), 'mony');
});

test('raw SQL can have a text in double quotes', async () => {
  const [db] = await open();
  const year = (name) => db.selectFrom('account')
    .select(sql`strftime("%Y", ${sql.ref(name)}, "unixepoch")`.as('a`b')).executeTakeFirst();
  assert.deepEqual(await year('money'), { 'a`b': '1970' });
  await assert.rejects(year('mony'), { errno: 1, message: /no such column: mony/ });
  const compiled = need('kysely').CompiledQuery.raw('SELECT "a" AS b');
  assert.deepEqual((await db.executeQuery(compiled)).rows, [{ b: 'a' }]);
});

test('a setting counts without await, but not while its connection is reserved', async () => {
  const [db] = await open();
  const keys = async (from) => (await sql`PRAGMA foreign_keys`.execute(from)).rows[0].foreign_keys;
  await db.connection().execute(async (own) => {
    await sql`PRAGMA foreign_keys = OFF`.execute(own);
    assert.deepEqual([await keys(own), await keys(db)], [0, 1]);
  });
  assert.equal(await keys(db), 0);
  assert.equal((await Promise.all([sql`PRAGMA foreign_keys = ON`.execute(db), keys(db)]))[1], 1);
});

test('savepoints, read-only, and inserts without an id', async () => {
  const [db, raw] = await open({ insertId: false, mode: 'optimistic' });
  const tx = await db.startTransaction().execute();
  await tx.insertInto('account').values({ money: 7 }).execute();
  await db.insertInto('account').values({ money: 6 }).execute();
  await tx.savepoint('a "b"').execute();
  await tx.deleteFrom('account').execute();
  await tx.rollbackToSavepoint('a "b"').execute();
  await tx.commit().execute();
  await assert.rejects(db.transaction().setAccessMode('read only')
    .execute((reader) => reader.deleteFrom('account').execute()), { code: 'EACCES' });
  assert.deepEqual(await moneyOf(raw), [100, 0, 6, 7]);
});

test('a conflict is reported, and concurrent transactions lose no update', async () => {
  const [db, raw] = await open({ mode: 'optimistic' });
  const add = (meanwhile) => db.transaction().execute(async (tx) => {
    const { money } = await tx.selectFrom('account').select('money').executeTakeFirst();
    await tx.updateTable('account').set({ money: money + 1 }).execute();
    await meanwhile?.();
  });
  await assert.rejects(add(add), ConflictError);
  await times(5, () => retryOnConflict(add));
  assert.deepEqual(await moneyOf(raw), [106, 106]);
});

test('concurrent programs apply a migration once', async () => {
  const [db, raw] = await open();
  const up = (tx) => tx.insertInto('account').values({ money: 1 }).execute();
  const provider = { getMigrations: async () => ({ first: { up } }) };
  const other = new Kysely({ dialect: new DebrosDialect({ database: raw }) });
  const all = await Promise.all(
    [db, db, other].map((one) => new Migrator({ db: one, provider }).migrateToLatest()));
  all.forEach(({ error }) => assert.ifError(error));
  assert.deepEqual(await moneyOf(raw), [100, 0, 1]);
});
