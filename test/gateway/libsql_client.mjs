// @libsql/client, unchanged, on the three nodes of DB_URLS. hrana_test.py runs it.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient } from '@libsql/client';

const authToken = process.env.DB_TOKEN;
const clients = process.env.DB_URLS.split(' ').map((url) => createClient({ url, authToken }));
const [db, other] = clients;
const count = async (table) => (await other.execute(`SELECT count(*) FROM ${table}`)).rows[0][0];
const insert = (v) => ({ sql: 'INSERT INTO t(v) VALUES (:v)', args: { v } });

test('values', async () => {
  const args = [null, 1.5, 1e20, 'ü😀', new Uint8Array([0, 255]).buffer];
  const { rows } = await db.execute('SELECT ?, ?, ?, ?, ?', args);
  assert.deepEqual(Array.from(rows[0]), args);
  assert.equal((await db.execute('SELECT 1e999')).rows[0][0], Infinity);
  assert.equal((await db.execute(insert('first'))).lastInsertRowid, 1n);
});

test('the URL can have a read level', async () => {
  const [node] = process.env.DB_URLS.split(' ');
  const read = (rest) => createClient({ url: `${node}/read_level/${rest}`, authToken }).execute('SELECT 7');
  assert.equal((await read('weak/')).rows[0][0], 7);
  await assert.rejects(read('week/'), /read_level is .week/);
  await assert.rejects(read('weak'), /with a slash/);
});

test('a batch is atomic, and names the statement that failed', async () => {
  await assert.rejects(db.batch([insert(1), insert('first'), insert(2)], 'write'),
    { code: 'SQLITE_CONSTRAINT', statementIndex: 1 });
  const [{ rows }] = await db.batch(['SELECT count(*) n FROM t'], 'read');
  assert.equal(rows[0].n, 1);
});

test('20 transactions at once count without a retry', async () => {
  await db.executeMultiple('CREATE TABLE counter(n); INSERT INTO counter VALUES (0)');
  await Promise.all(Array.from({ length: 20 }, async (_, i) => {
    const client = clients[i % clients.length];
    const tx = await client.transaction('write');
    const { rows } = await tx.execute('SELECT n FROM counter');
    await tx.batch([{ sql: 'UPDATE counter SET n = ?', args: [rows[0].n + 1] }, insert(rows[0].n)]);
    await tx.commit();
    await client.execute(insert(`single ${i}`));
  }));
  assert.equal(await count('t'), 41);
});

test('migrate() keeps the rows that refer to a rebuilt table', async () => {
  await db.executeMultiple(`CREATE TABLE child(id REFERENCES t ON DELETE CASCADE);
    INSERT INTO child VALUES (1)`);
  await db.migrate([]);
  await db.migrate([
    'PRAGMA foreign_keys=ON',
    'CREATE TABLE copy(id INTEGER PRIMARY KEY, v)',
    'INSERT INTO copy SELECT * FROM t',
    'DROP TABLE t',
    'ALTER TABLE copy RENAME TO t']);
  assert.equal(await count('child'), 1);
});

test('a wrong token is refused', async () => {
  const client = createClient({ url: process.env.DB_URL, authToken: `dbt_${'a'.repeat(32)}` });
  await assert.rejects(client.execute('SELECT 1'), /token|401/);
});
