// One sentence on the health of the cluster, as one member sees it.
/** @import { Check, Health, State, Status } from '../core/types.js' */
import { plural } from '../core/format.js';

const ORDER = ['unhealthy', 'degraded', 'healthy'];

/** @param {Check[]} checks */
export const worstFirst = (checks) =>
  [...checks].sort((a, b) => ORDER.indexOf(a.state) - ORDER.indexOf(b.state));

/**
 * @param {Status} status @param {Health} health
 * @returns {{state: State, title: string, text: string}}
 */
export function verdict(status, health) {
  const failing = worstFirst(health.checks).filter((check) => check.state !== 'healthy');
  const quorum = failing.find((check) => check.name === 'quorum');
  const groups = failing.find((check) => check.name === 'groups');
  if (groups?.state === 'unhealthy') {
    return { state: 'unhealthy', title: 'A group takes no writes', text: groups.reason };
  }
  if (quorum?.state === 'unhealthy') {
    return { state: 'unhealthy', title: 'The cluster has no majority', text: quorum.reason };
  }
  if (!status.leader) {
    const text = failing[0]?.reason ?? 'Writes wait until the voters have elected one';
    return { state: 'unhealthy', title: 'This member knows no leader', text };
  }
  const damage = failing.find((check) => check.name === 'replica');
  if (damage && failing[0].state === 'degraded') {
    return { state: 'degraded', title: 'A replica is damaged', text: damage.reason };
  }
  if (failing.length) {
    const { state, reason } = failing[0];
    const title = state === 'degraded' ? 'The cluster works, but needs attention'
      : 'This member does not work';
    return { state, title, text: reason };
  }
  const repairs = health.checks.find((check) => check.name === 'repairs');
  if (repairs) return { state: 'healthy', title: 'The cluster is healthy', text: repairs.reason };
  if (status.groups) {
    const text = `All ${health.checks.length} checks pass. ` +
      `Each of the ${status.groups + 1} groups has a leader and all its voters`;
    return { state: 'healthy', title: 'The cluster is healthy', text };
  }
  const spare = Math.floor((status.voters - 1) / 2);
  const text = `All ${health.checks.length} checks pass. ` + (spare > 0
    ? `The cluster goes on if ${spare} of its ${status.voters} voters fails`
    : `With ${plural(status.voters, 'voter')}, the cluster stops if one fails`);
  return { state: 'healthy', title: 'The cluster is healthy', text };
}
