'use strict';
// better-auth with its own migrations and its plugin for organizations, through its HTTP handler.
const assert = require('node:assert/strict');
const { test } = require('node:test');
const { cluster, need, underLoad } = require('./site');

const { betterAuth } = need('better-auth');
const { getMigrations } = need('better-auth/db/migration');
const { organization } = need('better-auth/plugins');
const { DebrosDialect } = need('debros/kysely');
const { Kysely, sql } = need('kysely');
const { Migrator } = need('kysely/migration');

const ORIGIN = 'http://127.0.0.1'; // nothing listens: the handler is called directly

const optionsFor = (database) => ({
  database: { dialect: new DebrosDialect({ database }), type: 'sqlite', transaction: true },
  baseURL: ORIGIN,
  secret: 'only for this test: 8c1f0b7e5d2a4963',
  emailAndPassword: { enabled: true },
  plugins: [organization()],
  rateLimit: { enabled: false },
  telemetry: { enabled: false },
});

/** Returns a function that sends a request, and keeps the cookies. */
function browser(auth) {
  const cookies = new Map();
  return async (route, body) => {
    const cookie = [...cookies].map((pair) => pair.join('=')).join('; ');
    const response = await auth.handler(new globalThis.Request(`${ORIGIN}/api/auth/${route}`, {
      method: body ? 'POST' : 'GET',
      headers: { cookie, 'origin': ORIGIN, 'content-type': 'application/json' },
      body: body && JSON.stringify(body),
    }));
    const text = await response.text();
    assert.equal(response.status, 200, `${route}: ${response.status} ${text}`);
    for (const line of response.headers.getSetCookie()) {
      cookies.set(.../^(.*?)=([^;]*)/.exec(line).slice(1));
    }
    return JSON.parse(text);
  };
}

/** Copies the table of users, to which most other tables refer, in one interactive transaction. */
async function rebuildUsers(database) {
  const up = async (db) => {
    const { rows: [table] } =
      await sql`SELECT sql FROM sqlite_master WHERE name = 'user'`.execute(db);
    for (const text of [
      'PRAGMA foreign_keys = OFF',
      table.sql.replace('"user"', '"new_user"').replace(/\)$/, ', note TEXT)'),
      'INSERT INTO new_user SELECT *, NULL FROM user',
      'DROP TABLE user',
      'ALTER TABLE new_user RENAME TO user',
    ]) {
      await sql.raw(text).execute(db);
    }
  };
  const db = new Kysely({ dialect: new DebrosDialect({ database }) });
  const provider = { getMigrations: async () => ({ note: { up } }) };
  assert.ifError((await new Migrator({ db, provider }).migrateToLatest()).error);
}

test('8 users, while a table is rebuilt and the leader is killed', async (t) => {
  const nodes = await cluster(t);
  const database = await nodes.open();
  await (await getMigrations(optionsFor(database))).runMigrations();
  const servers = [betterAuth(optionsFor(nodes.open())), betterAuth(optionsFor(nodes.open()))];
  const visits = await underLoad(t, async (user, number) => {
    const send = browser(servers[user % servers.length]);
    const name = `user-${user}-${number}`;
    const account = { email: `${name}@example.com`, password: 'a long password' };
    await send('sign-up/email', { ...account, name });
    const { id } = await send('organization/create', { name, slug: name });
    await send('update-user', { name: name.toUpperCase() });
    await send('sign-out', {});
    await send('sign-in/email', account);
    await send('organization/set-active', { organizationId: id });
    assert.equal((await send('get-session')).user.name, name.toUpperCase());
  }, [() => rebuildUsers(database), nodes.killLeader]);
  for (const table of ['user WHERE note IS NULL', 'account', 'session', 'member']) {
    assert.equal(await database.queryValue(`SELECT count(*) FROM ${table}`), visits, table);
  }
});
