'use strict';
// A connection to a cluster, through a node or a client.

const fs = require('node:fs/promises');
const os = require('node:os');
const path = require('node:path');
const { makeConfig } = require('./config');
const { Dht } = require('./dht');
const { Reason } = require('./errors');
const { pathOrText } = require('./identity');
const { Link } = require('./link');
const { Namespace } = require('./namespace');
const { checkOptions } = require('./options');
const { findCluster } = require('./target');
const { ttlSeconds } = require('./ttl');
const { verify } = require('./verify');

const LIMITS = {
  maxSize: 'max_size',
  maxTime: 'max_time',
  maxMemory: 'max_memory',
  maxTemp: 'max_temp',
  maxSnapshots: 'max_snapshots',
  maxStreams: 'max_streams',
  maxBackups: 'max_backups',
  maxRequests: 'max_requests',
  maxWatches: 'max_watches',
  maxPatterns: 'max_patterns',
  maxConnections: 'max_connections',
  maxCodes: 'max_codes',
  maxGrants: 'max_grants',
  maxPause: 'max_pause',
};
const SETTINGS = {
  ...LIMITS,
  backup: 'backup',
  readOnly: 'read_only',
  rqliteNoForeignKeys: 'rqlite_no_foreign_keys',
  autoGroups: 'groups',
  replaceAfter: 'replace_after',
};

// Returns pairs of the library's name and a number.
function translate(settings, names, suffix = '') {
  const unknown = Object.keys(settings).find((key) => !Object.hasOwn(names, key));
  if (unknown !== undefined) {
    const known = Object.keys(names).join(', ');
    throw new TypeError(`there is no setting '${unknown}'; there are: ${known}`);
  }
  return Object.entries(settings)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => [
      names[key] + suffix,
      typeof value === 'boolean' ? Number(value) : value,
    ]);
}

class Connection extends Namespace {
  #link;

  /** Use connect(). */
  constructor(link) {
    super(link, 'default');
    this.#link = link;
    this.dht = new Dht(link);
  }

  /** A namespace, with its own database, keys and topics. */
  ns(name) {
    return new Namespace(this.#link, name);
  }

  async createNamespace(name, options = {}) {
    checkOptions('createNamespace()', options, ['group', 'partitions']);
    const { group, partitions = 0 } = options;
    if (group === undefined && partitions === 0) {
      await this.#link.request('createNamespace', [name], options);
    } else {
      const number = group === 'new' ? 0xffffffff : group ?? 0xfffffffe;
      await this.#link.request('createNamespaceIn', [name, number, partitions], options);
    }
  }

  groups(options) {
    return this.#link.request('groups', [], options);
  }

  moveReplica(group, from, to, options) {
    return this.#link.request('moveReplica', [group, from, to], options);
  }

  moveNamespaces(names, options) {
    return this.#link.request('moveNamespaces', [names], options);
  }

  cancelMove(name, options) {
    return this.#link.request('cancelMove', [name], options);
  }

  namespaces(options) {
    return this.#link.request('namespaces', [], options);
  }

  droppedNamespaces(options) {
    return this.#link.request('droppedNamespaces', [], options);
  }

  async grant(namespace, roles, peer, options = {}) {
    checkOptions('grant()', options, ['note', 'ttl', 'ttlMs']);
    const { note = '', ttl, ttlMs } = options;
    const seconds = ttlSeconds(ttlMs, ttl);
    return seconds === undefined
      ? this.#link.request('grant', [namespace, roles, peer, note], options)
      : this.#link.request('grantFor', [namespace, roles, peer, seconds, note], options);
  }

  grants(options = {}) {
    checkOptions('grants()', options, ['peer']);
    const { peer = '' } = options;
    return this.#link.request('grants', [peer], options);
  }

  revoke(namespace, peer, options) {
    return this.#link.request('revoke', [namespace, peer], options);
  }

  async accessCode(namespace, roles, options = {}) {
    checkOptions('accessCode()', options, ['uses', 'ttl', 'ttlMs']);
    const { uses = 1, ttl = 0, ttlMs } = options;
    const seconds = ttlSeconds(ttlMs, ttl);
    return this.#link.request('accessCode', [namespace, roles, uses, seconds], options);
  }

  async httpToken(namespace, roles, options = {}) {
    checkOptions('httpToken()', options, ['note', 'ttl', 'ttlMs']);
    const { note = '', ttl = 0, ttlMs } = options;
    const seconds = ttlSeconds(ttlMs, ttl);
    return this.#link.request('httpToken', [namespace, roles, note, seconds], options);
  }

  accessCodes(namespace = '*', options = undefined) {
    return this.#link.request('accessCodes', [namespace], options);
  }

  requests(options = {}) {
    checkOptions('requests()', options, ['namespace']);
    const { namespace = '' } = options;
    return this.#link.request('requests', [namespace, false], options);
  }

  slowRequests(options = {}) {
    checkOptions('slowRequests()', options, ['namespace']);
    const { namespace = '' } = options;
    return this.#link.request('requests', [namespace, true], options);
  }

  cancelRequest(id, options) {
    return this.#link.request('cancelRequest', [id], options);
  }

  whoami(options) {
    return this.#link.request('whoami', [], options);
  }

  async showNamespace(name, options) {
    const info = await this.#link.request('showNamespace', [name], options);
    const camel = (text) => text.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
    const pairs = Object.entries(info.limits).map(([key, limit]) => [camel(key), limit]);
    info.limits = Object.fromEntries(pairs);
    return info;
  }

  async setNamespace(name, { ceilings = {}, leaderZone, ...settings }, options) {
    if (leaderZone !== undefined && name !== '*') {
      throw new TypeError(`leaderZone is a setting of the name '*', not of '${name}'`);
    }
    const all = [...translate(ceilings, LIMITS, '.ceiling'), ...translate(settings, SETTINGS)];
    for (const [setting, value] of all) {
      await this.#link.request('setNamespace', [name, setting, value], options);
    }
    if (leaderZone !== undefined) {
      await this.#link.request('setLeaderZone', [leaderZone], options);
    }
  }

  dropNamespace(name, options = {}) {
    checkOptions('dropNamespace()', options, ['now']);
    const { now = false } = options;
    return this.#link.request('dropNamespace', [name, now], options);
  }

  undropNamespace(name, options) {
    return this.#link.request('undropNamespace', [name], options);
  }

  async copyNamespace(name, newName, options) {
    const { signal, timeout, progress, group } = options ?? {};
    const folder = await fs.mkdtemp(path.join(os.tmpdir(), 'debros-'));
    const file = path.join(folder, 'copy.db');
    try {
      await this.ns(name).backup(file, { signal, progress });
      const partitions = await this.#countPartitions(name, options);
      await this.createNamespace(newName, { signal, timeout, group, partitions });
      return await this.ns(newName).restore(file, { signal, progress });
    } finally {
      await fs.rm(folder, { recursive: true, force: true });
    }
  }

  async #countPartitions(name, options) {
    try {
      return (await this.showNamespace(name, options)).partitionGroups.length;
    } catch (error) {
      if (error.code === 'EINVAL' || error.reason === Reason.OLD_VERSION) {
        return 0; // An old member has no partitions.
      }
      throw error;
    }
  }

  status(options) {
    return this.#link.request('status', [], options);
  }

  health(options) {
    return this.#link.request('health', [], options);
  }

  metrics(options) {
    return this.#link.request('metrics', [], options);
  }

  peers(options = {}) {
    checkOptions('peers()', options, ['service']);
    const { service = '' } = options;
    return this.#link.request('peers', [service], options);
  }

  survey(options) {
    return this.#link.request('survey', [], options);
  }

  members(options) {
    return this.#link.request('members', [], options);
  }

  /** Makes all replicas check and repair their pages, and waits until they are done. */
  verify(namespace = '', options) {
    return verify(this.#link, namespace, options);
  }

  /** Finds the addresses of a peer. */
  findPeer(peer, options) {
    return this.#link.request('findPeer', [peer], options);
  }

  /** Makes the node dial an address. Returns the peer id that has answered. */
  connectPeer(address, options) {
    return this.#link.request('connect', [address], options);
  }

  disconnectPeer(peer, options) {
    return this.#link.request('disconnect', [peer], options);
  }

  /** The round-trip time from here in milliseconds. */
  ping(address, options) {
    return this.#link.request('ping', [address], options);
  }

  identify(address, options) {
    return this.#link.request('identify', [address], options);
  }

  /** Removes the member with this peer id from the cluster. */
  removeMember(peer, options) {
    checkOptions('removeMember()', options, ['force']);
    const call = options?.force ? 'forceRemoveMember' : 'removeMember';
    return this.#link.request(call, [peer], options);
  }

  cancelRemoval(peer, options) {
    return this.#link.request('cancelRemoval', [peer], options);
  }

  stopObstacles(members, options) {
    return this.#link.request('stopObstacles', [members], options);
  }

  endGroup(group, options) {
    checkOptions('endGroup()', options, ['forgetNames']);
    return this.#link.request('endGroup', [group, Boolean(options?.forgetNames)], options);
  }

  /** Makes another voter the leader; without `peer`, the best one. */
  transferLeadership(peer = '', options) {
    return this.#link.request('transferLeadership', [peer], options);
  }

  /** A join token for one new node. */
  async invite(options = {}) {
    checkOptions('invite()', options, ['ttl', 'ttlMs']);
    const { ttl = 3600, ttlMs } = options;
    return this.#link.request('invite', [ttlSeconds(ttlMs, ttl)], options);
  }

  invites(options) {
    return this.#link.request('invites', [], options);
  }

  cancelInvite(token, options) {
    return this.#link.request('cancelInvite', [token], options);
  }

  /** Waits a limited time for requests and transactions, then closes. You can call it twice. */
  close(options) {
    return this.#link.close(options?.timeout);
  }

  async [Symbol.asyncDispose]() {
    await this.close();
  }
}

/**
 * Connects a client to a cluster. `where` is the folder or address of a node, a list of them, or
 * an access code.
 */
async function connect(where, { signal, identity, ...options } = {}) {
  const fixed = { client: true, ...findCluster(where, pathOrText(identity)) };
  return new Connection(await Link.open(makeConfig(options, fixed), signal));
}

module.exports = { Connection, connect };
