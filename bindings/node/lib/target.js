'use strict';
// Finds a node by its folder, which contains its address and a key, or by its address.

const fs = require('node:fs');
const path = require('node:path');
const native = require('./native');
const { classes } = require('./errors');

function firstLine(file) {
  try {
    return fs.readFileSync(file, 'utf8').split('\n', 1)[0];
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ENOTDIR') {
      return '';
    }
    throw error;
  }
}

function ofFolder(folder) {
  if (!fs.existsSync(folder)) {
    throw new classes.NotFoundError(
      `no node has its data in ${native.hideSecrets(folder)}: there is no such folder`,
      'ENOTFOUND');
  }
  if (!firstLine(path.join(folder, 'peer.info'))) {
    throw new classes.UnreachableError(`the node of ${folder} has no address yet: is it running? `
      + `debros node --data-dir ${folder}`, 'EUNREACHABLE');
  }
  const key = path.join(folder, 'operator.key');
  // The library also finds the other members in the folder.
  return { address: path.resolve(folder), key: fs.existsSync(key) ? key : undefined };
}

/** `where`: a folder or an address, or a list of them for the same cluster. */
function findNodes(where) {
  const places = Array.isArray(where) ? where : [where];
  const nodes = places.map((place) => {
    if (typeof place !== 'string' || place === '') {
      throw new TypeError('a node is named by its folder, or by its address, '
        + '/ip4/127.0.0.1/tcp/4001/p2p/PEER_ID');
    }
    return /^\/(ip4|ip6|dns|dns4|dns6)\//.test(place) ? { address: place } : ofFolder(place);
  });
  return {
    bootstrap: nodes.map((node) => node.address),
    key: nodes.find((node) => node.key)?.key,
  };
}

/** The settings of a client for `where`, which can also be an access code. */
function findCluster(where, identity) {
  if (typeof where !== 'string' || !native.isAccessCode(where) || fs.existsSync(where)) {
    const { bootstrap, key } = findNodes(where);
    return { bootstrap, identityPath: identity ?? key ?? '' };
  }
  if (!identity) { // a key in memory would waste a use of the code
    throw new classes.InvalidError(
      "an access code gives roles to a key: name its file with the option 'identity'", 'EINVAL');
  }
  return { invite: where, identityPath: identity };
}

module.exports = { findCluster };
