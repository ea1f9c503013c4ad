'use strict';
const assert = require('node:assert/strict');
const { after, before, test } = require('node:test');
const debros = require('../../bindings/node');
const { Nodes } = require('./nodes');

const ABSENT = '12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN';
let nodes, db, cards;

before(async () => {
  nodes = await Nodes.start();
  db = await debros.connect(nodes.folders[0]);
  cards = db.sealed('cards');
  await cards.create();
});

after(async () => {
  await db.close();
  await nodes.stop();
});

test('keys and parameters are sealed', async () => {
  const lock = await cards.kv.lock('turn');
  await cards.kv.put('card/7', 'my secret');
  await lock.release();
  assert(!(await db.kv.get('card/7')).includes('my secret'));
  assert.equal(String(await cards.kv.get('card/7')), 'my secret');
  const blob = await cards.queryValue('SELECT ?', [await cards.seal('1', 'a')]);
  assert.equal(String(await cards.open(blob, 'a')), '1');
  await assert.rejects(cards.open(blob, 'b'), debros.AuthenticationError);
  await assert.rejects(db.sealed('none').kv.get('card/7'), debros.NotFoundError);
  await assert.rejects(async () => db.sealed(undefined).kv.put('a', 'b'), TypeError);
});

test('an append in a transaction warns once that it is not sealed', async (t) => {
  await db.streams.create('paid');
  const forms = [
    (ns) => ns.transaction((tx) => tx.append('paid', 'plain')),
    (ns) => ns.transaction([ns.streams.appendStatement('paid', 'plain')]),
    async (ns) => {
      const tx = await ns.begin();
      await tx.append('paid', 'plain');
      await tx.commit();
    },
  ];
  const warnings = t.mock.method(process, 'emitWarning', () => {}).mock;
  for (const [i, append] of forms.entries()) {
    const sealed = db.sealed(`seal${i}`);
    await append(db);
    assert.equal(warnings.callCount(), i);
    await append(sealed);
    await append(sealed);
    assert.equal(warnings.callCount(), i + 1);
    assert.match(warnings.calls[i].arguments[0], /not encrypted/);
  }
  const payloads = [];
  for await (const { payload } of await db.streams.read('paid')) {
    payloads.push(String(payload));
  }
  assert.deepEqual(payloads, Array(9).fill('plain'));
});

test('feeds report a refusal and continue', async () => {
  const messages = await cards.subscribe('a');
  const changes = await cards.kv.watch('w');
  for (const [i, sender] of [db, cards].entries()) {
    await sender.publish('a', `${i}`);
    await sender.kv.put(`w${i}`, 'value');
  }
  const { payload, missed } = (await messages.next()).value;
  assert.deepEqual([String(payload), missed, messages.refused], ['1', 1, 1]);
  const { type, key, error } = (await changes.next()).value;
  assert.deepEqual([type, key, error.code], ['refused', 'w0', 'EAUTH']);
  assert.equal(String((await changes.next()).value.value), 'value');
});

test('readers change', async () => {
  const [me] = (await cards.show()).owners;
  assert.deepEqual((await cards.add([ABSENT], { owner: true })).owners, [me, ABSENT]);
  await cards.remove([ABSENT]);
  assert.deepEqual(await cards.show(),
    { name: `${me}/cards`, epoch: 2, readers: [me], owners: [me] });
});

test('a seal gets a new key, and is listed', async () => {
  const { epoch } = await cards.show();
  const info = await cards.rotate();
  assert.equal(info.epoch, epoch + 1);
  assert.deepEqual(await db.seals(), [info]);
});
