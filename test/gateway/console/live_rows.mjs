// Opens the page of examples/streams for test/soak/streams_browser.py. Each line of stdin is
// a number of messages: it waits for them, and prints what the page has got as JSON.
import readline from 'node:readline';
import { launch } from './browser.mjs';

const browser = await launch();
const page = await browser.newPage({ ignoreHTTPSErrors: true });
page.setDefaultTimeout(120_000);
let member = '';
page.on('response', (response) => {
  if (response.url().includes('/streams/')) member = response.headers()['x-member'];
});
await page.addInitScript(() => {
  const seen = { sources: 0, connections: 0, numbers: [] };
  globalThis.seen = seen;
  globalThis.EventSource = class extends EventSource {
    constructor(url) {
      super(url);
      seen.sources++;
      this.addEventListener('ready', () => seen.connections++);
      this.addEventListener('message', ({ data }) => seen.numbers.push(JSON.parse(data).seq));
    }
  };
});
await page.goto(process.argv[2]);
for await (const line of readline.createInterface(process.stdin)) {
  await page.waitForFunction((last) => globalThis.seen.connections > 0 &&
    (globalThis.seen.numbers.at(-1) ?? 0) >= last, Number(line), { polling: 100 });
  const items = await page.locator('li').allTextContents();
  console.log(JSON.stringify({ ...await page.evaluate(() => globalThis.seen), items, member }));
}
await browser.close();
