// Takes the picture of the manual while a small shop keeps the cluster busy.
//   picture.mjs LINK FILE      scripts/console-picture runs it
import { setTimeout as sleep } from 'node:timers/promises';
import { client, launch } from './browser.mjs';

const SECONDS = 50;

const [link, file] = process.argv.slice(2);
const { origin, hash } = new URL(link);
const node = client(origin, hash.replace('#token=', ''));
const { members } = await node.json('GET', '/admin/members');
const neighbour = client(members.find((m) => m.http_url !== origin).http_url,
  hash.replace('#token=', ''));
await node.sql('default', 'CREATE TABLE sale(id INTEGER PRIMARY KEY, cents INTEGER)');

const browser = await launch();
const page = await browser.newPage(
  { viewport: { width: 1280, height: 916 }, deviceScaleFactor: 1.5 });
await page.goto(link);
const start = Date.now();
const seconds = () => (Date.now() - start) / 1000;

async function repeat(perSecond, period, work) {
  while (seconds() < SECONDS) {
    await Promise.all([work(), sleep(1000 / perSecond / (1 + Math.sin(seconds() / period) / 4))]);
  }
}

const load = Promise.all([
  repeat(160, 4, () => node.sql('default', 'SELECT max(id) FROM sale')),
  repeat(50, 7, () => node.sql('default', 'INSERT INTO sale(cents) VALUES(450)')),
  repeat(70, 3, () => node.call('POST', '/topics/sales.new', 'one cup')),
  repeat(30, 5, () => neighbour.call('POST', '/topics/stock.low', 'cups')),
]);
const subscription = await node.call('GET', '/topics/%3E');
const reading = new AbortController();
subscription.body.pipeTo(new WritableStream(), reading).catch(() => {});
await sleep((SECONDS - 1) * 1000);
await page.screenshot({ path: file });
await load;
reading.abort();
await browser.close();
