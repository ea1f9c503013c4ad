'use strict';
// A member of a cluster inside this program.

const native = require('./native');
const { makeConfig } = require('./config');
const { Connection } = require('./connection');
const { fromNative } = require('./errors');
const { pathOrText } = require('./identity');
const { Link } = require('./link');

class Node extends Connection {
  #link;

  /** Use startNode(). */
  constructor(link) {
    super(link);
    this.#link = link;
    link.hold(); // it also serves other nodes
  }

  get peerId() {
    return this.#link.ask('peerId');
  }

  /** Each address ends in /p2p/ID; [] if the node does not listen. */
  get addresses() {
    return this.#link.ask('listenAddrs');
  }

  /** The process can end while the node runs. */
  unref() {
    this.#link.release();
    this.unref = () => this;
    return this;
  }
}

/** Creates a new cluster of one node in a folder. ExistsError: the folder already has a cluster. */
async function init(dataDir) {
  try {
    native.init(makeConfig({}, { dataDir }));
  } catch (error) {
    throw fromNative(error);
  }
}

/** Starts the node in a folder, or a new node with options.invite. */
async function startNode(dataDir, { signal, identity, ...options } = {}) {
  const config = makeConfig({ identityPath: pathOrText(identity), ...options }, { dataDir });
  return new Node(await Link.open(config, signal));
}

module.exports = { Node, init, startNode };
