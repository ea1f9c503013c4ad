// Headless Chromium that reaches only this machine, and a client for the node.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { chromium } from 'playwright-core';

/** A name that is not localhost, for the address 127.0.0.1. */
export const OTHER_NAME = 'db.test';

export function launch() {
  const executablePath = process.env.CHROMIUM ?? process.env.PATH.split(':')
    .map((folder) => path.join(folder, 'chromium')).find((file) => fs.existsSync(file));
  assert.ok(executablePath, 'there is no chromium: run scripts/setup, or set CHROMIUM');
  const names = `MAP ${OTHER_NAME} 127.0.0.1, MAP localhost 127.0.0.1, MAP * ~NOTFOUND`;
  return chromium.launch({
    executablePath,
    args: ['--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
      '--disable-component-update', '--disable-sync', '--no-proxy-server',
      `--host-resolver-rules=${names}, EXCLUDE 127.0.0.1`],
  });
}

export function client(url, token) {
  const headers = { Authorization: `Bearer ${token}` };
  async function call(method, route, body) {
    const isJson = body?.constructor === Object;
    const answer = await fetch(url + route,
      { method, headers, body: isJson ? JSON.stringify(body) : body });
    if (!answer.ok) assert.fail(`${method} ${route}: ${await answer.text()}`);
    return answer;
  }
  const json = async (...args) => (await call(...args)).json();
  return {
    call,
    json,
    /** The values of the last statement, as Hrana has them. */
    async sql(ns, ...statements) {
      const requests = statements.map((sql) => ({ type: 'execute', stmt: { sql } }));
      const { results } = await json('POST', `/ns/${ns}/v3/pipeline`, { requests });
      for (const { error } of results) assert.equal(error, undefined);
      return results.at(-1).response.result.rows.map((row) => row.map((cell) => cell.value));
    },
    token: async (ns, roles, more) =>
      (await json('POST', '/admin/tokens', { ns, roles, ...more })).token,
  };
}
