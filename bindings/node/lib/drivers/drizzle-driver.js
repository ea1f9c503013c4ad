'use strict';
// The driver for Drizzle: see docs/use/drizzle.md. Drizzle has one copy of its classes for `import`
// and one for `require`. `orm` has those of the program, so that `instanceof` works there.

const { AsyncLocalStorage } = require('node:async_hooks');
const { retryOnConflict } = require('../retry');
const { aroundTransaction } = require('../scope');
const { checkMode, checkReadLevel, inBackticks, modeFor, textOf } = require('./database');
const { guardOf } = require('./drizzle-cache');
const { applyMigrations } = require('./drizzle-migrator');
const { SharedConnection } = require('./session');
const { errorsLike } = require('./sqlite-errors');

// In a transaction, an id that the program could read would conflict with each other INSERT.
const OPTIONS = { arrays: true, insertId: false };

/** Gives a result the form that Drizzle expects. It maps arrays itself, but not those of `sql`. */
function toAnswer({ columns, rows, rowsAffected, lastInsertId }, method, isMapped) {
  const toObject = (row) => Object.fromEntries(columns.map((name, i) => [name, row[i]]));
  const all = method === 'values' || (isMapped && method !== 'run') ? rows : rows.map(toObject);
  if (method === 'run') {
    return { rows: all, rowsAffected, lastInsertId: lastInsertId || undefined };
  }
  return { rows: method === 'get' ? all[0] : all };
}

const isMapped = (prepared) => Boolean(prepared.fields || prepared.customResultMapper);

// drizzle-kit copies a table with this statement, and can name a column that the old one lacks.
const COPY_OF_KIT = /^\s*INSERT INTO `__new_\w+`\([\w", ]+\) SELECT [\w", ]+ FROM `\w+`;?\s*$/;

const dialectClass = (orm) => class Dialect extends orm.SQLiteAsyncDialect {
  static [orm.entityKind] = 'DebrosDialect';

  sqlToQuery(sql, invokeSource) {
    const { casing, escapeParam, escapeString } = this;
    const build = (escapeName) =>
      sql.toQuery({ casing, escapeName, escapeParam, escapeString, invokeSource });
    let nNames = 0;
    const query = build((name) => {
      nNames++;
      return this.escapeName(name);
    });
    const hasOnlyNames = query.sql.split('"').length === 2 * nNames + 1;
    return hasOnlyNames || COPY_OF_KIT.test(query.sql)
      ? query
      : { ...query, looseSql: build(inBackticks).sql };
  }
};

const inNested = new AsyncLocalStorage(); // numbers of nested transactions, the innermost first
const MAX_NESTED = 64; // A timer inherits the numbers, so they could grow without end.
let nNested = 0;

/**
 * A savepoint undoes all later writes, also those of a sibling. So nested transactions take turns,
 * and `work` ends only after them. `running` has each one by its number, with the end of its last
 * child. `own` is that of `tx`.
 */
async function runWithTurns(work, tx, running = new Map(), own = 0) {
  const self = { nest: tx.transaction.bind(tx), turn: Promise.resolve() };
  running.set(own, self);
  tx.transaction = async (nested) => {
    // The function of a child can use the `tx` of its parent.
    const around = inNested.getStore() ?? [];
    const parent = running.get([...around, own, 0].find((one) => running.has(one)));
    const number = ++nNested;
    const chain = [number, ...around.slice(0, MAX_NESTED)];
    const start = (inner) => inNested.run(chain, runWithTurns, nested, inner, running, number);
    const done = parent.turn.then(() => parent.nest(start));
    const forget = () => running.delete(number);
    parent.turn = done.then(forget, forget);
    return done;
  };
  try {
    return await work(tx);
  } finally {
    for (let awaited; awaited !== self.turn;) { // Promise.all() can fail before its last child.
      awaited = self.turn;
      await awaited;
    }
  }
}

const sessionClass = (orm) => class Session extends orm.SQLiteRemoteSession {
  static [orm.entityKind] = 'DebrosSession';
  #target; // the shared connection, or the session of a transaction
  #options;

  constructor(target, dialect, schema, options) {
    super(undefined, dialect, schema, undefined, options);
    this.#target = target;
    this.#options = options;
  }

  #call(method, ...args) {
    const call = (session) => session[method](...args, OPTIONS);
    return this.#options.isTransaction ? call(this.#target) : this.#target.withSession(call);
  }

  prepareQuery(query, ...more) {
    const prepared = super.prepareQuery(query, ...more);
    prepared.client = async (_, params, method) =>
      toAnswer(await this.#call('run', textOf(query), params), method, isMapped(prepared));
    if (this.#options.isTransaction && prepared.queryMetadata?.type === 'select') {
      prepared.cache = undefined; // a transaction finds conflicts only in what it has read itself
    } else if (this.#options.cache && prepared.queryMetadata) {
      guardOf(this.#options.cache).watch(prepared, this.#options.ends);
    }
    return prepared;
  }

  async batch(queries) {
    const prepared = queries.map((query) => query._prepare());
    const built = prepared.map((one) => one.getQuery());
    built.forEach(({ sql, params }) => this.logger.logQuery(sql, params));
    const results = await this.#call('batch', built.map((one) => [textOf(one), one.params]));
    return prepared.map((one, i) =>
      one.mapResult(toAnswer(results[i], built[i].method, isMapped(one)), true));
  }

  extractRawGetValueFromBatchResult({ rows }) {
    return rows;
  }

  transaction(work, { accessMode, behavior, timeout } = {}) {
    const { dialect, schema } = this;
    const mode = behavior === 'exclusive' ? 'immediate' : behavior ?? modeFor(this.#options.mode);
    return aroundTransaction(() => this.#target.withSession(async (tx) => {
      await tx.begin({ readOnly: accessMode === 'read only', mode, timeout });
      const ends = this.#options.cache && new Map();
      const session =
        new Session(tx, dialect, schema, { ...this.#options, isTransaction: true, ends });
      const result = await runWithTurns(
        work, new orm.SQLiteProxyTransaction('async', dialect, session, schema));
      await tx.commit().finally(() => ends && Promise.all([...ends.values()].map((end) => end())));
      return result;
    }));
  }
};

function relationsOf(orm, fullSchema) {
  const { tables, tableNamesMap } =
    orm.extractTablesRelationalConfig(fullSchema, orm.createTableRelationsHelpers);
  return { fullSchema, schema: tables, tableNamesMap };
}

module.exports = (orm) => {
  const Dialect = dialectClass(orm);
  const Session = sessionClass(orm);

  function drizzle(database, { schema, casing, logger, cache, mode, readLevel, errors } = {}) {
    const dialect = new Dialect({ casing });
    const relations = schema && relationsOf(orm, schema);
    const connection =
      new SharedConnection(database, checkReadLevel(readLevel), errorsLike(errors));
    const session = new Session(connection, dialect, relations, {
      logger: logger === true ? new orm.DefaultLogger() : logger || undefined,
      cache,
      mode: checkMode(mode),
    });
    const db = new orm.SqliteRemoteDatabase('async', dialect, session, relations);
    db.$client = database;
    if (cache) {
      db.$cache = Object.assign(cache, { invalidate: cache.onMutate });
    }
    return db;
  }

  /** The transaction also reads what is applied, so several programs can start at once. */
  async function migrate(db, config) {
    const migrations = orm.readMigrationFiles(config);
    const timeout = config.migrationTimeout ?? Infinity;
    const work = (tx) => applyMigrations(orm.sql, tx, migrations, config);
    await retryOnConflict(() => db.transaction(work, { behavior: 'immediate', timeout }));
  }

  return { drizzle, migrate };
};
