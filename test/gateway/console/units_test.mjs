// The parts of the console that need no browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { verdict } from '../../../gateway/console/web/cluster/verdict.js';
import { fromHex, fromText, toHexLines, toUrl } from '../../../gateway/console/web/core/bytes.js';
import { duration, oneLine, size } from '../../../gateway/console/web/core/format.js';
import { eventsOf } from '../../../gateway/console/web/core/lines.js';
import { parseMetrics, quantile, ratesBetween } from '../../../gateway/console/web/core/metrics.js';
import { fromEditable, toEditable } from '../../../gateway/console/web/keys/value_text.js';
import { Changes } from '../../../gateway/console/web/sql/changes.js';
import { isDestructive, split } from '../../../gateway/console/web/sql/statements.js';
import { toCsv } from '../../../gateway/console/web/sql/values.js';

test('a semicolon ends a statement only outside of quotes, comments and triggers', () => {
  const statements = [
    "SELECT 'a;''b', \"c;\", [d;], `e;` /* ; */ FROM t",
    'create temp trigger g after insert on t begin select case 1 when 1 then 2 end; select 1; end',
    'BEGIN',
    "SELECT 'open;",
  ];
  const text = `;; -- first;\n${statements.join('; -- x\n')}`;
  assert.deepEqual(split(text).map((each) => each.sql), statements);
  assert.deepEqual(split('/* nothing; */ -- at all'), []);
});

test('what destroys data', () => {
  const risky = ['drop table t', '/* a */ DELETE FROM t', 'ALTER TABLE t DROP COLUMN a',
    'UPDATE t SET a = (SELECT 1 WHERE 1)', "UPDATE t SET a = 'where'",
    'WITH c AS (SELECT 1 WHERE 1) DELETE FROM t', '\ufeffDROP TABLE t',
    'WITH replace AS (SELECT 1) DELETE FROM t'];
  const safe = ['DELETE FROM t WHERE a', "SELECT 'DROP TABLE t'", 'EXPLAIN DELETE FROM t',
    'INSERT INTO t VALUES(1) ON CONFLICT DO UPDATE SET a = 1', 'ALTER TABLE t ADD a',
    'WITH c AS (SELECT 1) REPLACE INTO t VALUES(1) ON CONFLICT DO UPDATE SET a = 1'];
  assert.deepEqual([...risky, ...safe].filter((sql) => isDestructive(split(sql)[0])), risky);
});

test('CSV keeps each value, and has no formula', () => {
  const text = (value) => ({ type: 'text', value });
  const rows = [
    [text('a,"b"\r\nc'), { type: 'null' }, text('')],
    [{ type: 'integer', value: '-9223372036854775808' }, { type: 'float', value: -2 },
      { type: 'blob', base64: 'AP8' }],
    [text('=1+1'), text(' @a'), text('\t-1')],
  ];
  assert.equal(toCsv(['a', '+b', 'c'], rows), '"a","\'+b","c"\r\n"a,""b""\r\nc",,""\r\n' +
    '-9223372036854775808,-2.0,x\'00ff\'\r\n"\'=1+1","\' @a","\'\t-1"\r\n');
});

test('a value is text only if a textarea gives the same bytes back', () => {
  for (const value of ['', 'a\nb\t', 'a\r\nb\r\n', '\ufeffé😀']) {
    const { text, hasCrlf } = toEditable(fromText(value));
    assert.ok(!text.includes('\r'));
    assert.deepEqual(fromEditable(text, hasCrlf), fromText(value));
  }
  for (const value of ['a\r\nb\n', 'a\rb', 'a\r\r\n', 'a\0']) {
    assert.equal(toEditable(fromText(value)), null);
  }
  const all = Uint8Array.from({ length: 256 }, (_, i) => i);
  assert.equal(toEditable(all), null);
  assert.deepEqual(fromHex(toHexLines(all)), all);
  assert.throws(() => fromHex('0f f'));
  assert.throws(() => fromHex('0g'));
  assert.equal(toUrl(fromText('a/../é+%?')), 'a%2f..%2f%c3%a9%2b%25%3f');
});

test('events can arrive byte by byte', async () => {
  const bytes = fromText(': hi\n\nid: 7\nevent: put\ndata: {"a":"é: b"}\n\ndata: 2\n\ndata: cut');
  const events = [];
  const body = ReadableStream.from(Array.from(bytes, (byte) => Uint8Array.of(byte)));
  for await (const part of eventsOf(new Response(body))) events.push(...part);
  assert.deepEqual(events,
    [{ type: 'put', id: '7', data: '{"a":"é: b"}' }, { type: 'message', id: '', data: '2' }]);
});

test('rates and percentiles are those between two readings', () => {
  const reading = (n) => parseMetrics(`# TYPE debros_requests_total counter
debros_requests_total{kind="sql_read",status="OK"} ${100 * n}
debros_requests_total{kind="kv_read",status="ENOTFOUND"} ${20 * n}
debros_requests_total{kind="sql_write",status="ETIMEDOUT"} ${4 * n}
debros_requests_total{kind="admin",status="EACCES"} ${999 * n}
debros_request_duration_seconds_bucket{kind="sql_read",le="0.001"} ${50 * n}
debros_request_duration_seconds_bucket{kind="sql_read",le="0.011"} ${100 * n}
debros_request_duration_seconds_bucket{kind="sql_read",le="+Inf"} ${100 * n}
debros_request_duration_seconds_bucket{kind="admin",le="+Inf"} ${999 * n}
`);
  assert.deepEqual(ratesBetween(reading(1), reading(2), 2),
    { reads: 60, writes: 2, errors: 2, p50: 1, p99: 10.8, published: 0, received: 0, lost: 0 });
  assert.equal(ratesBetween(reading(1), reading(1), 2).p99, null);
  assert.equal(quantile(0.99, [[5, 0], [Infinity, 3]]), 5);
});

test('the verdict names the worst check', () => {
  const status = { leader: 'a', voters: 3 };
  const check = (name, state) => ({ name, state, reason: `${name} is ${state}` });
  const checks = [check('disk_free', 'degraded'), check('apply_lag', 'unhealthy')];
  assert.equal(verdict(status, { checks }).text, 'apply_lag is unhealthy');
  assert.equal(verdict(status, { checks: checks.slice(0, 1) }).state, 'degraded');
  assert.equal(verdict({ ...status, leader: '' }, { checks: [] }).state, 'unhealthy');
  assert.match(verdict({ ...status, voters: 2 }, { checks: [] }).text, /stops if one fails/);
});

test('formats', () => {
  assert.deepEqual([0, 1536, 2 ** 30].map(size), ['0 B', '1.5 KiB', '1 GiB']);
  assert.deepEqual([0.25, 1500, 3_720_000].map(duration), ['0.25 ms', '1.5 s', '1 h 2 min']);
  assert.equal(oneLine('a\n\0\u202ebc', 5), 'a↵␀\ufffdb…');
});

test('the verdict tells of damage, and then of its repair', () => {
  const of = (name, state) =>
    verdict({ leader: 'a', voters: 3 }, { checks: [{ name, state, reason: 'why' }] });
  assert.equal(of('replica', 'degraded').title, 'A replica is damaged');
  assert.deepEqual(of('repairs', 'healthy'),
    { state: 'healthy', title: 'The cluster is healthy', text: 'why' });
});

test('only committed rows count as changed', () => {
  for (const [script, ...expected] of [
    ['SAVEPOINT "a"; INSERT; SAVEPOINT "b"; INSERT; RELEASE [A]', 2, false],
    ['SAVEPOINT a; SAVEPOINT "a"; INSERT; RELEASE a', 0, true],
    ['SAVEPOINT "a""b"; SAVEPOINT b; INSERT; RELEASE SAVEPOINT `a"b`', 1, false],
    ['BEGIN; INSERT; ROLLBACK; ROLLBACK', 0, false],
    ['INSERT; BEGIN; INSERT', 1, true],
    ['BEGIN; INSERT; SAVEPOINT a; INSERT; ROLLBACK TO a; INSERT; RELEASE a; END', 2, false],
  ]) {
    const changes = new Changes();
    for (const statement of split(script)) changes.note(statement, 1);
    assert.deepEqual([changes.committed, changes.isInTransaction], expected, script);
  }
});
