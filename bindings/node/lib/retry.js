'use strict';
// Runs a transaction again after a conflict.

const { AsyncLocalStorage } = require('node:async_hooks');
const { performance } = require('node:perf_hooks');
const { setTimeout: sleep } = require('node:timers/promises');
const { classes, mayRunAgain } = require('./errors');
const { FIRST_ATTEMPT_WITH_LEASE, mayWrite } = require('./modes');
const { warn } = require('./options');
const { entries } = require('./scope');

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
  const scopes = openScopes();
  for (let attempt = 1; ; attempt++) {
    signal?.throwIfAborted();
    try {
      return await work(attempt);
    } catch (error) {
      if (attempt === attempts || !isRepeatable(error)) {
        throw error;
      }
      // The time is random, so that two transactions do not meet again.
      await sleep(Math.random() * Math.min(2 ** attempt, MAX_PAUSE_MS));
      if (scopes.some((scope) => scope.isRepeated)) { // that has begun this work again
        throw error;
      }
    }
  }
}

/** One for each retryOnConflict() around the caller. */
function openScopes() {
  const scope = running.getStore();
  return scope ? [...scope.outer, scope].filter(({ attempt }) => attempt > 0) : [];
}

/** Whether the caller is a task of an attempt that has been repeated. */
const isLate = () => running.getStore()?.isLate() ?? false;

/** It is no error: the task may be one that the function starts only once. */
const warnLate = () => warn('a task of a repeated attempt of retryOnConflict() writes, so its '
  + 'write may be stored twice: give each task its own retryOnConflict()', 'DEBROS_LATE_WRITE');

/** When and where the caller asks for a write. */
const originNow = () => ({ at: ++events, entries: entries() });

/** One attempt of a retryOnConflict(). */
class Scope {
  outer = openScopes();
  transactions = new Set(); // the Callers of those that can still store
  conflicts = new Set(); // and of those with a conflict that nobody has run again
  writes = 0;
  isRepeated = false;
  #beganLate = isLate();

  constructor(attempt) {
    this.attempt = attempt;
  }

  isLate() {
    return this.isRepeated || this.#beganLate || this.outer.some((one) => one.isRepeated);
  }

  noteWrite(origin) {
    this.writes++;
    [...this.transactions, ...this.conflicts].forEach((one) => one.noteOtherWrite(this, origin));
  }

  /** False: it would store something twice. Promise.all() fails while its other tasks go on. */
  async prepareRetry() {
    const end = performance.now() + MAX_WAIT_MS;
    const before = this.writes;
    const isFinal = () =>
      this.writes > before || [...this.conflicts].some((one) => one.hasWriteBeside(this));
    do {
      await sleep(1); // a pool may begin the next one
    } while (!isFinal() && this.transactions.size > 0 && performance.now() < end);
    if (isFinal() || [...this.transactions].some((one) => one.isStoring)) {
      return false;
    }
    this.transactions.forEach((one) => one.abandon());
    this.conflicts.forEach((one) => one.noteRetry());
    this.isRepeated = true;
    return true;
  }
}

/**
 * What a transaction tells the functions that begin it, so that they store nothing twice. Only
 * the writes that its own code makes may run again after its conflict.
 */
class Callers {
  isStoring = false;
  #scopes = openScopes();
  #withOtherWrites = new Set(this.#scopes.filter(({ writes }) => writes > 0));
  #origin = originNow();
  #begunAt = Infinity;
  #conflictAt;
  #entry; // see scope.js; undefined: its code has no context, and only the time can tell
  #hasWrites = false;
  #isAbandoned = false;
  #beganLate = isLate();

  constructor(isReadOnly) {
    if (!isReadOnly) {
      this.#scopes.forEach((scope) => scope.transactions.add(this));
    }
  }

  noteBegin() {
    this.#begunAt = ++events;
  }

  noteRun(texts, entry) {
    if (this.#beganLate && texts.some(mayWrite)) {
      warnLate();
    }
    if (this.#scopes.length > 0) {
      this.#hasWrites ||= texts.some(mayWrite);
      const hasContext = this.#origin.entries.includes(entry) && entries().includes(entry);
      this.#entry = hasContext ? entry : undefined;
    }
  }

  noteOtherWrite(scope, origin) {
    // A write that begins after the conflict can be of the code that handles it.
    const isBeside = this.#conflictAt ? origin.at < this.#conflictAt
      : origin.at < this.#begunAt || (this.#entry && !origin.entries.includes(this.#entry));
    if (isBeside) {
      this.#withOtherWrites.add(scope);
    }
  }

  hasWriteBeside(scope) {
    return this.#withOtherWrites.has(scope);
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
    this.#hasWrites = false;
    this.#conflictAt ??= ++events;
    this.#scopes.forEach((scope) => scope.conflicts.add(this));
    this.noteEnd();
  }

  noteRetry() {
    this.#scopes.forEach((scope) => scope.conflicts.delete(this));
  }

  /** A commit that has failed without a conflict may have stored. */
  noteEnd() {
    for (const scope of this.#scopes) {
      scope.transactions.delete(this);
      if (this.isStoring) {
        scope.noteWrite(this.#origin);
      }
    }
  }
}

/** For statements that commit by themselves. */
function noteAutocommit(texts) {
  if (isLate() && texts.some(mayWrite)) {
    warnLate();
  }
  const scopes = openScopes();
  if (scopes.length > 0 && texts.some(mayWrite)) {
    scopes.forEach((scope) => scope.noteWrite(originNow()));
  }
}

function noteRequest(method) {
  if (WRITES.has(method)) {
    if (isLate()) {
      warnLate();
    }
    openScopes().forEach((scope) => scope.noteWrite(originNow()));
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

/**
 * The attempt of the retryOnConflict() around the caller; 0: there is none. After a write it
 * counts as one with the lease, because a conflict cannot repeat it.
 */
function currentAttempt() {
  const { attempt = 0, writes } = running.getStore() ?? {};
  return attempt > 0 && writes > 0 ? FIRST_ATTEMPT_WITH_LEASE : attempt;
}

module.exports = { Callers, currentAttempt, noteAutocommit, noteRequest, retry, retryOnConflict };
