'use strict';
// Real nodes for tests: the program, in a folder that goes with them.

const { execFileSync, spawn } = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const readline = require('node:readline');

class Nodes {
  constructor(count) {
    this.count = count;
    this.top = fs.mkdtempSync(path.join(os.tmpdir(), 'debros-node-'));
    this.folders = Array.from({ length: count }, (_, i) => path.join(this.top, `node${i + 1}`));
  }

  /** `count` of them, which answer. */
  static async start(count = 1, { forRestore = false } = {}) {
    const nodes = new Nodes(count);
    const env = Object.fromEntries(Object.entries(process.env)
      .filter(([name]) => !name.startsWith('DEBROS_')));
    if (forRestore) {
      execFileSync(process.env.DEBROS ?? 'debros',
        ['init', '--for-restore', '--data-dir', nodes.folders[0]], { env, stdio: 'pipe' });
    }
    nodes.process = spawn(process.env.DEBROS ?? 'debros',
      ['dev', '--nodes', count, '--data-dir', nodes.top],
      { env, stdio: ['ignore', 'pipe', 'inherit'] });
    for await (const line of readline.createInterface({ input: nodes.process.stdout })) {
      if (line.startsWith('ready')) {
        return nodes;
      }
    }
    throw new Error('debros dev has ended');
  }

  kill(folder) {
    process.kill(Number(fs.readFileSync(path.join(folder, 'node.pid'), 'utf8')), 'SIGKILL');
  }

  async stop() {
    const ended = new Promise((resolve) => { this.process.once('exit', resolve); });
    this.process.kill('SIGTERM');
    await ended;
    fs.rmSync(this.top, { recursive: true, maxRetries: 3 });
  }
}

module.exports = { Nodes };
