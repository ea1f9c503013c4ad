'use strict';
// Key files.

const native = require('./native');
const { fromNative } = require('./errors');

async function call(name, path) {
  try {
    return native[name](path);
  } catch (error) {
    throw fromNative(error);
  }
}

/** Returns the peer id of a key file. */
const identity = (path) => call('identity', path);

/** Creates a key file, and returns its peer id. */
const newIdentity = (path) => call('newIdentity', path);

module.exports = { identity, newIdentity };
