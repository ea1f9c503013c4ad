'use strict';
// Reads by key: client.js TARGET IN_FLIGHT ROWS. It takes turns as client.py does.

const { performance } = require('node:perf_hooks');
const { createInterface } = require('node:readline');

const [target, flight, rows] = process.argv.slice(2).map((word) => JSON.parse(word));
const SQL = 'SELECT id, balance, filler FROM account WHERE id = ';

async function open() {
  if (target.product === 'ours') {
    const db = await require('../../bindings/node').connect(target.folder);
    return (key) => db.query(`${SQL}?`, [key]);
  }
  const { Pool } = require('pg'); // of ten connections
  const pool = new Pool({
    host: target.host,
    port: target.port,
    user: 'bench',
    database: 'postgres',
    idleTimeoutMillis: 0,
    ssl: { rejectUnauthorized: false },
  });
  return async (key) => (await pool.query({ name: 'read', text: `${SQL}$1`, values: [key] })).rows;
}

async function turn(read, seconds) {
  const begin = performance.now();
  let count = 0;
  await Promise.all(Array.from({ length: flight }, async () => {
    do {
      const key = 1 + Math.floor(Math.random() * rows);
      if ((await read(key))[0].id !== key) throw new Error(`wrong result for the key ${key}`);
      count++;
    } while (performance.now() < begin + 1000 * seconds);
  }));
  return { count, seconds: (performance.now() - begin) / 1000 };
}

open().then(async (read) => {
  for await (const line of createInterface({ input: process.stdin })) {
    console.log(JSON.stringify(await turn(read, Number(line))));
  }
  process.exit(0);
});
