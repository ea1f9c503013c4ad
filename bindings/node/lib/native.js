'use strict';
// Finds and loads the compiled part of the package.

const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');

// Next.js and @vercel/nft copy what such an expression names. It must name the whole folder,
// because the C libraries are beside debros.node.
const FOLDER = path.join(__dirname, '..', 'native', `${process.platform}-${process.arch}`);

const LIBC = 'libc.so.6';

const howToBuild = (file) => `debros has no compiled part for this machine: there is no ${file}.
In a checkout of libdebros on Debian, this brings the C libraries and builds it:

    ./scripts/setup node
    npm run build --prefix bindings/node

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

function load() {
  // Tests use the file of their own build.
  const file = process.env.DEBROS_NATIVE || find();
  if (!fs.existsSync(file)) {
    const error = new Error(howToBuild(file));
    error.code = 'MODULE_NOT_FOUND';
    throw error;
  }
  // Node.js contains another libuv, and Deno and Bun have functions with its names. With DEEPBIND
  // the library uses the one that it was built with. Only the first dlopen() of a file decides.
  const { RTLD_NOW, RTLD_DEEPBIND = 0 } = os.constants.dlopen;
  const module = { exports: {} };
  preload(file, RTLD_NOW | RTLD_DEEPBIND);
  process.dlopen(module, file, RTLD_NOW | RTLD_DEEPBIND);
  return module.exports;
}

module.exports = load();
