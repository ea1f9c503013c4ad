'use strict';
// Builds the compiled part of the package in this checkout. Used by `npm run build`, and by
// `npm install` in this folder.

const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');

const root = path.join(__dirname, '..', '..');
const built = path.join(root, 'build', 'bindings', 'node', 'debros.node');
const folder = path.join(__dirname, 'native', `${process.platform}-${process.arch}`);

function run(script, ...args) {
  return spawnSync(path.join(root, 'scripts', script), args, { stdio: 'inherit' }).status === 0;
}

// A fresh clone, which npm makes for a git URL, has neither SQLite nor SWIG.
run('sqlite-source'); // if it fails, the build takes the system's SQLite
const isReady = fs.existsSync(path.join(root, '.deps/swig/bin/swig')) || run('setup', 'swig');
if (!isReady || !run('build', 'build', '--', 'bindings/node/debros.node')) {
  console.error(`
debros: the compiled part was not built. On Debian, this installs the C libraries and what else it
needs, in any checkout of libdebros; then install the package again:

    ./scripts/setup node
`);
  process.exit(1);
}
fs.mkdirSync(folder, { recursive: true });
// Running programs keep the old file.
fs.copyFileSync(built, path.join(folder, 'new'));
fs.renameSync(path.join(folder, 'new'), path.join(folder, 'debros.node'));
