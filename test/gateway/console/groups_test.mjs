// The console of a cluster with groups. groups_test.py starts the nodes.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { launch } from './browser.mjs';

const { url, token, victims } = JSON.parse(process.env.DEBROS_CLUSTER);
const browser = await launch();
const page = await browser.newPage({ viewport: { width: 1200, height: 760 } });
page.setDefaultTimeout(60_000);
const problems = [];
page.on('pageerror', (error) => problems.push(error.stack));
after(() => browser.close());

const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();

test('the pages show the groups, and a group that is down', async () => {
  await page.goto(`${url}/#token=${token}`);
  await see('.verdict', /^The cluster (is healthy|works)/);
  await see('.figure', 'Healthy groups3 of 3');
  await see('[aria-label=Members] tr', /\d groups?, leads 1/);
  await see('table[aria-label=Groups] tbody tr', /^0Open/);
  assert.equal(await page.locator('table[aria-label=Groups] .peer').count(), 10);
  await page.goto(`${url}/console/#/access?ns=shop`);
  await see('.figure', 'In group 1');
  await page.goto(`${url}/console/#/cluster`);
  for (const pid of victims) process.kill(pid, 'SIGKILL');
  await see('.verdict', /^A group takes no writesGroup [12] has no/);
  assert.deepEqual(problems, []);
});
