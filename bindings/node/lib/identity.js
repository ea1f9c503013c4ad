'use strict';
// Keys, in files and as text.

const { isUint8Array } = require('node:util').types;
const native = require('./native');
const { fromNative } = require('./errors');

const KEY_FILE_START = Buffer.from([0x08, 0x01, 0x12, 0x40]);

/** Converts the content of a key file to the text of the key. Other values stay as they are. */
function pathOrText(key) {
  if (!isUint8Array(key)) {
    return key;
  }
  const bytes = Buffer.from(key);
  return bytes.indexOf(KEY_FILE_START) === 0
    ? `debros-key-${bytes.toString('base64url')}` : bytes.toString();
}

async function call(name, path) {
  try {
    return native[name](path);
  } catch (error) {
    throw fromNative(error);
  }
}

/** Returns the peer id of a key. */
const identity = (key) => call('identity', pathOrText(key));

/** Returns the text of a key, which works in the place of its file. It is a secret. */
const exportIdentity = (key) => call('exportIdentity', pathOrText(key));

/** Creates a key file, and returns its peer id. */
const newIdentity = (path) => call('newIdentity', path);

/** Returns the peer id of the key that an HTTP token stands for. */
const httpTokenPeer = (token) => call('httpTokenPeer', token);

module.exports = { exportIdentity, httpTokenPeer, identity, newIdentity, pathOrText };
