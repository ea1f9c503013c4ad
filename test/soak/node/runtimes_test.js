'use strict';
// The package in Deno and Bun. Both have functions with the names of libuv.
const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { promisify } = require('node:util');
const { cluster, folderWith, project } = require('./site');

const RUNTIMES = {
  Deno: ['@deno/linux-*-glibc/deno', 'run', '-A', '--node-modules-dir=manual'],
  Bun: ['@oven/bun-linux-{x64,aarch64}/bin/bun', '--no-install'],
};

// It does not close `db`: the process must end by itself, and not before the last answer.
const PROGRAM = `import { connect, init, retryOnConflict, startNode } from 'debros';
  const db = await connect(process.env.NODE_FOLDER);
  await db.exec('CREATE TABLE t AS SELECT 0 AS n');
  await Promise.all([1, 2, 3].map(() => retryOnConflict(() => db.transaction(async (tx) => {
    await tx.exec('UPDATE t SET n = ?', [await tx.queryValue('SELECT n FROM t') + 1]);
  }))));
  const news = await db.subscribe('news');
  await db.publish('news', 'hello');
  const { payload } = (await news.next()).value;
  await (await db.kv.lock('a')).release();
  await init('own');
  const node = await startNode('own', { listen: ['/ip4/127.0.0.1/tcp/0'], mdns: false });
  const two = await node.queryValue('SELECT 2');
  await node.close();
  console.log([await db.queryValue('SELECT n FROM t'), payload, two].join());`;

for (const [name, [pattern, ...args]] of Object.entries(RUNTIMES)) {
  test(name, async (t) => {
    const { folders } = await cluster(t, 1);
    const cwd = folderWith(t, { 'program.mjs': PROGRAM });
    const [program] = fs.globSync(path.join(project, 'node_modules', pattern));
    const env = { ...process.env, HOME: cwd, NODE_FOLDER: folders[0] };
    const { stdout } =
      await promisify(execFile)(program, [...args, 'program.mjs'], { cwd, env, timeout: 60000 });
    assert.equal(stdout, '3,hello,2\n');
  });
}
