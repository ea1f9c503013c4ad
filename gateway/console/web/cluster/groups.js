// The Raft groups of a cluster that has several.
/** @import { Group, Replica } from '../core/types.js' */
import { capital, count, sentence } from '../core/format.js';
import { monitor, onReading } from '../core/monitor.js';
import { poll } from '../core/poll.js';
import { isSilent, loadRoster, nameOf } from '../core/roster.js';
import { can } from '../core/session.js';
import { card, light, peer } from '../ui/controls.js';
import { h } from '../ui/dom.js';
import { empty, needsRole } from '../ui/states.js';
import { table } from '../ui/table.js';

/** @param {Replica} replica Why it is not an ordinary voter; '' if it is one. */
function remark({ peer: id, state, role }) {
  if (isSilent(id)) return 'silent';
  if (state === 'leaving' || state === 'lost') return state;
  return role === 'standby' ? role : '';
}

/** @param {Group} group @returns {[string, string]} A tone and a word. */
function condition({ state, leader, waits, replicas }) {
  if (state !== 'open') return ['degraded', capital(state)];
  // The member that has made the list may know nothing of the roles.
  if (!leader && replicas.some((r) => r.role !== 'none')) return ['unhealthy', 'No leader'];
  if (leader && replicas.some((r) => isSilent(r.peer))) return ['degraded', 'Degraded'];
  if (waits) return ['degraded', 'Waits'];
  if (replicas.some((r) => r.state === 'leaving')) return ['degraded', 'Moves'];
  return leader ? ['healthy', 'Open'] : ['degraded', 'Leader not known'];
}

/** @param {Group} group */
const isWell = (group) => condition(group)[0] === 'healthy';

/** @param {AbortSignal} signal */
function groupList(signal) {
  const list = table({
    name: 'Groups',
    pageSize: 10,
    key: (/** @type {Group} */ group) => `${group.id}`,
    empty: () => empty('cluster', 'No groups', 'The leader has named no group.'),
    columns: [
      { title: 'Group', cell: (g) => `${g.id}` },
      { title: 'State', cell: (g) => light(...condition(g)) },
      { title: 'Leader', cell: (g) => (g.leader ? peer(g.leader, nameOf(g.leader)) : '–') },
      { title: 'Other replicas', kind: 'grow replicas', cell: (g) => [
        ...g.replicas.filter((r) => r.peer !== g.leader || remark(r)).map((r) =>
          h('span', 'replica', peer(r.peer, nameOf(r.peer)),
            remark(r) && h('span', 'aside', remark(r)))),
        g.waits && h('p', 'hint', sentence(g.waits))] },
      { title: 'Namespaces', kind: 'number', cell: (g) => count(g.n_namespaces) },
    ],
  });
  poll({
    ms: 5000,
    signal,
    async load() {
      // In an outage, only the list of members answers at once. It then has the groups too.
      const roster = await loadRoster('members', signal);
      return roster.note ? roster : loadRoster('groups', signal);
    },
    show: ({ groups: all, note }) =>
      list.show(all.sort((a, b) => +isWell(a) - +isWell(b) || a.id - b.id), note),
    fail: list.fail,
  });
  return list.element;
}

/** It is empty, and asks nothing, until the cluster has a group above 0.
 * @param {AbortSignal} signal */
export function groups(signal) {
  const element = h('div', { hidden: true });
  onReading(signal, () => {
    if (!element.hidden || !monitor.last?.status.groups) return;
    element.hidden = false;
    element.append(card('Groups', [h('span', 'hint', 'Each has its own log and leader')],
      can('reader', '*') ? groupList(signal) : needsRole('list the groups', 'reader', '*')));
  });
  return element;
}
