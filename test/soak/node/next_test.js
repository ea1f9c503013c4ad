'use strict';
// Next.js, with the settings of docs/use/node.md.
const assert = require('node:assert/strict');
const { execFile, spawn } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const net = require('node:net');
const os = require('node:os');
const path = require('node:path');
const { test } = require('node:test');
const { setTimeout: sleep } = require('node:timers/promises');
const { promisify } = require('node:util');
const { cluster, folderWith, need, project } = require('./site');

const NEXT = need.resolve('next/dist/bin/next');
const RELOADS = 24;

// It connects again each time that it is loaded. A client has one thread.
const route = (version) => `import fs from 'node:fs';
  import { connect } from 'debros';
  const db = await connect(process.env.NODE_FOLDER);
  export const dynamic = 'force-dynamic';
  export const GET = async () => Response.json({
    version: await db.queryValue('SELECT ${version}'),
    threads: fs.readdirSync('/proc/self/task').length,
    files: process.report.getReport().sharedObjects,
  });`;

async function application(t) {
  const { folders } = await cluster(t, 1);
  const config = { output: 'standalone', serverExternalPackages: ['debros'] };
  const cwd = folderWith(t, {
    'next.config.js': `module.exports = ${JSON.stringify(config)};`,
    'app/route.js': route(0),
  });
  return { cwd, env: { ...process.env, NODE_FOLDER: folders[0] } };
}

/** Runs a server while `work` runs. `work` gets a function that waits for a version of the page. */
async function withServer(args, { cwd, env }, work) {
  const probe = net.createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const { port } = probe.address();
  await once(probe.close(), 'close');
  const server = spawn(process.execPath, args,
    { cwd, env: { ...env, HOSTNAME: '127.0.0.1', PORT: port }, stdio: ['ignore', 'ignore', 2] });
  const ended = once(server, 'exit');
  try {
    await work(async (version) => {
      for (let attempt = 0; attempt < 600 && server.exitCode === null; attempt++) {
        const page = await globalThis.fetch(`http://127.0.0.1:${port}`)
          .then((response) => response.json()).catch(() => {});
        if (page?.version === version) {
          return page;
        }
        await sleep(200);
      }
      throw new Error(`the server does not show version ${version}`);
    });
  } finally {
    server.kill();
    await ended;
  }
}

for (const bundler of ['--turbopack', '--webpack']) {
  test(`the standalone folder has all that it needs (${bundler})`, async (t) => {
    const options = await application(t);
    await promisify(execFile)(process.execPath, [NEXT, 'build', bundler], options);
    const moved = fs.mkdtempSync(path.join(os.tmpdir(), 'debros-next-'));
    t.after(() => fs.rmSync(moved, { recursive: true }));
    fs.cpSync(path.join(options.cwd, '.next/standalone'), moved,
      { recursive: true, verbatimSymlinks: true });
    const [server] = fs.globSync(['server.js', 'app-*/server.js'], { cwd: moved });
    await withServer([server], { ...options, cwd: moved }, async (get) => {
      const { files } = await get(0);
      assert(files.find((name) => name.endsWith('debros.node')).startsWith(moved), files.join());
      assert(!files.some((name) => name.startsWith(project)), files.join());
    });
  });
}

test('hot reloads leave few connections behind', async (t) => {
  const options = await application(t);
  await withServer([NEXT, 'dev', '-H', '127.0.0.1'], options, async (get) => {
    const threads = [];
    for (let version = 0; version <= RELOADS; version++) {
      fs.writeFileSync(path.join(options.cwd, 'app/route.js'), route(version));
      threads.push((await get(version)).threads);
    }
    assert(Math.max(...threads) - threads[0] < RELOADS / 2, threads.join());
  });
});
