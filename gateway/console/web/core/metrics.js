// From the text of /metrics to the points of the charts.

/**
 * @typedef {{labels: Record<string, string>, value: number}} Sample
 * @typedef {Map<string, Sample[]>} Metrics
 * @typedef {Record<'reads' | 'writes' | 'errors' | 'p50' | 'p99' | 'published' | 'received' |
 *   'lost', number | null>} Rates Per second; the percentiles are milliseconds.
 */

const READS = ['sql_read', 'kv_read'];
const WRITES = ['sql_write', 'kv_write', 'transaction'];
// A missing key and a failed comparison are usual answers.
const NO_FAILURES = ['OK', 'ENOTFOUND', 'ECONFLICT'];

/** @param {string} text @returns {Metrics} */
export function parseMetrics(text) {
  /** @type {Metrics} */
  const metrics = new Map();
  for (const [, name, labels, value] of text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)) {
    const pairs = [...(labels ?? '').matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)];
    const samples = metrics.get(name) ?? [];
    samples.push({ labels: Object.fromEntries(pairs.map((pair) => pair.slice(1))), value: +value });
    metrics.set(name, samples);
  }
  return metrics;
}

/**
 * @param {Metrics} metrics @param {string} name
 * @param {(labels: Record<string, string>) => boolean} wanted
 */
export function sum(metrics, name, wanted = () => true) {
  return (metrics.get(name) ?? []).reduce((n, s) => n + (wanted(s.labels) ? s.value : 0), 0);
}

/**
 * Interpolates like histogram_quantile() of Prometheus.
 * @param {number} q @param {[number, number][]} buckets Upper bounds and cumulative counts.
 */
export function quantile(q, buckets) {
  const rank = q * (buckets.at(-1)?.[1] ?? 0);
  let [low, below] = [0, 0];
  for (const [high, count] of rank > 0 ? buckets : []) {
    if (count >= rank) {
      return high === Infinity ? low : low + (high - low) * (rank - below) / (count - below);
    }
    [low, below] = [high, count];
  }
  return null;
}

/**
 * The requests of the console itself are of the kind `admin`, which is left out.
 * @param {Metrics} before @param {Metrics} after @param {number} seconds @returns {Rates}
 */
export function ratesBetween(before, after, seconds) {
  /** @type {(name: string, wanted?: (labels: Record<string, string>) => boolean) => number} */
  const rate = (name, wanted) =>
    Math.max(0, sum(after, name, wanted) - sum(before, name, wanted)) / seconds;
  const isData = (/** @type {string} */ kind) => READS.includes(kind) || WRITES.includes(kind);
  const histogram = 'debros_request_duration_seconds_bucket';
  const bounds = new Set(after.get(histogram)?.map((sample) => sample.labels.le));
  /** @type {[number, number][]} */
  const buckets = [...bounds].map((le) => [le === '+Inf' ? Infinity : +le * 1000,
    rate(histogram, (l) => l.le === le && isData(l.kind))]);
  return {
    reads: rate('debros_requests_total', (l) => READS.includes(l.kind)),
    writes: rate('debros_requests_total', (l) => WRITES.includes(l.kind)),
    errors: rate('debros_requests_total', (l) => isData(l.kind) && !NO_FAILURES.includes(l.status)),
    p50: quantile(0.5, buckets),
    p99: quantile(0.99, buckets),
    published: rate('debros_pubsub_messages_total', (l) => l.direction === 'published'),
    received: rate('debros_pubsub_messages_total', (l) => l.direction === 'received'),
    lost: rate('debros_pubsub_lost_total'),
  };
}
