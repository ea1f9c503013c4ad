// The members and groups: from the leader, or in an outage as this member last knew them.
/** @import { Group, Member, Survey } from './types.js' */
import { ApiError, get } from './api.js';
import { duration, shortId } from './format.js';

/** @type {Map<string, Member>} Of the last list. */
let known = new Map();
/** @type {Map<string, number>} How many members have each name. */
let uses = new Map();

/** Its name; with a part of its id if that does not tell it from the others. @param {string} id */
export function nameOf(id) {
  const name = known.get(id)?.name;
  if (!name) return shortId(id);
  return uses.get(name) === 1 ? name : `${name} ${shortId(id)}`;
}

/** @param {string} id */
export const isSilent = (id) => known.get(id)?.connected === false;

/** @param {Member[]} members */
function remember(members) {
  known = new Map(members.map((member) => [member.id, member]));
  uses = new Map();
  for (const { name } of members) uses.set(name, (uses.get(name) ?? 0) + 1);
}

/** @param {Survey} survey @returns {Member[]} */
function membersOf({ members, groups: [{ replicas }] }) {
  const roles = new Map(replicas.filter((r) => r.role !== 'none').map((r) => [r.member, r.role]));
  const other = replicas[0]?.index ? 'learner' : 'unknown';
  return members.map((member) => ({
    ...member, role: roles.get(member.id) ?? other,
    connected: member.state === 'answers' || member.state === 'old',
    lag: null, silent_ms: null, http_url: '', rtt_us: 0, replicas: 0, leads: 0,
  }));
}

/** @param {Survey} survey @returns {Group[]} */
const groupsOf = ({ groups }) => groups.map((group) => ({
  ...group,
  waits: group.voters_up < group.voters
    ? `${group.voters_up} of ${group.voters} voters answer` : '',
  replicas: group.replicas.map((r) =>
    ({ peer: r.member, role: r.role, state: r.state === 'stopped' ? 'lost' : r.seat })),
}));

/**
 * @param {'members' | 'groups'} list @param {AbortSignal} signal
 * @returns {Promise<{members: Member[], groups: Group[], note?: string}>} It has `list`.
 */
export async function loadRoster(list, signal) {
  let roster;
  try {
    roster = await get(`admin/${list}`, { signal });
  } catch (error) {
    if (!(error instanceof ApiError) || !error.body?.members) throw error;
    /** @type {Survey} */
    const survey = error.body;
    const note = 'No leader answers. This is what this member knew ' +
      `${survey.is_older ? 'more than ' : ''}${duration(survey.age_ms)} ago, and who ` +
      'answers it now. Run “debros cluster doctor”.';
    roster = { members: membersOf(survey), groups: groupsOf(survey), note };
  }
  if (roster.members) remember(roster.members);
  return roster;
}

/** For pages that only name members. Without the right, they keep their ids.
 * @param {AbortSignal} signal */
export async function learnNames(signal) {
  if (!known.size) await loadRoster('members', signal).catch(() => {});
}
