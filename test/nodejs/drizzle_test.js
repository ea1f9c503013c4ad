'use strict';
const assert = require('node:assert/strict');
const fs = require('node:fs');
const os = require('node:os');
const { test } = require('node:test');
const { banks, moneyOf, need, times } = require('./project');

const { retryOnConflict } = need('debros');
const { drizzle, migrate } = need('debros/drizzle');
const { TransactionRollbackError, eq, sql } = need('drizzle-orm');
const { Cache } = need('drizzle-orm/cache/core');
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

const CARD = 'CREATE TABLE card(id, owner REFERENCES account ON DELETE CASCADE)';
const ACCOUNT = 'CREATE TABLE account(id INTEGER PRIMARY KEY, money)';
const DROP = 'DROP TABLE account';
const SWAP = [DROP, 'ALTER TABLE copy RENAME TO account'];
const EMPTY = ACCOUNT.replace('account', 'copy');
const COPY = [EMPTY, 'INSERT INTO copy SELECT * FROM account'];
const NEW_CARD = ['PRAGMA foreign_keys=OFF;', 'CREATE TABLE `__new_card` (`id`);',
  'INSERT INTO `__new_card`("id") SELECT "id" FROM `card`;', 'DROP TABLE `card`;',
  'ALTER TABLE `__new_card` RENAME TO `card`;', 'PRAGMA foreign_keys=ON;'];
const OTHER = ['CREATE TABLE a(id PRIMARY KEY)', 'CREATE TABLE b(a REFERENCES a ON DELETE CASCADE)',
  'INSERT INTO a VALUES (1)', 'INSERT INTO b VALUES (1)'];

// The migration, the cards after it, and what was done before it.
for (const [name, statements, expected, earlier = []] of [
  ['a parent goes before the rebuild of its child', ['DROP TABLE `account`;', ...NEW_CARD], [7]],
  ['so do a parent and its parent', ['DROP TABLE bank', DROP, ...NEW_CARD], [7],
    ['CREATE TABLE bank(id PRIMARY KEY)', 'INSERT INTO bank VALUES (1)',
      'ALTER TABLE account ADD bank REFERENCES bank ON DELETE CASCADE',
      'UPDATE account SET bank = 1']],
  ['the child loses its column', [DROP, 'ALTER TABLE card DROP COLUMN owner'], [7]],
  ['a rebuild without a PRAGMA', [...COPY, ...SWAP], [7]],
  ['other spellings', [...COPY, "-- it's old\ndrop /**/ table if exists main.[Account];",
    'alter table "copy" rename to \'ACCOUNT\''], [7]],
  ['an older copy', SWAP, [7], COPY],
  ['the parent is filled again', ['CREATE TABLE copy AS SELECT * FROM account', DROP, ACCOUNT,
    'INSERT INTO account SELECT * FROM copy'], [7]],
  ['the card is seeded again', [...COPY, ...SWAP, 'INSERT INTO card VALUES (7, 1)'], [7]],
  ['a rebuild and a DELETE', [...COPY, ...SWAP, 'DELETE FROM account'], []],
  ['a rebuild and a bare DROP', [...COPY, ...SWAP, 'DROP TABLE a'], [7], OTHER],
  ['a rebuild that loses a parent', [EMPTY, `${COPY[1]} WHERE id = 2`, ...SWAP], /card/],
  ['the children follow a RENAME', ['ALTER TABLE account RENAME TO old', ACCOUNT,
    'INSERT INTO account SELECT * FROM old', 'DROP TABLE old'], /card/],
  ['a bare DROP', [DROP], []],
  ['only one child goes too', [DROP, 'DROP TABLE b'], [],
    ['CREATE TABLE b(a REFERENCES account ON DELETE CASCADE)']],
  ['a new empty parent', ['CREATE TABLE copy AS SELECT * FROM account', DROP, ACCOUNT], []],
  ['an empty table gets the name', [EMPTY, ...SWAP], []],
  ['the file puts the cards back', ['CREATE TABLE saved AS SELECT * FROM card', ...COPY, ...SWAP,
    'INSERT INTO card SELECT * FROM saved'], [7]],
  ['the file says ON', ['PRAGMA foreign_keys = ON', ...COPY, ...SWAP], []],
]) {
  test(`child rows in a migration: ${name}`, async (t) => {
    const db = await open();
    await db.$client.transaction([CARD, 'INSERT INTO card VALUES (7, 1)', ...earlier]);
    const done = migrate(db, { migrationsFolder: folderWith(t, statements) });
    const fails = expected instanceof RegExp;
    await (fails ? assert.rejects(done, expected) : done);
    assert.deepEqual((await db.values(sql`SELECT id FROM card`)).flat(), fails ? [7] : expected);
  });
}

class MapCache extends Cache {
  entries = new Map();
  mutations = 0;
  strategy = () => 'all';
  get = async (key) => this.entries.get(key);
  put = async (key, value) => this.entries.set(key, JSON.parse(JSON.stringify(value)));

  async onMutate() {
    this.mutations++;
    this.entries.clear();
  }
}

test('the cache answers each method in its own form', async () => {
  const cache = new MapCache();
  const db = drizzle(await bank(), { cache });
  const rows = [{ id: 1, money: 100 }, { id: 2, money: 0 }];
  const expected = { all: rows, get: rows[0], values: rows.map(Object.values),
    run: { rows, rowsAffected: 0 } };
  for (const config of [undefined, { tag: 'accounts' }]) {
    const read = (method) => db.select().from(account).$withCache(config)[method]();
    for (const first of Object.keys(expected)) {
      for (const second of Object.keys(expected)) {
        cache.entries.clear();
        await read(first);
        assert.equal(JSON.stringify(await read(second)), JSON.stringify(expected[second]));
      }
    }
    await db.$client.exec('UPDATE account SET money = 5');
    assert.deepEqual((await read('run')).rows, rows);
    await db.$client.exec('UPDATE account SET money = 100 * (id = 1)');
  }
});

test('the cache keeps no read that has overlapped a write', async () => {
  const cache = new MapCache();
  const db = drizzle(await bank(), { cache });
  const read = async () => (await db.select().from(account).get()).money;
  const write = (money, to = db) => to.update(account).set({ money }).run();
  await write(0);
  assert.equal(cache.mutations, 1);
  for (let money = 1; money < 20; money++) {
    await Promise.all([write(money), read()]);
    assert.equal(await read(), money);
  }
  await db.transaction((tx) => tx.transaction((inner) => write(20, inner)).then(read));
  assert.equal(await read(), 20);

  cache.entries.clear();
  const { run } = db.$client;
  db.$client.run = (...args) => { // the answer of this read comes after the whole write
    db.$client.run = run;
    return run.apply(db.$client, args).finally(() => write(21));
  };
  assert.deepEqual([await read(), await read()], [20, 21]);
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
