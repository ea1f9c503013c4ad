// The members of the cluster.
/** @import { Member } from '../core/types.js' */
import { capital, count, duration, hostAndPort, oneLine, plural } from '../core/format.js';
import { monitor } from '../core/monitor.js';
import { poll } from '../core/poll.js';
import { loadRoster, nameOf } from '../core/roster.js';
import { can } from '../core/session.js';
import { badge, card, light, peer } from '../ui/controls.js';
import { h } from '../ui/dom.js';
import { empty, needsRole } from '../ui/states.js';
import { table } from '../ui/table.js';

const ROLES = ['leader', 'follower', 'standby', 'learner'];

/** @param {Member} member */
function connection({ connected, silent_ms: silent }) {
  if (connected) return light('healthy', 'Connected');
  const wasHeard = silent !== null && silent < Number.MAX_SAFE_INTEGER;
  return light('unhealthy', wasHeard ? `Silent for ${duration(silent)}` : 'Not connected');
}

/** @param {Member} a @param {Member} b */
const order = (a, b) => +a.connected - +b.connected ||
  ROLES.indexOf(a.role) - ROLES.indexOf(b.role) || nameOf(a.id).localeCompare(nameOf(b.id));

/** @param {AbortSignal} signal */
export function members(signal) {
  if (!can('reader', '*')) return card('Members', [], needsRole('list the members', 'reader', '*'));
  const list = table({
    name: 'Members',
    pageSize: 10,
    key: (/** @type {Member} */ member) => member.id,
    empty: () => empty('cluster', 'No members', 'The leader has named no member.'),
    columns: [
      { title: 'Member', cell: (m) => [peer(m.id, nameOf(m.id)),
        m.zone && h('span', { class: 'aside', title: 'Zone' }, m.zone),
        m.id === monitor.last?.status.node_id && h('span', 'aside', 'this one')] },
      { title: 'Role', cell: (m) => [badge(capital(m.role), m.role === 'leader' ? 'accent' : ''),
        m.replicas > 0 && h('span', 'aside', `${plural(m.replicas, 'group')}, leads ${m.leads}`)] },
      { title: 'State', cell: connection },
      { title: 'Address', kind: 'mono dim', cell: (m) =>
        h('span', { title: m.addrs.join('\n') }, oneLine(hostAndPort(m.addrs[0] ?? '–'), 48)) },
      { title: 'HTTP', kind: 'mono dim', cell: (m) => oneLine(m.http_url || '–', 48) },
      { title: 'Lag', kind: 'number',
        cell: (m) => (m.role === 'learner' || m.lag === null ? '–' : count(m.lag)) },
      { title: 'Round trip', kind: 'number',
        cell: (m) => (m.rtt_us && m.connected ? duration(m.rtt_us / 1000) : '–') },
    ],
  });
  const hint = h('span', 'hint');
  poll({
    ms: 2000,
    signal,
    load: () => loadRoster('members', signal),
    show({ members: all, note }) {
      hint.textContent = note ? 'As this member sees them' : 'As the leader sees them';
      list.show(all.sort(order), note);
    },
    fail: list.fail,
  });
  return card('Members', [hint], list.element);
}
