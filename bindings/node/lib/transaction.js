'use strict';
// An interactive transaction: see docs/transactions.md.

const { classes } = require('./errors');
const { copyOf } = require('./link');
const { flatten } = require('./params');
const { retry } = require('./retry');
const { resultReader, toObjects, toTable } = require('./rows');

const ignore = () => {};

class Transaction {
  #link;
  #id;
  #defaults; // the options of each call
  #last; // a promise for the end of the last call; undefined: no call is running
  #isOpen = true;
  #hasConflict = false;

  constructor(link, id, defaults) {
    this.#link = link;
    this.#id = id;
    this.#defaults = defaults;
  }

  static async begin(link, ns, { readOnly = false, signal, timeout, insertId } = {}) {
    signal?.throwIfAborted();
    const id = await link.request('txBegin', [ns, Boolean(readOnly)], { timeout });
    return new Transaction(link, id, { signal, timeout, insertId });
  }

  /** Runs `work` and commits. Only a conflict of this transaction repeats it, not one of a key. */
  static around(link, ns, work, options) {
    let tx;
    return retry(async () => {
      tx = undefined;
      tx = await Transaction.begin(link, ns, options);
      try {
        const result = await work(tx);
        if (tx.#isOpen) {
          await tx.commit();
        }
        return result;
      } finally {
        await tx.rollback();
      }
    }, options, () => tx?.#hasConflict);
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
    return toObjects((await this.#run([[sql, params]], { ...options, insertId: false }))[0]);
  }

  async queryOne(sql, params, options) {
    return (await this.query(sql, params, options))[0];
  }

  async queryValue(sql, params, options) {
    return (await this.table(sql, params, options)).rows[0]?.[0];
  }

  async table(sql, params, options) {
    return toTable((await this.#run([[sql, params]], { ...options, insertId: false }))[0]);
  }

  async commit(options) {
    this.#checkOpen();
    this.#isOpen = false;
    try {
      return await this.#call('txCommit', [], options);
    } catch (error) {
      await this.#release(); // an aborted signal keeps the commit from the library
      throw error;
    }
  }

  async rollback() {
    if (this.#isOpen) {
      this.#isOpen = false;
      await this.#release();
    }
  }

  [Symbol.asyncDispose]() {
    return this.rollback();
  }

  /** An error does not matter: without a commit, the transaction has no effect. */
  #release() {
    return this.#link.request('txRollback', [this.#id]).catch(ignore);
  }

  #run(statements, options) {
    this.#checkOpen();
    const insertId = options?.insertId ?? this.#defaults.insertId ?? true;
    return this.#call('txRun', [flatten(statements), Boolean(insertId)], options);
  }

  /** The library takes one call at a time, so a call waits for the one before it. */
  async #call(method, args, options) {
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
      return await this.#link.request(method, [this.#id, ...kept], { signal, timeout });
    } catch (error) {
      this.#hasConflict ||= error?.code === 'ECONFLICT';
      throw error;
    } finally {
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

module.exports = { Transaction };
