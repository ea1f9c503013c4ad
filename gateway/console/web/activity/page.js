// The page "Activity": running and slow requests.
/** @import { RequestInfo, Visit } from '../core/types.js' */
import { get, write } from '../core/api.js';
import { capital, clock, count, duration, oneLine, plural, sentence } from '../core/format.js';
import { poll } from '../core/poll.js';
import { nameOf } from '../core/roster.js';
import { can, session } from '../core/session.js';
import { badge, button, card, figure, light, pageHeader, peer } from '../ui/controls.js';
import { ask, inspect } from '../ui/dialog.js';
import { h, update } from '../ui/dom.js';
import { empty } from '../ui/states.js';
import { table } from '../ui/table.js';
import { toast } from '../ui/toast.js';

const LONG_MS = 5000;

/** @param {RequestInfo} info */
const keyOf = (info) => `${info.member} ${info.id} ${info.ended_ms}`;

/** @type {{title: string, kind?: string, cell: (info: RequestInfo) => Node | string}[]} */
const SHARED = [
  { title: 'Statement', kind: 'grow', cell: ({ sql }) => (sql
    ? h('button', { type: 'button', class: 'statement', onclick: () => inspect('Statement', sql) },
      oneLine(sql.replace(/\s+/g, ' '))) : '–') },
  { title: 'Kind', cell: (info) => badge(capital(info.kind)) },
  { title: 'Namespace', cell: (info) => oneLine(info.ns) || '–' },
  { title: 'Caller', cell: (info) => (info.caller === session.peer ? 'You' : peer(info.caller)) },
  { title: 'Member', cell: (info) => peer(info.member, nameOf(info.member)) },
];

/** @param {RequestInfo} info */
function cancel({ id, kind, sql }) {
  return ask({
    title: `Cancel this ${kind}?`,
    content: [sql && h('pre', 'code', sql),
      h('p', {}, 'Its caller gets an error, and its changes are rolled back.')],
    verb: 'Cancel the request',
    refusal: 'Let it run',
    isDangerous: true,
    act: () => write(`admin/requests/${encodeURIComponent(id)}`, { method: 'DELETE' }),
  });
}

/**
 * @param {string} path @param {AbortSignal} signal
 * @param {ReturnType<typeof table<RequestInfo>>} list
 * @param {(requests: RequestInfo[]) => RequestInfo[]} arrange
 */
function keepFilled(path, signal, list, arrange) {
  return poll({
    ms: 2000, signal, fail: list.fail,
    load: () => get(path, { signal }),
    show: ({ requests, more, detail }) => list.show(arrange(requests), [
      more > 0 && `The list leaves out ${plural(more, 'request')}.`, detail && sentence(detail),
    ].filter(Boolean).join(' ')),
  });
}

/** @param {RequestInfo[]} [requests] The oldest first. */
function figures(requests) {
  const tally = (/** @type {(info: RequestInfo) => boolean} */ wanted) =>
    (requests ? count(requests.filter(wanted).length) : '–');
  return [
    figure('Running', tally((info) => info.state === 'running')),
    figure('Waiting', tally((info) => info.state === 'waiting')),
    figure('Open transactions', tally((info) => info.kind === 'transaction')),
    figure('Oldest', requests?.length ? duration(requests[0].age_ms) : '–'),
  ];
}

/** @param {AbortSignal} signal */
function running(signal) {
  /** @param {RequestInfo} info */
  async function onCancel(info) {
    if (await cancel(info)) toast('Canceled.');
    refresh();
  }
  const list = table({
    name: 'Running requests', key: keyOf, pageSize: 15,
    empty: () => empty('activity', 'Nothing runs now',
      'Statements and open transactions appear here while they run.'),
    columns: [
      { title: 'State', cell: (info) => light(info.age_ms > LONG_MS ? 'degraded'
        : info.state === 'running' ? 'healthy' : '', capital(info.state)) },
      ...SHARED,
      { title: 'Age', kind: 'number', cell: (info) => duration(info.age_ms) },
      { title: 'Action', kind: 'action', cell: (info) => button('Cancel', () => onCancel(info),
        { kind: 'small risky', name: `Cancel ${info.id}` }) },
    ],
  });
  const numbers = h('dl', 'figures', figures());
  const refresh = keepFilled('admin/requests', signal, list, (requests) => {
    requests.sort((a, b) => b.age_ms - a.age_ms);
    update(numbers, figures(requests));
    return requests;
  });
  return [numbers, card('Running', [h('span', 'hint', 'The oldest first')], list.element)];
}

/** @param {AbortSignal} signal */
function slow(signal) {
  const list = table({
    name: 'Slow requests', key: keyOf, pageSize: 15,
    empty: () => empty('clock', 'No slow requests',
      'Requests that take longer than logging.slow_request appear here.'),
    columns: [
      { title: 'Ended', kind: 'dim', cell: (info) => clock(info.ended_ms) },
      ...SHARED,
      { title: 'Result', cell: ({ status }) =>
        badge(status, status === 'OK' ? 'healthy' : 'unhealthy') },
      { title: 'Rows', kind: 'number', cell: (info) => count(info.rows) },
      { title: 'Time', kind: 'number', cell: (info) => duration(info.age_ms) },
    ],
  });
  keepFilled('admin/requests/slow', signal, list, (requests) =>
    requests.sort((a, b) => b.ended_ms - a.ended_ms));
  return card('Slow', [h('span', 'hint', 'The newest first')], list.element);
}

/** @param {Visit} visit */
export function activityPage({ signal }) {
  const isAdmin = session.grants?.some((grant) => can('admin', grant.ns));
  const scope = can('admin', '*') ? 'All namespaces, on all members'
    : isAdmin ? 'Your requests, and those in the namespaces that you administer' : 'Your requests';
  return h('div', 'page', pageHeader('Activity', scope),
    h('div', 'stack content', running(signal), slow(signal)));
}
