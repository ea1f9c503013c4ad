'use strict';
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { setTimeout } = require('node:timers/promises');
const { after, before, test } = require('node:test');
const debros = require('../../bindings/node');
const { Nodes } = require('./nodes');

let nodes, db;

before(async () => {
  nodes = await Nodes.start();
  db = await debros.connect(nodes.folders[0]);
});

after(async () => {
  await db.close();
  await nodes.stop();
});

async function all(entries) {
  const list = [];
  for await (const entry of entries) {
    list.push(entry);
  }
  return list;
}

test('what is put is there until it is deleted', async () => {
  assert.equal(await db.kv.get('a'), undefined);
  await assert.rejects(db.kv.touch('a', 5), { reason: debros.Reason.NO_SUCH_KEY, sqliteCode: 0 });
  await db.kv.put('a', 'one');
  await db.kv.put('b', Buffer.from([0, 255]));
  assert.deepEqual(await db.kv.get('a'), Buffer.from('one'));
  assert.deepEqual(await db.kv.get(Buffer.from('b')), Buffer.from([0, 255]));
  await db.kv.delete('a');
  await db.kv.delete('a');
  assert.equal(await db.kv.get('a'), undefined);
  assert.deepEqual(await db.kv.take('b'), Buffer.from([0, 255]));
  assert.equal(await db.kv.take('b'), undefined);
});

test('a namespace that is not there is no missing key', async () => {
  await assert.rejects(db.ns('nowhere').kv.get('a'), debros.NotFoundError);
});

test('a version guards a write', async () => {
  const first = await db.kv.create('guarded', '1');
  await assert.rejects(db.kv.create('guarded', '2'), debros.ExistsError);
  assert.equal((await db.kv.entry('guarded')).version, first);
  const second = await db.kv.cas('guarded', first, '2');
  await assert.rejects(db.kv.cas('guarded', first, '3'), { code: 'ECONFLICT' });
  assert.deepEqual(await db.kv.entry('guarded'),
    { key: 'guarded', value: Buffer.from('2'), version: second });
});

test('a key may have its time', async () => {
  await db.kv.put('short', 'x', { ttl: 300 });
  const { ttl } = await db.kv.entry('short');
  assert(ttl > 0 && ttl <= 300);
  await db.kv.put('long', 'x', { ttl: 300 });
  await db.kv.touch('long', 0);
  while (await db.kv.get('short') !== undefined) {
    await setTimeout(20);
  }
  assert.equal((await db.kv.entry('long')).ttl, undefined);
  await assert.rejects(db.kv.touch('short', 1000), debros.NotFoundError);
});

test('ttlMs is another name of ttl', async () => {
  const ttlMs = 3_600_000;
  const hours = (entry) => Math.round(entry.ttlMs / ttlMs);
  await db.kv.put('ms/put', 'x', { ttlMs });
  await db.kv.create('ms/create', 'x', { ttlMs });
  await db.kv.cas('ms/cas', await db.kv.put('ms/cas', 'x'), 'y', { ttlMs });
  const copy = { type: 'put', ...await db.kv.entry('ms/put') };
  await db.kv.commit([{ ...copy, key: 'ms/x', ttl: 2 * ttlMs },
    { ...copy, key: 'ms/y', ttlMs: 3 * ttlMs }]);
  const listed = [];
  for await (const entry of db.kv.list('ms/')) {
    listed.push(hours(entry));
  }
  assert.deepEqual(listed, [1, 1, 1, 2, 3]);
  assert.equal(hours(await db.kv.entry('ms/put')), 1);
  await assert.rejects(db.kv.lock('ms', { ttlMs: 1 }), /held for 1 ms/);
});

test('several keys change together, or none does', async () => {
  assert.equal(await db.kv.add('sum', 2n ** 62n), 2n ** 62n);
  assert.equal(await db.kv.add('few', 41), 41);
  const [few, put] = await db.kv.commit([
    { type: 'add', key: 'few' }, { type: 'put', key: 'both', value: 'yes' }]);
  assert.equal(few.value.toString(), '42');
  const failing = db.kv.commit([{ type: 'delete', key: 'both' }, { type: 'check', key: 'few' }]);
  await assert.rejects(failing, debros.ConflictError);
  const [both, none] = await db.kv.getMany(['both', 'none']);
  assert.deepEqual([both.version, none], [put.version, undefined]);
  await assert.rejects(db.kv.commit([{ type: 'swap', key: 'a' }]), /no operation 'swap'/);
});

test('keys are cleared by their beginning', async () => {
  await Promise.all(Array.from({ length: 1200 }, (_, i) => db.kv.put(`old/${i}`, '')));
  assert.equal(await db.kv.clear('old/'), 1200);
  assert.equal(await db.kv.clear('old/'), 0);
});

test('a clear that fails after its first step does not say that nothing has happened', async () => {
  await db.createNamespace('steps');
  const { kv } = db.ns('steps');
  let error;
  // Only a setting that comes between two steps leaves some of the keys.
  for (let tries = 0, left = 0; left % 3000 === 0; tries++) {
    assert.ok(tries < 20);
    await db.setNamespace('steps', { readOnly: false });
    await Promise.all(Array.from({ length: 3000 }, (_, i) => kv.put(`k/${i}`, '')));
    [error] = await Promise.all(
      [kv.clear('k/').catch((e) => e), db.setNamespace('steps', { readOnly: true })]);
    left = (await all(kv.list('k/'))).length;
  }
  assert.deepEqual([error.code, error.reason], ['EACCES', debros.Reason.OUTCOME_UNKNOWN]);
  assert.match(error.message, /000 keys are deleted/);
  await assert.rejects(kv.clear('k/'), { reason: debros.Reason.READ_ONLY });
});

test('a lock number above 2^53 reaches SQL exactly', async () => {
  const restored = await Nodes.start(1, { forRestore: true });
  const other = await debros.connect(restored.folders[0]);
  try {
    const lock = await other.kv.lock('high');
    assert(lock.exactNumber > 2n ** 53n);
    assert.equal(Number(lock.exactNumber), lock.number);
    const [row] = await other.query('SELECT CAST(? AS TEXT) AS digits', [lock.exactNumber]);
    assert.equal(row.digits, String(lock.exactNumber));
  } finally {
    await other.close();
    await restored.stop();
  }
});

test('one at a time has a lock', async () => {
  const other = await debros.connect(nodes.folders[0]);
  const first = await db.kv.lock('one');
  assert(first.left > 5000);
  await assert.rejects(other.kv.lock('one', { wait: 50 }), /others hold the lock one/);
  await assert.rejects(other.kv.lock('one', { signal: AbortSignal.timeout(50) }),
    { name: 'TimeoutError' });
  const waiting = other.kv.lock('one', { wait: 20_000 });
  await first.release();
  await first.release();
  const second = await waiting;
  assert(second.number > first.number);
  assert.equal(first.left, 0);
  second.signal.addEventListener('abort', () => second.release());
  await other.close();
  assert.equal(second.left, 0);
  assert.deepEqual([first.signal.aborted, second.signal.aborted], [false, true]);
  await second.release();
  assert.equal(await db.kv.get('one'), undefined);
  await assert.rejects(db.kv.lock('one', { ttl: 1 }), /held for 1 ms/);
});

const skip = process.platform === 'win32' && 'it pauses the node';

test('a signal ends the wait for a silent node; a late lock is released', { skip }, async () => {
  nodes.pause(nodes.folders[0]);
  try {
    const options = { ttl: 3_600_000, signal: AbortSignal.timeout(50) };
    await assert.rejects(db.kv.lock('unwanted', options), { name: 'TimeoutError' });
  } finally {
    nodes.kill(nodes.folders[0], 'SIGCONT');
  }
  await (await db.kv.lock('unwanted', { wait: 20_000 })).release();
});

test('a lock is held while JavaScript does something else', async () => {
  const lock = await db.kv.lock('still', { ttl: 300 });
  for (const end = Date.now() + 800; Date.now() < end;);
  assert(lock.left > 0);
  await assert.rejects(db.kv.lock('still', { wait: 0 }), debros.TimedOutError);
  await lock.release();
});

test('who has lost a lock is told', async () => {
  const lock = await db.kv.lock('broken');
  assert(!lock.signal.aborted);
  const lost = once(lock.signal, 'abort');
  await db.kv.delete('broken');
  await lost;
  assert(lock.signal.reason instanceof debros.LockLostError);
  assert.equal(lock.left, 0);
  await assert.rejects(lock.release(), debros.LockLostError);
  await (await db.kv.lock('broken', { wait: 5000 })).release();
});

test('a lock and a key may have one name', async () => {
  await db.kv.put('note', 'monday');
  const lock = await db.kv.lock('note', { wait: 5000 });
  await db.kv.put('note', 'tuesday');
  await lock.release();
  assert.equal((await db.kv.get('note')).toString(), 'tuesday');
});

test('lists are as long as they may be', async () => {
  const large = Buffer.alloc(1_000_000, 'x');
  const keys = Array.from({ length: 18 }, (_, i) => `large/${String(i).padStart(2, '0')}`);
  for (const key of keys) {
    await db.kv.put(key, large);
  }
  const entries = await all(db.kv.list('large/'));
  assert.deepEqual(entries.map((entry) => entry.key), keys);
  assert(entries.every((entry) => entry.value.equals(large)));
  const found = (await db.kv.getMany(keys)).filter((entry) => entry?.value.equals(large));
  assert.equal(found.length, 18);
  const few = await all(db.kv.list('large/', { limit: 2, values: false }));
  assert.deepEqual(few.map((entry) => entry.key), keys.slice(0, 2));
  assert.deepEqual([await db.kv.exists(keys[0]), await db.kv.exists('large/')], [true, false]);
  await db.kv.clear('large/');
});

test('closing ends who waits for a lock', async () => {
  const lock = await db.kv.lock('busy');
  const other = await debros.connect(nodes.folders[0]);
  const waiting = other.kv.lock('busy');
  const ended = assert.rejects(waiting, ({ code }) => ['ESTATE', 'ECANCELED'].includes(code));
  await other.close();
  await ended;
  await lock.release();
});

test('closing at any moment of a take leaves no lock', async () => {
  for (let round = 0; round < 24; round++) {
    const other = await debros.connect(nodes.folders[0]);
    await other.kv.get('connected');
    const taking = other.kv.lock(`brief-${round}`, { ttl: 600_000 }).catch(({ code }) => {
      assert.equal(code, 'ECANCELED');
    });
    await setTimeout(round % 6);
    const began = Date.now();
    await other.close();
    await taking;
    if (Date.now() - began < 1000) { // close() waits no longer
      await (await db.kv.lock(`brief-${round}`, { wait: 20_000 })).release();
    }
  }
});

test('changes of keys are told', async () => {
  const changes = await db.kv.watch('seen/');
  const first = await db.kv.put('seen/a', '1');
  await db.kv.put('unseen', '1');
  await db.kv.delete('seen/a');
  const next = async () => (await changes.next()).value;
  assert.deepEqual(await next(),
    { type: 'put', key: 'seen/a', value: Buffer.from('1'), version: first });
  const { type, key } = await next();
  assert.deepEqual([type, key], ['delete', 'seen/a']);
  changes.close();
  const one = await db.kv.watch('seen', { exact: true });
  await db.kv.put('seen/a', '2');
  await db.kv.put('seen', '3');
  assert.equal((await one.next()).value.key, 'seen');
  one.close();
});

test('a list has all keys of a prefix in order, page by page', async () => {
  const keys = Array.from({ length: 1500 }, (_, i) => `list/${String(i).padStart(4, '0')}`);
  await Promise.all(keys.map((key) => db.kv.put(key, key)));
  await db.kv.put('other', '');
  const entries = await all(db.kv.list('list/'));
  assert.deepEqual(entries.map((entry) => entry.key), keys);
  assert.equal(entries[7].value.toString(), keys[7]);
  const [bare] = await all(db.kv.list('list/0007', { values: false }));
  assert.deepEqual(Object.keys(bare).sort(), ['key', 'version']);
});

test('a list does not depend on the keys that it has given away', async () => {
  const keys = Array.from({ length: 1200 }, (_, i) => `given/${String(i).padStart(4, '0')}`);
  for (let i = 0; i < keys.length; i += 100) {
    await db.kv.commit(keys.slice(i, i + 100).map((key) => ({ type: 'put', key, value: '' })));
  }
  for (const byte of [0, 255]) {
    const listed = [];
    for await (const { key } of db.kv.list('given/', { binaryKeys: true, limit: 2000 })) {
      listed.push(key.toString());
      key.fill(byte);
    }
    assert.deepEqual(listed, keys);
  }
});

test('a loop over items that are ready lets timers abort it', async () => {
  const fill = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 500)`;
  await db.streams.create('ready');
  await db.exec(`${fill} INSERT INTO debros_stream_ready(topic, payload) SELECT '', '' FROM n`);
  await db.kv.commit(Array.from({ length: 100 },
    (_, i) => ({ type: 'put', key: `ready/${i}`, value: '' })));
  const loops = [
    (signal) => db.stream(`${fill} SELECT i FROM n`, [], { signal }),
    (signal) => db.kv.list('ready/', { signal }),
    (signal) => db.streams.read('ready', { signal }),
  ];
  const cell = new Int32Array(new SharedArrayBuffer(4));
  for (const open of loops) {
    const stop = new AbortController();
    const items = await open(stop.signal);
    let n = 0;
    await assert.rejects(async () => {
      while (!(await items.next()).done) {
        if (n++ === 0) setTimeout(1).then(() => stop.abort());
        Atomics.wait(cell, 0, 0, 10);
      }
    }, { name: 'AbortError' });
    assert.ok(n < 10, `${n} items`);
  }
});

test('so does a loop over the queue of a watch, also with fake timers', async (t) => {
  const changes = await db.kv.watch('queued/');
  await db.kv.commit(Array.from({ length: 100 },
    (_, i) => ({ type: 'put', key: `queued/${i}`, value: '' })));
  await changes.next();
  await setTimeout(200);
  const cell = new Int32Array(new SharedArrayBuffer(4));
  const timer = setTimeout(1);
  Atomics.wait(cell, 0, 0, 10);
  assert.ok(await Promise.race([changes.next(), timer]), 'a ready event wins a race');
  const keys = [];
  setTimeout(1).then(() => changes.close());
  t.mock.timers.enable();
  for await (const { key } of changes) {
    if (keys.push(key) === 98) break;
    Atomics.wait(cell, 0, 0, 10);
  }
  assert.ok(keys.length < 10, keys.join());
});

test('a key that is no text is told as bytes, and never as another key', async () => {
  await db.kv.put(Buffer.from('62696eff', 'hex'), 'x');
  await assert.rejects(all(db.kv.list('bin')), /0x62696eff/);
  const [entry] = await all(db.kv.list('bin', { binaryKeys: true }));
  assert.deepEqual(entry.key, Buffer.from('62696eff', 'hex'));
});

test('a version is a condition or an error', async () => {
  const old = await db.kv.put('guarded', 'old');
  const version = await db.kv.put('guarded', 'new');
  const key = 'guarded';
  await assert.rejects(db.kv.commit([{ type: 'delete', key, version: old }]), debros.ConflictError);
  for (const wrong of [`"${old}"`, 'undefined', '7']) {
    await assert.rejects(db.kv.touch(key, 1, { version: wrong }), TypeError);
    await assert.rejects(db.kv.commit([{ type: 'check', key: 'none', version: wrong }]), TypeError);
    await assert.rejects(db.kv.watch(key, { after: wrong }), TypeError);
    await assert.rejects(db.kv.cas(key, wrong, 'x'));
  }
  assert.equal((await all(db.kv.list(key, { limit: null }))).length, 1);
  await assert.rejects(all(db.kv.list(key, { limit: NaN })), RangeError);
  const done = await db.kv.commit([
    { type: 'get', key }, { type: 'delete', key, version }, { type: 'add', key, delta: 4 }]);
  assert.deepEqual(done.map(({ value }) => String(value ?? '')), ['new', '', '4']);
});

test('an option that a write does not read gives one warning', async (t) => {
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  const version = await db.kv.put('warn', '1', { ttlMs: 0, timeout: 60000, other: undefined });
  for (let round = 0; round < 2; round++) {
    await db.kv.put('warn', '1', { version });
    await db.kv.put('warn', '1', 5000);
    await db.kv.add('warn', 1, { ttlMs: 5 });
    await db.kv.commit([{ type: 'touch', key: 'warn', ttl: 0, ttl_ms: 5 }]);
    await db.kv.clear('warn', { limit: 1 });
    await db.transaction(['CREATE TABLE IF NOT EXISTS warn(a)'], { readOnly: true });
  }
  assert.deepEqual(mock.calls.map((call) => /ignores (?:a |')(\w+)/.exec(call.arguments[0])[1]),
    ['version', 'number', 'ttlMs', 'ttl_ms', 'limit', 'readOnly']);
});
