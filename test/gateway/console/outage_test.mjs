// The console of a member that has started during an outage. outage_test.py starts the nodes.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { launch } from './browser.mjs';

const { url, token } = JSON.parse(process.env.DEBROS_CLUSTER);
const browser = await launch();
const page = await browser.newPage({ viewport: { width: 1280, height: 1400 } });
page.setDefaultTimeout(60_000);
const problems = [];
page.on('pageerror', (error) => problems.push(error.stack));
after(async () => {
  if (process.env.PICTURE) await page.screenshot({ path: process.env.PICTURE });
  await browser.close();
});

const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();

test('it shows what the member last knew, and who answers', async () => {
  await page.goto(`${url}/#token=${token}`);
  await see('.verdict.unhealthy');
  await see('section[aria-label=Members]', /knew (more than )?[1-9][\d.]* s ago/);
  await see('[aria-label=Members] tr', /^db2.*zone-a.*Not connected/);
  await see('[aria-label=Members] tr', /^db6.*this one.*Learner.*Connected/);
  await see('table[aria-label=Groups] tbody tr', /^0No leader.*db2silent.*1 of 3 voters answer/);
  assert.equal(await page.locator('table[aria-label=Members] tbody tr').count(), 6);
  assert.deepEqual(problems, []);
});
