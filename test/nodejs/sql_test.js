'use strict';
const assert = require('node:assert/strict');
const { getEventListeners } = require('node:events');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { after, before, test } = require('node:test');
const v8 = require('node:v8');
const vm = require('node:vm');
const debros = require('../../bindings/node');
const { Nodes } = require('./nodes');

let nodes, db;

before(async () => {
  nodes = await Nodes.start();
  db = await debros.connect(nodes.folders[0]);
  await db.exec('CREATE TABLE item(name TEXT, price, data)');
});

after(async () => {
  await db.close();
  await nodes.stop();
});

/** Sends a view of the middle of a buffer as a parameter, a value and a payload. */
async function checkView(View, Memory) {
  const bytes = new Uint8Array(new Memory(8));
  bytes.set([1, 2, 3, 4, 5, 6, 7, 8]);
  const view = new View(bytes.buffer, 2, 4 / (View.BYTES_PER_ELEMENT ?? 1));
  await db.kv.put('view', view);
  await db.streams.create('views');
  await db.streams.append('views', view);
  const all = [await db.queryValue('SELECT ?', [view]), await db.kv.get('view')];
  for await (const { payload } of await db.streams.read('views')) {
    all.push(payload);
  }
  assert.deepEqual(new Set(all.map((one) => one.toString('hex'))), new Set(['03040506']));
}

test('each view gives its own bytes', async () => {
  for (const View of [Uint8Array, Int16Array, DataView]) {
    await checkView(View, ArrayBuffer);
    await checkView(View, SharedArrayBuffer);
  }
  assert.deepEqual(await db.queryValue('SELECT ?', [new Float64Array(0)]), Buffer.alloc(0));
});

test('a Float16Array gives its bytes', async (t) => {
  v8.setFlagsFromString('--js-float16array'); // for Node.js 22
  const View = vm.runInNewContext('globalThis.Float16Array');
  await (View ? checkView(View, ArrayBuffer) : t.skip('this Node.js has none'));
});

test('strictNames', async () => {
  const strict = await debros.connect(nodes.folders[0], { strictNames: true });
  await assert.rejects(strict.query('SELECT "text"').finally(() => strict.close()),
    /no such column: text/);
  assert.equal(await db.queryValue('SELECT "text"'), 'text');
});

test('a row comes back as it went', async () => {
  const data = Buffer.from([0, 1, 255]);
  const done = await db.exec('INSERT INTO item VALUES (?, ?, ?)', ['cup', 4.5, data]);
  assert.equal(done.rowsAffected, 1);
  assert.equal(done.lastInsertId, 1);
  assert.deepEqual(await db.query('SELECT * FROM item'), [{ name: 'cup', price: 4.5, data }]);
});

test('run() takes reads and writes, and keeps the order of writes', async () => {
  const [, written] = await Promise.all([
    db.run('CREATE TABLE any(n)'),
    db.run('WITH a AS (SELECT :n) INSERT INTO any SELECT * FROM a', { n: 7 }),
  ]);
  assert.equal(written.rowsAffected, 1);
  assert.deepEqual((await db.run('SELECT n FROM any', [], { level: 'weak' })).rows, [{ n: 7 }]);
  await db.run('DROP TABLE any');
});

test('whole numbers are exact: a BigInt where a number would lie', async () => {
  const values = [0, -1, Number.MAX_SAFE_INTEGER, 2n ** 53n, -(2n ** 63n), 2n ** 63n - 1n];
  for (const value of values) {
    const rows = await db.query('SELECT ?1 AS value, typeof(?1) AS type', [value]);
    assert.deepEqual(rows, [{ value, type: 'integer' }]);
  }
});

test('each value has its type in SQL', async () => {
  const types = { null: null, integer: true, real: 0.5, text: 'ä\0b', blob: new Uint8Array(0) };
  for (const [type, value] of Object.entries(types)) {
    assert.deepEqual(await db.query('SELECT typeof(?1) AS type', [value]), [{ type }]);
  }
  assert.deepEqual(await db.query('SELECT ? AS text', ['ä\0b']), [{ text: 'ä\0b' }]);
  const part = new Uint16Array([1, 2, 3]).subarray(1, 2);
  assert.deepEqual(await db.query('SELECT ? AS part', [part]), [{ part: Buffer.from([2, 0]) }]);
});

test('a date is a text for the functions of SQLite, and for Date', async () => {
  const date = new Date(Date.UTC(2024, 0, 31, 12, 30, 15, 250));
  const [row] = await db.query(`SELECT ?1 AS text, unixepoch(?1) AS seconds,
    ?1 BETWEEN '2024-01-31 12:30:15' AND '2024-01-31 12:30:16' AS is_in_order`, [date]);
  assert.deepEqual(row, { text: '2024-01-31 12:30:15.250Z', seconds: 1706704215, is_in_order: 1 });
  assert.deepEqual(new Date(row.text), date);
});

test('one call gives one row, or one value', async () => {
  await db.exec('CREATE TABLE one(a, b)');
  assert.equal(await db.queryOne('SELECT * FROM one'), undefined);
  assert.equal(await db.queryValue('SELECT * FROM one'), undefined);
  await db.exec('INSERT INTO one VALUES (1, 2), (3, 4)');
  assert.deepEqual(await db.queryOne('SELECT * FROM one WHERE a > ?', [1]), { a: 3, b: 4 });
  assert.equal(await db.queryValue('SELECT max(b) FROM one WHERE a < :a', { a: 3 }), 2);
  assert.equal(await db.queryValue('SELECT NULL'), null);
});

test('requests wait for their turn, with what they were given', async () => {
  const few = await debros.connect(nodes.folders[0], { maxPending: 4 });
  const data = Buffer.from([0]);
  const inserts = Array.from({ length: 100 }, (_, i) => {
    data[0] = i;
    return few.exec('INSERT INTO item(name, data) VALUES (?, ?)', ['turn', data]);
  });
  const abort = new AbortController();
  const given = assert.rejects(few.query('SELECT 1', [], { signal: abort.signal }), /enough/);
  abort.abort(new Error('enough'));
  await given;
  await few.close(); // also when nobody has waited for them
  await Promise.all(inserts);
  await assert.rejects(few.query('SELECT 1'), debros.StateError);
  const sql = "SELECT count(DISTINCT data) FROM item WHERE name = 'turn'";
  assert.equal(await db.queryValue(sql), 100);
});

test('close() waits for the last request of the queue', async () => {
  const one = await debros.connect(nodes.folders[0], { maxPending: 2 });
  const inserts = [1, 2].map(() => one.exec("INSERT INTO item(name) VALUES ('last')"));
  await Promise.all([one.close({ timeout: Infinity }), ...inserts]);
  assert.equal(await db.queryValue("SELECT count(*) FROM item WHERE name = 'last'"), 2);
});

test('what has no place in SQL is refused', async () => {
  for (const value of [undefined, NaN, {}, [1], 2n ** 63n, Symbol('x'), () => 1]) {
    await assert.rejects(db.query('SELECT ?', [value]), /SQL/);
  }
  await assert.rejects(db.query('SELECT ?', [undefined]), /use null/);
  await assert.rejects(db.query('SELECT ?', [new Date(NaN)]), RangeError);
  await assert.rejects(db.query('SELECT ?', 'cup'), /array/);
  await assert.rejects(db.query('SELECT 1\0'), /NUL/);
  await assert.rejects(db.query(5), TypeError);
  await assert.rejects(db.query('SELECT 1', [], { level: 'best' }), /there are: linearizable/);
});

test('parameters have names where they are given as an object', async () => {
  const sql = `SELECT :a AS a, ':b' AS b, @c AS "$d", /* :e */ :a AS f, [:g] AS g -- :h
    FROM (SELECT 7 AS ":g")`;
  assert.deepEqual(await db.query(sql, { a: 1, c: 'x', unused: 0 }),
    [{ a: 1, b: ':b', $d: 'x', f: 1, g: 7 }]);
  await db.exec('INSERT INTO item(name) VALUES ($name)', { name: 'plate' });
  await assert.rejects(db.query('SELECT :a, :toString', { a: 1 }), /no value for :toString/);
});

test('an error names the parameter, and what was given', async () => {
  const tx = await db.begin();
  for (const [value, name, words] of [
    [undefined, 'TypeError', 'is undefined'], [[1], 'TypeError', 'is an array'],
    [Promise.resolve(), 'TypeError', 'is a promise'], [NaN, 'RangeError', 'is NaN'],
    [2n ** 63n, 'RangeError', 'is 9223372036854775808'],
    [new Date(NaN), 'RangeError', 'is an invalid Date']]) {
    const says = (where) => ({
      name, message: new RegExp(`^${where} ${words}`), stack: new RegExp(`: ${where} ${words}`),
    });
    await assert.rejects(db.query('SELECT ?, ?', [1, value]), says('parameter 2'));
    await assert.rejects(db.stream('SELECT :a', { a: value }).next(), says('parameter :a'));
    await assert.rejects(db.transaction(['SELECT 1', ['SELECT ?', [value]]]),
      says('statement 2: parameter 1'));
    await Promise.all([tx.query('SELECT 1'), // the next call waits, with a copy of its values
      assert.rejects(tx.query('SELECT @a, @b', { b: value, a: 1 }), says('parameter @b'))]);
  }
  await assert.rejects(tx.batch(['SELECT 1', ['SELECT :a', {}]]), /statement 2: there is no/);
  await tx.rollback();
});

test('an empty list does nothing', async () => {
  assert.deepEqual(await db.transaction([]), []);
  assert.deepEqual(await db.transaction((tx) => tx.batch([])), []);
  assert.deepEqual(await db.kv.getMany([]), []);
  assert.deepEqual(await db.kv.commit([]), []);
  await db.publishAll([]);
});

test('calls that share a signal share one listener, and leave none', async () => {
  const controller = new AbortController();
  const { signal } = controller;
  const listeners = () => getEventListeners(signal, 'abort').length;
  const times = (call) => Array.from({ length: 12 }, (_, i) => call(i));
  const calls = [
    ...times(() => db.query('SELECT 1', [], { signal })),
    ...times(() => db.transaction((tx) => tx.query('SELECT 1'), { signal })),
    ...times(async (i) => (await db.kv.lock(`shared${i}`, { signal })).release())];
  assert.equal(listeners(), 1);
  await Promise.all(calls);
  assert.equal(listeners(), 0);

  const streams = times(() => db.stream('VALUES (1), (2)', [], { signal }));
  const feeds = await Promise.all([...times(() => db.subscribe('a', { signal })),
    ...times(() => db.kv.watch('a', { signal }))]);
  await Promise.all(streams.map((stream) => stream.next()));
  assert.equal(listeners(), 1);
  const ends = feeds.map((feed) => assert.rejects(feed.next(), { name: 'AbortError' }));
  controller.abort();
  await Promise.all([...ends, ...streams.map((stream) => stream.return())]);
  assert.equal(listeners(), 0);
});

test('the status names the version of SQLite', async () => {
  assert.equal((await db.status()).sqliteVersion, await db.queryValue('SELECT sqlite_version()'));
});

test('metrics come as objects and as text', async () => {
  const { nodeId, metrics, text } = await db.metrics();
  assert.match(nodeId, /^12D3KooW/);
  const { type, help, samples } = metrics.find(({ name }) => name === 'debros_snapshots_total');
  assert.equal(type, 'counter');
  assert.deepEqual(samples[0],
    { name: 'debros_snapshots_total', labels: { direction: 'sent' }, value: 0 });
  assert(text.includes(`# HELP debros_snapshots_total ${help}\n`));
});

test('a transaction happens whole or not at all', async () => {
  const results = await db.transaction([
    'CREATE TABLE t(n)', ['INSERT INTO t VALUES (?), (?)', [1, 2]], 'SELECT sum(n) AS sum FROM t']);
  assert.equal(results[1].rowsAffected, 2);
  assert.deepEqual(results[2].rows, [{ sum: 3 }]);
  const failing = db.transaction(['INSERT INTO t VALUES (3)', 'INSERT INTO nowhere VALUES (1)']);
  await assert.rejects(failing, (error) => {
    assert(error instanceof debros.SqlError);
    assert.equal(error.code, 'ESQL');
    assert.equal(error.statement, 2);
    assert.equal(error.reason, 1, 'SQLITE_ERROR');
    assert.equal(error.sqliteCode, 1);
    assert.match(error.message, /nowhere/);
    assert.match(error.stack, /sql_test/, 'it says where the call was');
    return true;
  });
  assert.deepEqual(await db.query('SELECT count(*) AS n FROM t'), [{ n: 2 }]);
});

test('rows as arrays keep columns of one name, and strange names', async () => {
  const table = await db.table('SELECT 1 AS a, 2 AS a, name FROM item LIMIT 0');
  assert.deepEqual(table.columns, ['a', 'a', 'name']);
  assert.deepEqual(table.types, ['', '', 'TEXT']);
  assert.deepEqual((await db.table('SELECT 1 AS a, 2 AS a')).rows, [[1, 2]]);
  const schema = await db.schema();
  assert(schema.some((one) => one.table === 'item' && one.name === 'name' && one.type === 'TEXT'));
  const [row] = await db.query('SELECT 7 AS "__proto__"');
  assert.deepEqual(Object.entries(row), [['__proto__', 7]]);
});

test('a namespace has a database of its own', async () => {
  await db.createNamespace('shop');
  assert.deepEqual((await db.namespaces()).sort(), ['default', 'shop']);
  const shop = db.ns('shop');
  await shop.exec('CREATE TABLE only_here(n)');
  await assert.rejects(db.query('SELECT * FROM only_here'), debros.SqlError);
  await assert.rejects(db.ns('nowhere').query('SELECT 1'), debros.NotFoundError);
});

test('a namespace becomes a file, and comes back', async () => {
  const top = fs.mkdtempSync(path.join(os.tmpdir(), 'debros-node-'));
  const copy = path.join(top, 'copy.db');
  try {
    await db.kv.put('kept', 'yes');
    const seen = [];
    const { size, index } = await db.backup(copy, { progress: (...bytes) => seen.push(bytes) });
    assert.equal(size, fs.statSync(copy).size);
    assert.deepEqual(seen.at(-1), [size, size]);
    await assert.rejects(db.backup(copy), /copy\.db exists already/);
    await db.backup(copy, { replace: true });
    const restored = await db.ns('copy').restore(copy);
    assert(restored.index > index);
    assert.equal(restored.numbersMayFall, false);
    assert.equal(String(await db.ns('copy').kv.get('kept')), 'yes');
    await assert.rejects(db.ns('copy').restore(copy), debros.ExistsError);
    const other = path.join(top, 'other.db');
    const progress = () => { throw new RangeError('mine'); };
    await assert.rejects(db.backup(other, { progress }), RangeError);
  } finally {
    fs.rmSync(top, { recursive: true });
  }
});

test('a result of any size comes row by row', async () => {
  const sql = 'WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?) '
    + "SELECT i, hex(zeroblob(500)) AS text FROM n";
  let sum = 0;
  for await (const { i, text } of db.stream(sql, [30_000])) {
    sum += i * (text.length === 1000);
  }
  assert.equal(sum, 30_000 * 30_001 / 2); // of 30 MB, twice what query() gives
  for await (const { i } of db.stream(sql, [30_000])) {
    if (i === 10) {
      break; // the rest is not asked for
    }
  }
  await assert.rejects(db.stream('nonsense').next(), debros.SqlError);
  const signal = AbortSignal.abort(new Error('enough'));
  await assert.rejects(db.stream(sql, [10], { signal }).next(), /enough/);
  assert.deepEqual(await db.stream('SELECT 1 WHERE 0').next(), { value: undefined, done: true });
});
