'use strict';
// With SQLite, a query builder has one connection, and its queries and transactions take turns.
// Here they run at the same time. Each has a session of cpp/session/, which starts with the
// settings and counters of the connection, and gives its changes back at its end.

const { AsyncResource } = require('node:async_hooks');
const { setImmediate: nextTurn } = require('node:timers/promises');
const { classes, makeError, statusOf } = require('../errors');
const { copyOf } = require('../link');
const { optionsOfFlag } = require('../modes');
const native = require('../native');
const { COMMIT_RESULT, GOES_ON } = require('../transaction');
const { checkDatabase } = require('./database');

const DONE = 0, EXEC = 3, TX_BEGIN = 5, TX_RUN = 6, TX_COMMIT = 7; // session::Action
const NO_INSERT_ID = 2; // debros_tx_flag

const ignore = () => {};

/** Of a statement that the session answers itself. */
function ownResult(column, value, { arrays }) {
  const table = column === undefined
    ? { columns: [], types: [], rows: [] }
    : { columns: [column], types: [''], rows: [arrays ? [value] : { [column]: value }] };
  return { ...table, rowsAffected: 0, lastInsertId: 0 };
}

/** The caller does not know of the statements that the session has put before his own. */
function renumber(error, nBefore) {
  if (nBefore > 0 && error.statement > 0) {
    error.statement = Math.max(error.statement - nBefore, 1);
    error.message = error.message.replace(/^statement \d+/, `statement ${error.statement}`);
  }
  return error;
}

/** A commit that has failed in another way may have stored. */
function afterFailure({ code, message }) {
  return ['ESQL', 'ECONFLICT', 'EBUSY'].includes(code)
    ? `the transaction was rolled back, run it again: ${message}`
    : `the transaction has ended: ${message}`;
}

class Session {
  #shared;
  #machine; // from the first call on
  #tx;
  #last; // a promise for the end of the last call; undefined: no call is running
  #hasBegun = false; // by begin()
  #failure; // it has ended that transaction, whose other statements must not commit one by one
  #isRollingBack = false;
  #isReleased = false;

  constructor(shared) {
    this.#shared = shared;
  }

  /** `options` are those of run() of a transaction. */
  async run(sql, params, options = {}) {
    const flags = options.insertId === false ? NO_INSERT_ID : 0;
    return (await this.#submit((machine) => machine.run(sql, flags), [[sql, params]], options))[0];
  }

  /** Runs all statements or none, in one request. */
  batch(statements, options) {
    const texts = statements.map(([sql]) => sql);
    return this.#submit((machine) => machine.runTogether(texts), statements, options);
  }

  /** Only outside a transaction can it have any number of rows. */
  async* stream(sql, params, options) {
    try {
      yield* (await this.run(sql, params, { ...options, streams: true })).rows;
    } catch (error) {
      throw this.#shared.adapt(error);
    }
  }

  /** `options` are those of begin() of a namespace. */
  async begin(options) {
    await this.#submit((machine) => machine.begin(), [], { begin: options });
    this.#hasBegun = true;
  }

  /** After an error, each statement fails until rollback(). */
  async commit(options = {}) {
    await this.#submit((machine) => machine.commit(), [], options);
    this.#hasBegun = false;
  }

  /** Kysely 0.28 still sends the statements that have waited. They must not commit one by one. */
  async rollback() {
    const hadBegun = this.#hasBegun;
    this.#isRollingBack ||= hadBegun;
    while (this.#last) {
      await this.#last;
    }
    this.#hasBegun = false;
    this.#failure = undefined;
    this.#machine?.rollBack();
    await this.#takeTx()?.rollback();
    if (hadBegun) {
      await nextTurn();
      this.#isRollingBack = false;
    }
  }

  /** A transaction that raw SQL has begun stays open, for the next users of the connection. */
  release() {
    this.#isReleased = true;
    if (this.#hasBegun) {
      return this.rollback().then(() => this.release());
    }
    if (this.#machine?.inTransaction()) {
      this.#shared.unfinished.add(this);
    } else {
      this.#shared.unfinished.delete(this);
      this.#machine?.publish(this.#shared.machine);
    }
    return undefined;
  }

  #takeTx() {
    const tx = this.#tx;
    this.#tx = undefined;
    return tx;
  }

  async #submit(start, statements, options) {
    if (this.#isReleased || this.#isRollingBack) {
      throw new classes.StateError('the transaction has ended: begin a new one', 'ESTATE');
    }
    if (!this.#machine && this.#shared.isSettling) {
      const kept = copyOf(statements); // the caller may change them meanwhile
      return this.#shared.later(() => this.#submit(start, kept, options));
    }
    const [unfinished] = this.#machine ? [] : this.#shared.unfinished;
    if (unfinished) {
      const call = unfinished.#inTurn(start, statements, options);
      return this.#shared.settle(call.finally(() => unfinished.release()));
    }
    return this.#inTurn(start, this.#last ? copyOf(statements) : statements, options);
  }

  async #inTurn(start, statements, options) {
    const before = this.#last;
    let end;
    const ended = new Promise((resolve) => { end = resolve; });
    this.#last = ended;
    try {
      if (before) {
        await before;
      }
      return await this.#start(start, statements, options);
    } catch (error) {
      if (this.#hasBegun && !this.#machine.inTransaction()) {
        this.#failure ??= [statusOf(error), afterFailure(error), 0, error.reason];
      }
      throw this.#shared.adapt(error);
    } finally {
      if (this.#last === ended) {
        this.#last = undefined;
      }
      end();
    }
  }

  #start(start, statements, options) {
    if (this.#failure) {
      throw makeError(...this.#failure);
    }
    const isFirst = !this.#machine;
    if (isFirst) {
      this.#machine = new native.Session();
      this.#machine.follow(this.#shared.machine);
    }
    const step = start(this.#machine);
    if (step[0] === EXEC && !this.#isReleased) {
      this.#machine.announce(this.#shared.machine);
    }
    const results = this.#drive(step, statements, options);
    const changesConnection = isFirst && !options.begin && [DONE, TX_BEGIN].includes(step[0]);
    return changesConnection ? this.#shared.settle(results) : results;
  }

  /** Makes the calls that the machine asks for. */
  async #drive(first, statements, options) {
    let step = first, results, failure;
    const onCounters = (fields) => this.#machine.setCounters(...fields);
    for (;;) {
      const [action, rollsBack, flags, before, texts, hasCounters] = step;
      if (rollsBack) {
        await this.#takeTx()?.rollback();
      }
      if (action === DONE) {
        break;
      }
      const own = Array.from(texts, (sql, i) => [sql ?? statements[i][0], statements[i][1]]);
      try {
        const all = await this.#call(action, flags, [...before, ...own],
          hasCounters ? { ...options, onCounters } : options);
        const got = all.slice(before.length);
        results = own.length > 0 ? got : results;
        step = this.#machine.succeed(got.flatMap((one) => [one.lastInsertId, one.rowsAffected]));
      } catch (error) {
        step = this.#machine.fail(statusOf(error), error.reason ?? 0, String(error.message),
          error.statement ?? 0, this.#tx?.[GOES_ON] ?? false);
        failure = renumber(error, before.length);
      }
    }
    const [, , ownError, column, value] = step;
    if (ownError || failure) {
      throw ownError ? makeError(...ownError) : failure;
    }
    return results ?? [ownResult(column, value, options)];
  }

  async #call(action, flags, statements, options) {
    const database = this.#shared.database ?? await this.#shared.promised;
    const level = options.forUpdate ? 'linearizable' : options.level ?? this.#shared.readLevel;
    switch (action) {
      case TX_BEGIN:
        this.#tx = await database.begin(
          { ...options.begin ?? optionsOfFlag(flags), readLevel: level });
        return [];
      case TX_RUN:
        return this.#tx.batch(statements, options);
      case TX_COMMIT:
        return [await this.#takeTx()[COMMIT_RESULT](options)];
      case EXEC:
        return database.transaction(statements, options);
      default:
        return [options.streams
          ? { rows: database.stream(...statements[0], { level }), rowsAffected: 0, lastInsertId: 0 }
          : await database.run(...statements[0], { ...options, level })];
    }
  }
}

/** What the sessions of one query builder share. */
class SharedConnection {
  machine = new native.Session();
  unfinished = new Set(); // released sessions with an open transaction
  isSettling = false; // see settle()
  database;
  promised; // instead of `database`
  #waiting = new Set();

  /** `adapt` gives an error the form that the programs of the query builder know. */
  constructor(database, readLevel, adapt = (error) => error) {
    const checked = checkDatabase(database);
    this[checked.then ? 'promised' : 'database'] = checked;
    this.adapt = adapt;
    this.readLevel = readLevel;
  }

  /** The caller releases it. */
  session() {
    return new Session(this);
  }

  async withSession(work) {
    const session = this.session();
    try {
      return await work(session);
    } finally {
      await session.release();
    }
  }

  /** New sessions wait for `call`, so a PRAGMA or BEGIN without `await` counts for them. */
  settle(call) {
    this.isSettling = true;
    call.catch(ignore).then(nextTurn).then(() => { // by now, its session is released
      this.isSettling = false;
      for (const start of this.#waiting) {
        if (this.isSettling) {
          break;
        }
        this.#waiting.delete(start);
        start();
      }
    });
    return call;
  }

  later(work) {
    const inOwnContext = AsyncResource.bind(work);
    return new Promise((resolve) => { this.#waiting.add(() => resolve(inOwnContext())); });
  }

  /** The caller owns the database, so it stays open. */
  async close() {
    for (const session of this.unfinished) {
      await session.rollback();
      session.release();
    }
  }
}

module.exports = { SharedConnection };
