'use strict';
// The packed package as somebody has it who has Node.js, and no library of ours.
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { Nodes } = require('./nodes');

const root = path.join(__dirname, '..', '..');

const PROGRAM = `const { connect } = require('debros');
  (async () => {
    const db = await connect(process.argv[1]);
    console.log((await db.query('SELECT 1 AS one'))[0].one);
    await db.close();
    console.log(require('fs').readFileSync('/proc/self/maps', 'utf8'));
  })();`;

test('it installs offline and brings its libraries', async () => {
  const nodes = await Nodes.start();
  try {
    const options = { cwd: nodes.top, encoding: 'utf8', env: { PATH: process.env.PATH } };
    const pack = path.join(root, 'bindings', 'node', 'pack');
    const file = execFileSync(pack, [process.env.DEBROS_NATIVE, nodes.top], options).trim();
    fs.writeFileSync(path.join(nodes.top, 'package.json'), '{}');
    execFileSync(path.join(root, '.deps/bin/npm'), ['install', '--offline', `./${file}`], options);
    const said = execFileSync(process.execPath, ['-e', PROGRAM, nodes.folders[0]], options);
    assert.match(said, /^1\n/);
    const libraries = new Set(said.match(/\/\S+\.(so|node)\b\S*$/gm));
    const others = [...libraries].filter((name) => !name.includes('/node_modules/debros/native/'));
    const system = /\/(ld-linux|lib(c|m|dl|rt|pthread|stdc\+\+|gcc_s|atomic))[-.]/;
    assert.deepEqual(others.filter((name) => !system.test(name)), []);
    // A library from a wrap is inside libdebros. Jansson has no wrap.
    assert([...libraries].some((name) => /\/debros\/native\/.*libjansson/.test(name)));
  } finally {
    await nodes.stop();
  }
});
