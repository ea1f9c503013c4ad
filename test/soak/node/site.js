'use strict';
// A site on three real nodes: its users go on while things happen to the cluster.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const { createRequire } = require('node:module');
const path = require('node:path');
const { setTimeout: sleep } = require('node:timers/promises');
const { Nodes } = require('../../nodejs/nodes');

const USERS = 8;
const VISITS = 40; // before, between and after the events

/** The folder in which `run` has installed the packages. */
const project = process.env.PROJECT;
const need = createRequire(path.join(project, 'package.json'));

/** A new folder in the project with these files. */
function folderWith(t, files) {
  const folder = fs.mkdtempSync(path.join(project, 'app-'));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), text);
  }
  return folder;
}

/** Starts the nodes. Each call of `open` makes a connection, as another web server would. */
async function cluster(t, count = 3) {
  const nodes = await Nodes.start(count);
  const connections = [];
  t.after(async () => {
    await Promise.all(connections.map((one) => one.close()));
    await nodes.stop();
  });
  async function open() {
    const connection = await need('debros').connect(nodes.folders);
    connections.push(connection);
    return connection;
  }
  async function killLeader() {
    const { leader } = await connections[0].status();
    nodes.kill(nodes.folders.find(
      (folder) => fs.readFileSync(path.join(folder, 'peer.info'), 'utf8').includes(leader)));
  }
  return { folders: nodes.folders, open, killLeader };
}

/**
 * Each user calls visit(user, number) again and again, while the events happen one after the other.
 * No visit may fail. Returns how many there were.
 */
async function underLoad(t, visit, events) {
  const failures = [];
  let visits = 0;
  let longest = 0;
  let isOver = false;
  const users = Array.from({ length: USERS }, async (_, user) => {
    for (let number = 0; !isOver; number++) {
      const began = Date.now();
      await visit(user, number).catch((error) => failures.push(error));
      longest = Math.max(longest, Date.now() - began);
      visits++;
    }
  });
  try {
    for (const event of [...events, () => {}]) {
      for (const goal = visits + VISITS; visits < goal;) {
        await sleep(10);
      }
      await event();
    }
  } finally {
    isOver = true;
    await Promise.all(users);
  }
  t.diagnostic(`${failures.length} of ${visits} visits failed; the longest took ${longest} ms`);
  assert.ifError(failures[0]);
  return visits;
}

module.exports = { USERS, cluster, folderWith, need, project, underLoad };
