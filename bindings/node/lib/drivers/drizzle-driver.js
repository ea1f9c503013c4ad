'use strict';
// The driver for Drizzle: see docs/drizzle.md. Drizzle has one copy of its classes for `import`
// and one for `require`. `orm` has those of the program, so that `instanceof` works there.

const { retryOnConflict } = require('../retry');
const { checkDatabase, strict } = require('./database');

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

const sessionClass = (orm) => class Session extends orm.SQLiteRemoteSession {
  static [orm.entityKind] = 'DebrosSession';
  #target; // a namespace or a transaction
  #options;

  constructor(target, dialect, schema, options) {
    super(undefined, dialect, schema, undefined, options);
    this.#target = target;
    this.#options = options;
  }

  prepareQuery(...args) {
    const prepared = super.prepareQuery(...args);
    prepared.client = async (sql, params, method) =>
      toAnswer(await this.#target.run(strict(sql), params, OPTIONS), method, isMapped(prepared));
    if (this.#options.isTransaction && prepared.queryMetadata?.type === 'select') {
      prepared.cache = undefined; // a transaction finds conflicts only in what it has read itself
    }
    return prepared;
  }

  async batch(queries) {
    const prepared = queries.map((query) => query._prepare());
    const built = prepared.map((one) => one.getQuery());
    built.forEach(({ sql, params }) => this.logger.logQuery(sql, params));
    const results = await this.#target.transaction(
      built.map(({ sql, params }) => [strict(sql), params]), OPTIONS);
    return prepared.map((one, i) =>
      one.mapResult(toAnswer(results[i], built[i].method, isMapped(one)), true));
  }

  extractRawGetValueFromBatchResult({ rows }) {
    return rows;
  }

  transaction(work, { accessMode, timeout } = {}) {
    const { dialect, schema } = this;
    return this.#target.transaction((tx) => {
      const session = new Session(tx, dialect, schema, { ...this.#options, isTransaction: true });
      return work(new orm.SQLiteProxyTransaction('async', dialect, session, schema));
    }, { readOnly: accessMode === 'read only', attempts: 1, timeout });
  }
};

function relationsOf(orm, fullSchema) {
  const { tables, tableNamesMap } =
    orm.extractTablesRelationalConfig(fullSchema, orm.createTableRelationsHelpers);
  return { fullSchema, schema: tables, tableNamesMap };
}

module.exports = (orm) => {
  const Session = sessionClass(orm);

  function drizzle(database, { schema, casing, logger, cache } = {}) {
    const dialect = new orm.SQLiteAsyncDialect({ casing });
    const relations = schema && relationsOf(orm, schema);
    const session = new Session(checkDatabase(database), dialect, relations,
      { logger: logger === true ? new orm.DefaultLogger() : logger || undefined, cache });
    const db = new orm.SqliteRemoteDatabase('async', dialect, session, relations);
    db.$client = database;
    if (cache) {
      db.$cache = Object.assign(cache, { invalidate: cache.onMutate });
    }
    return db;
  }

  /** The transaction also reads what is applied, so several programs can start at once. */
  async function migrate(db, config) {
    const migrations = orm.readMigrationFiles(config)
      .map((one) => ({ ...one, sql: one.sql.filter((text) => text.trim() !== '') }));
    const timeout = config.migrationTimeout ?? Infinity;
    await retryOnConflict(
      () => db.transaction((tx) => db.dialect.migrate(migrations, tx, config), { timeout }));
  }

  return { drizzle, migrate };
};
