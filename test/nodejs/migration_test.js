'use strict';
// The migrators have no deadline. They wait here behind an endless write, as long as it takes on
// any machine to pass requestTimeout.
const assert = require('node:assert/strict');
const fs = require('node:fs');
const os = require('node:os');
const { after, before, test } = require('node:test');
const { Nodes } = require('./nodes');
const { need } = require('./project');

const { connect } = need('debros');
const { drizzle, migrate } = need('debros/drizzle');
const { knexConfig } = need('debros/knex');
const { DebrosDialect } = need('debros/kysely');
const knex = need('knex');
const { Kysely, sql } = need('kysely');
const { Migrator } = need('kysely/migration');

const USUAL_MS = 500;
const ENDLESS = 'CREATE TABLE endless AS WITH RECURSIVE n(i) AS '
  + '(SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n';

let nodes, other, hasty;
let count = 0;

/** On a busy machine, the ordinary requests of `hasty` time out too. */
async function patiently(work, mayRepeat = () => true) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work();
    } catch (error) {
      if (attempt === 20 || !mayRepeat()) {
        throw error;
      }
    }
  }
}

before(async () => {
  nodes = await Nodes.start();
  other = await connect(nodes.folders[0]);
  hasty = await patiently(() => connect(nodes.folders[0], { requestTimeout: USUAL_MS }));
});

after(async () => {
  await Promise.all([other.close(), hasty.close()]);
  await nodes.stop();
});

const holdWrites = () => void other.exec(ENDLESS, [], { timeout: 2 * USUAL_MS }).catch(() => {});

async function namespace() {
  await other.createNamespace(`ns${++count}`);
  await other.ns(`ns${count}`).exec('CREATE TABLE t(a)');
  return hasty.ns(`ns${count}`);
}

// Each calls `begin`, and then runs `text` in a migration.
async function withKnex(database, options, text, begin, disableTransactions = false) {
  const db = knex({ ...knexConfig(database, options), log: { warn() {} } });
  const up = async (to) => {
    begin();
    await to.raw(text);
  };
  const migrationSource = {
    getMigrations: async () => ['first'],
    getMigrationName: (name) => name,
    getMigration: async () => ({ up, down() {} }),
  };
  await db.migrate.latest({ migrationSource, disableTransactions }).finally(() => db.destroy());
}

async function withKysely(database, options, text, begin) {
  const db = new Kysely({ dialect: new DebrosDialect({ database, ...options }) });
  const up = async (to) => {
    begin();
    await sql.raw(text).execute(to);
  };
  const provider = { getMigrations: async () => ({ first: { up } }) };
  const { error } = await new Migrator({ db, provider }).migrateToLatest();
  if (error) {
    throw error;
  }
}

async function withDrizzle(database, options, text, begin) {
  const folder = fs.mkdtempSync(`${os.tmpdir()}/debros-drizzle-`);
  fs.mkdirSync(`${folder}/meta`);
  fs.writeFileSync(`${folder}/meta/_journal.json`, '{"entries": [{"tag": "a", "when": 1}]}');
  fs.writeFileSync(`${folder}/a.sql`, text);
  begin();
  await migrate(drizzle(database), { migrationsFolder: folder, ...options })
    .finally(() => fs.rmSync(folder, { recursive: true }));
}

const MIGRATORS = {
  'Drizzle': withDrizzle,
  'Kysely': withKysely,
  'Knex': withKnex,
  'Knex without transactions': (...args) => withKnex(...args, true),
};

for (const [name, run] of Object.entries(MIGRATORS)) {
  test(`${name} has no deadline`, async () => {
    const database = await namespace();
    let hasBegun = false;
    await patiently(() => run(database, {}, 'INSERT INTO t VALUES (1)', () => {
      hasBegun = true;
      holdWrites();
    }), () => !hasBegun);
    assert.equal(await other.ns(database.name).queryValue('SELECT count(*) FROM t'), 1);
  });

  test(`${name} keeps to migrationTimeout`, async () => {
    const database = other.ns((await namespace()).name);
    const isTimeout = (error) => (error.cause ?? error).code === 'ETIMEDOUT';
    await assert.rejects(run(database, { migrationTimeout: 200 }, ENDLESS, () => {}), isTimeout);
  });
}

test('other statements of a driver keep requestTimeout', async (t) => {
  const database = await namespace();
  const db = knex(knexConfig(database));
  t.after(() => db.destroy());
  const migrationSource = { getMigrations: async () => [] };
  await patiently(() => db.migrate.latest({ migrationSource }));
  await assert.rejects(db.raw(ENDLESS), { code: 'ETIMEDOUT' });
});
