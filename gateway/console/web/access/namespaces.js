// The namespaces that the token can use, and the figures of the chosen one.
/** @import { Namespace, Visit } from '../core/types.js' */
import { get } from '../core/api.js';
import { count, date, plural, size } from '../core/format.js';
import { monitor } from '../core/monitor.js';
import { loadNamespaces } from '../core/namespaces.js';
import { poll } from '../core/poll.js';
import { can, rolesIn } from '../core/session.js';
import { button, card, figure, searchBox } from '../ui/controls.js';
import { h, update } from '../ui/dom.js';
import { empty, problem } from '../ui/states.js';
import { table } from '../ui/table.js';
import { toast } from '../ui/toast.js';
import { newNamespace } from './forms.js';
import { roleBadges } from './grants.js';

/** Only some of many namespaces have a sample. @param {string} metric @param {string} ns */
const sampleOf = (metric, ns) =>
  monitor.last?.metrics.get(metric)?.find((sample) => sample.labels.namespace === ns)?.value;

/** Nothing for an ordinary namespace of group 0 in a cluster without other groups.
 * @param {Namespace} info */
function place({ group, moves_to: next, partition_groups: parts }) {
  if (!group && !next && !parts.length && !monitor.last?.status.groups) return {};
  return {
    whole: `In group ${group}` + (next ? `, moves to group ${next}` : ''),
    keys: parts.length > 0 &&
      `${plural(parts.length, 'partition')} in ${plural(new Set(parts).size, 'group')}`,
  };
}

/** @param {Visit} visit */
export function namespaceFigures({ ns, signal }) {
  const element = h('div');
  /** @param {Namespace} [info] */
  const draw = (info) => update(element, h('dl', 'figures',
    figure(info?.read_only ? 'Size (read only)' : 'Size',
      info ? size(info.size) + (info.max_size ? ` of ${size(info.max_size)}` : '') : '–',
      info && place(info).whole),
    figure('Tables', info ? count(info.tables) : '–'),
    figure('Keys', info ? count(info.keys) : '–', info && place(info).keys),
    figure('Last automatic backup',
      !info ? '–' : info.last_backup ? date(info.last_backup * 1000) : 'None')));
  draw();
  // Counting a million keys takes time, so it is not repeated.
  poll({
    ms: 0, signal, show: draw,
    load: () => get('admin/namespace', { ns, signal }),
    fail: (error) => update(element, problem(error)),
  });
  return element;
}

/** @param {Visit} visit */
export function namespaces({ ns, signal }) {
  /** @type {string[]} */
  let all = [];
  let filter = '';
  const list = table({
    name: 'Namespaces', pageSize: 10,
    key: (/** @type {string} */ name) => name,
    empty: () => empty('database', 'No namespaces', 'Nothing matches the filter.'),
    columns: [
      { title: 'Name', kind: 'grow', cell: (name) => [h('a', { href: `#/access?ns=${name}` }, name),
        name === ns && h('span', 'aside', 'chosen')] },
      { title: 'Your roles', cell: (name) => roleBadges(rolesIn(name)) },
      { title: 'Size', kind: 'number', cell(name) {
        const bytes = sampleOf('debros_database_size_bytes', name);
        return bytes === undefined ? '–' : size(bytes);
      } },
    ],
  });
  const draw = () => list.show(all.filter((name) => name.includes(filter)));
  const refresh = poll({
    ms: 5000, signal, fail: list.fail,
    load: () => loadNamespaces(signal),
    show(names) {
      all = names;
      draw();
    },
  });

  async function create() {
    if (await newNamespace()) toast('Created.');
    refresh();
  }

  const search = searchBox('Filter namespaces', (text) => {
    filter = text.toLowerCase();
    draw();
  });
  return card('Namespaces',
    [search, can('admin', '*') && button('New namespace', create, { icon: 'plus' })], list.element);
}
