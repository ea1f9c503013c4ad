'use strict';
// Finds and loads the compiled part of the package.

const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const manifest = require('../package.json');
const { archiveFor, systemOf, thisSystem } = require('./system');

// Next.js and @vercel/nft copy what such an expression names.
const FOLDER = path.join(__dirname, '..', 'native', `${process.platform}-${process.arch}`);

const LIBC = 'libc.so.6';

const howToBuild = (file) => `debros has no compiled part for this machine: there is no ${file}.
Install ${archiveFor(thisSystem())}. Or install from a checkout or a git URL, and
let npm run the package's scripts: --ignore-scripts leaves it without its compiled part.

A bundler cannot take it in: leave the package out of the bundle, as --external:debros does.
For Next.js, add this to next.config.js:

    serverExternalPackages: ['debros']
`;

/** Calls dlopen() of the C library in Deno and Bun, whose process.dlopen() ignores flags. */
function preload(file, flags) {
  const { Bun, Deno } = globalThis;
  const libc = Deno?.dlopen(LIBC, { dlopen: { parameters: ['buffer', 'i32'], result: 'pointer' } })
    ?? (Bun && process.getBuiltinModule('bun:ffi')
      .dlopen(LIBC, { dlopen: { args: ['ptr', 'i32'], returns: 'ptr' } }));
  libc?.symbols.dlopen(Buffer.from(`${file}\0`), flags); // process.dlopen() reports a failure
}

function find() {
  const names = fs.existsSync(FOLDER) ? fs.readdirSync(FOLDER) : [];
  return path.join(FOLDER, names.find((name) => name.endsWith('.node')) ?? 'debros.node');
}

const notFound = (message) => Object.assign(new Error(message), { code: 'MODULE_NOT_FOUND' });

function load() {
  // npm checks this too, but people copy node_modules into containers.
  const [madeFor, system] = [systemOf(manifest), thisSystem()];
  if (madeFor && madeFor !== system) {
    throw notFound(`this package of debros is for ${madeFor}, but this Node.js is for ${system}: `
      + `install ${archiveFor(system)}`);
  }
  // Tests use the file of their own build.
  const file = process.env.DEBROS_NATIVE || find();
  if (!fs.existsSync(file)) {
    throw notFound(howToBuild(file));
  }
  const module = { exports: {} };
  if (system.endsWith('-glibc')) {
    // A build from source can use the system's libuv and SQLite. Node.js, Deno and Bun have
    // functions with the same names, which DEEPBIND hides. Only the first dlopen() decides.
    const { RTLD_NOW, RTLD_DEEPBIND } = os.constants.dlopen;
    preload(file, RTLD_NOW | RTLD_DEEPBIND);
    process.dlopen(module, file, RTLD_NOW | RTLD_DEEPBIND);
  } else {
    process.dlopen(module, path.toNamespacedPath(file));
  }
  return module.exports;
}

module.exports = load();
