'use strict';
// What the drivers share.

const { checkReadLevel } = require('../levels');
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

// Kysely and Drizzle put names in double quotes, and SQLite takes an unknown one for a text. Strict
// names prevent this, but raw SQL may mean a text. So a query with double quotes of its own has a
// `looseSql`, in which the builder's names are in backticks. Knex and Prisma always write those.
const inBackticks = (name) => `\`${name.replaceAll('`', '``')}\``;
const textOf = ({ sql, looseSql }) => looseSql ?? `/*strict_names*/${sql}`;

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

module.exports = {
  FOR_UPDATE, checkDatabase, checkMode, checkReadLevel, inBackticks, modeFor, textOf,
};
