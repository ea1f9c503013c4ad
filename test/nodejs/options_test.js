'use strict';
// Mistakes of programs without types. The declarations say which options each method has.
const assert = require('node:assert/strict');
const fs = require('node:fs');
const path = require('node:path');
const { after, before, test } = require('node:test');
const debros = require('../../bindings/node');
const { Nodes } = require('./nodes');

const DECLARATIONS = ['index', 'lib/streams-types', 'lib/transaction-types'].map((name) =>
  fs.readFileSync(path.join(__dirname, `../../bindings/node/${name}.d.ts`), 'utf8')
    .replace(/\/\*[^]*?\*\//g, ''));
const CLASS = /^export class (\w+).*\{$([^]*?)^\}/gm;
const METHOD = /^ {2}(\w+)(?:<.*?>)?\(([^;]*?)(?:options\??|settings\?): ([^()]*)\):/gm;
// If one of these is ignored, the call is only slower, or its result has another form.
const HARMLESS = ['signal', 'timeout', 'level', 'arrays'];

let nodes, db;

before(async () => {
  nodes = await Nodes.start();
  db = await debros.connect(nodes.folders[0]);
});

after(async () => {
  await db.close();
  await nodes.stop();
});

function fieldsOf(type, file) {
  const [bases, body = ''] = type.replace(/\(.*?\)/g, '').split('{');
  const inherited = (bases.match(/\b[A-Z]\w+/g) ?? []).flatMap((name) => {
    const [, text] = new RegExp(`interface ${name} ([^}]*)`).exec(file + DECLARATIONS.join(''));
    return fieldsOf(text, file);
  });
  return [...inherited, ...body.match(/\w+(?=\??:)/g) ?? []];
}

function* methodsWithOptions() {
  for (const file of DECLARATIONS) {
    for (const [, owner, body] of file.matchAll(CLASS)) {
      for (const [, name, first, type] of body.matchAll(METHOD)) {
        const fields = fieldsOf(type, file).filter((field) => !HARMLESS.includes(field));
        if (fields.length > 0) {
          const params = first.replace(/\(.*?\)/g, '').match(/\w+(?=\??:)/g) ?? [];
          yield { owner, name, fields, params };
        }
      }
    }
  }
}

/** Returns a function that gives the warnings since its last call. */
function listen(t) {
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  return () => {
    const text = mock.calls.map((call) => call.arguments[0]).join('\n');
    mock.resetCalls();
    return text;
  };
}

test('each method knows the declared options, and warns of another one', async (t) => {
  const warnings = listen(t);
  const methods = [...methodsWithOptions()];
  assert(methods.length > 50);
  const wrong = [];
  for (const [i, { owner, name, fields, params }] of methods.entries()) {
    const tx = await db.begin();
    const objects = {
      Kv: db.kv, Streams: db.streams, Dht: db.dht, Sealed: db.sealed('s'), Transaction: tx,
    };
    const args = params.map((param) =>
      ({ work: () => {}, params: [], statements: [] })[param] ?? 'x');
    const options = Object.fromEntries([...fields, `typo${i}`].map((field) => [field, 1]));
    const call = async () => (await (objects[owner] ?? db)[name](
      ...args, { ...options, signal: AbortSignal.abort() })).next();
    await assert.rejects(call);
    await tx.rollback();
    const text = warnings();
    if (String(text.match(/'\w+'/g)) !== `'typo${i}'`) {
      wrong.push(`${owner}.${name}: ${text}`);
    }
  }
  assert.deepEqual(wrong, []);
});

test('an argument in a wrong place or form gives one warning', async (t) => {
  const warnings = listen(t);
  const version = await db.kv.put('k', '1');
  await db.exec('CREATE TABLE t(a)');
  for (const [call, what] of [
    [() => db.httpToken('default', 'reader', 60000), 'a number'],
    [() => db.streams.create('s', Infinity), 'a number'],
    [() => db.kv.touch('k', 0, version), 'a string'],
    [() => db.kv.put('k', '1', new Date(0)), 'a Date'],
    [() => db.kv.lock('l', { timeout: 100 }).then((lock) => lock.release()), "'timeout'"],
    [() => db.kv.list('', { limit: -1 }).next(), 'no keys'],
    [() => db.kv.commit([{ type: 'put', key: 'k', value: undefined }]), 'no value'],
    [() => db.kv.commit([{ type: 'touch', key: 'k' }]), 'no ttlMs'],
    [() => db.streams.appendMany('s', [{ payload: 'x', ID: 'a' }]), "'ID'"],
    [() => db.transaction([['INSERT INTO t VALUES(?)', [1], [2]]]), 'after its parameters'],
  ]) {
    await call();
    assert.match(warnings(), new RegExp(`^.*${what}.*$`));
  }
  await db.streams.appendMany('s', [(await (await db.streams.read('s')).next()).value]);
  await db.kv.list('', { limit: 0 }).next();
  await db.copyNamespace('default', 'copy', { timeout: 60000 });
  assert.equal(warnings(), '');
});

test('a backup needs a path', async () => {
  for (const file of [undefined, null, { path: 'x.db' }]) {
    await assert.rejects(db.backup(file), TypeError);
    await assert.rejects(db.ns('other').restore(file), TypeError);
  }
});

test('headers can be a Map, and a queue of 0 events is the default one', async () => {
  const subscription = await db.subscribe('t', { queueEvents: 0, overflow: 'newest' });
  const forms = [{ a: '1' }, new Map([['a', '1']]), new globalThis.Headers({ a: '1' })];
  await db.publishAll(forms.map((headers) => ({ topic: 't', payload: '', headers })));
  for (const form of forms) {
    const { headers } = await subscription.receive({ timeout: 30000 });
    assert.equal(String(headers.a), '1', String(form));
  }
  subscription.close();
});
