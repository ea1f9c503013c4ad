'use strict';

/** Checks the first argument of a driver. */
function checkDatabase(database) {
  if (typeof database?.begin !== 'function') {
    const given = database instanceof Promise ? 'a promise' : typeof database;
    throw new TypeError(`pass the result of "await connect(...)" or a namespace, not ${given}`);
  }
  return database;
}

/** Query builders put names in double quotes. SQLite would take an unknown one for a text. */
const strict = (sql) => `/*strict_names*/${sql}`;

module.exports = { checkDatabase, strict };
