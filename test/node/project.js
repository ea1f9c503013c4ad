'use strict';
// What the tests of transactions and of the drivers share.

const { createRequire } = require('node:module');
const { after, before } = require('node:test');
const { Nodes } = require('./nodes');

/** Finds 'debros/...' by the exports of the package, and the query builders. */
const need = createRequire(require.resolve('../../bindings/node'));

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
  return async () => {
    const name = `bank${++count}`;
    await db.createNamespace(name);
    await db.ns(name).transaction([
      'CREATE TABLE account(id INTEGER PRIMARY KEY, money INTEGER)',
      'INSERT INTO account VALUES (1, 100), (2, 0)']);
    return db.ns(name);
  };
}

const moneyOf = async (db) => (await db.table('SELECT money FROM account ORDER BY id')).rows.flat();
const times = (length, work) => Promise.all(Array.from({ length }, () => work()));

module.exports = { banks, moneyOf, need, times };
