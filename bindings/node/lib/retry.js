'use strict';
// Runs a transaction again after a conflict.

const { AsyncLocalStorage } = require('node:async_hooks');
const { performance } = require('node:perf_hooks');
const { setTimeout: sleep } = require('node:timers/promises');
const { classes, mayRunAgain } = require('./errors');
const { FIRST_ATTEMPT_WITH_LEASE, mayWrite } = require('./modes');

const ATTEMPTS = 50;
const MAX_PAUSE_MS = 256;
const MAX_WAIT_MS = 2000; // for other transactions: a program can forget one
const MAX_CAUSES = 8; // a chain of causes can be a circle
// The requests on keys and messages that have another effect when they are repeated.
const WRITES = new Set(['kvCreate', 'kvCas', 'kvAdd', 'kvTake', 'kvCommit', 'streamAppend',
  'streamTake', 'streamAck', 'streamRetry', 'publish']);

// Query builders begin the transaction, and have no argument for the number of the attempt.
const running = new AsyncLocalStorage();
let events = 0; // their numbers give the order of writes and transactions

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

/**
 * One attempt of a retryOnConflict(). Only the writes inside a transaction with a conflict may run
 * again: they were requested after it had begun, and have ended before the function.
 */
class Scope {
  outer = openScopes();
  transactions = new Set(); // the Callers of those that can still store
  beginning = 0; // so many of them have not begun yet
  commits = 0;
  needsLease = false; // a conflict could not repeat the function
  #firstWrite = Infinity;
  #lastConflict = 0;

  constructor(attempt) {
    this.attempt = attempt;
  }

  noteWrite(requestedAt) {
    this.needsLease = true;
    this.#firstWrite = Math.min(this.#firstWrite, requestedAt);
  }

  noteConflict(begunAt) {
    this.#lastConflict = Math.max(this.#lastConflict, begunAt);
  }

  /** False: a retry would store something twice. Promise.all() fails before its other tasks end. */
  async prepareRetry() {
    const end = performance.now() + MAX_WAIT_MS;
    const before = this.commits;
    do {
      await sleep(1); // a pool may begin the next one
    } while (this.transactions.size > 0 && performance.now() < end);
    const open = [...this.transactions];
    if (this.#firstWrite < this.#lastConflict || this.commits > before
      || open.some((one) => one.isStoring)) {
      return false;
    }
    open.forEach((one) => one.abandon());
    return true;
  }
}

/** What a transaction tells the functions that begin it, so that they store nothing twice. */
class Callers {
  isStoring = false;
  #scopes = openScopes();
  #requestedAt = ++events;
  #begunAt;
  #isReadOnly;
  #hasWrites = false;
  #isAbandoned = false;

  constructor(isReadOnly) {
    this.#isReadOnly = isReadOnly;
    for (const scope of isReadOnly ? [] : this.#scopes) {
      scope.transactions.add(this);
      scope.beginning++;
      scope.needsLease ||= scope.beginning > 1;
    }
  }

  /** Also if that has failed. */
  noteBegin() {
    this.#begunAt = ++events;
    this.#scopes.forEach((scope) => { scope.beginning -= this.#isReadOnly ? 0 : 1; });
  }

  noteRun(texts) {
    this.#hasWrites ||= !this.#isReadOnly && this.#scopes.length > 0 && texts.some(mayWrite);
  }

  abandon() {
    this.#isAbandoned = true;
  }

  beginCommit() {
    if (this.#hasWrites && this.#isAbandoned) {
      throw new classes.StateError('the transaction was rolled back, because its function has run '
        + 'again: give each transaction its own retryOnConflict()', 'ESTATE');
    }
    this.isStoring = this.#hasWrites;
  }

  noteConflict() {
    this.isStoring = false;
    this.#scopes.forEach((scope) => scope.noteConflict(this.#begunAt));
    this.noteEnd();
  }

  /** A commit that has failed without a conflict may have stored. */
  noteEnd() {
    for (const scope of this.#scopes) {
      scope.transactions.delete(this);
      if (this.isStoring) {
        scope.commits++;
        scope.noteWrite(this.#requestedAt);
      }
    }
  }
}

/** For statements that commit by themselves. */
function noteAutocommit(texts) {
  const scopes = openScopes();
  if (scopes.length > 0 && texts.some(mayWrite)) {
    scopes.forEach((scope) => scope.noteWrite(++events));
  }
}

function noteRequest(method) {
  if (WRITES.has(method)) {
    openScopes().forEach((scope) => scope.noteWrite(++events));
  }
}

function retryOnConflict(work, options) {
  let isRepeatable;
  return retry((attempt) => {
    const scope = new Scope(attempt);
    return running.run(scope, async () => {
      try {
        return await work();
      } catch (error) {
        const isLast = attempt === (options?.attempts ?? ATTEMPTS);
        isRepeatable = !isLast && isConflict(error) && await scope.prepareRetry();
        throw error;
      } finally {
        scope.attempt = 0; // for timers and callbacks that `work` has left behind
        scope.outer = [];
      }
    });
  }, options, () => isRepeatable);
}

/** The attempt of the retryOnConflict() around the caller; 0: there is none. */
function currentAttempt() {
  const { attempt = 0, needsLease } = running.getStore() ?? {};
  return attempt > 0 && needsLease ? FIRST_ATTEMPT_WITH_LEASE : attempt;
}

module.exports = { Callers, currentAttempt, noteAutocommit, noteRequest, retry, retryOnConflict };
