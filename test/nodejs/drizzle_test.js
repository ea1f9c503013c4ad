'use strict';
const assert = require('node:assert/strict');
const fs = require('node:fs');
const os = require('node:os');
const { test } = require('node:test');
const { banks, moneyOf, need, times } = require('./project');

const { retryOnConflict } = need('debros');
const { drizzle, migrate } = need('debros/drizzle');
const { TransactionRollbackError, eq, sql } = need('drizzle-orm');
const { alias, integer, sqliteTable } = need('drizzle-orm/sqlite-core');

const bank = banks();
const account = sqliteTable('account', { id: integer().primaryKey(), money: integer() });
const open = async () => drizzle(await bank(), { schema: { account } });

test('each kind of query, alone and in a batch', async () => {
  const db = await open();
  const other = alias(account, 'other');
  const queries = () => [
    db.select().from(account).innerJoin(other, eq(other.id, sql`${account.id} + 1`)),
    db.query.account.findFirst(),
    db.query.account.findFirst({ where: eq(account.id, 9) }),
    db.all(sql`select 1 as a`), db.get(sql`select 1 as a`), db.values(sql`select 1 as a`)];
  const expected = [[{ account: { id: 1, money: 100 }, other: { id: 2, money: 0 } }],
    { id: 1, money: 100 }, undefined, [{ a: 1 }], { a: 1 }, [[1]]];
  assert.deepEqual(await Promise.all(queries()), expected);
  assert.deepEqual(await db.batch(queries()), expected);
  assert.deepEqual(await db.insert(account).values({}),
    { rows: [], rowsAffected: 1, lastInsertId: 3 });
  assert.throws(() => drizzle('data/a'), /result of connect/);
});

test('nested and read-only transactions', async () => {
  const db = await open();
  await db.transaction(async (tx) => {
    await tx.insert(account).values({ money: 7 });
    await db.insert(account).values({ money: 6 });
    await assert.rejects(tx.transaction(async (inner) => {
      await inner.delete(account).where(eq(account.id, 1));
      inner.rollback();
    }), TransactionRollbackError);
  });
  await assert.rejects(db.transaction((tx) => tx.delete(account), { accessMode: 'read only' }),
    (error) => error.cause.code === 'EACCES');
  assert.deepEqual(await moneyOf(db.$client), [100, 0, 6, 7]);
});

test('a nested transaction that fails takes no row of its siblings', async () => {
  const db = await open();
  await db.transaction(async (tx) => {
    const insert = (id) => (inner) => inner.insert(account).values({ id, money: id });
    const all = await Promise.allSettled([3, 4, 4, 5].map((id) => tx.transaction(insert(id))));
    assert.deepEqual(all.map(({ reason }) => Boolean(reason)), [false, false, true, false]);
    await tx.transaction((inner) =>
      Promise.all([tx.transaction(insert(6)), inner.transaction(insert(7))]));
  });
  assert.deepEqual(await moneyOf(db.$client), [100, 0, 3, 4, 5, 6, 7]);
});

test('a transaction ends only after the nested ones that it has begun', async () => {
  const db = await open();
  const failsEarly = (id) => (tx) => Promise.all([
    tx.transaction(async (first) => first.rollback()),
    tx.transaction(async (second) => {
      await second.select().from(account);
      await second.insert(account).values({ id, money: id });
    })]);
  await db.transaction((tx) => assert.rejects(tx.transaction(failsEarly(3)), /Rollback/)
    .then(() => tx.select().from(account)));
  await assert.rejects(db.transaction(failsEarly(4)), /Rollback/);
  await db.transaction((tx) => assert.rejects(failsEarly(5)(tx), /Rollback/));
  assert.deepEqual(await moneyOf(db.$client), [100, 0, 5]);
});

test('a nested transaction can use the tx of its parent, also in that of another db', async () => {
  const [db, other] = [await open(), await open()];
  await db.transaction((x) => other.transaction(async (y) => {
    await assert.rejects(x.transaction(async (inner) => {
      await inner.insert(account).values({ id: 3, money: 3 });
      await assert.rejects(y.transaction(() => x.transaction(async (last) => last.rollback())));
      inner.rollback();
    }), /Rollback/);
  }));
  assert.deepEqual(await moneyOf(db.$client), [100, 0]);
});

test('concurrent transactions lose no update', async () => {
  const db = await open();
  await times(5, () => retryOnConflict(() => db.transaction(async (tx) => {
    const { money } = await tx.query.account.findFirst();
    await tx.update(account).set({ money: money + 1 });
  })));
  assert.deepEqual(await moneyOf(db.$client), [105, 105]);
});

function folderWith(t, statements) {
  const folder = fs.mkdtempSync(`${os.tmpdir()}/debros-drizzle-`);
  t.after(() => fs.rmSync(folder, { recursive: true }));
  fs.mkdirSync(`${folder}/meta`);
  fs.writeFileSync(`${folder}/meta/_journal.json`, '{"entries": [{"tag": "a", "when": 1}]}');
  fs.writeFileSync(`${folder}/a.sql`, statements.join('--> statement-breakpoint\n'));
  return folder;
}

test('concurrent programs apply a migration once', async (t) => {
  const db = await open();
  const folder = folderWith(t, ['PRAGMA foreign_keys=OFF;',
    'UPDATE account SET money = money + 1;', 'PRAGMA foreign_keys=ON;', '']);
  await times(3, () => migrate(db, { migrationsFolder: folder }));
  assert.deepEqual(await moneyOf(db.$client), [101, 1]);
});

test('two rebuilds in one migration keep child rows', async (t) => {
  const db = await open();
  await db.$client.transaction(['CREATE TABLE card(owner REFERENCES account ON DELETE CASCADE)',
    'INSERT INTO card VALUES (1)']);
  const rebuild = ['CREATE TABLE `new` (`id` integer PRIMARY KEY, `money` integer);',
    'INSERT INTO `new`("id", "money") SELECT "id", "money" FROM `account`;',
    'DROP TABLE `account`;', 'ALTER TABLE `new` RENAME TO `account`;'];
  const both = ['PRAGMA foreign_keys=OFF;', ...rebuild, 'PRAGMA foreign_keys=ON;', ...rebuild];
  await migrate(db, { migrationsFolder: folderWith(t, both) });
  assert.deepEqual(await db.$client.query('SELECT * FROM card'), [{ owner: 1 }]);
});

test('a stream goes on capturing a table that a migration rebuilds', async (t) => {
  const db = await open();
  await db.$client.streams.create('changes');
  await db.$client.streams.capture('changes', ['account']);
  await migrate(db, { migrationsFolder: folderWith(t, ['PRAGMA foreign_keys=OFF;',
    'CREATE TABLE `__new_account` (`id` integer PRIMARY KEY, `money` integer, `n` DEFAULT 7);',
    'INSERT INTO `__new_account`("id", "money") SELECT "id", "money" FROM `account`;',
    'DROP TABLE `account`;', 'ALTER TABLE `__new_account` RENAME TO `account`;',
    'PRAGMA foreign_keys=ON;']) });
  await db.delete(account).where(eq(account.id, 1));
  const rows = await db.$client.query('SELECT payload FROM debros_stream_changes');
  const schema = { op: 'schema', table: 'account' };
  assert.deepEqual(rows.map((row) => JSON.parse(row.payload)),
    [schema, schema, { op: 'delete', table: 'account', before: { id: 1, money: 100, n: 7 } }]);
});

test('an unknown column is an error', async () => {
  const db = await open();
  const unknown = sql`${sql.identifier('mony')} != 0`;
  const refused = (error) => /no such column: mony/.test((error.cause ?? error).message);
  await assert.rejects(db.delete(account).where(unknown), refused);
  await assert.rejects(db.batch([db.delete(account).where(unknown)]), refused);
  await assert.rejects(db.transaction((tx) => tx.select().from(account).where(unknown)), refused);
});

test('raw SQL can have a text in double quotes', async () => {
  const db = await open();
  const year = (name) =>
    db.get(sql`SELECT strftime("%Y", ${sql.identifier(name)}, "unixepoch") y FROM ${account}`);
  assert.deepEqual(await year('money'), { y: '1970' });
  assert.deepEqual(await db.batch([year('money')]), [{ y: '1970' }]);
  await assert.rejects(db.batch([year('mony')]), { errno: 1, message: /no such column: mony/ });
  await db.run('CREATE TABLE __new_account(id, note)');
  const copy = 'INSERT INTO `__new_account`("id", "note") SELECT "id", "note" FROM `account`;';
  await assert.rejects(db.batch([db.run(copy)]), /no such column: note/);
});

test('import and require have the same types', () => {
  const read = (end) => fs.readFileSync(need.resolve(`./lib/drivers/drizzle.${end}`), 'utf8');
  assert.equal(read('d.ts'), read('d.mts'));
});
