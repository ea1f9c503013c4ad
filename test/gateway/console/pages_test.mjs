// The pages of the console in Chromium. console_test.py starts the nodes.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import { after, afterEach, test } from 'node:test';
import { OTHER_NAME, client, launch } from './browser.mjs';

const { url, urls, token, folder, otherPort, otherNodes } = JSON.parse(process.env.DEBROS_CLUSTER);
const MARKUP = '<img/src=x/onerror=alert(1)><b>é&amp;';
const ENDLESS = 'WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c)';

const node = client(url, token);
const browser = await launch();
const context = await browser.newContext(
  { viewport: { width: 1200, height: 760 }, reducedMotion: 'reduce' });
context.setDefaultTimeout(60_000);
const page = await context.newPage();
const problems = [];
page.on('pageerror', (error) => problems.push(error.stack));
page.on('dialog', (dialog) => problems.push(dialog.type()) && dialog.accept());
page.on('console', (message) => {
  // The browser reports each status of 400 and more; the tests cause some.
  if (message.type() === 'error' && !/^Failed to load resource/.test(message.text())) {
    problems.push(message.text());
  }
});
page.on('request', (request) => {
  const { hostname, href } = new URL(request.url().replace(/^blob:/, ''));
  if (!['127.0.0.1', OTHER_NAME].includes(hostname) || href.includes('dbt_')) problems.push(href);
});
const refused = [];
page.on('response', (response) => response.status() === 403 && refused.push(response.url()));

after(() => browser.close());
afterEach(() => assert.deepEqual(problems.splice(0), []));

/** Waits in the page, which is much quicker than a locator. */
const waitFor = (...wish) => page.evaluate(async ([selector, text = '', isWanted]) => {
  const matches = (each) => (text.test ? text.test(each) : each.includes(text));
  for (const end = Date.now() + 30_000; Date.now() < end;) {
    const found = [...document.querySelectorAll(selector)].find((element) =>
      element.checkVisibility() && matches(`${element.textContent}${element.ariaLabel ?? ''}`));
    if (Boolean(found) === isWanted) return;
    await new Promise((done) => setTimeout(done, 10));
  }
  const shown = (document.querySelector('dialog') ?? document.body).innerText.replace(/\s+/g, ' ');
  throw new Error(`waited in vain for ${isWanted ? '' : 'no '}${selector} ${text}: ${shown}`);
}, wish);
const see = (selector, text) => waitFor(selector, text, true);
const gone = (selector, text) => waitFor(selector, text, false);
const press = (keys) => page.keyboard.press(keys);

/** Presses a button of the dialog, or else of the page, with the keyboard. */
async function click(name) {
  const buttons = 'dialog[open] button, body:not(:has(dialog[open])) button';
  await see(buttons, name);
  await page.$$eval(buttons, (all, text) =>
    all.find((each) => `${each.textContent}${each.ariaLabel}`.includes(text)).focus(), name);
  await press('Enter');
}

const cells = () => page.locator('.grid tbody td:not(.filler)').allTextContents();
const bytesAt = async (route) => Buffer.from(await (await node.call('GET', route)).arrayBuffer());

/** Goes to a page without loading the console again. */
async function go(place) {
  await page.evaluate(async (hash) => {
    const changed = new Promise((done) => addEventListener('hashchange', done, { once: true }));
    location.hash = hash;
    await changed;
  }, place);
}

async function signIn(secret, role) {
  await go(`token=${secret}`);
  await see('.who', role);
}

async function seeAsText(selector) {
  await see(selector, MARKUP);
  assert.equal(await page.locator('b, img:not([src="icon.svg"])').count(), 0);
}

async function typeSql(sql) {
  await page.$eval('.editor textarea', (area) => area.focus());
  await press('Control+a');
  await page.keyboard.insertText(sql);
}

async function runSql(sql, keys = 'Control+Enter') {
  await typeSql(sql);
  await press(keys);
  await see('.results .summary');
}

test('the link of debros dev opens the cluster page', async () => {
  await page.goto(`${url}/#token=${token}`);
  await see('.verdict', /^The cluster (is healthy|works)/);
  assert.equal(page.url(), `${url}/console/`);
  await see('[aria-label=Members] tr:nth-child(3)');
  await see('[aria-label=Members] tr', 'Leader');
  await see('canvas[width]');
});

test('a cluster with an archive shows its age', async () => {
  const note = (time) => execFileSync(process.env.DEBROS,
    ['ns', 'set', '*', `archived_until=${time}`, '--node', folder], { stdio: 'pipe' });
  await gone('.figure', 'archive');
  note(Math.floor(Date.now() / 1000) - 7200);
  await see('.figure', /Age of the archive2 h \d minThe archiver is late/);
  note(1);
  await see('.figure', /Age of the archiveUnknown/);
  note('');
});

test('the keyboard opens each page, a namespace and the theme', async () => {
  const titles = ['Cluster', 'SQL', 'Keys and topics', 'Streams', 'Activity', 'Access'];
  for (const [i, title] of titles.entries()) {
    await press(`${i + 1}`);
    await see('h1', title);
  }
  await click('New namespace');
  await page.keyboard.insertText('shop');
  await press('Enter');
  await see('[aria-label=Namespaces] a', 'shop');
  await see('button:focus', 'New namespace');
  await press('n');
  await page.keyboard.type('sho\n');
  await see('.switcher', 'shop');
  await press('Control+k');
  await page.keyboard.type('sql\n');
  await see('.CodeMirror');
  await press('Tab');
  await see('.CodeMirror-focused');
  await press('Tab');
  await see('button:focus', 'Run');
  await press('?');
  await see('dialog', 'Keyboard');
  await press('Escape');
  await gone('dialog');
  await press('t');
  await see('html[data-theme=dark]');
});

test('SQL: values, names and errors stay what they are', async () => {
  await runSql(`CREATE TABLE "${MARKUP}"("${MARKUP}" TEXT, n INTEGER, b BLOB, z);
    INSERT INTO "${MARKUP}" VALUES('${MARKUP}', 9007199254740993, x'00ff', NULL), ('=1', 1, '', .5);
    SELECT * FROM "${MARKUP}"`);
  assert.deepEqual(await cells(),
    [MARKUP, '9007199254740993', "x'00ff'", 'NULL', '=1', '1', '', '0.5']);
  await see('.summary', '2 rows · 3 of 3 statements · 2 rows changed');
  await seeAsText('.tree summary');
  await seeAsText('.grid th');
  const [file] = await Promise.all([page.waitForEvent('download'), click('CSV')]);
  assert.equal(fs.readFileSync(await file.path(), 'utf8'), `"${MARKUP}","n","b","z"\r\n` +
    `"${MARKUP}",9007199254740993,x'00ff',\r\n"'=1",1,"",0.5\r\n`);
  for (const key of ['Tab', 'ArrowDown', 'ArrowUp', 'Enter']) await press(key);
  await seeAsText('dialog pre');
  await press('Escape');
  await runSql(`SELECT * FROM "${MARKUP}"`, 'Control+Shift+Enter');
  await seeAsText('.plan');
  await runSql(`SELECT 1; SELECT * FROM "${MARKUP}?"; CREATE TABLE never(a)`);
  await see('[role=alert]', 'Statement 2 of 3 has failed. 1 later statement did not run.');
  await seeAsText('[role=alert]');
  await typeSql('SELECT * FROM ');
  await press('Control+Space');
  await seeAsText('.CodeMirror-hints');
  await click('History');
  await seeAsText('[role=option]');
  await press('Escape');
});

test('SQL: transactions, a question before harm, and an endless result', async () => {
  await runSql('CREATE TABLE t(a); BEGIN; INSERT INTO t VALUES(1); COMMIT; ' +
    'BEGIN; INSERT INTO t VALUES(2)');
  await see('.notice', 'rolled back');
  await see('.summary', '1 row changed');
  await runSql(`CREATE TABLE many(n); ${ENDLESS} INSERT INTO many SELECT n FROM c LIMIT 5001
    RETURNING n; INSERT INTO many VALUES(0)`);
  await see('.summary', '5,002 rows changed');
  await typeSql('DELETE FROM t');
  await press('Control+Enter');
  await see('dialog button:focus', 'Cancel');
  await press('Enter');
  await gone('dialog');
  await runSql(`${ENDLESS} SELECT n FROM c; INSERT INTO t VALUES(3)`);
  await see('.notice', /first 5,000 rows.* 1 later statement did not run/);
  assert.equal((await cells()).length, 100);
  await typeSql(`${ENDLESS} SELECT max(n) FROM c; INSERT INTO t VALUES(4)`);
  await press('Control+Enter');
  await see('button:not([hidden])', 'Stop');
  await go('/activity?ns=shop');
  await click('Stay');
  await click('Stop');
  await see('.notice', 'was stopped');
  assert.deepEqual(await node.sql('shop', 'SELECT a FROM t'), [['1']]);
});

/** The next such request runs, and its answer is lost. Then the browser repeats it, or fails. */
const loseAnswer = (pattern, next) => page.route(pattern, async (held) => {
  await held.fetch();
  await held[next]();
}, { times: 1 });

test('SQL: a write whose answer is lost runs once, and is not called failed', async () => {
  for (const next of ['continue', 'abort']) {
    await loseAnswer('**/v3/cursor', next);
    await runSql(`INSERT INTO many VALUES('${next}')`);
    await see('.notice strong', 'may have run');
    assert.deepEqual(await node.sql('shop', `SELECT n FROM many WHERE n = '${next}'`), [[next]]);
    await runSql('INSERT INTO nowhere VALUES(1)');
    await see('.notice strong', 'has failed');
  }
});

test('keys: an edit keeps bytes, line ends and the time to live', async () => {
  const name = `a/../${MARKUP}`;
  const route = `/ns/shop/kv/${encodeURIComponent(name)}`;
  await node.call('PUT', `${route}?ttl_ms=3600000`, `${MARKUP}\r\nb`);
  await node.call('PUT', '/ns/shop/kv/b%ff', Uint8Array.of(0, 13, 255));
  const append = async (key, text) => {
    await click(key);
    await see('.pair h2', key);
    await page.locator('.pair textarea').press('Control+End');
    await page.keyboard.insertText(text);
  };
  const save = async () => {
    await press('Control+Enter');
    await gone('.pair', 'Not saved');
  };
  await go('/keys?ns=shop');
  await append(name, '\nc');
  await save();
  await seeAsText('.pair h2');
  assert.equal(String(await bytesAt(route)), `${MARKUP}\r\nb\r\nc`);
  assert.ok((await node.json('GET', '/ns/shop/kv')).pairs[0].ttl_ms > 3_000_000);
  await append("x'62ff'", ' 0a');
  await loseAnswer('**/kv/b%ff', 'continue');
  await save();
  assert.deepEqual([...await bytesAt('/ns/shop/kv/b%ff')], [0, 13, 255, 10]);

  // A slow save takes no more input, and leaves the edit of the next key alone.
  const { promise: isSlow, resolve: hurry } = Promise.withResolvers();
  await page.route('**/kv/b%ff', (held) => isSlow.then(() => held.continue()), { times: 1 });
  await page.keyboard.insertText(' 0b');
  await press('Control+Enter');
  await see('.pair textarea[readonly]');
  await click(name);
  await click('Discard');
  await see('.pair h2', name);
  await page.locator('.pair textarea').fill('mine');
  await page.$$eval('.toast', (all) => all.forEach((toast) => toast.remove()));
  hurry();
  await see('.toast', 'Saved');
  assert.deepEqual([...await bytesAt('/ns/shop/kv/b%ff')], [0, 13, 255, 10, 11]);
  assert.equal(await page.locator('.pair textarea').inputValue(), 'mine');

  await node.call('PUT', route, 'theirs');
  await press('Control+Enter');
  await see('[role=alert]', 'has changed since');
  assert.equal(String(await bytesAt(route)), 'theirs');
  await go('/sql?ns=shop');
  await click('Keep editing');
  await click('Load the new value');
  await gone('[role=alert]');
  await click('Delete');
  await click('Delete');
  await gone('.key', name);
});

test('keys: pages, a prefix, and a new key', async () => {
  await Promise.all(Array.from({ length: 101 },
    (_, i) => node.call('PUT', `/ns/shop/kv/n/${1000 + i}`, 'v')));
  await press('/');
  await page.keyboard.type('n/');
  await see('.key', 'n/1099');
  await click('Next page');
  await see('.key:only-child', 'n/1100');
  await click('New key');
  await page.locator('dialog input').first().fill('n/1100');
  await press('Enter');
  await see('dialog [role=alert]', 'exists already');
  await page.keyboard.type('+\n');
  await see('.pair h2', 'n/1100+');
});

test('keys: a write whose answer is lost is not called failed', async () => {
  const route = '/ns/shop/kv/n%2F1100%2B';
  const save = async (text, afterWrite) => {
    await page.route('**/kv/n*1100*', async (held) => {
      await held.fetch();
      await afterWrite(held);
    }, { times: 1 });
    await page.locator('.pair textarea').fill(text);
    await press('Control+Enter');
  };
  await save('first', (held) => held.fulfill({ status: 502, body: 'Bad Gateway' }));
  await see('[role=alert]', 'may have happened');
  assert.equal(String(await bytesAt(route)), 'first');
  await click('Save');
  await click('Load the new value');
  await gone('[role=alert]');
  await save('second', async (held) => {
    await node.call('PUT', route, 'second, and theirs');
    await held.continue();
  });
  await see('[role=alert]', 'came before that');
  await click('Load the new value');
  await gone('[role=alert]');
});

test('keys: a save keeps the time of a touch that comes after its read', async () => {
  // From none to a day, to a longer time, to a shorter one, and to none.
  for (const hours of [24, 48, 1, 0]) {
    await page.route('**/kv/n*1100*', (held) => {
      execFileSync(process.env.DEBROS, ['kv', 'touch', 'n/1100+', '-n', 'shop', '--node', folder,
        ...hours ? ['--ttl', `${hours}h`] : []], { stdio: 'pipe' });
      return held.continue();
    }, { times: 1 });
    await page.locator('.pair textarea').fill(`${hours} hours`);
    await press('Control+Enter');
    await gone('.pair', 'Not saved');
    const [pair] = (await node.json('GET', '/ns/shop/kv?prefix=n/1100%2B')).pairs;
    assert.deepEqual([pair.value, Math.round(pair.ttl_ms / 3_600_000)], [`${hours} hours`, hours]);
  }
});

test('a feed connects again when its node is silent', async () => {
  const other = await context.newPage();
  await other.clock.install();
  await other.goto(`${url}/console/#token=${token}`);
  await other.locator('.verdict').waitFor();
  await other.goto(`${url}/console/#/keys/changes?ns=shop`);
  await other.locator('.summary', { hasText: 'Live' }).waitFor();
  const again = other.waitForRequest((request) => 'last-event-id' in request.headers());
  await other.clock.fastForward(30_000);
  await again;
  await other.close();
});

test('changes and messages come live, and only the newest stay', async () => {
  await go('/keys/changes?ns=shop');
  await see('.summary', 'Live');
  await node.call('PUT', `/ns/shop/kv/${encodeURIComponent(MARKUP)}`, MARKUP);
  await seeAsText('.event .name');
  await seeAsText('.event .text');
  await go('/keys/topics?ns=shop');
  await see('.summary', 'Live');
  for (let i = 0; i < 201; i++) await node.call('POST', '/ns/shop/topics/many', `${i}`);
  await click('Publish');
  await page.keyboard.insertText(MARKUP);
  await press('Tab');
  await page.keyboard.insertText(MARKUP);
  await click('Publish');
  await seeAsText('.event:first-child .name');
  await seeAsText('.event:first-child .text');
  assert.equal(await page.locator('.event').count(), 200);
});

test('streams: the list, the lag, and the newest messages', async () => {
  for (let i = 1; i <= 22; i++) await node.call('POST', '/streams/orders', `cup ${i}`);
  await node.call('POST', '/streams/orders/take?consumer=billing&count=3');
  await go('/streams?ns=default');
  await see('[aria-label=Streams] td:last-child', /^19$/);
  await page.click('table[aria-label=Streams] a');
  await see('[aria-label=Consumers] td', /^3 of 1,000$/);
  await see('.event:last-child', 'cup 3#3');
  await node.call('POST', `/streams/orders?topic=${encodeURIComponent(MARKUP)}`, MARKUP);
  await seeAsText('.event:first-child .name');
  await seeAsText('.event:first-child .text');
  await see('[aria-label=Consumers] td', /^20$/);
  await go('/streams/missing?ns=default');
  await see('.state.unhealthy', 'no stream');
});

test('activity: a request is shown and canceled', async () => {
  const failed = assert.rejects(node.sql('shop', `${ENDLESS} SELECT max(n) AS [${MARKUP}] FROM c`));
  await go('/activity?ns=shop');
  await seeAsText('[aria-label=Running] .statement');
  await page.locator('[aria-label=Running] tr', { hasText: MARKUP }).locator('.risky').click();
  await click('Cancel the request');
  await failed;
  await gone('dialog');
});

test('access: a new token works until it is revoked', async () => {
  await go('/access?ns=shop');
  await click('New token');
  await page.keyboard.insertText(MARKUP);
  await press('Enter');
  const secret = await page.locator('.secret').textContent();
  await press('Escape');
  await seeAsText('[aria-label=Grants] td');
  const { grants } = await client(url, secret).json('GET', '/whoami');
  assert.deepEqual(grants.map(({ ns, roles }) => [ns, roles]), [['shop', 'reader']]);
  await click(`Revoke ${MARKUP}`);
  await seeAsText('dialog');
  await click('Revoke');
  await gone('[aria-label=Grants] td', MARKUP);
  await go(`token=${secret}`);
  await see('.login', 'does not know this token');
  assert.equal(await page.evaluate(() => sessionStorage.length), 0);
  await page.keyboard.insertText(token);
  await press('Enter');
  await see('.who', 'Admin');
});

test('a token with one role gets no refusal, and a narrow window no wider page', async () => {
  await page.setViewportSize({ width: 380, height: 700 });
  for (const role of ['reader', 'publisher']) {
    await go(`token=${await node.token('shop', role)}`);
    await see('.switcher', 'shop');
    for (const place of 'cluster sql keys keys/topics streams activity access'.split(' ')) {
      await go(`/${place}`);
      await gone('.loading');
      assert.equal(await page.locator('.state.unhealthy, [role=alert]').count(), 0, place);
      assert.ok(await page.locator('main').evaluate((main) => main.scrollWidth <= innerWidth));
    }
  }
  assert.deepEqual(refused, []);
  await page.setViewportSize({ width: 1200, height: 760 });
  await signIn(token, 'Admin');
});

test('a hidden tab does not poll', async () => {
  const calls = await page.evaluate(async () => {
    const { poll } = await import('./core/poll.js');
    const wait = () => new Promise((done) => setTimeout(done, 30));
    const life = new AbortController();
    let n = 0;
    Object.defineProperty(document, 'hidden', { value: true, configurable: true });
    poll({ ms: 1, signal: life.signal, load: async () => n++, show: () => life.abort() });
    await wait();
    const whileHidden = n;
    delete document.hidden;
    document.dispatchEvent(new Event('visibilitychange'));
    await wait();
    return [whileHidden, n];
  });
  assert.deepEqual(calls, [0, 1]);
});

test('behind a balancer with a prefix, and without the libraries', async (t) => {
  let turn = 0;
  const asked = {};
  const proxy = http.createServer((request, response) => {
    const [, route] = /^\/some\/db(\/.*)/.exec(request.url) ?? [];
    if (!route || route.includes('/lib/')) return response.writeHead(404).end();
    const { method, headers } = request;
    const isReading = /(status|health|metrics)$/.test(route);
    asked[route] = isReading ? urls[turn++ % urls.length] : url;
    request.pipe(http.request(asked[route] + route, { method, headers },
      (answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers))));
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => proxy.close().closeAllConnections());
  // The default token is not for this name of the host.
  await page.goto(`http://${OTHER_NAME}:${proxy.address().port}/some/db/`);
  await page.locator('.login input').fill(token);
  await press('Enter');
  await see('.legend');
  await gone('canvas');
  // After two readings, a hidden tab begins no third one.
  await page.evaluate(async () => {
    const { monitor } = await import('./core/monitor.js');
    for (let n = 0; n < 3000 && !monitor.points.length; n++) {
      await new Promise((done) => setTimeout(done, 10));
    }
    Object.defineProperty(document, 'hidden', { value: true, configurable: true });
  });
  assert.equal(asked['/admin/health'], asked['/admin/status']);
  assert.equal(asked['/metrics'], asked['/admin/status']);
  await page.evaluate(() => delete document.hidden);
  await go('/sql?ns=shop');
  await runSql('SELECT a FROM t');
  assert.deepEqual(await cells(), ['1']);
  assert.equal(await page.locator('.CodeMirror').count(), 0);
  await click('Sign out');
  await see('.login');
  assert.deepEqual(await page.evaluate(() => [sessionStorage.length, localStorage.length]), [0, 0]);
});

test('a page of another port gets nothing, unless its origin is listed', async () => {
  const other = await context.newPage();
  const attempt = (table) => other.evaluate(async ([target, name]) => {
    const stmt = { sql: `CREATE TABLE ${name}(a)` };
    const body = JSON.stringify({ requests: [{ type: 'execute', stmt }] });
    await fetch(`${target}/v3/pipeline`, { method: 'POST', mode: 'no-cors', body }).catch(() => {});
    const frame = document.body.appendChild(document.createElement('iframe'));
    frame.src = `${target}/console/`;
    await new Promise((done) => frame.addEventListener('load', done));
    return fetch(`${target}/whoami`).then((answer) => answer.status, () => 'refused');
  }, [url, table]);
  await other.goto(`http://127.0.0.1:${otherPort}/`);
  assert.equal(await attempt('foreign_page'), 'refused');
  await other.goto(`http://localhost:${otherPort}/`);
  assert.equal(await attempt('listed_page'), 200);
  assert.equal(await other.frames()[1].locator('#app').count(), 0);
  assert.deepEqual(await node.sql('default', 'SELECT name FROM sqlite_master'), [['listed_page']]);
  await other.close();
});

test('without a majority, the cluster page says so', async () => {
  for (const pid of otherNodes) process.kill(pid, 'SIGKILL');
  await page.goto(`${url}/console/`);
  await see('.verdict', 'The cluster has no majority');
  await see('.checks .unhealthy', 'quorum');
  await see('section[aria-label=Members]', /this member knew .* ago/);
  await see('[aria-label=Members] tr:nth-child(2)', /Not connected/);
  await press('2');
  await see('.outage', 'no leader');
});
