'use strict';
const assert = require('node:assert/strict');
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

const text = (message) => message.payload.toString();

test('messages arrive in order, with all that was sent', async () => {
  const orders = await db.subscribe('orders.>');
  for (let i = 0; i < 100; i++) {
    await db.publish('orders.new', String(i), { headers: { currency: 'EUR' } });
  }
  let expected = 0;
  for await (const message of orders) {
    assert.equal(text(message), String(expected));
    assert.equal(message.topic, 'orders.new');
    assert.deepEqual(message.headers, { currency: Buffer.from('EUR') });
    assert.equal(message.number, expected + 1);
    assert.equal(typeof message.session, 'bigint');
    // A preloaded calendar that is ahead does not reach the addon (RTLD_DEEPBIND).
    assert(message.time > new Date('2020-01-01') && message.time < Date.now() + 600000);
    assert.equal(message.missed, 0);
    if (++expected === 100) {
      break;
    }
  }
  assert.deepEqual(await orders.next(), { value: undefined, done: true });
});

test('a full queue loses the oldest, and says so', async () => {
  const few = await db.subscribe('many', { queueEvents: 3 });
  const marker = await db.subscribe('many');
  for (let i = 0; i < 10; i++) {
    await db.publish('many', String(i));
  }
  for await (const message of marker) {
    if (text(message) === '9') {
      break;
    }
  }
  const got = [await few.next(), await few.next(), await few.next()].map(({ value }) => value);
  assert.deepEqual(got.map(text), ['7', '8', '9']);
  assert.equal(got[0].missed, 7);
  few.close();
});

test('a question has an answer', async () => {
  await assert.rejects(db.ask('sum', '1 2'), debros.NotFoundError);
  const questions = await db.subscribe('sum');
  const answered = (async () => {
    const { value } = await questions.next();
    const sum = text(value).split(' ').reduce((a, b) => a + Number(b), 0);
    await db.publish(value.replyTo, String(sum));
  })();
  assert.equal(text(await db.ask('sum', '1 2 39')), '42');
  await answered;
  assert((await db.topics()).some((topic) => topic.pattern === 'sum'));
  questions.close();
});

test('who listens can be told', async () => {
  const room = await db.subscribe('room', { presence: true });
  const other = await debros.connect(nodes.folders[0]);
  const chair = await other.subscribe('room', { member: 'ada', meta: Buffer.from([0, 1]) });
  const { value: joined } = await room.next();
  assert.deepEqual([joined.joined, joined.member, joined.meta], [true, 'ada', Buffer.from([0, 1])]);
  chair.close();
  const { value: left } = await room.next();
  assert.deepEqual([left.joined, left.member], [false, 'ada']);
  await other.close();
  room.close();
});

test('a subscription ends with its signal', async () => {
  const leaving = new AbortController();
  const quiet = await db.subscribe('quiet', { signal: leaving.signal });
  const waiting = quiet.next();
  leaving.abort(new Error('enough'));
  await assert.rejects(waiting, /enough/);
  assert.equal((await quiet.next()).done, true);
});

test('no answer is lost when this thread and that of the client wake at once', async () => {
  for (let i = 0; i < 200; i++) {
    (await db.subscribe('short')).close();
    await assert.rejects(db.subscribe('a..b'), debros.InvalidError);
  }
});

test('a full queue can end the subscription', async () => {
  const slow = await db.subscribe('full', { overflow: 'close', queueEvents: 2 });
  const every = await db.subscribe('full');
  for (const payload of 'abcd') {
    await db.publish('full', payload);
    await every.next();
  }
  every.close();
  assert.equal(`${(await slow.receive()).payload}${(await slow.receive()).payload}`, 'ab');
  await assert.rejects(slow.next(), debros.BusyError);
});

test('wrong subscriptions are refused', async () => {
  await assert.rejects(db.subscribe('a..b'), debros.InvalidError);
  await assert.rejects(db.subscribe('a', { overflow: 'all' }), /'oldest', 'newest' or 'close'/);
  await assert.rejects(db.publish('a.*', 'x'), debros.InvalidError);
  await assert.rejects(db.publish('a', 5), TypeError);
});
