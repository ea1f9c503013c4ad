'use strict';
// The entrances of the Node.js package: by_node.js NODE_FOLDER. Each line of the input has a driver
// and a script. Each line of the output has the steps, as steps.py defines them.

const { createRequire } = require('node:module');
const path = require('node:path');
const readline = require('node:readline');
const { generatePrisma } = require('../nodejs/prisma/generate');

const need = createRequire(require.resolve('../../bindings/node'));

const ROLLBACK = new Error('the script rolls back');
const PATIENT = { maxWait: 120000, timeout: 120000 };
const folder = process.argv[2];
let prisma;

const DRIVERS = {
  knex: (database, options) => ({
    db: need('knex')(need('debros/knex').knexConfig(database, options)),
    run: async (db, sql) => ({ rows: await db.raw(sql) }),
    // Knex calls the function after a failed BEGIN too.
    transaction: (db, work) => db.transaction((tx) => tx.isCompleted() || work(tx)),
    close: (db) => db.destroy(),
  }),
  kysely(database, options) {
    const { Kysely, sql: { raw } } = need('kysely');
    const dialect = new (need('debros/kysely').DebrosDialect)({ database, ...options });
    return {
      db: new Kysely({ dialect }),
      async run(db, sql) {
        const { rows, numAffectedRows, insertId } = await raw(sql).execute(db);
        return { rows, changes: numAffectedRows, last_id: insertId };
      },
      transaction: (db, work) => db.transaction().execute(work),
      close: (db) => db.destroy(),
    };
  },
  drizzle: (database, options) => ({
    db: need('debros/drizzle').drizzle(database, options),
    async run(db, sql) {
      const { rows, rowsAffected, lastInsertId } = await db.run(sql);
      return { rows, changes: rowsAffected, last_id: lastInsertId };
    },
    transaction: (db, work) => db.transaction(work),
    close: (db) => db.run('ROLLBACK').catch(() => {}), // Drizzle has no close()
  }),
  prisma(database, options) {
    prisma ??= generatePrisma(path.dirname(folder));
    const adapter = new (need('debros/prisma').PrismaDebros)(database, options);
    return {
      db: new prisma.PrismaClient({ adapter, transactionOptions: PATIENT }),
      run: async (db, sql) => ({ rows: await db.$queryRawUnsafe(sql) }),
      transaction: (db, work) => db.$transaction(work),
      close: (db) => db.$disconnect(),
    };
  },
};

function failure(sql, error) {
  const cause = error.cause ?? error.meta?.driverAdapterError;
  return error.sqliteCode === undefined && cause
    ? failure(sql, cause)
    : { sql, error: error.message, code: error.sqliteCode ?? 0 };
}

const stepOf = (driver, db, sql) => driver.run(db, sql).then(({ rows, ...counts }) => (
  { sql, columns: rows[0] && Object.keys(rows[0]), rows: rows.map(Object.values), ...counts }
), (error) => failure(sql, error));

/** Takes statements up to the end of the transaction, and runs them in the driver's own form. */
async function transaction(driver, script, steps) {
  let last = 'BEGIN';
  try {
    await driver.transaction(driver.db, async (tx) => {
      steps.push({ sql: 'BEGIN' });
      while (script.length > 0 && !['commit', 'rollback'].includes(script[0].control)) {
        steps.push(await stepOf(driver, tx, script.shift().sql));
      }
      last = 'COMMIT';
      if (script.shift()?.control !== 'commit') {
        throw ROLLBACK;
      }
    });
    steps.push({ sql: last });
  } catch (error) {
    if (error !== ROLLBACK) {
      steps.push(failure(last, error));
    }
    if (last !== 'BEGIN') {
      steps.push({ sql: 'ROLLBACK', is_implied: true });
    }
  }
}

async function runScript(driver, script) {
  const steps = [];
  while (script.length > 0) {
    const { sql, control } = script.shift();
    if (control === 'begin' && sql.startsWith('BEGIN')) { // the other spelling stays raw SQL
      await transaction(driver, script, steps);
    } else {
      steps.push(await stepOf(driver, driver.db, sql));
    }
  }
  await driver.close(driver.db);
  return steps;
}

async function main() {
  const database = await need('debros').connect(folder);
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [name, script, values] = JSON.parse(line);
    const steps = name === 'named' // queries with named parameters; their first rows
      ? await Promise.all(script.map(async (sql) => (await database.table(sql, values)).rows[0]))
      : await runScript(DRIVERS[name](database), script);
    console.log(JSON.stringify(steps, (_, x) => (typeof x === 'bigint' ? Number(x) : x)));
  }
  await database.close();
}

if (require.main === module) {
  main();
}

module.exports = { DRIVERS, need };
