'use strict';
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { banks, moneyOf, need, times } = require('./project');

const { AccessError, ConflictError, SqlError, StateError, retryOnConflict } = need('debros');
const bank = banks();

test('others see the writes after the commit', async () => {
  const db = await bank();
  const tx = await db.begin();
  assert.equal((await tx.exec('INSERT INTO account(money) VALUES (:n)', { n: 5 })).lastInsertId, 3);
  await assert.rejects(tx.batch(['DELETE FROM account WHERE id = 2', 'wrong']), { statement: 2 });
  await assert.rejects(async () => { await tx.exec('wrong'); }, { stack: /transaction_test/ });
  assert.deepEqual(await moneyOf(tx), [100, 5]);
  assert.deepEqual(await moneyOf(db), [100, 0]);
  assert(await tx.commit() > 0);
  assert.deepEqual(await moneyOf(db), [100, 5]);
  await assert.rejects(tx.query('SELECT 1'), StateError);
});

test('describe() runs nothing, and sees the tables of the transaction', async () => {
  const db = await bank();
  assert.deepEqual(await db.describe('DELETE FROM account WHERE id IN (?, :id) RETURNING 1 AS x'), {
    columns: ['x'], types: [''], params: [null, ':id'], readOnly: false, explain: false,
  });
  await db.transaction(async (tx) => {
    await tx.exec('CREATE TEMP TABLE own(x REAL)');
    assert.deepEqual((await tx.describe('SELECT * FROM own')).types, ['REAL']);
    await assert.rejects(db.describe('SELECT * FROM own'), SqlError);
  });
  await assert.rejects(db.describe(7), TypeError);
  assert.deepEqual(await moneyOf(db), [100, 0]);
});

test('an exception, a rollback and an abort write nothing', async () => {
  const db = await bank();
  const control = new AbortController();
  const clear = (then) => db.transaction(async (tx) => {
    await tx.exec('DELETE FROM account');
    await then(tx);
  }, { signal: control.signal });
  await assert.rejects(clear((tx) => tx.exec('wrong')), SqlError);
  await clear((tx) => tx[Symbol.asyncDispose]());
  await assert.rejects(clear(() => control.abort()), { name: 'AbortError' });
  assert.deepEqual(await moneyOf(db), [100, 0]);
});

test('a function ends with the calls that it has not waited for', async () => {
  const db = await bank();
  const add = (from, id) => from.exec('UPDATE account SET money = money + 1 WHERE id = ?', [id]);
  await db.transaction((tx) => [1, 2].forEach(async (id) => {
    await add(tx, id);
    await add(tx, id);
  }));
  assert.deepEqual(await moneyOf(db), [102, 2]);
  await db.transaction(async (tx) => {
    const [money] = await moneyOf(tx);
    await add(tx, 2);
    await (money === 102 && add(db, 1));
    tx.commit().catch(() => {});
  });
  await assert.rejects(db.transaction((tx) => {
    (async () => { for (;;) await add(tx, 2); })().catch(() => {});
  }), /do not end/);
  assert.deepEqual(await moneyOf(db), [103, 3]);
});

test('concurrent functions lose no update', async () => {
  const db = await bank();
  const seen = await times(8, () => db.transaction(async (tx) => {
    const money = await tx.queryValue('SELECT money FROM account WHERE id = 2');
    await tx.exec('UPDATE account SET money = ? WHERE id = 2', [money + 1]);
    return money;
  }));
  assert.deepEqual(seen.sort(), [0, 1, 2, 3, 4, 5, 6, 7]);
});

test('attempts are limited, and a hidden insert id needs only one', async () => {
  const db = await bank();
  let runs = 0;
  const work = async (tx) => {
    runs++;
    await tx.exec('INSERT INTO account(money) VALUES (1)');
    await db.exec('INSERT INTO account(money) VALUES (2)');
  };
  await assert.rejects(db.transaction(work, { attempts: 2 }), ConflictError);
  await db.transaction(work, { insertId: false });
  assert.equal(runs, 3);
  await assert.rejects(retryOnConflict(work, { attempts: NaN }), RangeError);
});

test('the conflict of a key does not repeat the function', async () => {
  const db = await bank();
  const old = await db.kv.put('a', '1');
  await db.kv.put('a', '2');
  let runs = 0;
  await assert.rejects(db.transaction(() => db.kv.cas('a', old, `${runs++}`)), ConflictError);
  assert.equal(runs, 1);
});

test('close() lets open transactions finish', async (t) => {
  const db = await bank();
  const own = await bank.connect(t);
  const tx = await own.ns(db.name).begin();
  let closing;
  await own.ns(db.name).transaction(async (other) => {
    const money = await other.queryValue('SELECT money FROM account WHERE id = 2');
    if (closing === undefined) {
      closing = own.close({ timeout: Infinity });
      await db.exec('UPDATE account SET money = 10 WHERE id = 2'); // a second attempt follows
    }
    await other.exec('UPDATE account SET money = ? WHERE id = 2', [money + 1]);
  });
  await moneyOf(db); // the connection is idle meanwhile
  await tx.exec('UPDATE account SET money = 1 WHERE id = 1');
  await tx.commit();
  await closing;
  assert.deepEqual(await moneyOf(db), [1, 11]);
});

test('close() does not wait for ever', async (t) => {
  const db = await bank();
  const own = await bank.connect(t);
  const tx = await own.ns(db.name).begin();
  await tx.exec('DELETE FROM account');
  await assert.rejects(own.close({ timeout: -1 }), RangeError);
  await own.close({ timeout: 10 });
  await assert.rejects(tx.commit(), StateError);
  assert.deepEqual(await moneyOf(db), [100, 0]);
});

test('a read-only transaction sees one state', async () => {
  const db = await bank();
  await db.transaction(async (tx) => {
    await moneyOf(tx);
    await db.exec('DELETE FROM account');
    assert.deepEqual(await moneyOf(tx), [100, 0]);
    await assert.rejects(tx.exec('DELETE FROM account'), AccessError);
  }, { readOnly: true });
});

test('streams and keys use the arguments that they were given', async () => {
  const db = await bank();
  await db.kv.put('a', '1');
  const key = Buffer.from('a'), keys = ['a'], operation = { type: 'get', key: 'a' };
  const rows = db.stream('SELECT hex(?) AS x', [key]);
  const entries = db.kv.list(key);
  const reads = [db.kv.getMany(keys), db.kv.commit([operation])];
  key[0]++;
  keys[0] = operation.key = 'b';
  assert.deepEqual(await Array.fromAsync(rows), [{ x: '61' }]);
  const found = await Promise.all([Array.fromAsync(entries), ...reads]);
  assert.deepEqual(found.flat().map((entry) => entry.key), ['a', 'a', 'a']);
});

test('calls run in order, with the parameters that they were given', async () => {
  const db = await bank();
  const tx = await db.begin();
  const params = [0];
  const all = times(3, () => {
    params[0]++;
    return tx.exec('UPDATE account SET money = money * 10 + ? WHERE id = 2', params);
  });
  await Promise.all([all, tx.commit()]);
  assert.deepEqual(await moneyOf(db), [100, 123]);
});
