'use strict';
// What the tests of transactions and of the drivers share.

const assert = require('node:assert/strict');
const { createRequire } = require('node:module');
const { after, before } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { Nodes } = require('./nodes');

/** Finds 'debros/...' by the exports of the package, and the query builders. */
const need = createRequire(require.resolve('../../bindings/node'));

/** For what needs a machine that does not pause. A real fault fails each time. */
async function patiently(work) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work(attempt);
    } catch (error) {
      if (attempt === 8) {
        throw error;
      }
    }
  }
}

/** Starts a node for this file. Returns a function that makes a namespace with two accounts. */
function banks() {
  let nodes, db;
  let count = 0;
  before(async () => {
    nodes = await Nodes.start();
    db = await need('debros').connect(nodes.folders[0]);
  });
  after(async () => {
    await db.close();
    await nodes.stop();
  });
  async function bank(group) {
    const name = `bank${++count}`;
    await db.createNamespace(name, { group });
    await db.ns(name).transaction([
      'CREATE TABLE account(id INTEGER PRIMARY KEY, money INTEGER)',
      'INSERT INTO account VALUES (1, 100), (2, 0)']);
    return db.ns(name);
  }
  bank.connect = async (t, options) => {
    const own = await need('debros').connect(nodes.folders[0], options);
    t.after(() => own.close());
    return own;
  };
  bank.leaseOf = async ({ name }) =>
    (await db.status()).leases.find(({ namespace }) => namespace === name);
  /** `work` gets a namespace with a short timeout, whose lease somebody else holds. */
  bank.whileLocked = (work) => patiently(async (attempt) => {
    const options = { requestTimeout: 100 + 100 * attempt };
    const [held, hasty] = [await bank(), await need('debros').connect(nodes.folders[0], options)];
    await held.transaction(async (tx) => {
      await tx.query('SELECT 1');
      const working = work(hasty.ns(held.name));
      const ended = working.then(() => true, () => true);
      while (!await Promise.race([ended, sleep(50)])) {
        await tx.query('SELECT 1'); // a silent holder would lose the lease to a slow `work`
      }
      await working;
    }, { mode: 'immediate' }).finally(() => hasty.close());
  });
  return bank;
}

const moneyOf = async (db) => (await db.table('SELECT money FROM account ORDER BY id')).rows.flat();
const times = (length, work) => Promise.all(Array.from({ length }, () => work()));

/** Five calls of `add` at once add 1 to account 2. A pause of the machine can end a lease. */
const addAtOnce = (db, add) => patiently(async () => {
  await db.exec('UPDATE account SET money = 0 WHERE id = 2');
  const results = await Promise.allSettled(Array.from({ length: 5 }, add));
  results.forEach(({ reason }) => assert.ifError(reason));
  assert.equal((await moneyOf(db))[1], 5);
});

module.exports = { addAtOnce, banks, moneyOf, need, patiently, times };
