'use strict';
// Gives errors the words and fields that programs for SQLite look for.

const { Reason } = require('../errors');

// https://sqlite.org/rescode.html
const PRIMARY = ['OK', 'ERROR', 'INTERNAL', 'PERM', 'ABORT', 'BUSY', 'LOCKED', 'NOMEM', 'READONLY',
  'INTERRUPT', 'IOERR', 'CORRUPT', 'NOTFOUND', 'FULL', 'CANTOPEN', 'PROTOCOL', 'EMPTY', 'SCHEMA',
  'TOOBIG', 'CONSTRAINT', 'MISMATCH', 'MISUSE', 'NOLFS', 'AUTH', 'FORMAT', 'RANGE', 'NOTADB'];
const CONSTRAINTS = ['', 'CHECK', 'COMMITHOOK', 'FOREIGNKEY', 'FUNCTION', 'NOTNULL', 'PRIMARYKEY',
  'TRIGGER', 'UNIQUE', 'VTAB', 'ROWID', 'PINNED', 'DATATYPE'];

const STYLES = ['debros', 'sqlite3', 'better-sqlite3'];

function adapt(error, style) {
  if (!error?.sqliteCode || error.extendedCode) {
    return error;
  }
  error.errno = error.sqliteCode & 0xff;
  const name = `SQLITE_${PRIMARY[error.errno] ?? 'ERROR'}`;
  const kind = name === 'SQLITE_CONSTRAINT' && CONSTRAINTS[error.sqliteCode >> 8];
  error.extendedCode = kind ? `${name}_${kind}` : name;
  const [number] = /^(statement \d+: )?/.exec(error.message);
  const words = error.message.slice(number.length);
  if (style === 'better-sqlite3') {
    return Object.assign(error, { code: error.extendedCode, message: words });
  }
  error.message = `${style === 'debros' ? number : ''}${name}: ${words}`;
  if (style === 'sqlite3' || error.reason === Reason.LOCKED) {
    error.code = name;
  }
  return error;
}

/** `style` is the option `errors` of a driver. Returns a function that changes an error. */
function errorsLike(style = 'debros') {
  if (!STYLES.includes(style)) {
    throw new TypeError(`the option errors is '${style}': use one of ${STYLES.join(', ')}`);
  }
  return (error) => adapt(error, style);
}

module.exports = { errorsLike };
