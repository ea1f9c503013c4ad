'use strict';
// Builds the compiled part of the package and the program in this checkout. Used by
// `npm run build`, and by `npm install` of this folder or of a git URL.

const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { archiveFor, thisSystem } = require('./lib/system');
const { noProgram } = require('./no-program');

const root = path.join(__dirname, '..', '..');
const ADDON = 'bindings/node/debros.node';
const PROGRAM = 'cli/debros-whole';

const WHAT_TO_DO = `Install ${archiveFor(thisSystem())}, which needs no compiler. Or run `
  + './scripts/setup node in any checkout of libdebros, and then install the package again.';

const has = (file) => fs.existsSync(path.join(root, file));
const built = (target) => fs.readFileSync(path.join(root, 'build', target));
const run = (program, ...args) =>
  spawnSync(program, args, { cwd: root, stdio: 'inherit' }).status === 0;

function fail(message) {
  console.error(`\ndebros: ${message}\n`);
  process.exit(1);
}

/** A fresh clone, which npm makes for a git URL, has no SQLite, SWIG or headers of Node.js. */
function prepare() {
  run('scripts/setup', 'no-root', 'build', 'swig'); // if it fails, the build says what it lacks
  // This npm inherits the settings of the user's command, such as --global and --omit=dev.
  return has('bindings/node/node_modules/node-addon-api')
    || run('npm', 'ci', '--prefix', __dirname, '--include=dev', '--global=false',
      '--location=project', '--ignore-scripts', '--no-audit', '--no-fund');
}

function build(target) {
  // musl has no DEEPBIND: it would take the libuv of Node.js in the place of a shared one.
  const ownLibuv = thisSystem().endsWith('-musl') ? ['--force-fallback-for=libuv'] : [];
  const options = has('build/build.ninja') ? [] : ['-Dcli=optional', ...ownLibuv];
  return run('scripts/build', 'build', ...options, '--', target);
}

/** Running programs keep the old file. */
function place(name, content) {
  const file = path.join(__dirname, name);
  fs.mkdirSync(path.dirname(file), { recursive: true });
  fs.writeFileSync(`${file}.new`, content, { mode: 0o755 });
  fs.renameSync(`${file}.new`, file);
}

if (process.platform === 'win32') {
  fail(`the package does not build on Windows. Install ${archiveFor(thisSystem())}.`);
}
if (!prepare() || !build(ADDON)) {
  fail(`the compiled part was not built. ${WHAT_TO_DO}`);
}
place(`native/${process.platform}-${process.arch}/debros.node`, built(ADDON));
if (build(PROGRAM)) {
  place('bin/debros', built(PROGRAM));
} else { // the package is of use without it
  const why = `the program was not built with this package. ${WHAT_TO_DO}`;
  console.error(`debros: ${why}`);
  place('bin/debros', noProgram(why));
}
