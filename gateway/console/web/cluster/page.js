// The page "Cluster".
/** @import { Check, State, Visit } from '../core/types.js' */
/** @import { Reading } from '../core/monitor.js' */
import { capital, clock, count, duration, measure, messageOf, plural, sentence, size }
  from '../core/format.js';
import { sum } from '../core/metrics.js';
import { monitor, onReading } from '../core/monitor.js';
import { nameOf } from '../core/roster.js';
import { card, figure, pageHeader } from '../ui/controls.js';
import { h, update } from '../ui/dom.js';
import { icon } from '../ui/icons.js';
import { loading } from '../ui/states.js';
import { charts } from './charts.js';
import { groups } from './groups.js';
import { members } from './members.js';
import { verdict, worstFirst } from './verdict.js';

/** @param {{state: State, title: string, text: string}} verdict */
const banner = ({ state, title, text }) => h('div', `verdict ${state}`,
  h('span', 'emblem', icon(state)), h('div', {}, h('h2', {}, title), h('p', {}, sentence(text))));

/** @param {unknown} error @param {Reading | null} last */
const offline = (error, last) => banner({
  state: 'unhealthy',
  title: 'The console cannot reach this member',
  text: `${sentence(messageOf(error))} Other members may work` +
    (last ? `. The figures below are from ${clock(last.time)}` : ''),
});

/** @param {Reading} reading */
function figures({ status, health, metrics }) {
  const archive = health.checks.find((check) => check.name === 'archive');
  const free = metrics.get('debros_disk_free_bytes')?.[0];
  const reached = metrics.get('debros_voters_reachable')?.[0];
  const well = metrics.get('debros_groups')?.find((sample) => sample.labels.state === 'healthy');
  const inAll = plural(status.members, 'member') + ' in all';
  return [
    status.groups ? figure('Healthy groups', `${well?.value ?? '–'} of ${status.groups + 1}`, inAll)
      : figure('Voters in reach', `${reached?.value ?? '–'} of ${status.voters}`, inAll),
    figure(status.groups ? 'Leader of group 0' : 'Leader', nameOf(status.leader) || 'None',
      status.term > 0 && `Term ${count(status.term)} · entry ${count(status.commit_index)}`),
    figure(status.groups ? 'Data on this member' : 'Data', size(status.database_size),
      free && `${size(free.value)} free on the disk`),
    figure('This member', capital(status.role), `Up for ${duration(status.uptime_ms)} · ` +
      `${size(sum(metrics, 'process_resident_memory_bytes'))} of memory`),
    archive && figure('Age of the archive',
      archive.value || archive.state === 'healthy' ? duration(archive.value) : 'Unknown',
      archive.state === 'healthy' ? 'At most, by its last report' : 'The archiver is late'),
  ];
}

/** @param {Check} check */
function checkItem({ name, state, value, limit, is_floor: isFloor, unit, reason }) {
  const title = `Healthy ${isFloor ? 'from' : 'up to'} ${measure(limit, unit)}`;
  return h('li', { class: state, title }, icon(state), h('span', 'unseen', `${state}: `),
    h('span', 'name', name), h('span', 'amount', measure(value, unit)),
    reason && h('p', {}, sentence(reason)));
}

/** @param {Visit} visit */
export function clusterPage({ signal }) {
  const subtitle = h('span');
  const top = h('div', { role: 'status' });
  const numbers = h('dl', 'figures');
  const checks = h('ul', 'checks');
  const passing = h('span', 'hint');
  const rest = h('div', 'stack', numbers, charts(signal), members(signal), groups(signal),
    card('Health checks', [passing], checks));
  onReading(signal, () => {
    const { last, error } = monitor;
    update(top, error ? offline(error, last)
      : last ? banner(verdict(last.status, last.health)) : loading());
    rest.hidden = !last;
    rest.classList.toggle('stale', Boolean(error));
    if (!last) return;
    const all = last.health.checks;
    const version = last.metrics.get('debros_build_info')?.[0].labels.version;
    update(subtitle, `Seen from member ${nameOf(last.status.node_id)}`,
      version && ` · debros ${version}`);
    update(numbers, figures(last));
    update(checks, worstFirst(all).map(checkItem));
    update(passing, `${all.filter((c) => c.state === 'healthy').length} of ${all.length} pass`);
  });
  return h('div', 'page', pageHeader('Cluster', subtitle), h('div', 'stack content', top, rest));
}
