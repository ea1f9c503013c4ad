'use strict';
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { after, before, test } = require('node:test');
const { inspect } = require('node:util');
const debros = require('../../bindings/node');
const { Nodes } = require('./nodes');

let nodes, db, file, peer, key, code;

before(async () => {
  nodes = await Nodes.start();
  db = await debros.connect(nodes.folders[0]);
  file = path.join(nodes.folders[0], 'app.key');
  peer = await debros.newIdentity(file);
  key = await debros.exportIdentity(file);
  code = await db.accessCode('default', 'reader');
});

after(async () => {
  await db.close();
  await nodes.stop();
});

test('a key is a text or the bytes of its file, and white space is ignored', async () => {
  for (const identity of [key, ` ${key}\r\n`, fs.readFileSync(file), Buffer.from(key)]) {
    const app = await debros.connect(` ${code.slice(0, 72)}\r\n${code.slice(72)}\n`, { identity });
    try {
      assert.equal(await app.queryValue('SELECT debros_caller()'), peer);
      assert.equal(await debros.identity(identity), peer);
      assert(!inspect(app, { showHidden: true, depth: 9 }).includes(key));
    } finally {
      await app.close();
    }
  }
});

const skip = process.platform === 'win32' && 'it tests the program';

test('a child process reads its key from stdin, which is a socket', { skip }, () => {
  const words = ['identity', 'show', '/dev/stdin'];
  assert(execFileSync(process.env.DEBROS, words, { input: key }).includes(peer));
});

test('no error shows a secret', async () => {
  const calls = [
    (text) => debros.connect(text),
    (text) => debros.connect([`/ip4/${text}`]),
    (text) => debros.connect(nodes.folders[0], { identity: text }),
    (text) => debros.connect(nodes.folders[0], { logLevel: text }),
    (text) => db.grant('default', 'reader', text),
    debros.startNode, debros.init, debros.identity, debros.newIdentity,
  ];
  for (const call of calls) {
    for (const text of [key.slice(0, -3), `"${key}"`, code.slice(1), `'${code}'`]) {
      await assert.rejects(call(text), (error) => !inspect(error).includes(text.slice(40, 55)));
    }
  }
});
