// The answers of the gateway, and what a page is.

/**
 * @typedef {'healthy' | 'degraded' | 'unhealthy'} State
 * @typedef {{name: string, state: State, value: number, limit: number, is_floor: boolean,
 *   unit: string, reason: string}} Check
 * @typedef {{state: State, node_id: string, checks: Check[]}} Health
 * @typedef {{node_id: string, cluster_id: string, leader: string, role: string, term: number,
 *   commit_index: number, database_size: number, uptime_ms: number, members: number,
 *   voters: number, standbys: number, groups: number}} Status
 * @typedef {{id: string, addrs: string[], role: string, connected: boolean, lag: number | null,
 *   silent_ms: number | null, http_url: string, rtt_us: number, replicas: number,
 *   leads: number, name: string, zone: string}} Member
 * @typedef {{peer: string, state: string, role: string}} Replica
 * @typedef {{id: number, state: string, leader: string, n_namespaces: number,
 *   replicas: Replica[], waits: string}} Group
 * @typedef {{age_ms: number, is_older: boolean,
 *   members: {id: string, name: string, zone: string, state: string, addrs: string[]}[],
 *   groups: {id: number, state: string, leader: string, n_namespaces: number, voters: number,
 *     voters_up: number, replicas: {member: string, seat: string, state: string, role: string,
 *     index: number}[]}[]}} Survey
 * @typedef {{ns: string, peer: string, roles: string, since: number, by: string, note: string,
 *   expires: number}} Grant
 * @typedef {{size: number, tables: number, keys: number, max_size: number, read_only: boolean,
 *   last_backup: number, grants: Grant[], group: number, moves_to: number,
 *   partition_groups: number[]}} Namespace
 * @typedef {{id: string, member: string, caller: string, ns: string, kind: string, state: string,
 *   sql: string, age_ms: number, rows: number, ended_ms: number, status: string}} RequestInfo
 * @typedef {{name: string, lag: number, pending: number, ack_wait_ms: number, attempts: number,
 *   max_pending: number}} Consumer
 * @typedef {{name: string, messages: number, first_seq: number, last_seq: number,
 *   keep_ms: number | null, max_messages: number, tables: string[], consumers: Consumer[]}} Stream
 *
 * @typedef {object} Visit One visit of a page.
 * @property {string} ns The chosen namespace.
 * @property {string} tab The part of the address after the name of the page.
 * @property {AbortSignal} signal Says that the user has left.
 * @property {(hasChanges: () => boolean, ask?: () => Promise<boolean>) => void} guard While
 *   the first is true, leaving asks first.
 */
export {};
