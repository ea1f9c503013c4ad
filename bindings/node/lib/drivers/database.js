'use strict';
// What the drivers share.

const { Reason } = require('../errors');
const { checkMode } = require('../modes');
const { currentAttempt } = require('../retry');

const isPromise = (value) => typeof value?.then === 'function';

/** Checks the first argument of a driver. A promise is for settings that cannot await. */
function checkDatabase(database) {
  if (isPromise(database)) {
    const checked = Promise.resolve(database).then(checkDatabase);
    checked.catch(() => {}); // each query gets the error
    return checked;
  }
  if (typeof database?.begin !== 'function') {
    throw new TypeError(`pass the result of connect(...) or a namespace, not ${typeof database}`);
  }
  return database;
}

/** Calls `work` with the database, at once if it is there. */
const withDatabase = (database, work) =>
  (isPromise(database) ? database.then(work) : work(database));

/** Query builders put names in double quotes. SQLite would take an unknown one for a text. */
const strict = (sql) => `/*strict_names*/${sql}`;

/** SQLite has no FOR UPDATE, so the query builders write this comment. */
const FOR_UPDATE = '/*for update*/';

const WEAK_LEVEL = /^read (un)?committed$/i;

/**
 * The mode of a transaction; `mode` is the option of the driver. The SQLite drivers of these tools
 * have one connection and run one transaction at a time. So programs read, then write, and do not
 * retry: that needs the lease from the first statement.
 */
function modeFor(mode, isolationLevel) {
  if (mode === 'read committed' && isolationLevel && !WEAK_LEVEL.test(isolationLevel)) {
    return 'immediate';
  }
  return mode ?? (currentAttempt() > 0 ? 'optimistic' : 'immediate');
}

/** Throws the error. Programs for SQLite know "database is locked" by its code there. */
function asSqlite(error) {
  if (error?.reason === Reason.LOCKED) {
    error.code = 'SQLITE_BUSY';
  }
  throw error;
}

module.exports = { FOR_UPDATE, asSqlite, checkDatabase, checkMode, modeFor, strict, withDatabase };
