// The console with two partitions that begin in one group. moves_test.py starts the nodes.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, test } from 'node:test';
import { client, launch } from './browser.mjs';

const { url, token, ns, move } = JSON.parse(process.env.DEBROS_CLUSTER);
const node = client(url, token);
const browser = await launch();
const page = await browser.newPage({ viewport: { width: 1200, height: 760 } });
page.setDefaultTimeout(60_000);
const problems = [];
page.on('pageerror', (error) => problems.push(error.stack));
after(() => browser.close());

const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const go = (path) => page.goto(`${url}/console/#${path}?ns=${ns}`);
const put = (count, value) => Promise.all(Array.from({ length: count },
  (_, i) => node.call('PUT', `/ns/${ns}/kv/n/${1000 + i}`, value)));

test('keys, live changes and figures, while a partition moves', async () => {
  await put(101, 'old');
  await page.goto(`${url}/#token=${token}`);
  await see('.verdict');
  await go('/keys');
  await see('.key', 'n/1099');
  await page.getByRole('button', { name: 'Next page' }).click();
  await page.locator('.key:only-child', { hasText: 'n/1100' }).click();
  await see('.pair h2', 'n/1100');
  await page.locator('.pair textarea').fill('edited');
  await page.keyboard.press('Control+Enter');
  await see('.toast', 'Saved');
  assert.equal(await (await node.call('GET', `/ns/${ns}/kv/n/1100`)).text(), 'edited');

  await go('/keys/changes');
  await see('.summary', 'Live');
  execFileSync(move[0], move.slice(1));
  await see('.event.lost', 'Changes are missing');
  await put(20, 'new');
  await see('.summary', 'Live · 20 changes');
  await go('/access');
  await see('.figure', /101.*2 partitions in 2 groups/);
  assert.deepEqual(problems, []);
});
