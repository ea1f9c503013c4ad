'use strict';
// The key-value store of one namespace.

const { isUtf8 } = require('node:buffer');
const { classes, makeError, Reason } = require('./errors');
const { levelOf } = require('./levels');
const { copyOf } = require('./link');
const { Lock } = require('./lock');
const { checkOptions, versionBytes, warn } = require('./options');
const { itemsOf } = require('./pages');
const { Subscription } = require('./subscription');
const { withTtlMs } = require('./ttl');

const KEY = 0, VALUE = 1, VERSION = 2, TTL = 3;
// debros_kv_type
const OPERATIONS = { get: 0, put: 1, create: 2, cas: 3, delete: 4, add: 5, touch: 6, check: 7 };
const TTL_OPTIONS = ['ttl', 'ttlMs'];
// What an operation reads beside its type and key.
const FIELDS = {
  get: [],
  put: ['value', ...TTL_OPTIONS],
  create: ['value', ...TTL_OPTIONS],
  cas: ['version', 'value', ...TTL_OPTIONS],
  delete: ['version'],
  add: ['delta'],
  touch: ['version', ...TTL_OPTIONS],
  check: ['version'],
};
// debros_event_type
const PUT = 6, DELETE = 7, REFUSED = 10;
const PAGE = 1000; // keys that list() requests at once

function keyText(bytes) {
  if (!isUtf8(bytes)) {
    throw new classes.InvalidError(
      `the key 0x${bytes.toString('hex')} is no text: ask with { binaryKeys: true }`, 'EINVAL');
  }
  return bytes.toString();
}

const versionOf = (bytes) => bytes.toString('hex');

/** Creates an entry from the array of the compiled part. */
function toEntry(key, pair) {
  const entry = { key, value: pair[VALUE], version: versionOf(pair[VERSION]) };
  return pair[TTL] === 0 ? entry : withTtlMs({ ...entry, ttl: pair[TTL] });
}

/** One by one, so that the entries before a key that is no text still arrive. */
function* entriesOf(pairs, toKey, hasValues) {
  for (const pair of pairs) {
    const { value, ...entry } = toEntry(toKey(pair[KEY]), pair);
    yield withTtlMs(hasValues ? { ...entry, value } : entry);
  }
}

function ttlOf(call, options = {}) {
  checkOptions(call, options, TTL_OPTIONS);
  const { ttl = 0, ttlMs = ttl } = options;
  return ttlMs;
}

/** An operation of commit(), as the compiled part takes it. */
function toStep(operation) {
  const { type, key, value = '', version = '', ttl = 0, ttlMs = ttl, delta = 1 } = operation;
  if (!Object.hasOwn(OPERATIONS, type)) {
    throw new TypeError(`there is no operation '${type}'; there are: `
      + Object.keys(OPERATIONS).join(', '));
  }
  checkOptions(`the operation ${type}`, operation, ['type', 'key', ...FIELDS[type]]);
  if (FIELDS[type].includes('value') && operation.value === undefined) {
    warn(`the operation ${type} has no value, so it stores an empty one: write value: ''`);
  }
  if (type === 'touch' && (operation.ttlMs ?? operation.ttl) === undefined) {
    warn('the operation touch has no ttlMs, so the key never expires: write ttlMs: 0');
  }
  const bytes = versionBytes(FIELDS[type].includes('version') ? version : '');
  return [OPERATIONS[type], key, value, bytes, ttlMs, delta];
}

class Kv {
  #link;
  #ns; // a namespace, or [namespace, seal]

  constructor(link, ns) {
    this.#link = link;
    this.#ns = ns;
  }

  /** The value's bytes; undefined if the key does not exist. */
  async get(key, options = {}) {
    return (await this.entry(key, options))?.value;
  }

  async entry(key, options = {}) {
    return this.#orNothing('kvGet', key, [levelOf(options)], options);
  }

  /** Does not read the value. */
  exists(key, options = {}) {
    return this.#link.request('kvExists', [this.#ns, key, levelOf(options)], options);
  }

  /** Reads and deletes a key in one step: only one of several callers gets it. */
  async take(key, options) {
    checkOptions('kv.take()', options);
    return (await this.#orNothing('kvTake', key, [], options))?.value;
  }

  async #orNothing(method, key, more, options) {
    const read = (pair) => toEntry(key, pair);
    try {
      return await this.#link.request(method, [this.#ns, key, ...more], options, read);
    } catch (error) {
      if (error.reason === Reason.NO_SUCH_KEY) {
        return undefined;
      }
      throw error;
    }
  }

  /** Returns the new version. With `ttlMs`, the key is deleted after this time. */
  put(key, value, options) {
    const ttlMs = ttlOf('kv.put()', options);
    return this.#link.request('kvPut', [this.#ns, key, value, ttlMs], options, versionOf);
  }

  /** Writes a key that does not exist. ExistsError: it exists. */
  create(key, value, options) {
    const ttlMs = ttlOf('kv.create()', options);
    return this.#link.request('kvCreate', [this.#ns, key, value, ttlMs], options, versionOf);
  }

  /** Writes a key that still has `version`. ConflictError: it does not. */
  cas(key, version, value, options) {
    const ttlMs = ttlOf('kv.cas()', options);
    const args = [this.#ns, key, Buffer.from(version, 'hex'), value, ttlMs];
    return this.#link.request('kvCas', args, options, versionOf);
  }

  /** Sets another time to live, from now on; 0: the key never expires. */
  async touch(key, ttlMs, options = {}) {
    checkOptions('kv.touch()', options, ['version']);
    const { version = '' } = options;
    const args = [this.#ns, key, ttlMs, versionBytes(version)];
    return this.#link.request('kvTouch', args, options);
  }

  /** Adds to an integer in decimal digits. A missing key counts as 0. Returns the sum. */
  add(key, delta = 1, options) {
    checkOptions('kv.add()', options);
    return this.#link.request('kvAdd', [this.#ns, key, delta], options);
  }

  /** Reads the keys from one consistent state; undefined for missing keys. */
  getMany(keys, options) {
    const kept = Array.isArray(keys) ? [...keys] : keys;
    return this.#link.request('kvGetMany', [this.#ns, keys], options,
      (pairs) => pairs.map((pair, i) => pair && toEntry(kept[i], pair)));
  }

  /** Runs all operations in this order, or none. Returns a version or an entry for each. */
  async commit(operations, options) {
    checkOptions('kv.commit()', options);
    const steps = operations.map(toStep);
    const keys = operations.map(({ key }) => key);
    return this.#link.request('kvCommit', [this.#ns, steps], options,
      (pairs) => pairs.map((pair, i) => toEntry(keys[i], pair)));
  }

  /** Deletes all keys that begin with `prefix`. Returns their number. */
  async clear(prefix, options) {
    checkOptions('kv.clear()', options);
    const args = [this.#ns, copyOf(prefix), PAGE];
    let count = 0;
    let more = true;
    try {
      while (more) {
        const [deleted, isCut] = await this.#link.request('kvClear', args, options);
        count += deleted;
        more = isCut;
      }
    } catch (error) {
      const isOwn = error instanceof classes.DebrosError && error !== options?.signal?.reason;
      if (count > 0 && isOwn) {
        error.reason = Reason.OUTCOME_UNKNOWN;
        error.message += `; ${count} keys are deleted already: call clear() again`;
      }
      throw error;
    }
    return count;
  }

  /** Takes a lock, which has only one holder at a time in the whole cluster. */
  lock(name, options) {
    checkOptions('kv.lock()', options, ['wait', ...TTL_OPTIONS]);
    if (options?.timeout !== undefined) {
      warn("kv.lock() ignores 'timeout': use 'wait'");
    }
    const ns = Array.isArray(this.#ns) ? this.#ns[0] : this.#ns;
    return Lock.take(this.#link, ns, name, options);
  }

  delete(key, options) {
    checkOptions('kv.delete()', options);
    return this.#link.request('kvDelete', [this.#ns, key], options);
  }

  /** Lists the entries whose keys begin with `prefix`, in the order of their bytes. */
  list(prefix = '', options = {}) {
    checkOptions('kv.list()', options, ['values', 'binaryKeys', 'limit']);
    return itemsOf(this.#pages(copyOf(prefix), options), options?.signal);
  }

  async* #pages(prefix, {
    values = true, binaryKeys = false, limit, ...options
  }) {
    const toKey = binaryKeys ? (bytes) => bytes : keyText;
    let after = '';
    let more = true;
    let left = limit ?? Infinity;
    if (Number.isNaN(Number(left))) {
      throw new RangeError(`limit must be a number of keys, not ${left}`);
    }
    if (left < 0 || left === '') {
      warn('kv.list() gives no keys for a negative or empty limit: leave it out to get all');
    }
    let size = PAGE;
    while (more && left > 0) {
      const count = Math.min(size, left);
      const args = [this.#ns, prefix, after, count, values];
      const [pairs, isCut] = await this.#link.request('kvList', args, options);
      left -= pairs.length;
      // The answer had no room for all requested values.
      size = isCut && pairs.length < count ? pairs.length : Math.min(2 * size, PAGE);
      more = isCut;
      after = copyOf(pairs.at(-1)?.[KEY]); // the caller may change its keys
      yield entriesOf(pairs, toKey, values);
    }
  }

  /**
   * Reports changes of the keys that begin with `prefix`, from now on. With `after`, the version of
   * an entry or a change, it begins there.
   */
  watch(prefix = '', options = {}) {
    checkOptions('kv.watch()', options, ['binaryKeys', 'exact', 'after']);
    const { binaryKeys = false } = options;
    const toKey = binaryKeys ? (bytes) => bytes : keyText;
    return Subscription.watch(this.#link, this.#ns, prefix, options, (type, pair) => {
      if (type === REFUSED) {
        const { pair: refused, status, detail } = pair;
        const { key, version } = toEntry(toKey(refused[KEY]), refused);
        return { type: 'refused', key, version, error: makeError(status, detail) };
      }
      if (type === PUT) {
        return { type: 'put', ...toEntry(toKey(pair[KEY]), pair) };
      }
      return type === DELETE
        ? { type: 'delete', key: toKey(pair[KEY]), version: versionOf(pair[VERSION]) }
        : { type: 'listAgain' };
    });
  }
}

module.exports = { Kv };
