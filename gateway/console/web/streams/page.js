// The page "Streams": their list, and of one stream the consumers and the newest messages.
/** @import { Consumer, Stream, Visit } from '../core/types.js' */
import { get } from '../core/api.js';
import { count, duration, oneLine } from '../core/format.js';
import { poll } from '../core/poll.js';
import { can } from '../core/session.js';
import { tail } from '../keys/tail.js';
import { card, figure, light, pageHeader } from '../ui/controls.js';
import { fill, h, update } from '../ui/dom.js';
import { empty, needsRole } from '../ui/states.js';
import { table } from '../ui/table.js';

const REFRESH_MS = 2000;
const NEWEST_MESSAGES = 20;

/** @param {Stream} stream */
const keeps = ({ keep_ms: ms }) => (ms === null ? 'Forever' : duration(ms).replace(/ 0 \w+$/, ''));

/** @param {Stream} stream */
const largestLag = ({ consumers }) =>
  (consumers.length ? count(Math.max(...consumers.map(({ lag }) => lag))) : '–');

/** @param {Visit} visit */
function allStreams({ ns, signal }) {
  const list = table({
    name: 'Streams', key: (/** @type {Stream} */ stream) => stream.name,
    empty: () => empty('stream', 'No streams',
      `Create one with: debros stream create NAME -n ${ns}`),
    columns: [
      { title: 'Stream', cell: ({ name }) =>
        h('a', { href: `#/streams/${encodeURIComponent(name)}?ns=${ns}` }, oneLine(name)) },
      { title: 'Row changes of', kind: 'grow',
        cell: ({ tables }) => oneLine(tables.join(', ')) || '–' },
      { title: 'Keeps', cell: keeps },
      { title: 'Messages', kind: 'number', cell: ({ messages }) => count(messages) },
      { title: 'Consumers', kind: 'number', cell: ({ consumers }) => count(consumers.length) },
      { title: 'Largest lag', kind: 'number', cell: largestLag },
    ],
  });
  poll({
    ms: REFRESH_MS, signal, fail: list.fail,
    load: () => get('admin/streams', { ns, signal }),
    show: ({ streams }) => list.show(streams),
  });
  return [card('All streams', [], list.element)];
}

/** @param {Stream} stream */
const figures = (stream) => [
  figure('Messages', count(stream.messages),
    stream.messages > 0 && `#${stream.first_seq} to #${stream.last_seq}`),
  figure('Largest lag', largestLag(stream)),
  figure('Keeps', keeps(stream),
    stream.max_messages > 0 && `At most ${count(stream.max_messages)} messages`),
  figure('Captured tables', count(stream.tables.length), oneLine(stream.tables.join(', '))),
];

/** @param {Consumer} consumer */
function stateOf({ lag, pending }) {
  if (pending) return light('', 'Has messages out');
  return lag ? light('degraded', 'Behind') : light('healthy', 'Up to date');
}

/** @param {Visit} visit */
function oneStream(visit) {
  const { ns, signal, tab: name } = visit;
  const numbers = h('dl', { class: 'figures', hidden: true });
  const messages = h('div');
  const consumers = table({
    name: 'Consumers', key: (/** @type {Consumer} */ consumer) => consumer.name, pageSize: 10,
    empty: () => empty('stream', 'No consumers', 'A consumer shares the messages among workers.'),
    columns: [
      { title: 'Consumer', kind: 'grow', cell: (each) => oneLine(each.name) },
      { title: 'State', cell: stateOf },
      { title: 'Lag', kind: 'number', cell: (each) => count(each.lag) },
      { title: 'Pending', kind: 'number',
        cell: (each) => `${count(each.pending)} of ${count(each.max_pending)}` },
      { title: 'Ack wait', kind: 'number', cell: (each) => duration(each.ack_wait_ms) },
      { title: 'Attempts', kind: 'number',
        cell: ({ attempts }) => (attempts ? count(attempts) : 'No limit') },
    ],
  });
  /** @param {Stream} stream */
  function show(stream) {
    update(numbers, figures(stream));
    consumers.show(stream.consumers);
    if (!numbers.hidden) return;
    numbers.hidden = false;
    const after = Math.max(0, stream.first_seq - 1, stream.last_seq - NEWEST_MESSAGES);
    fill(messages, card('Newest messages', [], tail(visit, {
      noun: 'message', hint: 'Each message appears here when it is committed.',
      path: () => `streams/${name}?after=${after}`,
    })));
  }
  poll({
    ms: REFRESH_MS, signal, show, fail: consumers.fail,
    load: () => get(`admin/streams/${name}`, { ns, signal }),
  });
  return [numbers, card('Consumers', [], consumers.element), messages];
}

/** @param {Visit} visit */
export function streamsPage(visit) {
  const { ns, tab } = visit;
  const isOne = /^\w+$/.test(tab);
  const back = isOne && h('a', { class: 'button', href: `#/streams?ns=${ns}` }, 'All streams');
  return h('div', 'page', pageHeader('Streams', isOne ? `${ns} / ${tab}` : ns, back),
    can('reader', ns) ? h('div', 'stack content', (isOne ? oneStream : allStreams)(visit))
      : needsRole('read streams here', 'reader', ns));
}
