'use strict';
// The programs of docs/use/node.md and examples/node/, as a reader would run them.
const assert = require('node:assert/strict');
const { spawn, spawnSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { after, before, test } = require('node:test');
const { Nodes } = require('./nodes');
const pages = require('./pages');

const root = path.join(__dirname, '..', '..');
const ran = [];
let nodes, folder;

/** A reader's project: the package is installed, and the cluster is in data/dev. */
before(async () => {
  nodes = await Nodes.start();
  folder = fs.mkdtempSync(path.join(nodes.top, 'project-'));
  fs.mkdirSync(path.join(folder, 'data'));
  fs.mkdirSync(path.join(folder, 'node_modules'));
  nodes.showAt(path.join(folder, 'data', 'dev'));
  pages.linkPackages(path.join(root, 'bindings/node'), path.join(folder, 'node_modules/debros'));
});

after(() => nodes.stop());

function run(program) {
  fs.writeFileSync(path.join(folder, 'program.mjs'), program);
  const done = spawnSync(process.execPath, ['program.mjs'],
    { cwd: folder, encoding: 'utf8', timeout: 120000 });
  assert.equal(done.status, 0, done.stderr);
  ran.push(program);
  return done.stdout;
}

test('docs/use/node.md', () => {
  const text = fs.readFileSync(path.join(root, 'docs', 'use', 'node.md'), 'utf8');
  const [first, ...others] = [...text.matchAll(/^```js\n(.*?)^```$/gms)].map((match) => match[1]);
  assert.equal(run(first), 'The Dispossessed 1974\nhello\norders.eu.new three cups\n');
  const said = run(`import { connect } from 'debros';
    const db = await connect('data/dev/node1');
    ${others.join('\n')}
    await db.close();`);
  assert.deepEqual(said.split('\n').slice(0, 8), ['1 1', "1 [ { name: 'cup', price: 4.5 } ]",
    '4.5 1', 'The Dispossessed', 'greeting good morning', 'light/kitchen', 'true true', '42']);
  assert.match(said, /^true \[ \{ name: 'cup' \} \]$/m);
  assert.match(said, /^ESQL .*nowhere$/m);
});

for (const [page, tool] of [['drizzle', 'drizzle-orm'], ['kysely', 'kysely'], ['knex', 'knex']]) {
  test(`docs/use/${page}.md`, () => {
    pages.linkPackages(path.join(root, 'bindings/node/node_modules', tool),
      path.join(folder, 'node_modules', tool));
    const text = fs.readFileSync(path.join(root, 'docs', 'use', `${page}.md`), 'utf8');
    assert.match(run(/^```js\n(.*?)^```$/ms.exec(text)[1]), /^\[ \{ name: '\w+', count: 2 \} \]/);
  });
}

test('these were the first programs of the pages', () => pages.confirm(module.filename, ran));

test('the knexfile of docs/use/knex.md', () => {
  const text = fs.readFileSync(path.join(root, 'docs', 'use', 'knex.md'), 'utf8');
  fs.writeFileSync(path.join(folder, 'knexfile.js'), /^```js\n(const .*?)^```$/ms.exec(text)[1]);
  fs.mkdirSync(path.join(folder, 'migrations'));
  fs.writeFileSync(path.join(folder, 'migrations', '1.js'),
    'exports.up = exports.down = (db) => db.raw("CREATE TABLE migrated(a)");');
  const knex = path.dirname(require.resolve('knex', { paths: [folder] }));
  const done = spawnSync(process.execPath, [path.join(knex, 'bin/cli.js'), 'migrate:latest'],
    { cwd: folder, encoding: 'utf8', timeout: 120000 });
  assert.match(done.stdout, /1 migrations/, done.stderr);
});

const skip = process.platform === 'win32' && 'it needs signals';

test('examples/node/table.js', { skip }, async () => {
  const example = path.join(root, 'examples', 'node', 'table.js');
  const program = path.join(folder, 'table.js');
  fs.copyFileSync(example, program);
  const table = spawn(process.execPath, [program, 'data/dev/node1'],
    { cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] });
  let said = '';
  const ended = new Promise((resolve) => { table.once('exit', resolve); });
  for await (const bytes of table.stdout) {
    said += bytes;
    if (said.includes('cups') && said.includes('12')) {
      table.kill('SIGINT');
    } else if (said.includes('index') && !table.asked) {
      table.asked = true;
      spawnSync(process.execPath, [program, 'data/dev/node1', 'cups', '12'], { cwd: folder });
    }
  }
  assert.equal(await ended, 0);
});
