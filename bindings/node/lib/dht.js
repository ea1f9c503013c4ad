'use strict';
// The distributed hash table: small signed values, and providers of keys.

const { checkOptions } = require('./options');
const { ttlSeconds } = require('./ttl');

class Dht {
  #link;

  constructor(link) {
    this.#link = link;
  }

  /** Signs and stores a value. `key` is a name, or a full key that belongs to this node. */
  async put(key, value, options = {}) {
    checkOptions('dht.put()', options, ['ttl', 'ttlMs', 'version']);
    const { ttl = 0, ttlMs, version = 0 } = options;
    return this.#link.request('dhtPut', [key, value, ttlSeconds(ttlMs, ttl), version], options);
  }

  /** Returns the newest value, or the first one that `want` peers have returned. */
  get(key, options = {}) {
    checkOptions('dht.get()', options, ['want']);
    const { want = 0 } = options;
    return this.#link.request('dhtGet', [key, want], options);
  }

  /** Stops renewing an own value. */
  remove(key, options) {
    return this.#link.request('dhtRemove', [key], options);
  }

  /** Registers this node as a provider of `key`. Returns how many nodes have stored this. */
  provide(key, options) {
    return this.#link.request('dhtProvide', [key], options);
  }

  unprovide(key, options) {
    return this.#link.request('dhtUnprovide', [key], options);
  }

  /** Finds all providers, or `want` of them. */
  providers(key, options = {}) {
    checkOptions('dht.providers()', options, ['want']);
    const { want = 0 } = options;
    return this.#link.request('dhtProviders', [key, want], options);
  }

  /** The routing table. */
  table(options) {
    return this.#link.request('dhtTable', [], options);
  }
}

module.exports = { Dht };
