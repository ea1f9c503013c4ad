// Requests, latency and messages of this member, since the console was opened.
/** @import { Rates } from '../core/metrics.js' */
import { clock, compact, duration } from '../core/format.js';
import { WINDOW_MS, monitor, onReading } from '../core/monitor.js';
import { h, update } from '../ui/dom.js';
import { loadChart } from '../ui/libraries.js';

const MIN_WINDOW_MS = 30_000;

/**
 * @typedef {{title: string, unit: string, format: (n: number) => string,
 *   lines: [keyof Rates, string, string][]}} Spec A line has a field, a label and a colour.
 * @type {Spec[]}
 */
const CHARTS = [
  { title: 'Requests', unit: 'per second', format: compact,
    lines: [['reads', 'Reads', 'first'], ['writes', 'Writes', 'second'],
      ['errors', 'Failed', 'bad']] },
  { title: 'Latency', unit: 'of reads and writes', format: duration,
    lines: [['p99', 'p99', 'first'], ['p50', 'p50', 'second']] },
  { title: 'Messages', unit: 'per second', format: compact,
    lines: [['published', 'Published', 'first'], ['received', 'Received', 'second'],
      ['lost', 'Lost', 'bad']] },
];

/** @param {string} name */
const style = (name) => getComputedStyle(document.body).getPropertyValue(`--${name}`).trim();

/** @param {Spec} spec */
function optionsOf({ format }) {
  const last = monitor.points.at(-1)?.time ?? Date.now();
  const first = Math.min(monitor.points[0]?.time ?? last, last - MIN_WINDOW_MS);
  const min = Math.max(first, last - WINDOW_MS);
  const ticks = { color: style('text-3'), font: { family: style('sans'), size: 11 } };
  return {
    animation: false,
    maintainAspectRatio: false,
    interaction: { mode: 'index', intersect: false },
    scales: {
      x: {
        type: 'linear', min, max: last, grid: { display: false, drawBorder: false },
        afterBuildTicks: (/** @type {any} */ axis) => {
          axis.ticks = [min, last].map((value) => ({ value }));
        },
        ticks: { ...ticks, align: 'inner', maxRotation: 0, padding: 0, callback: clock },
      },
      y: {
        beginAtZero: true, suggestedMax: 1,
        grid: { color: style('line'), drawBorder: false, drawTicks: false },
        ticks: { ...ticks, maxTicksLimit: 4, padding: 8, callback: format },
      },
    },
    plugins: {
      legend: { display: false },
      tooltip: {
        backgroundColor: style('raised'), borderColor: style('line-strong'), borderWidth: 1,
        titleColor: style('text'), bodyColor: style('text-2'), displayColors: false, padding: 8,
        titleFont: ticks.font, bodyFont: ticks.font,
        callbacks: {
          title: (/** @type {any[]} */ items) => items[0] && clock(items[0].parsed.x),
          label: (/** @type {any} */ { dataset, raw }) =>
            `${dataset.label}: ${raw.y === null ? '–' : format(raw.y)}`,
        },
      },
    },
  };
}

/** @param {Spec} spec */
function datasetsOf({ lines }) {
  return lines.map(([name, label, colour]) => {
    const data = monitor.points.map(({ time, rates }) => ({ x: time, y: rates?.[name] ?? null }));
    return {
      label, data,
      hidden: colour === 'bad' && !data.some(({ y }) => y),
      borderColor: style(colour), backgroundColor: `${style(colour)}14`, fill: true,
      pointBackgroundColor: style(colour), pointBorderWidth: 0,
      borderWidth: 1.5, cubicInterpolationMode: 'monotone',
      // A value between two gaps has no line.
      pointRadius: data.map((_, i) =>
        ((data[i - 1]?.y ?? data[i + 1]?.y ?? null) === null ? 2 : 0)),
    };
  });
}

/** @param {Spec} spec @param {AbortSignal} signal */
function chart(spec, signal) {
  const legend = h('dl', 'legend');
  const canvas = h('canvas', { role: 'img', 'aria-label': `${spec.title} over time` });
  const plot = h('div', 'plot', canvas);
  onReading(signal, () => update(legend, spec.lines.map(([name, label, colour]) => {
    const value = monitor.points.at(-1)?.rates?.[name] ?? null;
    return h('div', colour, h('dt', {}, label),
      h('dd', {}, value === null ? '–' : spec.format(value)));
  })));
  loadChart().then((Chart) => {
    if (!Chart || signal.aborted) return plot.remove();
    const drawn = new Chart(canvas, { type: 'line', options: optionsOf(spec) });
    const draw = () => {
      drawn.options = optionsOf(spec);
      drawn.data.datasets = datasetsOf(spec);
      drawn.update();
    };
    onReading(signal, draw);
    addEventListener('themechange', draw, { signal });
    signal.addEventListener('abort', () => drawn.destroy());
  });
  return h('section', { class: 'card chart', 'aria-label': spec.title },
    h('h2', {}, spec.title, h('span', 'aside', `${spec.unit}, at this member`)), legend, plot);
}

/** @param {AbortSignal} signal */
export const charts = (signal) => h('div', 'charts', CHARTS.map((spec) => chart(spec, signal)));
