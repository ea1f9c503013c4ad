'use strict';
// Drizzle invalidates its cache when a write begins, so a read can put old rows there until the
// commit. And a query has one key for all methods, although their answers have different forms.

const { warn } = require('../options');

const METHODS = ['run', 'all', 'get', 'values'];
const guards = new WeakMap(); // by the cache, which several instances can share

const sum = (map, tables) => tables.reduce((all, one) => all + (map.get(one) ?? 0), 0);
const count = (map, tables) => tables.forEach((one) => map.set(one, (map.get(one) ?? 0) + 1));

class Guard {
  #cache;
  #puts = new Map();
  #writes = new Map(); // how many have ended, by the table

  constructor(cache) {
    this.#cache = cache;
  }

  /** In a transaction, `ends` gets what must run after its commit: one function for each table. */
  watch(prepared, ends) {
    const { type, tables } = prepared.queryMetadata;
    if (type === 'select' && !prepared.cacheConfig) {
      return;
    }
    for (const method of METHODS) {
      const call = prepared[method];
      prepared[method] = (values) => {
        if (type === 'select') {
          return call.call({ __proto__: prepared, cache: this.#forRead(method, tables) }, values);
        }
        const puts = sum(this.#puts, tables);
        const end = () => this.#endWrite(tables, puts);
        if (ends && !ends.has(String(tables))) {
          ends.set(String(tables), end);
        }
        return call.call(prepared, values).finally(ends ? undefined : end);
      };
    }
  }

  #forRead(method, tables) {
    const before = sum(this.#writes, tables);
    const form = method === 'values' ? 'all' : method;
    return {
      get: async (...args) => {
        const found = await this.#cache.get(...args);
        const { form: stored = form, ...answer } = found ?? {}; // earlier versions store no form
        return found && stored === form ? answer : undefined;
      },
      put: async (key, answer, invalidatedBy, ...more) => {
        if (invalidatedBy.length === 0 || sum(this.#writes, tables) === before) {
          count(this.#puts, invalidatedBy);
          await this.#cache.put(key, { ...answer, form }, invalidatedBy, ...more);
        }
      },
    };
  }

  /** An error of the cache must not hide that the write is stored. */
  async #endWrite(tables, putsBefore) {
    count(this.#writes, tables);
    try {
      if (sum(this.#puts, tables) !== putsBefore) {
        await this.#cache.onMutate({ tables });
      }
    } catch (error) {
      warn(`Drizzle's cache may keep old rows: ${error}`, 'DEBROS_STALE_CACHE');
    }
  }
}

const guardOf = (cache) => guards.get(cache) ?? guards.set(cache, new Guard(cache)).get(cache);

module.exports = { guardOf };
