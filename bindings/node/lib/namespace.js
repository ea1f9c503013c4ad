'use strict';
// A namespace: a database, a key-value store, pub/sub and streams.

const { Kv } = require('./kv');
const { levelOf } = require('./levels');
const { copyOf } = require('./link');
const { checkOptions, checkStatementOptions } = require('./options');
const { byPosition, flatten, textsOf } = require('./params');
const { noteAutocommit } = require('./retry');
const { resultReader, toObjects, toResult, toTable } = require('./rows');
const { stream } = require('./stream');
const { Streams } = require('./streams');
const { Subscription } = require('./subscription');
const { Transaction } = require('./transaction');

const TX_OPTIONS = ['readOnly', 'mode', 'readLevel', 'insertId', 'attempts'];

function pathText(path) {
  const text = String(path);
  if (path === undefined || path === null || path.toString === Object.prototype.toString) {
    throw new TypeError(`the path is ${text}: give the name of a file`);
  }
  return text;
}

/** Of a plain object, a Map or Headers. */
const entriesOf = (headers) =>
  (headers.get && headers[Symbol.iterator] ? [...headers] : Object.entries(headers));

class Namespace {
  #link;
  #name;
  #scope; // the name, or [name, seal]

  constructor(link, name, scope = name) {
    this.#link = link;
    this.#name = name;
    this.#scope = scope;
    this.kv = new Kv(link, scope);
    this.streams = new Streams(link, scope);
  }

  /** Returns this namespace with end-to-end encryption. `seal` is NAME or CREATOR/NAME. */
  sealed(seal) {
    return new Sealed(this.#link, this.#name, seal);
  }

  /** Lists the seals. One whose keys no owner has signed has the epoch 0. */
  seals(options) {
    return this.#link.request('sealList', [this.#name], options);
  }

  get name() {
    return this.#name;
  }

  /** Runs a statement that writes, in a transaction of its own. */
  async exec(sql, params = [], options) {
    noteAutocommit([sql]);
    return this.#link.request('exec', [this.#name, [sql, byPosition(sql, params)]], options,
      (results) => toResult(results[0]));
  }

  /**
   * Runs all statements or none. Each is a text or [text, parameters]. Returns a result for each.
   * With a function: runs it in an interactive transaction, and again after a conflict.
   */
  async transaction(work, options) {
    if (typeof work === 'function') {
      checkOptions('transaction()', options, TX_OPTIONS);
      return Transaction.around(this.#link, this.#scope, work, options);
    }
    checkOptions('transaction() with statements', { readOnly: options?.readOnly || undefined });
    const flat = flatten(work);
    noteAutocommit(textsOf(flat));
    return this.#link.request('exec', [this.#name, flat], options,
      (results) => results.map(resultReader(options)));
  }

  /** Begins an interactive transaction. The caller commits it or rolls it back. */
  begin(options) {
    checkOptions('begin()', options, TX_OPTIONS);
    return Transaction.begin(this.#link, this.#scope, options);
  }

  /** Runs a statement that reads or writes. The library finds out which. */
  async run(sql, params = [], options = {}) {
    noteAutocommit([sql]);
    return this.#link.request('run', this.#toArgs(sql, params, options), options,
      resultReader(options));
  }

  /** Runs a query and returns its rows as objects. */
  query(sql, params = [], options = {}) {
    return this.#query(sql, params, options, toObjects);
  }

  /** Returns the first row; undefined if there is no row. */
  async queryOne(sql, params, options) {
    return (await this.query(sql, params, options))[0];
  }

  /** Returns the first column of the first row; undefined if there is no row. */
  async queryValue(sql, params, options) {
    return (await this.table(sql, params, options)).rows[0]?.[0];
  }

  /** Returns the rows as arrays, with the names and types of the columns. */
  table(sql, params = [], options = {}) {
    return this.#query(sql, params, options, toTable);
  }

  /** Returns any number of rows as objects, while you read them. All rows are from one state. */
  stream(sql, params = [], options = {}) {
    return stream(this.#link, copyOf(this.#toArgs(sql, params, options)), options);
  }

  async #query(sql, params, options, read) {
    return this.#link.request('query', this.#toArgs(sql, params, options), options, read);
  }

  #toArgs(sql, params, options) {
    checkStatementOptions(options);
    return [
      this.#name, [sql, byPosition(sql, params)], levelOf(options), options.freshness ?? 0,
    ];
  }

  /**
   * Writes one state of the database and the keys to a SQLite file. `progress` is called with the
   * bytes done and the total.
   */
  async backup(path, options = {}) {
    checkOptions('backup()', options, ['replace', 'progress']);
    const { replace = false, progress } = options;
    const args = [this.#name, pathText(path), replace];
    return this.#link.apart('backup', args, options, progress);
  }

  /** Writes the content of a SQLite file to this namespace, which is created if necessary. */
  async restore(path, options = {}) {
    checkOptions('restore()', options, ['progress']);
    const { progress } = options;
    const args = [this.#name, pathText(path)];
    return this.#link.apart('restore', args, options, progress);
  }

  /** Returns a row for each table, view, column, index and trigger. */
  async schema(options) {
    return this.#link.request('schema', [this.#name], options, toObjects);
  }

  /** Returns the columns and the parameters of a statement, and does not run it. */
  async describe(sql, options) {
    return this.#link.request('describe', [this.#name, [sql, []]], options);
  }

  /** Publishes a message to all subscribers of the topic. */
  publish(topic, payload, options = {}) {
    checkOptions('publish()', options, ['headers']);
    const { headers } = options;
    return this.publishAll([{ topic, payload, headers }], options);
  }

  /** Publishes all messages in order, or none. */
  publishAll(messages, options) {
    const posts = messages.map(({ topic, payload, headers = {} }) => [
      topic, payload, ...entriesOf(headers).flat(),
    ]);
    return this.#link.request('publish', [this.#scope, posts], options);
  }

  /** Sends a request, and returns the first reply. */
  ask(topic, payload, options) {
    return this.#link.request('ask', [this.#scope, topic, payload], options);
  }

  /**
   * Subscribes to all topics that match `pattern`. After it has completed, every loss is reported.
   */
  subscribe(pattern, options) {
    return Subscription.open(this.#link, this.#scope, pattern, options);
  }

  /** Lists all subscriptions in the cluster. */
  topics(options) {
    return this.#link.request('topics', [this.#name], options);
  }
}

/** A namespace in which values of keys and payloads of pub/sub are encrypted. */
class Sealed extends Namespace {
  #request;

  constructor(link, name, seal) {
    const scope = [name, seal];
    super(link, name, scope);
    this.#request = (method, args, options) => link.request(method, [scope, ...args], options);
  }

  seal(value, place, options) {
    return this.#request('seal', [value, place], options);
  }

  open(value, place, options) {
    return this.#request('open', [value, place], options);
  }

  create(peers = [], options = {}) {
    checkOptions('create() of a seal', options, ['owner']);
    const { owner = false } = options;
    return this.#request('sealCreate', [peers, owner], options);
  }

  add(peers, options = {}) {
    checkOptions('add() of a seal', options, ['owner']);
    const { owner = false } = options;
    return this.#request('sealAdd', [peers, owner], options);
  }

  remove(peers, options) {
    return this.#request('sealRemove', [peers], options);
  }

  rotate(options) {
    return this.#request('sealRotate', [], options);
  }

  show(options) {
    return this.#request('sealShow', [], options);
  }
}

module.exports = { Namespace, Sealed };
