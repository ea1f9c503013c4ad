'use strict';
// An interactive transaction: see docs/use/transactions.md.

const { setImmediate: nextTurn } = require('node:timers/promises');
const { classes, mayRunAgain } = require('./errors');
const { flagOfReadLevel } = require('./levels');
const { copyOf } = require('./link');
const { checkMode, flagOf, mayTakeLease, modeOfAttempt } = require('./modes');
const { checkStatementOptions } = require('./options');
const { flatten, textsOf } = require('./params');
const { Callers, currentAttempt, retry } = require('./retry');
const { resultReader, toObjects, toResult, toTable } = require('./rows');
const scope = require('./scope');
const { ackStatement, appendStatement } = require('./streams');

const MAX_LATE_ROUNDS = 1000;
const NO_ID = false; // for insertId

const ignore = () => {};

// For the drivers. A bundler may give them another copy of this file.
const COMMIT_RESULT = Symbol.for('debros.commitResult');
const GOES_ON = Symbol.for('debros.goesOn');

class Transaction {
  #link;
  #ns; // the name, or [name, seal]
  #id;
  #entry; // see scope.js
  #defaults; // the options of each call
  #last; // a promise for the end of the last call; undefined: no call is running
  #committing; // a commit that has no answer yet
  #isOpen = true;
  #hasConflict = false;
  #callers;
  #mode;
  #mayHoldLease = false; // then others wait for its calls

  constructor(link, ns, entry, mode, callers, defaults) {
    this.#link = link;
    this.#ns = ns;
    this.#id = entry.id;
    this.#entry = entry;
    this.#mode = mode;
    this.#callers = callers;
    this.#defaults = defaults;
  }

  static async begin(link, ns, options = {}, attempt = 1) {
    const { readOnly, signal, timeout, insertId } = options;
    const chosen = modeOfAttempt(checkMode(options.mode), Math.max(attempt, currentAttempt()));
    const mode = readOnly ? 'optimistic' : chosen;
    const flags = flagOf(mode, readOnly) | flagOfReadLevel(options.readLevel);
    signal?.throwIfAborted();
    const name = Array.isArray(ns) ? ns[0] : ns;
    const entry = scope.claim(name);
    const callers = new Callers(readOnly);
    link.beginWork();
    try {
      entry.id = await link.request('txBegin', [name, flags], { timeout });
      callers.noteBegin();
      const defaults = { signal, timeout, insertId, readOnly };
      return new Transaction(link, ns, entry, mode, callers, defaults);
    } catch (error) {
      callers.noteEnd();
      link.endWork();
      throw error;
    }
  }

  /** Runs `work` and commits. Only a conflict of this transaction repeats it, not one of a key. */
  static around(link, ns, work, options) {
    let tx;
    link.beginWork(); // also for the pauses between attempts
    const once = async (attempt) => {
      tx?.#callers.noteRetry();
      tx = undefined;
      tx = await Transaction.begin(link, ns, options, attempt);
      try {
        const result = await work(tx);
        if (tx.#last) {
          await tx.#finishCalls();
        }
        await (tx.#isOpen ? tx.commit() : tx.#committing);
        return result;
      } finally {
        await tx.rollback();
      }
    };
    // A context slows all promises of the process, so only who takes the lease gets one.
    const takesLease = (attempt) => modeOfAttempt(options?.mode, attempt) !== 'optimistic';
    return retry((n) => (takesLease(n) ? scope.aroundTransaction(() => once(n)) : once(n)),
      options, () => tx?.#hasConflict).finally(() => link.endWork());
  }

  async run(sql, params, options) {
    return (await this.batch([[sql, params]], options))[0];
  }

  exec(sql, params, options) {
    return this.run(sql, params, options);
  }

  async batch(statements, options) {
    return (await this.#run(statements, options)).map(resultReader(options));
  }

  async query(sql, params, options) {
    return toObjects((await this.#run([[sql, params]], options, NO_ID))[0]);
  }

  async queryOne(sql, params, options) {
    return (await this.query(sql, params, options))[0];
  }

  async queryValue(sql, params, options) {
    return (await this.table(sql, params, options)).rows[0]?.[0];
  }

  async table(sql, params, options) {
    return toTable((await this.#run([[sql, params]], options, NO_ID))[0]);
  }

  async append(stream, payload, options) {
    const { signal, timeout } = options ?? {};
    const statement = appendStatement(this.#ns, stream, payload, options);
    await this.#run([statement], { signal, timeout }, NO_ID);
  }

  async ack(message, options) {
    await this.#run([ackStatement(message)], options, NO_ID);
  }

  async describe(sql, options) {
    this.#checkOpen();
    return this.#call('txDescribe', [[sql, []]], options);
  }

  async commit(options) {
    return (await this[COMMIT_RESULT](options)).index;
  }

  /** Whether it can go on after an error. */
  get [GOES_ON]() {
    return this.#link.ask('txIsOpen', this.#id);
  }

  async [COMMIT_RESULT](options) {
    this.#checkOpen();
    this.#isOpen = false;
    scope.end(this.#entry);
    try {
      this.#callers.beginCommit();
      this.#committing = this.#call('txCommit', [], options);
      return toResult(await this.#committing);
    } catch (error) {
      await this.#release(); // an aborted signal keeps the commit from the library
      throw error;
    } finally {
      this.#committing = undefined;
      this.#callers.noteEnd();
      this.#link.endWork();
    }
  }

  async rollback() {
    if (this.#isOpen) {
      this.#isOpen = false;
      scope.end(this.#entry);
      await this.#release();
      this.#callers.noteEnd();
      this.#link.endWork();
    }
  }

  [Symbol.asyncDispose]() {
    return this.rollback();
  }

  /** Waits for calls without `await`, and for those that follow them. */
  async #finishCalls() {
    for (let round = 0; this.#isOpen && this.#last; round++) {
      if (round === MAX_LATE_ROUNDS) {
        throw new classes.StateError('the function of the transaction has returned, but its '
          + 'calls do not end: `await` each call', 'ESTATE');
      }
      await this.#last;
      await nextTurn();
    }
  }

  /** An error does not matter: without a commit, the transaction has no effect. */
  #release() {
    return this.#request('txRollback', []).catch(ignore);
  }

  #run(statements, options, insertId = options?.insertId ?? this.#defaults.insertId ?? true) {
    checkStatementOptions(options);
    this.#checkOpen();
    const forUpdate = Boolean(options?.forUpdate);
    const flat = flatten(statements);
    const texts = textsOf(flat);
    if (!this.#defaults.readOnly) {
      this.#callers.noteRun(texts, this.#entry);
    }
    const takesLease = mayTakeLease(this.#mode, texts, forUpdate);
    if (takesLease || this.#mayHoldLease) {
      scope.use(this.#entry);
    }
    return this.#call('txRun', [flat, Boolean(insertId), forUpdate], options, takesLease);
  }

  #request(method, args, options) {
    const request = this.#mayHoldLease ? 'requestFirst' : 'request';
    return this.#link[request](method, [this.#id, ...args], options);
  }

  /** The library takes one call at a time, so a call waits for the one before it. */
  async #call(method, args, options, takesLease = false) {
    const { signal = this.#defaults.signal, timeout = this.#defaults.timeout } = options ?? {};
    const before = this.#last;
    const kept = before ? copyOf(args) : args; // the caller may change them meanwhile
    let end;
    const ended = new Promise((resolve) => { end = resolve; });
    this.#last = ended;
    try {
      if (before) {
        await before;
      }
      return await this.#request(method, kept,
        { signal, timeout, txEntry: this.#entry, onCounters: options?.onCounters });
    } catch (error) {
      if (mayRunAgain(error)) {
        this.#hasConflict = true;
        this.#callers.noteConflict();
      }
      throw error;
    } finally {
      this.#mayHoldLease ||= takesLease;
      if (this.#mayHoldLease) {
        scope.answered(this.#entry);
      }
      if (this.#last === ended) {
        this.#last = undefined;
      }
      end();
    }
  }

  #checkOpen() {
    if (!this.#isOpen) {
      throw new classes.StateError('the transaction has ended: begin a new one', 'ESTATE');
    }
  }
}

module.exports = { COMMIT_RESULT, GOES_ON, Transaction };
