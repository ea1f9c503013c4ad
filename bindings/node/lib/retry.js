'use strict';
// Runs a transaction again after a conflict.

const { setTimeout: sleep } = require('node:timers/promises');

const ATTEMPTS = 50;
const MAX_PAUSE_MS = 256;
const MAX_CAUSES = 8; // a chain of causes can be a circle

/** Query builders wrap our error in one of their own. */
function isConflict(error) {
  for (let depth = 0; error && depth < MAX_CAUSES; depth++) {
    if (error.code === 'ECONFLICT') {
      return true;
    }
    error = error.cause ?? error.meta?.driverAdapterError; // the second is Prisma's
  }
  return false;
}

async function retry(work, { attempts = ATTEMPTS, signal } = {}, isRepeatable) {
  if (!Number.isInteger(attempts) || attempts < 1) {
    throw new RangeError(`attempts must be a whole number from 1, not ${attempts}`);
  }
  for (let attempt = 1; ; attempt++) {
    signal?.throwIfAborted();
    try {
      return await work();
    } catch (error) {
      if (attempt === attempts || !isRepeatable(error)) {
        throw error;
      }
    }
    // The time is random, so that two transactions do not meet again.
    await sleep(Math.random() * Math.min(2 ** attempt, MAX_PAUSE_MS));
  }
}

const retryOnConflict = (work, options) => retry(work, options, isConflict);

module.exports = { retry, retryOnConflict };
