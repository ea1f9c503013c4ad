'use strict';
const assert = require('node:assert/strict');
const { after, before, beforeEach, test } = require('node:test');
const debros = require('../../bindings/node');
const { Nodes } = require('./nodes');

const STALE = { code: 'ECONFLICT', reason: debros.Reason.STALE_RECEIPT };
let nodes, db, streams;

before(async () => {
  nodes = await Nodes.start();
  db = await debros.connect(nodes.folders[0]);
  streams = db.streams;
});

beforeEach(async () => {
  for (const { name } of await streams.list()) {
    await streams.drop(name);
  }
  await db.transaction(['DROP TABLE IF EXISTS invoice', 'CREATE TABLE invoice(n PRIMARY KEY)']);
  await streams.create('orders');
  await streams.createConsumer('orders', 'billing', { ackWait: 600000 });
});

after(async () => {
  await db.close();
  await nodes.stop();
});

async function texts(messages) {
  const list = [];
  for await (const { payload } of await messages) {
    list.push(payload.toString('latin1'));
  }
  return list;
}

const fill = (...all) => streams.appendMany('orders', all.map((payload) => ({ payload })));

test('messages return as they were appended', async () => {
  await streams.append('orders', 'a', { topic: 't', id: 'one' });
  assert.equal((await streams.append('orders', 'again', { id: 'one' })).duplicates, 1);
  assert.equal((await fill(Buffer.from([255, 0]), '')).seq, 3);
  const reader = await streams.read('orders');
  const { value: first } = await reader.next();
  assert.deepEqual([first.seq, first.topic, first.id, first.position],
    [1, 't', 'one', reader.position]);
  reader.close();
  assert.deepEqual(await texts(reader), []);
  assert.deepEqual(await texts(streams.read('orders', { after: first.position })), ['\xff\0', '']);
});

test('a reader goes on after a gap and a resync', async () => {
  await fill('a', 'b', 'c');
  await streams.dropConsumer('orders', 'billing');
  assert.equal(await streams.trim('orders', { keep: 0 }), 2);
  const late = await streams.read('orders', { after: 0 });
  await assert.rejects(texts(late), { name: 'GapError', count: 2 });
  assert.deepEqual(await texts(late), ['c']);
  const reader = await streams.read('orders', { after: 9, follow: true });
  await assert.rejects(reader.next(), debros.ResyncError);
  const [d, e] = await Promise.all([reader.next(), reader.next(), fill('d', 'e')]);
  assert.deepEqual([d.value.seq, e.value.seq], [4, 5]);
  await streams.drop('orders');
  await assert.rejects(reader.next(), { reason: debros.Reason.NO_SUCH_STREAM });
});

test('a reader that lacks messages never ends as if it had all', async () => {
  for (let i = 0; i < 20; i++) {
    await fill('x'.repeat(900_000));
  }
  const reader = await streams.read('orders');
  await streams.drop('orders');
  await assert.rejects(texts(reader), { reason: debros.Reason.NO_SUCH_STREAM });
  await assert.rejects(texts(reader), { reason: debros.Reason.NO_SUCH_STREAM });
});

test('a worker hears what maxMessages has deleted', async () => {
  await streams.create('orders', { keep: Infinity, maxMessages: 2 });
  await fill('1', '2', '3');
  for await (const message of streams.consume('orders', 'billing', { count: 5 })) {
    await db.transaction([['INSERT INTO invoice VALUES (?)', [message.missed]],
      streams.ackStatement(message)]);
    if (message.seq === 3) {
      break;
    }
  }
  assert.deepEqual(await db.query('SELECT n FROM invoice ORDER BY rowid'), [{ n: 1 }, { n: 0 }]);
  const { keep, consumers } = await streams.show('orders');
  assert.deepEqual([keep, consumers], [null,
    [{ name: 'billing', lag: 0, pending: 0, ackWait: 600000, attempts: 5, maxPending: 1000 }]]);
});

test('a stale receipt ends the transaction, and is not repeated', async () => {
  await fill('a');
  const [stale] = (await streams.take('orders', 'billing')).messages;
  await streams.retry(stale);
  const [fresh] = (await streams.take('orders', 'billing', { wait: 30000 })).messages;
  const calls = [];
  const bill = (message) => debros.retryOnConflict(() => db.transaction(async (tx) => {
    calls.push(message.attempt);
    await tx.append('orders', Buffer.from([255]));
    await tx.ack(message).catch(() => {});
  }));
  await assert.rejects(bill(stale), STALE);
  await bill(fresh);
  await assert.rejects(streams.ack([fresh.receipt]), STALE);
  assert.deepEqual([calls, await texts(streams.read('orders'))], [[1, 2], ['a', '\xff']]);
});

test('row changes', async () => {
  await streams.capture('orders', 'invoice');
  await db.exec('INSERT INTO invoice VALUES (7)');
  await streams.dropCapture('orders', ['invoice']);
  await db.exec('INSERT INTO invoice VALUES (8)');
  const changes = await texts(streams.read('orders'));
  assert.deepEqual(changes.map((change) => JSON.parse(change).after), [{ n: 7 }]);
});

test('a signal and close() end those who wait', async () => {
  const other = await debros.connect(nodes.folders[0]);
  const wait = async (signal) => [
    await other.streams.read('orders', { follow: true, signal }),
    other.streams.consume('orders', 'billing', { signal }),
  ].map(texts);
  const stop = new AbortController();
  const [aborted, closed] = [await wait(stop.signal), await wait()];
  await other.streams.list();
  stop.abort();
  await Promise.all(aborted.map((loop) => assert.rejects(loop, { name: 'AbortError' })));
  await other.close({ timeout: Infinity });
  assert.deepEqual(await Promise.all(closed), [[], []]);
});

test('return() ends a consumer that waits, and costs no message an attempt', async () => {
  const messages = streams.consume('orders', 'billing');
  const next = messages.next();
  await streams.list();
  const ended = messages.return();
  await streams.list();
  await streams.append('orders', 'a');
  assert.deepEqual([(await next).done, (await ended).done], [true, true]);
  assert.equal((await streams.take('orders', 'billing')).messages[0].attempt, 1);
});

test('takes that wait hold up neither other requests nor close()', async () => {
  const small = await debros.connect(nodes.folders[0], { maxPending: 8 });
  const take = (wait) => small.streams.take('orders', 'billing', { wait });
  const takes = [take(30000), take(30000)];
  await assert.rejects(take(1), debros.BusyError);
  await small.streams.appendMany('orders', [{ payload: 'a' }, { payload: 'b' }]);
  assert.deepEqual((await Promise.all(takes)).map(({ messages }) => messages.length), [1, 1]);
  const lists = Array.from({ length: 4 }, () => small.streams.list());
  const queued = assert.rejects(take(30000), debros.CanceledError);
  await Promise.all([...lists, queued, small.close({ timeout: Infinity })]);
});

test('wrong arguments', async () => {
  await assert.rejects(streams.append('orders', 7), TypeError);
  for (const post of ['x', Buffer.from('x'), null, { topic: 'a' }]) {
    await assert.rejects(streams.appendMany('orders', [post]), /^TypeError: .* no payload/);
  }
  await assert.rejects(streams.ack({}), TypeError);
  await assert.rejects(streams.create('orders', { keep: -1 }), RangeError);
  await assert.rejects(streams.read('orders', { after: 'x' }), debros.InvalidError);
  await assert.rejects(db.sealed('s').streams.append('orders', 'secret'), debros.InvalidError);
  assert.throws(() => streams.appendStatement('a; b', 'x'), debros.InvalidError);
});

test('a worker that has failed does not end as if its connection were closed', async () => {
  const messages = streams.consume('orders', 'nobody');
  for (let i = 0; i < 2; i++) {
    await assert.rejects(messages.next(), debros.NotFoundError);
  }
});
