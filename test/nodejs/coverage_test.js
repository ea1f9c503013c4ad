'use strict';
// Which functions of debros.h the package does not use, each with its reason.
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');

const LACKS = {
  debros_version: 'package.json has the version',
  debros_config_check: 'connect() says the same',
  debros_config_default: 'the function of older programs',
  debros_open: 'the older name of debros_seal_open',
  debros_close: 'the older name of debros_feed_close',
  debros_gossip_peers: 'a matter for the program `debros`',
  debros_init_for_restore: 'a matter for the program `debros`',
  debros_recover: 'a matter for the program `debros`',
  debros_keep_groups: 'a matter for the program `debros`',
  debros_sql_is_write: 'run() takes reads and writes',
  debros_sql_message: 'an error has the number of its statement',
  debros_node_as: 'a matter for the HTTP gateway',
  debros_node_payer: 'a matter for the HTTP gateway',
  debros_archive_fetch: 'a matter for `debros archive run`',
  debros_rpc_call: 'a matter for the HTTP gateway',
  debros_rpc_accept: 'a matter for the HTTP gateway',
  debros_rpc_reply: 'a matter for the HTTP gateway',
  debros_wait_for: 'it blocks',
  debros_sql_exec_now: 'it blocks',
  debros_sql_query_now: 'it blocks',
};

test('what npm finds by a URL is the same package', () => {
  const inner = require('../../bindings/node/package.json');
  const outer = require('../../package.json');
  assert.equal(outer.version, inner.version);
  assert.equal(outer.bin.debros, `bindings/node/${inner.bin.debros}`);
  assert.deepEqual(outer.engines, inner.engines);
  assert.deepEqual(outer.peerDependencies, inner.peerDependencies);
  assert.deepEqual(outer.peerDependenciesMeta, inner.peerDependenciesMeta);
  const exported = JSON.stringify(outer.exports).replaceAll('bindings/node/', '');
  assert.deepEqual(JSON.parse(exported), inner.exports);
});

const root = path.join(__dirname, '..', '..');

test('the reasons are those of debros.h', () => {
  const header = fs.readFileSync(path.join(root, 'libdebros/include/debros.h'), 'utf8');
  const reasons = header.matchAll(/^ {4}DEBROS_REASON_(\w+) = (\d+)/gm);
  const { Reason } = require('../../bindings/node');
  assert.deepEqual({ ...Reason }, Object.fromEntries([...reasons].map((m) => [m[1], +m[2]])));
});

test('the package has every function of debros.h, or a reason', () => {
  const header = fs.readFileSync(path.join(root, 'libdebros/include/debros.h'), 'utf8');
  const declared = [...header.matchAll(/^DEBROS_API [^;]*?\b(debros_\w+)\(/gm)].map((m) => m[1]);
  assert(declared.length > 50);
  const objects = `${process.env.DEBROS_NATIVE}.p`;
  const files = fs.readdirSync(objects).filter((name) => name.endsWith('.o'));
  const symbols = execFileSync('nm', ['-u', ...files], { cwd: objects, encoding: 'utf8' });
  const isUsed = (name) => new RegExp(`\\b${name}$`, 'm').test(symbols);
  assert.deepEqual(declared.filter((name) => !isUsed(name) && !(name in LACKS)), []);
  assert.deepEqual(Object.keys(LACKS).filter(isUsed), []);
});
