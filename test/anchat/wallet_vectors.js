'use strict';
// Prints wallet_vectors.json. Node.js signs with OpenSSL; Anchat verifies with libsodium.
const crypto = require('node:crypto');

const hex = (text) => Buffer.from(text, 'hex');
const seed = Buffer.alloc(32, 7);
const key = crypto.createPrivateKey({
  key: Buffer.concat([hex('302e020100300506032b657004220420'), seed]), format: 'der', type: 'pkcs8',
});
const wallet = Buffer.from(key.export({ format: 'jwk' }).x, 'base64url');
const peer = '12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN';
const time = '2026-12-20T20:00:00Z';
const text = Buffer.from(`Anchat: ${peer} speaks for this wallet as alice since ${time}`);

// A header of 20 or 85 bytes, which is zero except for these fields.
function header(size) {
  const bytes = Buffer.alloc(size);
  bytes.write('\xffsolana offchain', 'latin1');
  if (size === 85) {
    bytes[50] = 1;
    wallet.copy(bytes, 51);
  }
  bytes.writeUInt16LE(text.length, size - 2);
  return bytes;
}

const signatures = [hex(''), header(20), header(85)].map(
  (front) => crypto.sign(null, Buffer.concat([front, text]), key).toString('hex'));
console.log(JSON.stringify({
  seed: seed.toString('hex'), wallet: wallet.toString('hex'), peer, name: 'alice',
  since: Date.parse(time) / 1000, signatures,
}, null, 2));
