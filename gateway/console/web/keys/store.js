// The keys of a namespace. Keys and values are bytes.
/** @import { Bytes } from '../core/bytes.js' */
import { ApiError, get, write } from '../core/api.js';
import { bytesOf, toHex, toUrl } from '../core/bytes.js';

/** @typedef {{key: Bytes, value: Bytes, version: string, ttlMs: number}} Pair */

/** A browser resolves "." and ".." in a path, also if they are escaped. @param {Bytes} key */
export const isAddressable = (key) => !['', '.', '..'].includes(toUrl(key));

/** @param {string} message */
const conflict = (message) => new ApiError(message, 'ECONFLICT', 412);

/** @param {string} ns @param {AbortSignal} signal */
export function store(ns, signal) {
  /** @param {string} query @returns {Promise<{pairs: Pair[], more: boolean}>} */
  async function query(query) {
    const { pairs, more } = await get(`kv?${query}`, { ns, signal });
    return { more, pairs: pairs.map((/** @type {any} */ pair) => ({
      key: bytesOf(pair, 'key'), value: bytesOf(pair, 'value'), version: pair.version,
      ttlMs: pair.ttl_ms })) };
  }

  /** A list has value, version and time to live of one moment. @param {Bytes} key */
  async function read(key) {
    const [pair] = (await query(`limit=1&prefix=${toUrl(key)}`)).pairs;
    return pair && toHex(pair.key) === toHex(key) ? pair : null;
  }

  /**
   * @param {string} method @param {Bytes} key @param {string | null} version Null: a new key.
   * @param {Bytes} [body] @param {number} [newTtlMs] Without it, the key keeps its expiry.
   */
  async function change(method, key, version, body, newTtlMs) {
    if (!isAddressable(key)) throw new Error('A browser cannot write this key. Use “debros kv”.');
    const before = await read(key);
    if (!before && !body) return;
    if ((before?.version ?? null) !== version) {
      throw conflict(version === null ? 'This key exists already.'
        : 'The key has changed since you opened it, so nothing was written.');
    }
    const ttlMs = body ? newTtlMs ?? before?.ttlMs ?? 0 : 0;
    /** @type {Record<string, string>} */
    const headers = version === null ? { 'If-None-Match': '*' } : { 'If-Match': `"${version}"` };
    // A touch can come after the read. The node then sets its time again.
    if (body && newTtlMs === undefined) headers['Debros-Keep-Ttl'] = '1';
    const path = `kv/${toUrl(key)}${ttlMs ? `?ttl_ms=${ttlMs}` : ''}`;
    const start = performance.now();
    try {
      await write(path, { ns, method, headers, body });
    } catch (error) {
      if (!(error instanceof ApiError) || error.status !== 412) throw error;
      // The browser sends a request again if its answer is lost. The first copy may have written.
      const now = await read(key);
      const hasTtl = Math.abs((now?.ttlMs ?? 0) - ttlMs) <= (ttlMs && performance.now() - start);
      if (now && body ? hasTtl && toHex(now.value) === toHex(body) : !now && !body) return;
      throw conflict('The key has just changed or expired. Your change has failed, or it ' +
        'came before that.');
    }
  }

  return {
    read,
    /** Without the values. @param {Bytes} prefix @param {Bytes | undefined} after
     * @param {number} limit */
    list: (prefix, after, limit) => query(`values=false&limit=${limit}&prefix=${toUrl(prefix)}` +
      (after ? `&after=${toUrl(after)}` : '')),
    /** @param {Bytes} key @param {Bytes} value @param {number} ttlMs */
    create: (key, value, ttlMs) => change('PUT', key, null, value, ttlMs),
    /** Keeps the time at which the key expires. @param {Pair} old @param {Bytes} value */
    replace: (old, value) => change('PUT', old.key, old.version, value),
    /** @param {Pair} old */
    remove: (old) => change('DELETE', old.key, old.version),
  };
}

/** @typedef {ReturnType<typeof store>} Store */
