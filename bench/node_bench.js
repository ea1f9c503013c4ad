'use strict';
// The Node.js package beside the C library, in turns on the same machine: what client_bench
// does, done by one Node.js program; and messages into an async iterator.
//
//   node_bench.js [SECONDS]      with DEBROS, DEBROS_NATIVE and CLIENT_BENCH in the environment

const { execFileSync } = require('node:child_process');
const { performance } = require('node:perf_hooks');
const { connect } = require('../bindings/node');
const { Nodes } = require('../test/nodejs/nodes');

const ROWS = 10000;
const FLIGHT = 256;
const BATCH = 64;
const seconds = Number(process.argv[2] ?? 2);

/** How often `call` is done in a second, with `flight` of them under way. */
async function rate(flight, call) {
  const begin = performance.now();
  let done = 0;
  await Promise.all(Array.from({ length: flight }, async () => {
    while (performance.now() - begin < seconds * 1000) {
      await call();
      done++;
    }
  }));
  return done / (performance.now() - begin) * 1000;
}

const key = () => [Math.floor(Math.random() * ROWS) + 1];

/** The benches of client_bench: those of C have the same names. */
const WORKS = {
  write: (db) => db.exec('INSERT INTO kv(k, v) VALUES(?, ?)', [null, 'x'.repeat(256)]),
  'read-none': (db) => db.query('SELECT v FROM kv WHERE k = ?', key(), { level: 'none' }),
  'read-linearizable': (db) => db.query('SELECT v FROM kv WHERE k = ?', key()),
};

function inC(flight) {
  const lines = execFileSync(process.env.CLIENT_BENCH,
    ['--json', '--nodes', '1', '--flight', String(flight), '--seconds', String(seconds)],
    { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }).trim().split('\n');
  const figures = lines.map((line) => JSON.parse(line));
  return Object.fromEntries(figures.map((one) => [one.bench, one.per_s]));
}

async function messages(db, listener) {
  const subscription = await listener.subscribe('bench');
  let heard = 0;
  const listening = (async () => {
    for await (const message of subscription) {
      heard += 1 + message.missed;
    }
  })();
  const posts = new Array(BATCH).fill({ topic: 'bench', payload: 'x'.repeat(128) });
  const begin = performance.now();
  await rate(4, () => db.publishAll(posts));
  const perSecond = heard / (performance.now() - begin) * 1000;
  subscription.close();
  await listening;
  return perSecond;
}

function show(name, flight, perSecond, c) {
  const columns = [name.padEnd(18), String(flight).padStart(4), 'in flight',
    perSecond.toFixed(0).padStart(9), '/s'];
  if (c !== undefined) {
    columns.push(' C', c.toFixed(0).padStart(9), '/s ', (perSecond / c).toFixed(2));
  }
  console.log(columns.join(' '));
}

async function main() {
  const nodes = await Nodes.start();
  const db = await connect(nodes.folders[0]);
  const listener = await connect(nodes.folders[0]);
  await db.exec('CREATE TABLE kv(k INTEGER PRIMARY KEY, v)');
  await db.exec(`WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c WHERE n < ${ROWS})
    INSERT INTO kv SELECT n, printf('%256d', n) FROM c`);
  for (const flight of [1, FLIGHT]) {
    const c = inC(flight);
    for (const [name, work] of Object.entries(WORKS)) {
      show(name, flight, await rate(flight, () => work(db)), c[name]);
    }
  }
  show('messages', 4 * BATCH, await messages(db, listener));
  await Promise.all([db.close(), listener.close()]);
  await nodes.stop();
}

main();
