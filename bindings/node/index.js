'use strict';

const { connect, Connection } = require('./lib/connection');
const { Dht } = require('./lib/dht');
const { classes, Reason } = require('./lib/errors');
const { exportIdentity, httpTokenPeer, identity, newIdentity } = require('./lib/identity');
const { Kv } = require('./lib/kv');
const { Lock } = require('./lib/lock');
const { Namespace, Sealed } = require('./lib/namespace');
const { Node, init, startNode } = require('./lib/node');
const { retryOnConflict } = require('./lib/retry');
const { StreamReader, Streams } = require('./lib/streams');
const { Subscription } = require('./lib/subscription');
const { Transaction } = require('./lib/transaction');

module.exports = {
  connect, init, startNode, Connection, Dht, Kv, Lock, Namespace, Node, Reason, Sealed,
  Subscription, Transaction, retryOnConflict, exportIdentity, httpTokenPeer, identity, newIdentity,
  StreamReader, Streams, ...classes,
};
