'use strict';
// A program that uses only what version 0.7 had. Do not adapt it to later versions.
//
//     client.js FOLDER_OF_A_FOLLOWER
const assert = require('node:assert/strict');
const { execSync } = require('node:child_process');
const { after, before, test } = require('node:test');
const { need } = require('../../nodejs/project');

const FOLDER = process.argv[2];
const YEAR = 'SELECT strftime("%Y", "1974-05-01") AS year';

let db;
before(async () => { db = await need('debros').connect(FOLDER); });
after(() => db.close());

test('a dump loads onto an equal key', async () => {
  for (const name of ['js-live', 'js-copy']) {
    await db.createNamespace(name);
    await db.ns(name).kv.put('theme', 'dark');
  }
  await db.ns('js-live').exec('CREATE TABLE t AS SELECT 7 AS n');
  execSync('"$DEBROS" dump -n js-live | "$DEBROS" load -n js-copy -',
    { env: { ...process.env, DEBROS_NODE: FOLDER } });
  assert.equal((await db.ns('js-copy').query('SELECT n FROM t'))[0].n, 7);
});

test('level none sees the own write', async () => {
  await db.exec('CREATE TABLE js_own AS SELECT 0 AS n');
  for (let n = 0; n < 30; n++) {
    await db.exec('UPDATE js_own SET n = ?', [n]);
    assert.equal((await db.query('SELECT n FROM js_own', [], { level: 'none' }))[0].n, n);
  }
});

test('double quotes', async () => {
  assert.equal((await db.query(YEAR))[0].year, '1974');
});

test('double quotes in Knex', async (t) => {
  const knex = need('knex')(need('debros/knex').knexConfig(db));
  t.after(() => knex.destroy());
  assert.equal((await knex.raw(YEAR))[0].year, '1974');
});

test('double quotes in Kysely', async () => {
  const { Kysely, sql } = need('kysely');
  const { DebrosDialect } = need('debros/kysely');
  const kysely = new Kysely({ dialect: new DebrosDialect({ database: db }) });
  assert.equal((await sql.raw(YEAR).execute(kysely)).rows[0].year, '1974');
});

test('double quotes in Drizzle', async () => {
  const drizzle = need('debros/drizzle').drizzle(db);
  assert.equal((await drizzle.all(need('drizzle-orm').sql.raw(YEAR)))[0].year, '1974');
});

test('double quotes in the adapter for Prisma', async () => {
  const { PrismaDebros } = need('debros/prisma');
  const adapter = await new PrismaDebros(db).connect();
  const { rows } = await adapter.queryRaw({ sql: YEAR, args: [], argTypes: [] });
  assert.deepEqual(rows, [['1974']]);
});
