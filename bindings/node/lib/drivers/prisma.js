'use strict';
// The driver adapter for Prisma: see docs/use/prisma.md. It stores values in the same form as
// Prisma's adapter for better-sqlite3, so a loaded SQLite file works.

const { isDate } = require('node:util/types');
const { Reason, classes } = require('../errors');
const { checkDatabase, checkMode, checkReadLevel, modeFor } = require('./database');
const { SharedConnection } = require('./session');

const OPTIONS = { arrays: true, insertId: false }; // Prisma reads new ids with RETURNING

// Declared types, with the numbers of Prisma's ColumnTypeEnum.
const TYPES = {
  INTEGER: 0, INT: 0, BIGINT: 1, FLOAT: 2, REAL: 3, DOUBLE: 3, DECIMAL: 4, BOOLEAN: 5, TEXT: 7,
  DATE: 8, TIME: 9, DATETIME: 10, TIMESTAMP: 10, JSONB: 11, BLOB: 13,
};

const TIMESTAMPS = {
  'iso8601': (date) => date.toISOString().replace('Z', '+00:00'),
  'unixepoch-ms': (date) => date.getTime(),
};

// Prisma passes these parameters as text.
const PARSERS = {
  int: Number, float: Number, decimal: Number, bigint: BigInt,
  datetime: (text) => new Date(text), bytes: (text) => Buffer.from(text, 'base64'),
};

// The `divide` of a model; quoted text and comments; a ? with the divisions beside it.
const PARAMETER = new RegExp([
  /(?<=` = \()(?<column>`main`\.`[^`]*`\.`[^`]*`) \/ \?/,
  /'[^']*'|"[^"]*"|`[^`]*`|\[[^\]]*\]|--[^\n]*|\/\*[^]*?(?:\*\/|$)/,
  /(?<before>\/\s*)?\?(?!\d)(?=(?<after>\s*\/(?!\*))?)/,
].map((part) => part.source).join('|'), 'g');

/**
 * SQLite stores 25.00 as an integer, and a division of integers drops the fraction. Elsewhere a
 * whole decimal stays an integer: a REAL loses digits above 2^53, and is '25.0' as text.
 */
function keepFractions({ sql, args, argTypes }, values) {
  const reals = [...values];
  let count = 0;
  const text = sql.replace(PARAMETER, (token, column, before, after) => {
    const i = token.endsWith('?') && !/^(--|\/\*)/.test(token) ? count++ : -1;
    if (!['decimal', 'float'].includes(argTypes[i]?.scalarType)) {
      return token;
    }
    if (column) {
      return `iif(${column} % ?${i + 1}, 1.0 * ${column}, ${column}) / ?${i + 1}`;
    }
    // A plain number of raw SQL has this type too, but only a Decimal comes as text.
    if ((before || after) && typeof args[i] === 'string' && Number.isSafeInteger(values[i])) {
      reals[i] = `${values[i]}.0`; // the division reads it as a REAL
    }
    return token;
  });
  return count === values.length ? [text, reals] : [sql, values]; // $1 and ?1 have other places
}

/** An expression has no declared type, so its values decide. */
function typeOfValues(values) {
  const first = values.find((value) => value !== null) ?? 0;
  if (typeof first === 'string' || typeof first === 'object') {
    return typeof first === 'string' ? TYPES.TEXT : TYPES.BLOB;
  }
  const isReal = (value) => typeof value === 'number' && !Number.isSafeInteger(value);
  return values.some(isReal) ? TYPES.REAL : TYPES.BIGINT;
}

function toCell(value, type) {
  if (typeof value === 'number' && type === TYPES.DATETIME) {
    return new Date(value).toISOString();
  }
  if (typeof value === 'number' && (type === TYPES.INTEGER || type === TYPES.BIGINT)) {
    return Math.trunc(value);
  }
  // SQLite stores a JSON number as a number.
  const isText = typeof value === 'bigint' || (typeof value === 'number' && type === TYPES.JSONB);
  return isText ? String(value) : value;
}

const fieldsOf = (list) => ({ fields: list.split(', ').map((name) => name.split('.').pop()) });

// Messages of SQLite, and what Prisma needs for its error codes.
const KINDS = [
  [/UNIQUE constraint failed: (.*)/,
    (list) => ({ kind: 'UniqueConstraintViolation', constraint: fieldsOf(list) })],
  [/NOT NULL constraint failed: (.*)/,
    (list) => ({ kind: 'NullConstraintViolation', constraint: fieldsOf(list) })],
  [/FOREIGN KEY constraint failed/,
    () => ({ kind: 'ForeignKeyConstraintViolation', constraint: { foreignKey: {} } })],
  [/no such table: (.*)/, (table) => ({ kind: 'TableDoesNotExist', table })],
  [/(?:no such column:|has no column named) (.*)/,
    (column) => ({ kind: 'ColumnNotFound', column })],
];

function kindOf({ code, message, reason, sqliteCode }) {
  if (reason === Reason.LOCKED) {
    return { kind: 'SocketTimeout' }; // P1008, as for SQLITE_BUSY
  }
  if (code === 'ECONFLICT' && reason !== Reason.STALE_RECEIPT) {
    return { kind: 'TransactionWriteConflict' };
  }
  const [pattern, describe] = KINDS.find(([one]) => one.test(message)) ?? [];
  return describe?.(pattern.exec(message)[1])
    ?? { kind: 'sqlite', extendedCode: sqliteCode, message };
}

/** Prisma knows the error of an adapter by its name. `cause.cause` is our own error. */
function rethrow(error) {
  if (!(error instanceof classes.DebrosError)) {
    throw error;
  }
  const cause =
    { ...kindOf(error), originalCode: error.code, originalMessage: error.message, cause: error };
  throw Object.assign(new Error(error.message, { cause }), { name: 'DriverAdapterError' });
}

/** The methods that the adapter and a transaction share. */
function queryable(target, toTimestamp) {
  function run(query) {
    const { sql, args, argTypes } = query;
    const values = args.map((arg, i) => {
      const value = typeof arg === 'string' ? PARSERS[argTypes[i].scalarType]?.(arg) ?? arg : arg;
      return isDate(value) ? toTimestamp(value) : value;
    });
    const statement = sql.includes('/') ? keepFractions(query, values) : [sql, values];
    return target.run(...statement, OPTIONS).catch(rethrow);
  }

  return {
    provider: 'sqlite',
    adapterName: 'debros',
    executeRaw: async (query) => (await run(query)).rowsAffected,
    async queryRaw(query) {
      const { columns, types, rows } = await run(query);
      const columnTypes = types.map(
        (name, i) => TYPES[name.toUpperCase()] ?? typeOfValues(rows.map((row) => row[i])));
      return {
        columnNames: columns,
        columnTypes,
        rows: rows.map((row) => row.map((value, i) => toCell(value, columnTypes[i]))),
      };
    },
  };
}

function transaction(tx, toTimestamp) {
  const command = (verb) => (name) => tx.run(`${verb} ${name}`).catch(rethrow);
  return {
    ...queryable(tx, toTimestamp),
    options: { usePhantomQuery: true }, // Prisma calls commit(), and sends no COMMIT
    commit: () => tx.commit().catch(rethrow).finally(() => tx.release()),
    rollback: async () => tx.release(),
    createSavepoint: command('SAVEPOINT'),
    rollbackToSavepoint: command('ROLLBACK TO'),
    releaseSavepoint: command('RELEASE'),
  };
}

class PrismaDebros {
  provider = 'sqlite';
  adapterName = 'debros';
  #database;
  #mode;
  #readLevel;
  #toTimestamp;

  constructor(database, { timestampFormat = 'iso8601', mode, readLevel } = {}) {
    if (!Object.hasOwn(TIMESTAMPS, timestampFormat)) {
      throw new RangeError(`timestampFormat is ${timestampFormat}: use iso8601 or unixepoch-ms`);
    }
    this.#database = checkDatabase(database);
    this.#mode = checkMode(mode);
    this.#readLevel = checkReadLevel(readLevel);
    this.#toTimestamp = TIMESTAMPS[timestampFormat];
  }

  async connect() {
    const shared = new SharedConnection(await this.#database, this.#readLevel);
    const run = (...args) => shared.withSession((session) => session.run(...args));
    return {
      ...queryable({ run }, this.#toTimestamp),
      startTransaction: async (isolationLevel) => {
        const session = shared.session();
        await session.begin({ mode: modeFor(this.#mode, isolationLevel) }).catch(rethrow);
        return transaction(session, this.#toTimestamp);
      },
      executeScript: () => Promise.reject(new Error('apply scripts with "debros migrate"')),
      dispose: () => shared.close(),
    };
  }
}

module.exports = { PrismaDebros };
