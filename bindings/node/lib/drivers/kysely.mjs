// The dialect for Kysely: see docs/kysely.md. Kysely itself is only an ES module.

import { CompiledQuery, SqliteAdapter, SqliteIntrospector, SqliteQueryCompiler } from 'kysely';
import errors from '../errors.js';
import { checkDatabase, strict } from './database.js';

const { classes } = errors;
const quoted = (name) => `"${name.replaceAll('"', '""')}"`;

// These pass through executeQuery() like statements, because Kysely logs only that method.
const BEGIN = CompiledQuery.raw('begin');
const BEGIN_READ_ONLY = CompiledQuery.raw('begin');
const COMMIT = CompiledQuery.raw('commit');
const ROLLBACK = CompiledQuery.raw('rollback');

/** It only remembers its transaction, so there is no pool. */
class Connection {
  #database;
  #insertId;
  #tx;
  timeout; // set for the connection of a migrator

  constructor(database, insertId) {
    this.#database = database;
    this.#insertId = insertId;
  }

  async executeQuery(compiled) {
    if (compiled === BEGIN || compiled === BEGIN_READ_ONLY) {
      this.#tx = await this.#database.begin({ readOnly: compiled === BEGIN_READ_ONLY });
    } else if (compiled === COMMIT || compiled === ROLLBACK) {
      const { timeout } = this;
      await (compiled === COMMIT ? this.#tx.commit({ timeout }) : this.#tx.rollback());
      this.#tx = undefined; // after a failed commit, statements fail until the rollback
    } else {
      return this.#run(compiled);
    }
    return { rows: [] };
  }

  async #run({ sql, parameters, query }) {
    const insertId = this.#insertId && ['InsertQueryNode', 'RawNode'].includes(query.kind)
      && !query.returning;
    const result = await (this.#tx ?? this.#database)
      .run(strict(sql), parameters, { insertId, timeout: this.timeout });
    if (result.rows.length > 0 || query.kind === 'SelectQueryNode') {
      return { rows: result.rows };
    }
    return {
      rows: [],
      numAffectedRows: BigInt(result.rowsAffected),
      insertId: insertId && result.rowsAffected > 0 ? BigInt(result.lastInsertId) : undefined,
    };
  }

  async* streamQuery(compiled) {
    if (this.#tx || compiled.query.kind !== 'SelectQueryNode') {
      yield await this.#run(compiled);
      return;
    }
    for await (const row of this.#database.stream(strict(compiled.sql), compiled.parameters)) {
      yield { rows: [row] };
    }
  }
}

class Adapter extends SqliteAdapter {
  #database;
  #timeout;
  #last; // a promise for the end of the last migrator
  #turns = new WeakMap(); // by the options, which are one object for each run of a migrator

  constructor(database, timeout) {
    super();
    this.#timeout = timeout;
    this.#database = database;
  }

  get supportsMultipleConnections() {
    return true;
  }

  get supportsTransactionalDdl() {
    return true;
  }

  /** The migrators of one program wait in a queue, because each waiter of a lock has a thread. */
  async acquireMigrationLock(db, options) {
    const turn = {};
    const before = this.#last;
    this.#turns.set(options, turn);
    this.#last = new Promise((resolve) => { turn.end = resolve; });
    await before;
    // A migrator does all its work on this connection, and then drops it.
    await db.getExecutor().provideConnection(async (connection) => {
      connection.timeout = this.#timeout;
    });
    turn.lock = await this.#database.kv.lock(options.lockTable);
  }

  /** Kysely also calls it when it did not get the lock. */
  async releaseMigrationLock(db, options) {
    const turn = this.#turns.get(options);
    try {
      await turn.lock?.release();
    } catch (error) {
      // Renewals wait behind a long statement. This error would hide the result of the migrator.
      if (!(error instanceof classes.LockLostError)) {
        throw error;
      }
    } finally {
      turn.end();
    }
  }
}

class Introspector extends SqliteIntrospector {
  async getTables(options) {
    return (await super.getTables(options)).filter(({ name }) => !name.startsWith('_debros_'));
  }
}

export class DebrosDialect {
  #database;
  #insertId;
  #migrationTimeout;

  constructor({ database, insertId = true, migrationTimeout = Infinity }) {
    this.#migrationTimeout = migrationTimeout;
    this.#database = checkDatabase(database);
    this.#insertId = insertId;
  }

  createDriver() {
    const command = (verb) => async (connection, name) => {
      await connection.executeQuery(CompiledQuery.raw(`${verb} ${quoted(name)}`));
    };
    return {
      init: async () => {},
      destroy: async () => {}, // the caller owns the database
      acquireConnection: async () => new Connection(this.#database, this.#insertId),
      releaseConnection: async () => {},
      beginTransaction: (connection, settings) =>
        connection.executeQuery(settings.accessMode === 'read only' ? BEGIN_READ_ONLY : BEGIN),
      commitTransaction: (connection) => connection.executeQuery(COMMIT),
      rollbackTransaction: (connection) => connection.executeQuery(ROLLBACK),
      savepoint: command('savepoint'),
      rollbackToSavepoint: command('rollback to'),
      releaseSavepoint: command('release'),
    };
  }

  createQueryCompiler() {
    return new SqliteQueryCompiler();
  }

  createAdapter() {
    return new Adapter(this.#database, this.#migrationTimeout);
  }

  createIntrospector(db) {
    return new Introspector(db);
  }
}
