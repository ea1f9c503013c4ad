'use strict';
// Strings and numbers that the types of C cannot hold. The declarations list their places.
const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { after, before, test } = require('node:test');
const debros = require('../../bindings/node');
const { makeConfig } = require('../../bindings/node/lib/config');
const { Nodes } = require('./nodes');

const declared = (name) =>
  fs.readFileSync(path.join(__dirname, `../../bindings/node/${name}.d.ts`), 'utf8')
    .replace(/\/\*[^]*?\*\//g, '');
const DECLARATIONS = ['index', 'lib/streams-types', 'lib/transaction-types'].map(declared).join('');
const CLASS = /^export class (\w+).*\{$([^]*?)^\}/gm;
const METHOD = /^ {2}(\w+)(?:<.*?>)?\(([^;]*?)(?:options\??|settings\?): ([^()]*)\):/gm;
const FIELD = /(\w+)\??: ([^,;}]*)/g;
const TEXT = /^(readonly )?(string|Bytes|K|Receipt)\b/;
// These identify nothing.
const CONTENT = ['sql', 'value', 'payload', 'note', 'meta'];
// The package reads them as hexadecimal digits.
const VERSIONS = ['Kv.cas version', 'Kv.touch version', 'Kv.watch after'];

const CUT = 'a😀'.slice(0, 2);
const REFUSAL = { name: 'TypeError', message: /lone surrogate/ };

let nodes, db;

before(async () => {
  nodes = await Nodes.start();
  db = await debros.connect(nodes.folders[0]);
  await db.createNamespace('x');
});

after(async () => {
  await db.close();
  await nodes.stop();
});

const fieldsIn = (text) => [...text.matchAll(FIELD)].map(([, name, type]) => ({ name, type }));

function fieldsOf(type) {
  const [bases, body = ''] = type.replace(/\(.*?\)/g, '').split('{');
  const inherited = (bases.match(/\b[A-Z]\w+/g) ?? []).flatMap((name) =>
    fieldsOf(new RegExp(`interface ${name} ([^}]*)`).exec(DECLARATIONS)[1]));
  return [...inherited, ...fieldsIn(body)];
}

/** Each parameter and option, with a function that passes a value there. */
function* places() {
  const objects = {
    Kv: db.kv, Streams: db.streams, Dht: db.dht, Sealed: db.sealed('s'), Namespace: db,
    Connection: db,
  };
  const valid = {
    sql: 'SELECT 1', params: [], statements: ['SELECT 1'], work: () => {}, version: '00', ttlMs: 0,
    delta: 1, group: 1, settings: { maxSize: 0 }, messages: [], operations: [],
    posts: [{ payload: '' }], path: path.join(nodes.top, 'x.db'),
  };
  const fit = ({ type }, value) => (/^[^|]*\[\]$/.test(type) ? [value] : value);
  for (const [, owner, body] of DECLARATIONS.matchAll(CLASS)) {
    for (const [, method, first, type] of objects[owner] ? body.matchAll(METHOD) : []) {
      const params = fieldsIn(first);
      for (const place of [...params, ...fieldsOf(type)]) {
        const pass = async (value) => {
          const args = params.map((param) =>
            (param === place ? fit(param, value) : valid[param.name] ?? fit(param, 'x')));
          const options = params.includes(place) ? {} : { [place.name]: value };
          const result = await objects[owner][method](...args, options);
          await (result?.[Symbol.toStringTag] === 'AsyncGenerator' && result.next());
          await (result?.release?.() ?? result?.close?.());
        };
        yield { ...place, where: `${owner}.${method} ${place.name}`, pass };
      }
    }
  }
}

/** The places at which `value` does not cause the error. */
async function accepting(chosen, value, error) {
  const found = [];
  for (const { where, pass } of chosen) {
    await assert.rejects(pass(value), error).catch(() => found.push(where));
  }
  return found;
}

test('no declared name takes a lone surrogate', async () => {
  const names = [...places()].filter(({ name, type, where }) =>
    TEXT.test(type) && !CONTENT.includes(name) && !VERSIONS.includes(where));
  assert(names.length > 90);
  assert.deepEqual(await accepting(names, CUT, REFUSAL), []);
});

test('nor does a name inside an argument', async () => {
  for (const name of ['\uD800', '\uDC00', '\uDC00\uD800', '\uFFFD\uD800', `😀${CUT}b`]) {
    for (const call of [
      () => db.kv.commit([{ type: 'put', key: name, value: '' }]),
      () => db.publishAll([{ topic: name, payload: '' }]),
      () => db.publish('t', '', { headers: { [name]: '' } }),
      () => db.streams.appendMany('s', [{ payload: '', id: name }]),
      () => db.transaction((tx) => tx.append('s', '', { id: name })),
      () => db.ns(name).query('SELECT 1'),
      () => db.ns(name).kv.get('k'),
      () => db.sealed(name).kv.get('k'),
      async () => makeConfig({ zone: name }),
    ]) {
      await assert.rejects(call, REFUSAL);
    }
  }
});

test('toWellFormed() gives the key that an older version has stored', async () => {
  await db.kv.put(Buffer.from(`old/${CUT}`), '1');
  const key = `old/${CUT}`.toWellFormed();
  assert.equal((await db.kv.list('old/').next()).value.key, key);
  assert.equal(String(await db.kv.take(key)), '1');
  for (const whole of ['\uFEFF\uFFFD', '\uFFFD😀', '\uFFFD\0\uFFFF']) {
    await db.kv.put(whole, whole);
    assert.equal(String(await db.kv.get(whole)), whole);
  }
});

test('content gets U+FFFD for a lone surrogate', async () => {
  const content = [...places()].filter(({ name }) => CONTENT.includes(name));
  assert.deepEqual(await accepting(content, CUT, REFUSAL), content.map(({ where }) => where));

  const mended = CUT.toWellFormed();
  await db.kv.commit([{ type: 'put', key: 'k', value: CUT }]);
  assert.equal(String(await db.kv.get('k')), mended);
  assert.deepEqual((await db.table(`SELECT ?, '${CUT}'`, [CUT])).rows, [[mended, mended]]);
  const subscription = await db.subscribe('t');
  await db.publish('t', CUT, { headers: { h: CUT } });
  const { payload, headers } = await subscription.receive({ timeout: 30000 });
  subscription.close();
  assert.deepEqual([String(payload), String(headers.h)], [mended, mended]);
});

test('no declared number wraps', async () => {
  // For these, the package defines what a negative or a very large number means.
  const open = [
    'Kv.add delta', 'Kv.list limit', 'Kv.lock wait', 'Namespace.transaction attempts',
    'Connection.close timeout',
  ];
  const numbers = [...places()].filter(({ type }) => /^(number|bigint)/.test(type));
  assert(numbers.length > 100);
  assert.deepEqual(await accepting(numbers, NaN, RangeError), []);
  const closed = numbers.filter(({ where }) => !open.includes(where));
  for (const value of [-1, -(2 ** 32), 2 ** 64]) {
    assert.deepEqual(await accepting(closed, value, RangeError), []);
  }
});

test('no setting wraps, or becomes 0', (t) => {
  const warnings = t.mock.method(process, 'emitWarning', () => {}).mock;
  const settings = fieldsIn(declared('lib/settings')).filter(({ type }) => type === 'number');
  assert(settings.length > 20);
  const wrong = [];
  for (const { name } of settings) {
    for (const value of [NaN, Infinity, 2 ** 32, 2 ** 32 + 1, -(2 ** 32), 0.5, -0.5]) {
      try {
        const kept = Number(makeConfig({ [name]: value })[name]);
        const isIgnored = kept === -1 && (value <= -1 || warnings.calls.some(
          ({ arguments: [text] }) => text.includes(`'${name}'`) && text.endsWith(` ${value}`)));
        if (!isIgnored && (kept === 0 || !(Math.abs(kept - value) < 1))) {
          wrong.push(`${name}: ${value} is ${kept}`);
        }
      } catch (error) {
        assert.match(error.message, new RegExp(`^option '${name}': .* is wanted, not `));
      }
    }
  }
  assert.deepEqual(wrong, []);
  for (const [value, kept] of [[-1, -1], [0, 0], [2.5, 2], [Infinity, -1]]) {
    assert.equal(makeConfig({ retryAttempts: value }).retryAttempts, kept);
  }
});
