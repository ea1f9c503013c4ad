'use strict';
// The installed package, as its user has it. DEBROS_PACKAGE names an archive, a checkout or a git
// URL. Without it, this test packs the files of the build.
const assert = require('node:assert/strict');
const { spawn, spawnSync } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { after, before, test } = require('node:test');

const root = path.join(__dirname, '..', '..');
const cwd = fs.mkdtempSync(path.join(os.tmpdir(), 'debros-package-'));
const tools = path.join(cwd, 'tools');
const NPM = path.join(root, '.deps/bin/npm');
const NPX = ['exec', '--offline', '--', 'debros'];
const BIN = path.join(cwd, 'node_modules/.bin/debros');
const env = { PATH: tools, HOME: cwd, npm_config_update_notifier: 'false' }; // no compiler

const QUERY = `require('debros').connect('data/dev/node1')
  .then((db) => db.queryValue('SELECT 6 * 7')).then(console.log)`;

const run = (program, args, options) =>
  spawnSync(program, args, { cwd, env, encoding: 'utf8', timeout: 1500000, ...options });

function outputOf(...args) {
  const { status, stdout, stderr } = run(...args);
  assert.equal(status, 0, stdout + stderr);
  return stdout.trim();
}

function pack(addon, program, ...more) {
  return outputOf(process.execPath, [path.join(root, 'bindings/node/pack.js'),
    '--addon', addon, '--program', program, '--out', cwd, ...more], { env: process.env });
}

function stripped(file) {
  const copy = path.join(cwd, path.basename(file));
  outputOf('strip', ['-o', copy, file], { env: process.env });
  return copy;
}

/** Returns the process when it is ready, and what it has printed. */
function dev(t, program, args) {
  const child = spawn(program, [...args, '--http', '127.0.0.1:0'],
    { cwd, env, detached: true, stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => child.stdout.closed || process.kill(-child.pid, 'SIGKILL'));
  return new Promise((resolve, reject) => {
    let said = '';
    child.stdout.on('data', (more) => /^ready/m.test(said += more) && resolve({ child, said }));
    child.once('close', () => reject(new Error(`debros dev has ended: ${said}`)));
  });
}

let began;

before(() => {
  fs.mkdirSync(tools);
  fs.symlinkSync('/bin/sh', path.join(tools, 'sh'));
  fs.writeFileSync(path.join(cwd, 'package.json'), '{}');
  const { DEBROS_PACKAGE, DEBROS_NATIVE, DEBROS_WHOLE } = process.env;
  const source = DEBROS_PACKAGE ?? pack(stripped(DEBROS_NATIVE), stripped(DEBROS_WHOLE));
  began = Date.now();
  if (source.endsWith('.tgz')) {
    outputOf(NPM, ['install', '--offline', '--ignore-scripts', path.resolve(source)]);
  } else { // with NODE_ENV, npm leaves out the headers unless the build asks for them
    outputOf(NPM, ['install', '--no-audit', source],
      { env: { ...process.env, NODE_ENV: 'production' } });
  }
});

after(() => fs.rmSync(cwd, { recursive: true, maxRetries: 3 }));

test('npx debros dev answers the package and a browser, and ends with npx', async (t) => {
  const { child, said } = await dev(t, NPM, [...NPX, 'dev']);
  assert.equal(outputOf(process.execPath, ['-e', QUERY]), '42');
  t.diagnostic(`${(Date.now() - began) / 1000} s from npm install to the first answer`);
  const page = await globalThis.fetch(`${/http:\/\/127\.0\.0\.1:\d+/.exec(said)[0]}/console/`);
  assert.match(await page.text(), /<html/);
  assert.match(outputOf(BIN, ['sql', '--node', 'data/dev/node1'],
    { input: 'SELECT 6 * 9;' }), /54/);
  assert.equal(run(BIN, ['dev', '--nodes', '0']).status, 2);
  const pid = Number(fs.readFileSync(path.join(cwd, 'data/dev/node1/node.pid')));
  child.kill('SIGTERM');
  await once(child, 'close', { signal: AbortSignal.timeout(30000) });
  assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' });
});

test('the compiled part exports only its entry', () => {
  const folder = path.dirname(outputOf(process.execPath, ['-p', 'require.resolve("debros")']));
  const addon = path.join(folder, `native/linux-${process.arch}/debros.node`);
  const names = outputOf('nm', ['-Dj', '--defined-only', addon], { env: process.env });
  assert.equal(names, 'napi_register_module_v1\nnode_api_module_get_api_version_v1');
});

test('an archive of another system names the right one', () => {
  const unpack = (system) => outputOf('tar',
    ['-xzf', pack(module.filename, module.filename, '--system', system)], { env: process.env });
  for (const system of [`linux-${process.arch}-musl`, 'win32-x64']) {
    unpack(system);
    assert.match(run(process.execPath, ['package/index.js']).stderr,
      new RegExp(`is for ${system}, .*: install debros-[\\d.]+-linux-\\w+-glibc.tgz`));
  }
  const { status, stderr } = run(process.execPath, ['package/bin/debros', 'dev']);
  assert.equal(status, 1);
  assert.match(stderr, /^debros: there is no program for Windows\..*\n$/);
});
