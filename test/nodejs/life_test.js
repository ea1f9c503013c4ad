'use strict';
const assert = require('node:assert/strict');
const { spawnSync } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const net = require('node:net');
const path = require('node:path');
const { after, before, test } = require('node:test');
const v8 = require('node:v8');
const vm = require('node:vm');
const { Worker } = require('node:worker_threads');
const debros = require('../../bindings/node');
const { Nodes } = require('./nodes');

const PACKAGE = JSON.stringify(require.resolve('../../bindings/node'));

let nodes, db;

before(async () => {
  nodes = await Nodes.start();
  db = await debros.connect(nodes.folders[0]);
  await db.exec('CREATE TABLE t(n)');
});

after(async () => {
  await db.close();
  await nodes.stop();
});

test('it finds another member while the node of the folder is down', async () => {
  const folder = path.join(nodes.top, 'down');
  await debros.init(folder);
  const down = await debros.startNode(folder, { listen: ['/ip4/127.0.0.1/tcp/0'] });
  fs.writeFileSync(path.join(folder, 'peer.info'), down.addresses[0]);
  await down.close();
  fs.copyFileSync(path.join(nodes.folders[0], 'peer.info'), path.join(folder, 'members.info'));
  const identity = path.join(nodes.folders[0], 'operator.key');
  const other = await debros.connect(folder, { identity });
  try {
    await other.exec('DELETE FROM t WHERE 0');
  } finally {
    await other.close();
  }
});

/** A program with `connect`, that ends by itself. */
function run(program, ...flags) {
  const text = `const { connect, newIdentity } = require(${PACKAGE}); const node = process.argv[1];
    (async () => { ${program} })();`;
  const done = spawnSync(process.execPath, [...flags, '-e', text, nodes.folders[0]],
    { encoding: 'utf8', timeout: 120000 });
  assert.equal(done.signal, null, 'it goes on');
  assert.equal(done.stderr, '');
  assert.equal(done.status, 0);
  return done.stdout;
}

test('a process ends when nothing is pending, and not before', () => {
  const out = run(`
    const db = await connect(node);
    const quiet = await db.subscribe('quiet');
    console.log(await db.query('SELECT 1 AS one'));`);
  assert.equal(out, '[ { one: 1 } ]\n');
});

test('a process may exit in the middle', () => {
  assert.equal(run(`
    const db = await connect(node);
    for (let i = 0; i < 100; i++) db.exec('INSERT INTO t VALUES (0)');
    process.exit(0);`), '');
});

test('a client that nobody can reach is closed, unless somebody waits for it', () => {
  assert.equal(run(`
    const watcher = await connect(node);
    const count = async () => (process.platform === 'linux'
      ? require('node:fs').readdirSync('/proc/self/task').length
      : Number(/^debros_connections (.*)/m.exec((await watcher.metrics()).text)[1]));
    const { kv } = await connect(node);
    const news = connect(node).then((db) => db.subscribe('news'));
    const message = await news.then((subscription) => [subscription.next()]);
    const before = await count();
    const clients = await Promise.all([1, 2, 3].map(async (i) => {
      const identity = node + '-client' + i; // the metric counts keys
      await watcher.grant('default', 'reader', await newIdentity(identity));
      return connect(node, { identity }).then((db) => db.query('SELECT 1').then(() => db));
    }));
    console.log(await count() > before);
    clients.length = 0;
    while (await count() > before) await new Promise((resolve) => setTimeout(resolve, 10, gc()));
    await kv.put('kept', '');
    await (await connect(node)).publish('news', 'hello');
    console.log(String((await message[0]).value.payload));`, '--expose-gc'), 'true\nhello\n');
});

test('closing with a thousand pending answers all of them', async () => {
  const own = await debros.connect(nodes.folders[0]);
  const pending = Array.from({ length: 1000 },
    (_, n) => own.exec('INSERT INTO t VALUES (?)', [n + 1]));
  const waiting = (await own.subscribe('nobody')).next();
  const closing = own.close();
  assert.equal(own.close(), closing);
  for (const { status, reason } of await Promise.allSettled(pending)) {
    assert(status === 'fulfilled' || reason.code === 'ECANCELED', reason);
  }
  await closing;
  assert.equal((await waiting).done, true);
  await own.close();
  await assert.rejects(own.query('SELECT 1'), debros.StateError);
  await assert.rejects(own.subscribe('a'), { code: 'ESTATE' });
  await assert.rejects(own.kv.get('a'), /closed/);
});

test('bursts of requests leave nothing behind', async () => {
  const bursts = process.env.DEBROS_LONG ? 250 : 10; // of 4,000
  const sizes = [];
  v8.setFlagsFromString('--expose-gc');
  const collect = vm.runInNewContext('gc'); // or garbage would count as a leak
  for (let burst = 0; burst < bursts; burst++) {
    const rows = await Promise.all(Array.from({ length: 4000 },
      (_, n) => db.query('SELECT ? AS n', [n], { level: 'none' })));
    assert(rows.every(([{ n }], i) => n === i));
    collect();
    sizes.push(process.resourceUsage().maxRSS);
  }
  assert(sizes.at(-1) - sizes[sizes.length >> 1] < 32 << 10, sizes.join()); // KiB
});

test('a signal ends a request, and is not needed afterwards', async () => {
  const endless = `WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c)
    SELECT count(*) FROM c`;
  const reason = new Error('enough');
  await assert.rejects(db.query(endless, [], { signal: AbortSignal.abort(reason) }), reason);
  const leaving = new AbortController();
  const running = db.query(endless, [], { signal: leaving.signal });
  setTimeout(() => leaving.abort(reason), 50);
  await assert.rejects(running, reason);
  await assert.rejects(db.query(endless, [], { timeout: 100 }), debros.TimedOutError);
  const unused = new AbortController();
  await db.query('SELECT 1', [], { signal: unused.signal });
  unused.abort();
  assert.deepEqual(await db.query('SELECT 2 AS two'), [{ two: 2 }]);
});

test('worker threads have connections of their own, and may be ended', async () => {
  const text = `const { connect } = require(${PACKAGE});
    const { parentPort, workerData } = require('node:worker_threads');
    connect(workerData).then(async (db) => {
      parentPort.postMessage(await db.query('SELECT 3 AS three'));
      await (await db.subscribe('never')).next();
    });`;
  await Promise.all([1, 2].map(async () => {
    const worker = new Worker(text, { eval: true, workerData: nodes.folders[0] });
    const answer = await new Promise((resolve, reject) => {
      worker.once('message', resolve).once('error', reject);
    });
    assert.deepEqual(answer, [{ three: 3 }]);
    await worker.terminate();
  }));
});

test('who cannot connect is told why', async () => {
  await assert.rejects(debros.connect('/nowhere/at/all'), /no such folder/);
  await assert.rejects(debros.connect(''), TypeError);
  const [folder] = nodes.folders;
  await assert.rejects(debros.connect(folder, { colour: 'red' }), /no option 'colour'/);
  await assert.rejects(debros.connect(folder, { logLevel: 'all' }), /error, warn, info, debug/);
  await assert.rejects(debros.connect(folder, { log: 'x' }), /function/);
  await assert.rejects(debros.connect(folder, { requestTimeout: 'long' }), /requestTimeout/);
  const deaf = net.createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(deaf, 'listening');
  const address = `/ip4/127.0.0.1/tcp/${deaf.address().port}`;
  await assert.rejects(debros.connect(address), debros.InvalidError);
  const peer = `${address}/p2p/${(await db.status()).nodeId}`;
  await assert.rejects(debros.connect(peer, { connectTimeout: 200 }), debros.UnreachableError);
  const signal = AbortSignal.timeout(100);
  await assert.rejects(debros.connect(peer, { signal }), { name: 'TimeoutError' });
  deaf.close();
});
