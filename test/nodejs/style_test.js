'use strict';
// The package and its tests as eslint and TypeScript see them.
const assert = require('node:assert/strict');
const { spawnSync } = require('node:child_process');
const path = require('node:path');
const { test } = require('node:test');

const root = path.join(__dirname, '..', '..');

function check(tool, ...args) {
  const program = path.join(root, 'bindings/node/node_modules', tool);
  const done = spawnSync(process.execPath, [program, ...args], { cwd: root, encoding: 'utf8' });
  assert.equal(done.status, 0, done.stdout + done.stderr);
}

test('eslint', () => check('eslint/bin/eslint.js', '-c', 'bindings/node/eslint.config.js',
  'bindings/node', 'test/nodejs', 'test/sessions', 'examples/node', 'bench'));

test('tsc --strict', () => check('typescript/bin/tsc', '-p', 'test/nodejs'));

// Drizzle's own declarations need skipLibCheck.
test('the types of the drivers', () => check('typescript/bin/tsc', '-p', 'test/nodejs/drivers'));
