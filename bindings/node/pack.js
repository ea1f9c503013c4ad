'use strict';
// Makes an npm archive of compiled files, and prints its path. scripts/release and tests use it.
//
//   node pack.js --addon debros.node --program debros --out FOLDER
//                [--system linux-x64-musl] [--licences FOLDER --license SPDX]
//
// The default system is this one. win32-x64 has no program.

const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const { tmpdir } = require('node:os');
const path = require('node:path');
const { parseArgs } = require('node:util');
const { archiveFor, thisSystem } = require('./lib/system');
const { noProgram } = require('./no-program');
const manifest = require('./package.json');

const root = path.join(__dirname, '..', '..');

const ON_WINDOWS = 'there is no program for Windows. Start a node in your own program with init() '
  + 'and startNode(), or run debros in WSL.';

function fill(folder, { addon, program, system, licences, license = manifest.license }) {
  const [os, cpu, libc] = system.split('-');
  const copy = (from, to) =>
    fs.cpSync(from, path.join(folder, to), { recursive: true, dereference: true });
  for (const name of fs.readdirSync(__dirname).filter((each) => /^(index\.|lib$)/.test(each))) {
    copy(path.join(__dirname, name), name);
  }
  copy(addon, `native/${os}-${cpu}/debros.node`);
  // npm links the program itself, so no launcher stands between it and signals or the terminal.
  fs.mkdirSync(path.join(folder, 'bin'));
  fs.writeFileSync(path.join(folder, manifest.bin.debros),
    os === 'win32' ? noProgram(ON_WINDOWS) : fs.readFileSync(program), { mode: 0o755 });
  copy(path.join(root, 'LICENSE'), 'LICENSE');
  if (licences) {
    copy(licences, 'licences');
  }
  copy(require.resolve('node-addon-api/LICENSE.md'), 'licences/node-addon-api.txt');
  copy(require.resolve('node-api-headers/LICENSE'), 'licences/node-api-headers.txt');
  fs.writeFileSync(path.join(folder, 'package.json'), JSON.stringify({
    ...manifest, license, files: [...manifest.files, 'licences'],
    os: [os], cpu: [cpu], libc: libc && [libc], scripts: undefined, devDependencies: undefined,
  }, null, 2));
}

function pack({ out, system = thisSystem(), ...parts }) {
  const folder = fs.mkdtempSync(path.join(tmpdir(), 'debros-npm-'));
  try {
    fill(path.join(folder, 'package'), { system, ...parts });
    const archive = path.resolve(out, archiveFor(system));
    fs.mkdirSync(out, { recursive: true });
    // As `npm pack` would, which needs several times as long.
    execFileSync('tar', ['-czf', archive, '-C', folder, '--sort=name', '--owner=0', '--group=0',
      '--numeric-owner', '--mode=go=rX', '--mtime=2000-01-01 00:00Z', 'package']);
    return archive;
  } finally {
    fs.rmSync(folder, { recursive: true });
  }
}

const options = Object.fromEntries(['addon', 'program', 'out', 'system', 'licences', 'license']
  .map((name) => [name, { type: 'string' }]));
console.log(pack(parseArgs({ options }).values));
