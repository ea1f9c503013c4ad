'use strict';
// A loop over items that are ready awaits only promises, and these run before timers and I/O. So
// no signal would abort it, and the process would answer nobody.

const { performance } = require('node:perf_hooks');
const { setImmediate } = require('node:timers/promises');

const TURN_MS = 5;

let lastAt = performance.now();
let turn;

/** A promise to await, if the event loop should have a turn. Else undefined. */
function dueTurn() {
  if (turn === undefined && performance.now() - lastAt > TURN_MS) {
    turn = setImmediate().then(() => {
      turn = undefined;
      lastAt = performance.now();
    });
  }
  return turn;
}

module.exports = { dueTurn };
