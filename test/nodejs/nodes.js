'use strict';
// Real nodes for tests: the program, in a folder that goes with them. Windows has no program, so
// there a node runs in this process.

const assert = require('node:assert/strict');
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

  /** Clients find the nodes in the folder `top` too. */
  showAt(top) {
    fs.symlinkSync(this.top, top);
  }

  kill(folder, signal = 'SIGKILL') {
    const pid = Number(fs.readFileSync(path.join(folder, 'node.pid'), 'utf8'));
    process.kill(pid, signal);
    return pid;
  }

  /** kill() returns at once, and the other threads go on until one has got the signal. */
  pause(folder) {
    const threads = `/proc/${this.kill(folder, 'SIGSTOP')}/task`;
    const runs = (id) => !fs.readFileSync(`${threads}/${id}/stat`, 'utf8').includes(') T ');
    const end = Date.now() + 60_000;
    while (fs.existsSync(threads) && fs.readdirSync(threads).some(runs)) {
      assert(Date.now() < end);
    }
  }

  async stop() {
    const ended = new Promise((resolve) => { this.process.once('exit', resolve); });
    this.process.kill('SIGTERM');
    await ended;
    fs.rmSync(this.top, { recursive: true, maxRetries: 3 });
  }
}

class EmbeddedNodes extends Nodes {
  static async start(count = 1, { forRestore = false } = {}) {
    assert.equal(count, 1);
    const { init, startNode } = require('../../bindings/node');
    const nodes = new EmbeddedNodes(count);
    const [folder] = nodes.folders;
    if (forRestore) { // only the program can make such a folder
      fs.cpSync(process.env.DEBROS_FOR_RESTORE, folder, { recursive: true });
    } else {
      await init(folder);
    }
    nodes.node = await startNode(folder,
      { listen: ['/ip4/127.0.0.1/tcp/0'], mdns: false, nodeName: 'node1' });
    await nodes.node.query('SELECT 1');
    return nodes;
  }

  /** A client needs only these files. */
  showAt(top) {
    for (const name of ['node1/peer.info', 'node1/operator.key']) {
      fs.cpSync(path.join(this.top, name), path.join(top, name));
    }
  }

  async stop() {
    await this.node.close();
    fs.rmSync(this.top, { recursive: true, maxRetries: 3 });
  }
}

module.exports = { Nodes: process.platform === 'win32' ? EmbeddedNodes : Nodes };
