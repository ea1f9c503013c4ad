'use strict';
const assert = require('node:assert/strict');
const { after, before, test } = require('node:test');
const debros = require('../../bindings/node');
const { Nodes } = require('./nodes');

let nodes, db;

before(async () => {
  nodes = await Nodes.start();
  db = await debros.connect(nodes.folders[0]);
  await db.createNamespace('shop');
  await db.ns('shop').kv.put('a', 'b');
});

after(async () => {
  await db.close();
  await nodes.stop();
});

test('an open transaction is listed and canceled', async () => {
  const tx = await db.ns('shop').begin();
  await tx.query("SELECT 'secret'");
  const [open, ...others] = await db.requests({ namespace: 'shop' });
  assert.deepEqual([open.kind, open.sql, open.ended], ['transaction', 'SELECT ?', null]);
  assert.deepEqual(others, []);
  await db.cancelRequest(open.id);
  await assert.rejects(tx.query('SELECT 1'), debros.CanceledError);
  await tx.rollback();
  await assert.rejects(db.cancelRequest(open.id), debros.NotFoundError);
  assert.deepEqual(await db.slowRequests({ namespace: 'none' }), []);
});

test('a role is granted and revoked', async () => {
  const identity = `${nodes.top}/app.key`;
  const peer = await debros.newIdentity(identity);
  await assert.rejects(debros.newIdentity(identity), debros.ExistsError);
  await db.grant('shop', 'reader', peer, { note: 'web 1' });
  const app = await debros.connect(nodes.folders[0], { identity });
  const [[{ since, ...grant }], [admin]] = [await app.whoami(), await db.whoami()];
  assert.deepEqual(grant,
    { namespace: 'shop', peer, roles: 'reader', by: admin.peer, note: 'web 1' });
  assert(Math.abs(since - Date.now()) < 600_000);
  assert.equal(admin.since, null);
  await assert.rejects(app.ns('shop').kv.put('a', 'c'), { reason: debros.Reason.MISSING_ROLE });
  await app.close();
  await db.revoke('shop', peer);
  assert.deepEqual((await db.showNamespace('shop')).grants, []);
});

test('an HTTP token is a key with roles', async () => {
  const token = await db.httpToken('shop', 'writer', { note: 'web', ttl: 600 });
  const [grant] = await db.grants({ peer: await debros.httpTokenPeer(token) });
  assert.deepEqual([grant.roles, grant.note, grant.expires - grant.since],
    ['writer', 'web', 600_000]);
  await assert.rejects(debros.httpTokenPeer(token.slice(0, -1)), debros.InvalidError);
  await db.revoke('shop', token);
  assert.deepEqual(await db.grants({ peer: grant.peer }), []);
});

test('an access code takes the place of an address', async () => {
  const identity = `${nodes.top}/guest.key`;
  const code = await db.accessCode('shop', 'writer', { ttl: 600 });
  await assert.rejects(debros.connect(code), debros.InvalidError);
  const guest = await debros.connect(code, { identity });
  assert.equal((await guest.whoami())[0].peer, await debros.identity(identity));
  await guest.close();
  await assert.rejects(debros.connect(code, { identity: `${identity}2` }), debros.AccessError);
});

test('grants, codes and join tokens are listed', async () => {
  const peer = await debros.newIdentity(`${nodes.top}/short.key`);
  await assert.rejects(db.grant('shop', 'reader', peer, { ttl: 0 }), debros.InvalidError);
  await db.grant('shop', 'reader', peer, { ttl: 600 });
  const [grant] = await db.grants({ peer });
  assert.equal(grant.expires - grant.since, 600_000);
  await db.accessCode('shop', 'writer', { uses: 3 });
  await db.invite();
  const [[code], [token]] = [await db.accessCodes(), await db.invites()];
  assert.deepEqual(code, { ...code, namespace: 'shop', roles: 'writer', by: grant.by, uses: 3 });
  await db.revoke('shop', code.id);
  await db.cancelInvite(token.id);
  assert.deepEqual([await db.accessCodes('shop'), await db.invites()], [[], []]);
});

test('ttlMs means milliseconds where ttl means seconds', async () => {
  const peer = await debros.newIdentity(`${nodes.top}/ms.key`);
  const grantOf = async (id) => (await db.grants({ peer: id }))[0];
  const calls = [
    (options) => db.grant('shop', 'reader', peer, options).then(() => grantOf(peer)),
    (options) => db.httpToken('shop', 'reader', options).then(debros.httpTokenPeer).then(grantOf),
    (options) => db.accessCode('shop', 'reader', options).then(() => db.accessCodes()),
    (options) => db.invite(options).then(() => db.invites()),
  ];
  // The caller dates a value, and a preloaded calendar does not reach the addon (RTLD_DEEPBIND).
  if (!process.env.FAKETIME) {
    calls.push((options) => db.dht.put('ms', 'x', options));
  }
  for (const call of calls) {
    for (const ttlMs of [999, -1000, NaN, 2 ** 32 * 1000]) {
      await assert.rejects(call({ ttlMs }), RangeError);
    }
    await assert.rejects(call({ ttlMs: null }), TypeError);
    const [{ expires }] = [await call({ ttlMs: 7_200_500 })].flat();
    assert.equal(Math.round((expires - Date.now()) / 3_600_000), 2);
  }
});

test('a namespace is set, copied and dropped', async () => {
  const settings = { maxSize: 2 ** 33, backup: 3_600_000, readOnly: true };
  await assert.rejects(db.setNamespace('shop', { readonly: true }), TypeError);
  await db.setNamespace('shop', settings);
  const info = await db.showNamespace('shop');
  assert.deepEqual(info, { ...info, ...settings, tables: 0, keys: 1, dropped: null });
  await db.setNamespace('shop', { maxTime: 2000, ceilings: { maxTime: 3000 } });
  assert.deepEqual((await db.showNamespace('shop')).limits.maxTime,
    { value: 2000, ceiling: 3000, unit: 'ms', isDefault: false });
  await assert.rejects(db.copyNamespace('shop', 'default'), debros.ExistsError);
  await db.copyNamespace('shop', 'copy');
  await db.dropNamespace('copy');
  assert((await db.showNamespace('copy')).dropped instanceof Date);
  assert.deepEqual((await db.droppedNamespaces()).map((ns) => ns.name), ['copy']);
  await db.undropNamespace('copy');
  assert.equal((await db.showNamespace('copy')).keys, 1);
  await db.dropNamespace('copy', { now: true });
  await assert.rejects(db.undropNamespace('copy'), debros.NotFoundError);
  await db.createNamespace('apart', { group: 'new' });
  assert.equal((await db.showNamespace('apart')).group, 1);
  const [, group] = await db.groups();
  assert.deepEqual(group, { ...group, id: 1, state: 'open', namespaces: 1 });
  assert.equal(group.replicas.find(({ role }) => role === 'leader').peer, group.leader);
  const { nodeId, members, hubs, hub, groups, replicas: [replica] } = await db.status();
  assert.deepEqual([hubs, hub], [members, nodeId]);
  assert.equal(groups, 1);
  assert.deepEqual(replica, { ...replica, group: 1, role: 'leader', leader: nodeId });
  assert(replica.appliedIndex > 0 && replica.appliedIndex <= replica.commitIndex);
  assert.deepEqual((await db.members()).map((m) => [m.replicas, m.leads]), [[1, 1]]);
  assert.deepEqual((await db.stopObstacles([nodeId])).map((o) => [o.group, o.isRemoval]),
    [[0, false], [1, false]]);
  await assert.rejects(db.removeMember(nodeId, { force: true }), debros.NotFoundError);
  await assert.rejects(db.cancelRemoval(nodeId), debros.NotFoundError);
  await assert.rejects(db.endGroup(1, { forgetNames: true }), /has a namespace/);
  await assert.rejects(db.createNamespace('nowhere', { group: 2 }), debros.NotFoundError);
  await db.createNamespace('spread', { partitions: 4 });
  assert.deepEqual((await db.showNamespace('spread')).partitionGroups, [1, 1, 1, 1]);
  await db.copyNamespace('spread', 'spread2');
  assert.deepEqual((await db.showNamespace('spread2')).partitionGroups, [1, 1, 1, 1]);
  assert.equal(await db.moveNamespaces(['spread~00', 'spread~03']), 2);
  assert.deepEqual((await db.showNamespace('spread')).partitionGroups, [2, 1, 1, 2]);
  await assert.rejects(db.cancelMove('spread2'), debros.StateError);
  assert.equal((await db.showNamespace('spread2')).movesTo, 0);
  assert.equal((await db.showNamespace('*')).autoGroups, false);
  for (const leaderZone of ['west', '']) {
    await db.setNamespace('*', { leaderZone });
    assert.equal((await db.showNamespace('*')).leaderZone, leaderZone);
  }
});
