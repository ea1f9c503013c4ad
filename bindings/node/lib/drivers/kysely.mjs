// The dialect for Kysely: see docs/use/kysely.md. Kysely itself is only an ES module.

import {
  CompiledQuery, SqliteAdapter, SqliteDialect, SqliteIntrospector, SqliteQueryCompiler,
} from 'kysely';
import errors from '../errors.js';
import scope from '../scope.js';
import {
  FOR_UPDATE, checkDatabase, checkMode, checkReadLevel, inBackticks, modeFor, textOf,
} from './database.js';
import { SharedConnection } from './session.js';
import { errorsLike } from './sqlite-errors.js';

const { classes } = errors;
const quoted = (name) => `"${name.replaceAll('"', '""')}"`;

// These pass through executeQuery() like statements, because Kysely logs only that method.
const BEGIN = CompiledQuery.raw('begin');
const COMMIT = CompiledQuery.raw('commit');
const ROLLBACK = CompiledQuery.raw('rollback');

const LOCKS = ['ForUpdate', 'ForNoKeyUpdate', 'ForShare', 'ForKeyShare'];

class QueryCompiler extends SqliteQueryCompiler {
  #hasRawQuotes = false;
  #writesBackticks = false;

  compileQuery(...args) {
    this.#hasRawQuotes = this.#writesBackticks = false;
    const compiled = super.compileQuery(...args);
    if (!this.#hasRawQuotes) {
      return compiled;
    }
    this.#writesBackticks = true;
    return Object.freeze({ ...compiled, looseSql: super.compileQuery(...args).sql });
  }

  visitRaw(node) {
    this.#hasRawQuotes ||= node.sqlFragments.some((sql) => sql.includes('"'));
    super.visitRaw(node);
  }

  visitIdentifier(node) {
    if (this.#writesBackticks) {
      this.append(inBackticks(node.name));
    } else {
      super.visitIdentifier(node);
    }
  }

  /** Each kind of lock takes the lease. Then no row is locked by others, so none is skipped. */
  visitSelectModifier(node) {
    if (LOCKS.includes(node.modifier)) {
      this.append(FOR_UPDATE);
    } else if (node.modifier !== 'SkipLocked') {
      super.visitSelectModifier(node);
    }
  }
}

/** CompiledQuery.raw() does not pass the compiler. */
const sqlOf = (compiled) =>
  (compiled.query.sqlFragments?.[0] === compiled.sql ? compiled.sql : textOf(compiled));

/** A session is cheap, so there is no pool. */
class Connection {
  #session;
  #insertId;
  #mode;
  #timeout;
  #level; // instead of readLevel
  #txOptions; // of the next BEGIN

  constructor(session, insertId, mode) {
    this.#session = session;
    this.#insertId = insertId;
    this.#mode = mode;
  }

  async release() {
    await this.#session.release();
  }

  serveMigrator(timeout) {
    this.#mode = 'immediate';
    this.#level = 'linearizable';
    this.#timeout = timeout;
  }

  begin({ accessMode, isolationLevel }) {
    this.#txOptions =
      { readOnly: accessMode === 'read only', mode: modeFor(this.#mode, isolationLevel) };
    scope.beforeTransaction();
    return this.executeQuery(BEGIN);
  }

  async executeQuery(compiled) {
    if (compiled === BEGIN) {
      await this.#session.begin(this.#txOptions);
    } else if (compiled === COMMIT) {
      await this.#session.commit({ timeout: this.#timeout });
    } else if (compiled === ROLLBACK) {
      await this.#session.rollback();
    } else {
      return this.#run(compiled);
    }
    return { rows: [] };
  }

  #optionsFor({ sql, query }) {
    const insertId = this.#insertId && ['InsertQueryNode', 'RawNode'].includes(query.kind)
      && !query.returning;
    const forUpdate = sql.includes(FOR_UPDATE);
    return { insertId, forUpdate, timeout: this.#timeout, level: this.#level };
  }

  async #run(compiled) {
    const options = this.#optionsFor(compiled);
    const result = await this.#session.run(sqlOf(compiled), compiled.parameters, options);
    if (result.rows.length > 0 || compiled.query.kind === 'SelectQueryNode') {
      return { rows: result.rows };
    }
    return {
      rows: [],
      numAffectedRows: BigInt(result.rowsAffected),
      insertId:
        options.insertId && result.rowsAffected > 0 ? BigInt(result.lastInsertId) : undefined,
    };
  }

  async* streamQuery(compiled) {
    if (compiled.query.kind !== 'SelectQueryNode') {
      yield await this.#run(compiled);
      return;
    }
    const options = this.#optionsFor(compiled);
    for await (const row of this.#session.stream(sqlOf(compiled), compiled.parameters, options)) {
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
      connection.serveMigrator(this.#timeout);
    });
    turn.lock = await (await this.#database).kv.lock(options.lockTable);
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
    return (await super.getTables(options))
      .filter(({ name }) => !name.startsWith('_debros_') && name !== 'debros_seals');
  }
}

/** Libraries such as better-auth choose their SQL by the class of the dialect. */
export class DebrosDialect extends SqliteDialect {
  #adapt;
  #database;
  #insertId;
  #migrationTimeout;
  #mode;
  #readLevel;

  constructor({
    database, insertId = true, migrationTimeout = Infinity, mode, readLevel, errors: style,
  }) {
    super({});
    this.#readLevel = checkReadLevel(readLevel);
    this.#adapt = errorsLike(style);
    this.#mode = checkMode(mode);
    this.#migrationTimeout = migrationTimeout;
    this.#database = checkDatabase(database);
    this.#insertId = insertId;
  }

  createDriver() {
    const command = (verb) => async (connection, name) => {
      await connection.executeQuery(CompiledQuery.raw(`${verb} ${quoted(name)}`));
    };
    const shared = new SharedConnection(this.#database, this.#readLevel, this.#adapt);
    return {
      init: async () => {},
      destroy: () => shared.close(),
      acquireConnection: async () => new Connection(shared.session(), this.#insertId, this.#mode),
      releaseConnection: (connection) => connection.release(),
      beginTransaction: (connection, settings) => connection.begin(settings),
      commitTransaction: (connection) => connection.executeQuery(COMMIT),
      rollbackTransaction: (connection) => connection.executeQuery(ROLLBACK),
      savepoint: command('savepoint'),
      rollbackToSavepoint: command('rollback to'),
      releaseSavepoint: command('release'),
    };
  }

  createQueryCompiler() {
    return new QueryCompiler();
  }

  createAdapter() {
    return new Adapter(this.#database, this.#migrationTimeout);
  }

  createIntrospector(db) {
    return new Introspector(db);
  }
}
