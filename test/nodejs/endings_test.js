'use strict';
// Seeded programs in which a connection, a call, a feed or a whole thread ends at any moment.
// After each one, no user hangs, each answer that it got is true, and the cluster keeps nothing
// of the connection. `scripts/test bindings` runs more seeds, under the address sanitizer.
//
//   DEBROS_FIRST_SEED=7 DEBROS_SEEDS=1 node --test endings_test.js
const assert = require('node:assert/strict');
const { randomUUID } = require('node:crypto');
const { once } = require('node:events');
const fs = require('node:fs');
const path = require('node:path');
const { performance } = require('node:perf_hooks');
const { after, before, test } = require('node:test');
const { setImmediate: turn, setTimeout: sleep } = require('node:timers/promises');
const { Worker, isMainThread, parentPort, workerData } = require('node:worker_threads');
const debros = require('../../bindings/node');
const { Nodes } = require('./nodes');

const FIRST_SEED = Number(process.env.DEBROS_FIRST_SEED ?? 0);
const N_SEEDS = Number(process.env.DEBROS_SEEDS ?? 15);
const HANGS_MS = 60_000;
const N_ROWS = 300;
const ROWS = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${N_ROWS})
  SELECT i, zeroblob(2000) FROM n`;
const ENDLESS = 'WITH RECURSIVE n AS (SELECT 1 UNION ALL SELECT 1 FROM n) SELECT count(*) FROM n';
const ABORTED = new Error('aborted');

const isEnd = (error) => error === ABORTED ||
  [debros.CanceledError, debros.StateError, debros.LockLostError].some((is) => error instanceof is);

/**
 * The loops share the items, and one that has failed is repeated once. None must end as if
 * nothing were missing.
 */
async function assertWhole(items, length, random) {
  let n = 0;
  const count = async () => {
    while (!(await items.next()).done) n++;
  };
  const loops = Array.from({ length: random() < 0.5 ? 1 : 3 }, () => count().catch(count));
  const ends = await Promise.allSettled(loops);
  if (ends.every((end) => end.status === 'rejected')) throw ends[0].reason;
  assert.equal(n, length);
}

/** Each one is a round of a user, who repeats it until an error. */
const USES = {
  async lock({ db, name }, signal) {
    await (await db.kv.lock(name, { ttlMs: 600_000, signal })).release();
  },
  async write({ db, stored, newNumber }, signal) {
    const n = newNumber();
    await db.exec('INSERT INTO pair VALUES (?1, 1), (?1, 2)', [n], { signal });
    stored.push(n);
  },
  async transaction({ db, stored, newNumber }, signal) {
    const n = newNumber();
    await db.transaction(async (tx) => {
      await tx.exec('INSERT INTO pair VALUES (?, 1)', [n]);
      await tx.exec('INSERT INTO pair VALUES (?, 2)', [n]);
    }, { mode: 'immediate', signal });
    stored.push(n);
  },
  async impatientRead({ db, random }, signal) {
    await db.query('SELECT 1', [], { signal }); // now there is a leader
    await db.transaction(async (tx) => {
      const timeout = 1 + Math.floor(5 * random());
      await tx.query(ENDLESS, [], { timeout }).catch((error) => {
        if (!(error instanceof debros.TimedOutError)) throw error;
      });
      assert.equal(await tx.queryValue('SELECT 7'), 7);
    }, { signal });
  },
  rows: ({ db, random }, signal) => assertWhole(db.stream(ROWS, [], { signal }), N_ROWS, random),
  keys: ({ db, random }, signal) => assertWhole(db.kv.list('three/', { signal }), 3, random),
  async reader({ db, random }, signal) {
    await assertWhole(await db.streams.read('three', { signal }), 3, random);
  },
  async subscription({ db, name, opened }, signal) {
    const messages = opened(await db.subscribe(name, { signal }));
    await db.publish(name, '', { signal });
    await messages.next();
    messages.close();
  },
  async watch({ db, name, opened }, signal) {
    const changes = opened(await db.kv.watch(`${name}/`, { signal }));
    await db.kv.put(`${name}/key`, '', { signal });
    await changes.next();
    changes.close();
  },
  async silentFeed({ db, random, opened }, signal) {
    const feed = opened(await (random() < 0.5 ? db.subscribe('silent', { signal })
      : db.streams.read('silent', { follow: true, signal })));
    assert((await feed.next()).done);
  },
  async consumer({ db }, signal) {
    await db.streams.consume('silent', 'worker', { signal }).next();
    await db.query('SELECT 1'); // after close(), only this fails
  },
  async backup({ db, place }, signal) {
    const file = path.join(place, randomUUID());
    await db.backup(file, { signal }).then(() => fs.rmSync(file), (error) => {
      if (error.reason !== debros.Reason.QUOTA) throw error;
    });
  },
};

function randomOf(seed) {
  let state = BigInt(seed);
  return () => {
    state = BigInt.asUintN(64, state * 6364136223846793005n + 1442695040888963407n);
    return Number((state ^ (state >> 32n)) & 0xffffffffn) / 2 ** 32;
  };
}

function open({ folder, isClient }) {
  return isClient ? debros.connect(folder) : debros.startNode(folder, { mdns: false });
}

/** Without `closes`, the users go on until their thread ends. */
async function runProgram(db, seed, place, closes = true) {
  const random = randomOf(seed);
  const pick = (items) => items[Math.floor(random() * items.length)];
  let feed;
  const program = {
    db, place, random, name: `seed${seed}`, stored: [],
    newNumber: () => `seed${seed}/${random()}`,
    opened: (made) => (feed = made),
  };
  const stops = Array.from({ length: pick([1, 2, 3, 4, 5]) }, () => new AbortController());
  const jobs = stops.map(async ({ signal }) => {
    const use = pick(Object.values(USES));
    try {
      for (const end = Date.now() + HANGS_MS; Date.now() < end;) await use(program, signal);
    } catch (error) {
      return isEnd(error) ? undefined : error;
    }
    return new Error(`${use.name} goes on`);
  });
  const close = () => closes && jobs.push(db.close({ timeout: pick([0, 0, 1, 3000]) }));
  const endings = [close, () => feed?.close(), ...stops.map((stop) => () => stop.abort(ABORTED))];
  for (const end of [...Array.from({ length: seed % 4 }, () => pick(endings)), close]) {
    const until = performance.now() + random() * pick([0.3, 3, 20]);
    while (performance.now() < until) await turn();
    end();
  }
  if (closes) {
    const closedAt = performance.now();
    (await Promise.all(jobs)).forEach(assert.ifError);
    program.isPrompt = performance.now() - closedAt < 1000; // close() waits no longer for a lock
  }
  return program;
}

async function prepare(db) {
  await db.exec('CREATE TABLE pair(n, half, PRIMARY KEY (n, half))');
  await db.streams.create('three');
  await db.streams.create('silent');
  await db.streams.createConsumer('silent', 'worker');
  for (const key of 'abc') {
    await db.streams.append('three', key);
    await db.kv.put(`three/${key}`, '');
  }
}

async function judge({ name, stored, isPrompt }, db) {
  const halves = 'SELECT n, count(*) AS count FROM pair WHERE n GLOB ? GROUP BY n';
  const found = await db.query(halves, [`${name}/*`]);
  assert.deepEqual(stored.filter((n) => !found.some((row) => row.n === n)), []);
  assert.deepEqual(found.filter(({ count }) => count !== 2), []);
  await db.exec('DELETE FROM pair');
  assert(!isPrompt || !await db.kv.exists(name), 'the lock is still held');
  await db.kv.clear('seed');
  await db.kv.clear('_lock/');
  for (const end = Date.now() + HANGS_MS; ; await sleep(1)) {
    const left = [...await db.topics(), ...(await db.status()).leases];
    if (left.length === 0) return;
    assert(Date.now() < end, JSON.stringify(left));
  }
}

async function inThisThread(target, seed, place) {
  return runProgram(await open(target), seed, place);
}

async function inAWorker(target, seed, place) {
  const worker = new Worker(module.filename, { workerData: { target, seed, place } });
  await once(worker, 'message');
  await worker.terminate();
  return { name: `seed${seed}`, stored: [] };
}

function main() {
  let nodes, other, ofClient, ofNode;

  before(async () => {
    nodes = await Nodes.start();
    ofClient = { folder: nodes.folders[0], isClient: true };
    ofNode = { folder: path.join(nodes.top, 'own'), isClient: false };
    await debros.init(ofNode.folder);
    const own = await open(ofNode);
    other = await open(ofClient);
    await Promise.all([own, other].map(prepare));
    await own.close();
  });

  after(async () => {
    await other.close();
    await nodes.stop();
  });

  async function trySeeds(run, target, count) {
    for (let seed = FIRST_SEED; seed < FIRST_SEED + count; seed++) {
      try {
        const program = await run(target, seed, nodes.top);
        const db = target.isClient ? other : await open(target);
        await judge(program, db).finally(() => target.isClient || db.close());
      } catch (cause) {
        throw new Error(`seed ${seed} failed: ${cause.message}`, { cause });
      }
    }
  }

  const few = Math.ceil(N_SEEDS / 5); // a worker needs long to start
  test('a client ends', () => trySeeds(inThisThread, ofClient, N_SEEDS));
  test('a node ends', () => trySeeds(inThisThread, ofNode, N_SEEDS));
  test('the thread of a client ends', () => trySeeds(inAWorker, ofClient, few));
  test('the thread of a node ends', () => trySeeds(inAWorker, ofNode, few));
}

if (isMainThread) {
  main();
} else {
  const { target, seed, place } = workerData;
  open(target).then((db) => runProgram(db, seed, place, false))
    .then(() => parentPort.postMessage('ready'));
}
