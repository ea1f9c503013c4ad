'use strict';
const assert = require('node:assert/strict');
const { spawnSync } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { after, test } = require('node:test');
const { setTimeout } = require('node:timers/promises');
const { Worker } = require('node:worker_threads');
const debros = require('../../bindings/node');

const PACKAGE = JSON.stringify(require.resolve('../../bindings/node'));
const top = fs.mkdtempSync(path.join(os.tmpdir(), 'debros-node-'));
const first = path.join(top, 'first');
const listen = ['/ip4/127.0.0.1/tcp/0'];

after(() => fs.rmSync(top, { recursive: true }));

test('two nodes in one program are a cluster', async () => {
  await debros.init(first);
  await assert.rejects(debros.init(first), debros.ExistsError);
  const lines = [];
  const one = await debros.startNode(first,
    { listen, httpUrl: 'http://one', logLevel: 'info', log: (line) => lines.push(line) });
  const two = await debros.startNode(path.join(top, 'second'),
    { listen, invite: await one.invite({ ttl: 60 }) });
  await assert.rejects(debros.startNode(first), debros.BusyError);
  await one.exec('CREATE TABLE t(n)');
  await two.exec('INSERT INTO t VALUES (1)');
  assert.deepEqual(await one.query('SELECT n FROM t'), [{ n: 1 }]);
  assert.deepEqual((await one.members()).map((member) => member.id).sort(),
    [one.peerId, two.peerId].sort());
  assert.deepEqual((await one.members()).map((member) => member.httpUrl), ['http://one', '']);
  assert.deepEqual((await one.members()).map((member) => member.needsRelay), [false, false]);
  assert.deepEqual((await one.members()).map((member) => member.route), ['', 'tcp']);
  assert((await one.peers()).some((peer) => peer.route === 'tcp'));
  assert((await two.ping(one.addresses[0])) > 0);
  assert.equal((await two.findPeer(one.peerId)).id, one.peerId);
  const { key } = await one.dht.put('colour', 'red');
  assert.equal((await two.dht.get(key)).value.toString(), 'red');
  await two.close();
  await one.close();
  assert(lines.length > 0);
  assert.deepEqual(Object.keys(lines[0]), ['time', 'level', 'module', 'peer', 'message']);
});

test('a worker thread may be ended while its node writes and tells its log', async () => {
  const text = `const { startNode } = require(${PACKAGE});
    const { parentPort, workerData } = require('node:worker_threads');
    startNode(workerData, { logLevel: 'debug', log: () => {} }).then((node) => {
      parentPort.postMessage('ready');
      setInterval(() => node.exec('UPDATE t SET n = n + 1'), 1);
    });`;
  for (let i = 0; i < 3; i++) {
    const worker = new Worker(text, { eval: true, workerData: first });
    await once(worker, 'message');
    await setTimeout(30 * i);
    await worker.terminate();
  }
});

test('a node keeps the process, until it is closed or told not to', () => {
  const program = `const { startNode } = require(${PACKAGE});
    startNode(process.argv[1]).then((node) => {
      if (process.argv[2]) node.unref().unref();
    });`;
  const run = (timeout, ...args) => spawnSync(process.execPath, ['-e', program, first, ...args],
    { timeout, stdio: 'inherit' });
  assert.equal(run(1000).signal, 'SIGTERM');
  assert.equal(run(20000, 'unref').status, 0);
});

test('what a function of the program throws is an error of the program', () => {
  const program = `const { startNode } = require(${PACKAGE});
    process.on('uncaughtException', (error) => console.log(error.message));
    const log = () => { throw new Error('mine'); };
    startNode(process.argv[1], { logLevel: 'info', log }).then((node) => node.close());`;
  const done = spawnSync(process.execPath, ['-e', program, first],
    { encoding: 'utf8', timeout: 20000 });
  assert.equal(done.status, 0);
  assert.match(done.stdout, /^(mine\n)+$/);
});
