// Follows the state of the node on all pages, so that the charts have a past.
/** @import { Health, Status } from './types.js' */
/** @import { Metrics, Rates } from './metrics.js' */
import { get, getText } from './api.js';
import { parseMetrics, ratesBetween, sum } from './metrics.js';
import { poll } from './poll.js';

const EVERY_MS = 2000;
const GAP_MS = 10_000;
export const WINDOW_MS = 300_000;

/** @typedef {{status: Status, health: Health, metrics: Metrics, time: number}} Reading */

export const monitor = {
  /** @type {Reading | null} */
  last: null,
  /** @type {unknown} Why `last` is old. */
  error: null,
  /** @type {{time: number, rates: Rates | null}[]} Null is a gap. */
  points: [],
};
const changes = new EventTarget();

/** Calls the listener now, and after each reading. @param {AbortSignal} signal
 * @param {() => void} listener */
export function onReading(signal, listener) {
  changes.addEventListener('change', listener, { signal });
  listener();
}

/** @param {Reading} now */
function record(now) {
  const { last } = monitor;
  if (last) {
    const start = (/** @type {Reading} */ r) => sum(r.metrics, 'process_start_time_seconds');
    const ms = now.time - last.time;
    const isGap = ms <= 0 || ms > GAP_MS || last.status.node_id !== now.status.node_id ||
      Math.abs(start(now) - start(last)) > 1;
    const rates = isGap ? null : ratesBetween(last.metrics, now.metrics, ms / 1000);
    monitor.points = monitor.points.filter((point) => point.time > now.time - WINDOW_MS);
    monitor.points.push({ time: now.time, rates });
  }
  Object.assign(monitor, { last: now, error: null });
}

/** @param {AbortSignal} signal */
export function startMonitor(signal) {
  Object.assign(monitor, { last: null, error: null, points: [] });
  poll({
    ms: EVERY_MS,
    signal,
    // One after the other: a browser has only six connections to a host.
    load: async () => ({
      status: await get('admin/status', { signal }),
      health: await get('admin/health', { signal }),
      metrics: parseMetrics(await getText('metrics', { signal })),
      time: Date.now(),
    }),
    show(reading) {
      record(reading);
      changes.dispatchEvent(new Event('change'));
    },
    fail(error) {
      monitor.error = error;
      changes.dispatchEvent(new Event('change'));
    },
  });
}
