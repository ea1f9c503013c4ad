'use strict';
// Runs a transaction again after a conflict.

const { AsyncLocalStorage } = require('node:async_hooks');
const { setTimeout: sleep } = require('node:timers/promises');
const { mayRunAgain } = require('./errors');
const { FIRST_ATTEMPT_WITH_LEASE, mayWrite } = require('./modes');

const ATTEMPTS = 50;
const MAX_PAUSE_MS = 256;
const MAX_CAUSES = 8; // a chain of causes can be a circle
// The requests on keys and messages that have another effect when they are repeated.
const WRITES = new Set(['kvCreate', 'kvCas', 'kvAdd', 'kvTake', 'kvCommit', 'streamAppend',
  'streamTake', 'streamAck', 'streamRetry', 'publish']);

// Query builders begin the transaction, and have no argument for the number of the attempt.
const running = new AsyncLocalStorage();

/** Query builders wrap our error in one of their own. */
function isConflict(error) {
  for (let depth = 0; error && depth < MAX_CAUSES; depth++) {
    if (error.code === 'ECONFLICT') {
      return mayRunAgain(error);
    }
    error = error.cause ?? error.meta?.driverAdapterError; // the second is Prisma's
  }
  return false;
}

/** Calls `work` with the number of the attempt, from 1. */
async function retry(work, { attempts = ATTEMPTS, signal } = {}, isRepeatable) {
  if (!Number.isInteger(attempts) || attempts < 1) {
    throw new RangeError(`attempts must be a whole number from 1, not ${attempts}`);
  }
  for (let attempt = 1; ; attempt++) {
    signal?.throwIfAborted();
    try {
      return await work(attempt);
    } catch (error) {
      if (attempt === attempts || !isRepeatable(error)) {
        throw error;
      }
    }
    // The time is random, so that two transactions do not meet again.
    await sleep(Math.random() * Math.min(2 ** attempt, MAX_PAUSE_MS));
  }
}

/** One for each retryOnConflict() around the caller. */
function openScopes() {
  const scope = running.getStore();
  return scope ? [...scope.outer, scope].filter(({ attempt }) => attempt > 0) : [];
}

/** What a transaction tells the functions that begin it, so that they store nothing twice. */
class Callers {
  #scopes = openScopes();
  #withEarlierWrites = this.#scopes.filter(({ hasStored }) => hasStored);
  #hasWrites = false;

  noteRun(texts) {
    this.#hasWrites ||= this.#scopes.length > 0 && texts.some(mayWrite);
  }

  noteCommit() {
    this.#scopes.forEach((scope) => { scope.hasStored ||= this.#hasWrites; });
  }

  noteConflict() {
    this.#withEarlierWrites.forEach((scope) => { scope.isFinal = true; });
  }
}

/** For statements that commit by themselves. */
function noteAutocommit(texts) {
  openScopes().forEach((scope) => { scope.hasStored ||= texts.some(mayWrite); });
}

function noteRequest(method) {
  if (WRITES.has(method)) {
    openScopes().forEach((scope) => { scope.hasStored = true; });
  }
}

function retryOnConflict(work, options) {
  let last;
  return retry((attempt) => {
    const scope = { attempt, outer: openScopes(), hasStored: false, isFinal: false };
    last = scope;
    return running.run(scope, async () => {
      try {
        return await work();
      } finally {
        scope.attempt = 0; // for timers and callbacks that `work` has left behind
        scope.outer = [];
      }
    });
  }, options, (error) => !last.isFinal && isConflict(error));
}

/**
 * The attempt of the retryOnConflict() around the caller; 0: there is none. After a write it
 * counts as one with the lease, because a conflict cannot repeat it.
 */
function currentAttempt() {
  const { attempt = 0, hasStored } = running.getStore() ?? {};
  return attempt > 0 && hasStored ? FIRST_ATTEMPT_WITH_LEASE : attempt;
}

module.exports = { Callers, currentAttempt, noteAutocommit, noteRequest, retry, retryOnConflict };
