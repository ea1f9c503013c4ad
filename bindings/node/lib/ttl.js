'use strict';
// `ttlMs` means milliseconds in every call. The older `ttl` means seconds in some.

/** For what the cluster counts in seconds. It rounds down, but never to 0, the default. */
function ttlSeconds(ttlMs, ttl) {
  if (ttlMs === undefined) {
    return ttl;
  }
  if (typeof ttlMs !== 'number' && typeof ttlMs !== 'bigint') {
    throw new TypeError(`ttlMs must be a number, not the ${typeof ttlMs} ${String(ttlMs)}`);
  }
  const ms = Number(ttlMs);
  const most = 0xffffffff * 1000;
  if (ms !== 0 && !(ms >= 1000 && ms <= most)) {
    throw new RangeError(`ttlMs must be from 1000 to ${most} milliseconds, not ${ms}`);
  }
  return Math.floor(ms / 1000);
}

// It is not enumerable, or it would win against the `ttl` in `{ ...entry, ttl }`.
const TTL_MS = {
  configurable: true,
  get() { return this.ttl; },
  set(ms) { this.ttl = ms; },
};

/** Gives the `ttl` of a key its second name. */
function withTtlMs(entry) {
  return entry.ttl === undefined ? entry : Object.defineProperty(entry, 'ttlMs', TTL_MS);
}

module.exports = { ttlSeconds, withTtlMs };
