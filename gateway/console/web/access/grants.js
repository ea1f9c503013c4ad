// Who has which role.
/** @import { Grant, Visit } from '../core/types.js' */
import { get } from '../core/api.js';
import { capital, date, duration, oneLine } from '../core/format.js';
import { poll } from '../core/poll.js';
import { can, session } from '../core/session.js';
import { badge, button, card, peer, searchBox } from '../ui/controls.js';
import { h } from '../ui/dom.js';
import { empty } from '../ui/states.js';
import { table } from '../ui/table.js';
import { toast } from '../ui/toast.js';
import { revoke } from './forms.js';

/** @param {string[]} roles */
export const roleBadges = (roles) =>
  roles.map((role) => badge(capital(role), role === 'admin' ? 'accent' : ''));

/** @param {Visit} visit @returns {Promise<Grant[]>} */
async function load({ ns, signal }) {
  if (can('admin', '*')) return (await get('admin/grants', { signal })).grants;
  if (can('admin', ns)) return (await get('admin/namespace', { ns, signal })).grants;
  return session.grants ?? [];
}

/** @param {Visit} visit */
export function grants(visit) {
  /** @type {Grant[]} */
  let all = [];
  let filter = '';

  /** @param {Grant} grant */
  async function onRevoke(grant) {
    if (await revoke(grant)) toast('Revoked.');
    refresh();
  }

  const list = table({
    name: 'Grants', pageSize: 10,
    key: (/** @type {Grant} */ grant) => `${grant.ns} ${grant.peer}`,
    empty: () => empty('access', 'No grants', filter ? 'Nothing matches the filter.'
      : 'A token gives a program a role in a namespace.'),
    columns: [
      { title: 'Key', cell: (g) =>
        [peer(g.peer), g.peer === session.peer && h('span', 'aside', 'you')] },
      { title: 'Note', kind: 'grow', cell: (g) =>
        h('span', { title: g.note }, oneLine(g.note) || '–') },
      { title: 'Namespace', cell: (g) => (g.ns === '*' ? h('span', 'dim', 'All (*)') : g.ns) },
      { title: 'Roles', cell: (g) => roleBadges(g.roles.split(',')) },
      { title: 'Since', kind: 'dim', cell: (g) => (g.since ? date(g.since * 1000) : '–') },
      { title: 'Expires', kind: 'dim', cell: ({ expires }) =>
        (expires ? `In ${duration(Math.max(0, expires * 1000 - Date.now()))}` : 'Never') },
      { title: 'Action', kind: 'action', cell: (g) => can('admin', g.ns) && button('Revoke',
        () => onRevoke(g), { kind: 'small risky', name: `Revoke ${oneLine(g.note || g.peer)}` }) },
    ],
  });
  const draw = () => list.show(all.filter((g) =>
    [g.peer, g.note, g.ns, g.roles].some((text) => text.toLowerCase().includes(filter))));
  const refresh = poll({
    ms: 15_000, signal: visit.signal, fail: list.fail,
    load: () => load(visit),
    show(/** @type {Grant[]} */ loaded) {
      all = loaded.toSorted((a, b) => b.since - a.since);
      draw();
    },
  });
  const search = searchBox('Filter grants', (text) => {
    filter = text.toLowerCase();
    draw();
  });
  const title = can('admin', '*') ? 'Grants'
    : can('admin', visit.ns) ? `Grants in ${visit.ns}` : 'Your grants';
  return { element: card(title, [search], list.element), refresh };
}
