'use strict';
// A loop over items that are ready awaits only promises, and these run before timers and I/O. So
// no signal would abort it, and the process would answer nobody.

const { performance } = require('node:perf_hooks');
const { MessageChannel } = require('node:worker_threads');

const TURN_MS = 5;

let lastAt = performance.now();
let turn;

/** Like setImmediate(), which the fake timers of a test would stop. */
function nextTurn() {
  const { port1, port2 } = new MessageChannel();
  return new Promise((resolve) => {
    port1.once('message', resolve);
    port2.postMessage(0);
  }).then(() => port1.close());
}

/** A promise to await, if the event loop should have a turn. Else undefined. */
function dueTurn() {
  if (turn === undefined && performance.now() - lastAt > TURN_MS) {
    turn = nextTurn().then(() => {
      turn = undefined;
      lastAt = performance.now();
    });
  }
  return turn;
}

module.exports = { dueTurn };
