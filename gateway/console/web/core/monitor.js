// Follows the state of the node on all pages, so that the charts have a past.
/** @import { Health, Status } from './types.js' */
/** @import { Metrics, Rates } from './metrics.js' */
import { read } from './api.js';
import { parseMetrics, ratesBetween, sum } from './metrics.js';
import { poll } from './poll.js';

const EVERY_MS = 2000;
const MAX_TRIES = 24;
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

/**
 * A balancer gives each request to any member, so this asks until the wanted one answers.
 * Older members do not name themselves.
 * @param {string | undefined} wanted @param {string} path @param {AbortSignal} signal
 */
async function readAt(wanted, path, signal) {
  for (let n = 1; ; n++) {
    const { text, member } = await read(path, { signal });
    const isOther = Boolean(wanted && member && member !== wanted);
    if (!isOther || n === MAX_TRIES) return { text, isOther };
  }
}

/** All parts are of one member: that of the last reading, while it answers.
 * @param {AbortSignal} signal @returns {Promise<Reading>} */
async function takeReading(signal) {
  // One after the other: a browser has only six connections to a host.
  const first = await readAt(monitor.last?.status.node_id, 'admin/status', signal);
  const status = JSON.parse(first.text);
  const health = await readAt(status.node_id, 'admin/health', signal);
  const metrics = await readAt(status.node_id, 'metrics', signal);
  if (health.isOther || metrics.isOther) {
    throw new Error('A balancer sends the requests elsewhere: open the address of one member.');
  }
  return {
    status, health: JSON.parse(health.text), metrics: parseMetrics(metrics.text), time: Date.now(),
  };
}

/** @param {AbortSignal} signal */
export function startMonitor(signal) {
  Object.assign(monitor, { last: null, error: null, points: [] });
  poll({
    ms: EVERY_MS,
    signal,
    load: () => takeReading(signal),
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
