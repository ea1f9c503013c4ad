'use strict';
// The Node.js part of read_levels.py: read_levels.js NODE_FOLDER DRIVER... It writes a line after
// each phase, and reads one before the next.

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { DRIVERS, need } = require('./by_node');

const READ = 'SELECT n FROM t';

async function pause(word) {
  console.log(word);
  await once(process.stdin, 'data');
}

async function main() {
  const [folder, ...names] = process.argv.slice(2);
  const database = await need('debros').connect(folder);
  const open = (readLevel) =>
    names.map((name) => DRIVERS[name](database, { readLevel, mode: 'deferred' }));
  const reads = (drivers) => drivers
    .flatMap(({ db, run, transaction }) => [run(db, READ), transaction(db, (tx) => run(tx, READ))])
    .map(async (result) => assert.equal(Number((await result).rows[0].n), 7));
  for (const name of names) {
    assert.throws(() => DRIVERS[name](database, { readLevel: 'week' }), /readLevel is 'week': use/);
  }
  const [usual, weak] = [open(), open('weak')];
  await pause('connected');
  let nDone = 0;
  const waiting = reads(usual).map((read) => read.then(() => nDone++));
  await Promise.all(reads(weak));
  assert.equal(nDone, 0);
  await pause('read');
  await Promise.all(waiting);
  await Promise.all([...usual, ...weak].map(({ db, close }) => close(db)));
  await database.close();
}

main();
