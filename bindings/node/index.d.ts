/** A replicated SQL database, a key-value store and pub/sub: see docs/use/node.md. */

import type { ClientSettings, NodeSettings } from './lib/settings.js';
import type { Streams } from './lib/streams-types.js';
import type { RetryOptions, Transaction, TransactionOptions } from './lib/transaction-types.js';

export * from './lib/streams-types.js';
export * from './lib/transaction-types.js';

/** A value of an SQL column. Integers above 2^53 are BigInts. */
export type Value = null | number | bigint | string | Buffer;
/**
 * A parameter of a statement. true and false become 1 and 0. A Date becomes text in UTC for the
 * date functions of SQLite, such as '2024-01-31 12:30:00.000Z'.
 */
export type Param = Value | boolean | Date | ArrayBuffer | NodeJS.ArrayBufferView;
/** One for each ?, or an object with names: { price: 4.5 } for :price, @price or $price. */
export type Params = readonly Param[] | Readonly<Record<string, Param>>;
export type Row = Record<string, Value>;
export type Bytes = string | ArrayBuffer | NodeJS.ArrayBufferView;

export interface CallOptions {
  /** Cancels the call. A write may still be applied. */
  signal?: AbortSignal;
  /** Milliseconds; the default is requestTimeout of the connection. Infinity: no deadline. */
  timeout?: number;
}

/** The consistency level of a read: see docs/use/sql.md. */
export type Level = 'linearizable' | 'none' | 'weak' | 'strong' | 'auto';

export interface ReadOptions extends CallOptions {
  level?: Level;
}

export interface QueryOptions extends ReadOptions {
  /** With the levels none and auto: the maximum age of the state, in milliseconds. */
  freshness?: number;
}

export interface Result<T = Row> {
  rows: T[];
  rowsAffected: number;
  lastInsertId: number | bigint;
  /** Log index of the write. */
  index: number;
}

export interface Table {
  columns: string[];
  /** Declared types; '' for an expression without a type. */
  types: string[];
  rows: Value[][];
  index: number;
}

/** What a statement takes and returns. */
export interface Description extends Pick<Table, 'columns' | 'types'> {
  /** Such as ':id' or '?2'; null for a plain ?. */
  params: (string | null)[];
  readOnly: boolean;
  explain: boolean;
}

/** The result with the option `arrays`. */
export type ArrayResult = Table & Omit<Result, 'rows'>;

export type Statement = string | [sql: string, params?: Params];

export interface Entry<K = string> {
  key: K;
  value: Buffer;
  /** Each write of the key changes it. */
  version: string;
  /** Approximate time in milliseconds until the key expires; undefined: never. */
  ttlMs?: number;
  /** The older name of `ttlMs`. Copies and JSON have only this one. */
  ttl?: number;
}

/** For roles, codes, tokens and values of the DHT. */
export interface TtlOptions extends CallOptions {
  /** Milliseconds, at least 1,000. They are rounded down to whole seconds. 0: the default, but not in grant(). */
  ttlMs?: number;
  /** The older form, in seconds. It counts only without `ttlMs`. */
  ttl?: number;
}

export interface PutOptions extends CallOptions {
  /** Milliseconds after which the key expires. */
  ttlMs?: number;
  /** The older name of `ttlMs`. */
  ttl?: number;
}

/** An operation of kv.commit(). It works like the method with the same name. */
export type KvOperation =
  /** With a version, `delete` needs the key to have it. */
  | { type: 'get' | 'delete', key: Bytes, version?: string }
  | { type: 'put' | 'create', key: Bytes, value: Bytes, ttlMs?: number, ttl?: number }
  | { type: 'cas', key: Bytes, version: string, value: Bytes, ttlMs?: number, ttl?: number }
  | { type: 'add', key: Bytes, delta?: number | bigint }
  | { type: 'touch', key: Bytes, ttl: number, version?: string }
  /** The key must have this version; without a version, the key must not exist. */
  | { type: 'check', key: Bytes, version?: string };

/** The operation `touch`, with `ttlMs` in the place of `ttl`. */
export type KvTouch = { type: 'touch', key: Bytes, ttlMs: number, version?: string };

export interface ListOptions extends CallOptions {
  /** Maximum number of keys. */
  limit?: number;
  /** false: only keys and versions. */
  values?: boolean;
  /** true: keys are Buffers, for keys that are not text. */
  binaryKeys?: boolean;
}

/**
 * A changed key. After 'listAgain', some changes are missing: list the keys to get their current
 * state.
 */
export type Change<K = string> =
  | { type: 'put' } & Entry<K>
  | { type: 'delete', key: K, version: string }
  | { type: 'refused', key: K, version: string, error: DebrosError } // only with a seal
  | { type: 'listAgain' };

export interface WatchOptions extends CallOptions {
  /** Watch only this key, not all keys with this prefix. */
  exact?: boolean;
  /** Start after this version of an entry or a change. */
  after?: string;
}

export interface LockOptions {
  /** Stops waiting for the lock. */
  signal?: AbortSignal;
  /** If the holder fails, the lock is free after this time in milliseconds; default 10,000. */
  ttlMs?: number;
  /** The older name of `ttlMs`. */
  ttl?: number;
  /** Milliseconds to wait for the lock, then a TimedOutError; default: for ever. */
  wait?: number;
}

/** A lock of the whole cluster. It is renewed automatically until release(). */
export class Lock {
  private constructor();
  /**
   * A fencing token, which increases each time that the lock is taken. Pass it to the systems that
   * you write to, and let them reject lower tokens.
   */
  readonly number: number;
  /** The same, and exact above 2^53, as after a recovery. Use it in SQL and in texts. */
  readonly exactNumber: bigint;
  /** Time in milliseconds for which nobody else can take the lock; 0: it may be lost. */
  readonly left: number;
  /** Aborted with a LockLostError if the lock is lost. Pass it to the calls that need the lock. */
  readonly signal: AbortSignal;
  /**
   * Releases the lock. You can call it twice. Rejects with a LockLostError if the lock was lost.
   */
  release(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** The key-value store of a namespace. */
export class Kv {
  private constructor();
  /** undefined if the key does not exist. */
  get(key: Bytes, options?: ReadOptions): Promise<Buffer | undefined>;
  entry<K extends Bytes>(key: K, options?: ReadOptions): Promise<Entry<K> | undefined>;
  /** Checks whether the key exists, without reading its value. */
  exists(key: Bytes, options?: ReadOptions): Promise<boolean>;
  /** Returns the new version. */
  put(key: Bytes, value: Bytes, options?: PutOptions): Promise<string>;
  /** Writes a key that does not exist. ExistsError: it exists. */
  create(key: Bytes, value: Bytes, options?: PutOptions): Promise<string>;
  /** Writes a key that still has `version`. ConflictError: it does not. */
  cas(key: Bytes, version: string, value: Bytes, options?: PutOptions): Promise<string>;
  /** Sets another time to live in milliseconds, from now on; 0: the key never expires. */
  touch(key: Bytes, ttlMs: number, options?: CallOptions & { version?: string }): Promise<void>;
  /** Adds to an integer in decimal digits. A missing key counts as 0. Returns the sum. */
  add(key: Bytes, delta?: number | bigint, options?: CallOptions): Promise<number | bigint>;
  /** Reads up to 128 keys, from one consistent state. */
  getMany<K extends Bytes>(keys: readonly K[], options?: CallOptions): Promise<(Entry<K> | undefined)[]>;
  /**
   * Runs up to 128 operations in this order, or none of them. ConflictError: one of them is not
   * possible.
   */
  commit(operations: readonly (KvOperation | KvTouch)[], options?: CallOptions): Promise<Entry<Bytes>[]>;
  /** Deletes all keys with this prefix. Returns their number. */
  clear(prefix: Bytes, options?: CallOptions): Promise<number>;
  /** Reads and deletes a key in one step: only one of several callers gets it. */
  take(key: Bytes, options?: CallOptions): Promise<Buffer | undefined>;
  delete(key: Bytes, options?: CallOptions): Promise<void>;
  /** Takes a lock, which has only one holder at a time in the whole cluster. */
  lock(name: Bytes, options?: LockOptions): Promise<Lock>;
  /** Changes from now on. List the keys after this call to know their complete state. */
  watch(prefix: Bytes | undefined, options: WatchOptions & { binaryKeys: true }): Promise<Subscription<Change<Buffer>>>;
  watch(prefix?: Bytes, options?: WatchOptions): Promise<Subscription<Change>>;
  /** Lists keys in the order of their bytes. */
  list(prefix: Bytes | undefined, options: ListOptions & { binaryKeys: true, values: false }): AsyncGenerator<Omit<Entry<Buffer>, 'value'>>;
  list(prefix: Bytes | undefined, options: ListOptions & { binaryKeys: true }): AsyncGenerator<Entry<Buffer>>;
  list(prefix: Bytes | undefined, options: ListOptions & { values: false }): AsyncGenerator<Omit<Entry, 'value'>>;
  list(prefix?: Bytes, options?: ListOptions): AsyncGenerator<Entry>;
}

export interface Message {
  topic: string;
  payload: Buffer;
  headers: Record<string, Buffer>;
  /** Peer id of the node or client that published it. */
  author: string;
  /**
   * A random number for each run of the author's program. With `number`, it identifies the message.
   */
  session: bigint;
  number: number;
  /** Time of the publish, by the clock of the author. */
  time: Date;
  /** Number of messages that were lost before this one. */
  missed: number;
  /** Of a request: publish the reply on this topic. */
  replyTo?: string;
}

/** A subscriber has announced itself, or has left. */
export interface Presence {
  joined: boolean;
  /** The pattern that both have subscribed to. */
  topic: string;
  member: string;
  meta: Buffer;
  peer: string;
}

export interface SubscribeOptions extends CallOptions {
  /** Replay this number of recent messages, */
  last?: number;
  /** or the messages of this time in milliseconds. */
  since?: number;
  /** A queue group: each message goes to one subscription with the same pattern and group. */
  group?: string;
  /** Announce this subscription with this name. */
  member?: string;
  /** Additional data for `member`. */
  meta?: Bytes;
  /** Maximum number of events in the queue; default 16,384. */
  queueEvents?: number;
  /**
   * If the queue is full, drop the oldest or the newest events, or close the subscription with a
   * BusyError.
   */
  overflow?: 'oldest' | 'newest' | 'close';
}

/** Use it with `for await (const message of subscription)`. The end of the loop closes it. */
export class Subscription<T = Message> implements AsyncIterableIterator<T> {
  /** The number of messages that the seal did not open. They also count as `missed`. */
  readonly refused: number;
  private constructor();
  next(): Promise<IteratorResult<T, undefined>>;
  /**
   * The next event; undefined after the end. `timeout` in milliseconds (a TimedOutError; default:
   * none) and `signal` end only this wait, and no event is lost.
   */
  receive(options?: { timeout?: number; signal?: AbortSignal }): Promise<T | undefined>;
  return(): Promise<IteratorResult<T, undefined>>;
  [Symbol.asyncIterator](): this;
  close(): void;
  [Symbol.asyncDispose](): Promise<void>;
}

export interface PublishOptions extends CallOptions {
  headers?: Record<string, Bytes>;
}

export interface Post {
  topic: string;
  payload: Bytes;
  headers?: Record<string, Bytes>;
}

/** How many subscribers have received a message so far. */
export interface Reached {
  /** Subscriptions on the node that has published it. */
  subscribers: number;
  /** Other nodes and clients to which it is being sent. */
  peers: number;
}

export interface RestoreOptions {
  /** Cancels it. */
  signal?: AbortSignal;
  /** Called from time to time with the progress. Return false to cancel. */
  progress?: (bytes: number, total: number) => unknown;
}

export interface BackupOptions extends RestoreOptions {
  /** Replace an existing file; otherwise it is an ExistsError. */
  replace?: boolean;
}

export interface SchemaRow {
  /** The table or view that it belongs to. */
  table: string;
  kind: 'table' | 'view' | 'column' | 'index' | 'trigger';
  name: string;
  /** Declared type of a column; 'virtual' or 'unique' for tables and indexes. */
  type: string;
  not_null: number | null;
  default: string | null;
  /** Position of a column in the primary key, from 1. */
  key: number | null;
  /** Target of a foreign key, such as 'customer(id)'; columns of an index. */
  refers_to: string | null;
  sql: string | null;
}

/** A namespace: its SQL database, its key-value store and its topics. */
export class Namespace {
  protected constructor();
  readonly name: string;
  readonly kv: Kv;
  /** Messages that last, and row changes. For a large result, see stream(). */
  readonly streams: Streams;
  /** Returns this namespace with end-to-end encryption. `seal` is NAME or CREATOR/NAME. */
  sealed(seal: string): Sealed;
  /** Lists the seals. One whose keys no owner has signed has the epoch 0. */
  seals(options?: CallOptions): Promise<SealInfo[]>;
  /** Runs one statement as a transaction. */
  exec<T = Row>(sql: string, params?: Params, options?: CallOptions): Promise<Result<T>>;
  /** Begins an interactive transaction. You commit it or roll it back. */
  begin(options?: TransactionOptions): Promise<Transaction>;
  /** Runs `work` and commits; an exception rolls back. After a conflict it runs `work` again. */
  transaction<T>(work: (tx: Transaction) => T | PromiseLike<T>, options?: TransactionOptions & RetryOptions): Promise<T>;
  transaction(statements: readonly Statement[], options: CallOptions & { arrays: true }): Promise<ArrayResult[]>;
  /** Runs all statements as one transaction, or none of them. */
  transaction(statements: readonly Statement[], options?: CallOptions): Promise<Result[]>;
  run(sql: string, params: Params | undefined, options: QueryOptions & { arrays: true }): Promise<ArrayResult>;
  /** Runs a statement that reads or writes. The library finds out which. */
  run<T = Row>(sql: string, params?: Params, options?: QueryOptions): Promise<Result<T>>;
  /** Runs a statement that does not write, and returns its rows. */
  query<T = Row>(sql: string, params?: Params, options?: QueryOptions): Promise<T[]>;
  /** Returns the first row; undefined if there is no row. */
  queryOne<T = Row>(sql: string, params?: Params, options?: QueryOptions): Promise<T | undefined>;
  /** Returns the first column of the first row; undefined if there is no row. */
  queryValue<T = Value>(sql: string, params?: Params, options?: QueryOptions): Promise<T | undefined>;
  /** Runs a query, and returns its rows as arrays, with the columns. */
  table(sql: string, params?: Params, options?: QueryOptions): Promise<Table>;
  /** Reads a result of any size, part by part. All rows come from one consistent state. */
  stream<T = Row>(sql: string, params?: Params, options?: QueryOptions): AsyncGenerator<T, void, void>;
  /** Writes a consistent state of the database and the keys to an SQLite file on this machine. */
  backup(path: string, options?: BackupOptions): Promise<Backup>;
  /** Writes the content of an SQLite file to this namespace, which must be empty or not exist. */
  restore(path: string, options?: RestoreOptions): Promise<Backup>;
  /** Lists tables and views, each followed by its columns, indexes and triggers. */
  schema(options?: CallOptions): Promise<SchemaRow[]>;
  /** Returns the columns and the parameters of a statement, and does not run it. */
  describe(sql: string, options?: CallOptions): Promise<Description>;
  publish(topic: string, payload: Bytes, options?: PublishOptions): Promise<Reached>;
  /** Publishes all messages in order, or none. */
  publishAll(messages: readonly Post[], options?: CallOptions): Promise<Reached>;
  /** Sends a request, and returns the first reply. */
  ask(topic: string, payload: Bytes, options?: CallOptions): Promise<Message>;
  /**
   * After it has completed, every loss is reported. `*` matches one word, `>` the rest of a topic.
   */
  subscribe(pattern: string, options: SubscribeOptions & { presence: true }): Promise<Subscription<Message | Presence>>;
  subscribe(pattern: string, options?: SubscribeOptions): Promise<Subscription>;
  topics(options?: CallOptions): Promise<Topic[]>;
}

/**
 * A namespace in which values of keys and payloads of pub/sub are encrypted. SQL and streams are
 * not: `streams` refuses its requests, and `tx.append()` and `appendStatement()` warn.
 */
export class Sealed extends Namespace {
  /** Encrypts a parameter of SQL. `place` says where it belongs, such as 'card/7'. */
  seal(value: Bytes, place: Bytes, options?: CallOptions): Promise<Buffer>;
  /** Decrypts a result of seal(). AuthenticationError: it was changed, or has another place. */
  open(value: Bytes, place: Bytes, options?: CallOptions): Promise<Buffer>;
  /** Creates the seal for this identity and `peers`. */
  create(peers?: string[], options?: CallOptions & { owner?: boolean }): Promise<SealInfo>;
  /** Adds readers, or owners. They can also open old values. */
  add(peers: string[], options?: CallOptions & { owner?: boolean }): Promise<SealInfo>;
  /** Removes readers, and gives the others a new key. It takes one second. */
  remove(peers: string[], options?: CallOptions): Promise<SealInfo>;
  /** Gives the same readers a new key. It takes one second. */
  rotate(options?: CallOptions): Promise<SealInfo>;
  show(options?: CallOptions): Promise<SealInfo>;
}

export type Health = 'healthy' | 'degraded' | 'unhealthy';
export type Role = 'leader' | 'follower' | 'candidate' | 'standby' | 'learner' | 'client' | 'none';

// BEGIN records, generated by scripts/records.py

/** The lease on the writer of a namespace: see docs/use/transactions.md. */
export interface Lease {
  namespace: string;
  /** A peer id. Empty: it is kept for the holder of the last leader. */
  holder: string;
  /** For how long the holder has had it. In milliseconds. */
  held: number;
  /** Requests in its queue. */
  waiting: number;
}

/** A replica of a node in a Raft group above 0. */
export interface ReplicaStatus {
  group: number;
  role: Role;
  /** A peer id. Empty: unknown. */
  leader: string;
  term: number;
  commitIndex: number;
  appliedIndex: number;
  /** Bytes on disk. */
  databaseSize: number;
}

/** The state of a node and its cluster. Leader, role, term and indexes are of group 0. */
export interface Status {
  /** The peer id of the node. */
  nodeId: string;
  /** 32 hex digits. */
  clusterId: string;
  /** A peer id. Empty: unknown. */
  leader: string;
  /** The role of the node in Raft. */
  role: Role;
  /** The worst state of all health checks. */
  health: Health;
  /** It grows with each election. */
  term: number;
  /** The last committed entry of the log. */
  commitIndex: number;
  /** The last entry in the databases of the node. */
  appliedIndex: number;
  /** Connected peers. */
  peerCount: number;
  /** Nodes in the cluster. */
  members: number;
  /** Members that vote in the Raft group. */
  voters: number;
  /** Members that have its log, and do not vote. */
  standbys: number;
  /** Bytes of all namespaces on disk. */
  databaseSize: number;
  /** Since the start of the node. In milliseconds. */
  uptime: number;
  /** The progress of a snapshot that the node receives. */
  receivingBytes: number;
  /** The size of that snapshot. 0: none. */
  receivingTotal: number;
  /** The progress of a snapshot that the node sends. */
  sendingBytes: number;
  /** The size of that snapshot. 0: none. */
  sendingTotal: number;
  /** Peers that the node remembers, connected or not. */
  knownPeers: number;
  /** The number of peers in each bucket of the routing table. */
  buckets: number[];
  /** The node's version of SQLite. Such as '3.40.1'. Empty: the member does not say
   * it. */
  sqliteVersion: string;
  /** Only the leader has them: at most 64, of namespaces that the caller may read. */
  leases: Lease[];
  /** Leases that the node has taken from silent holders since its start. */
  leasesLostIdle: number;
  /** The same, from holders whose connection has closed. */
  leasesLostDisconnected: number;
  /** Raft groups of the cluster, without group 0. */
  groups: number;
  /** Those that the node has of these groups. */
  replicas: ReplicaStatus[];
  /** Values of the DHT that the node stores. */
  values: number;
  /** Provider records of the DHT that the node stores. */
  providers: number;
  /** Members that carry pub/sub for the others. */
  hubs?: number;
  /** The peer id of the node's hub, or its own. Empty: it has none. */
  hub?: string;
}

/** One measurement of a node; debros_health_get() describes the names. */
export interface Check {
  name: string;
  state: Health;
  value: number;
  limit: number;
  /** The limit is the minimum of a healthy value, not the maximum. */
  isFloor: boolean;
  unit: string;
  /** What is wrong. Empty: it is healthy. */
  reason: string;
}

/** The health of a node. */
export interface HealthReport {
  /** The worst state of all checks: 'healthy', 'degraded' or 'unhealthy'. */
  state: Health;
  nodeId: string;
  checks: Check[];
}

/** One line of the text format of Prometheus. */
export interface Sample {
  /** That of its metric; in a histogram with _bucket, _sum or _count. */
  name: string;
  labels: Record<string, string>;
  value: number;
}

/** A gauge, counter or histogram, with a sample for each value of its labels. */
export interface Metric {
  name: string;
  type: 'gauge' | 'counter' | 'histogram';
  help: string;
  samples: Sample[];
}

/** All metrics of a node. */
export interface Metrics {
  /** The node that was measured. */
  nodeId: string;
  metrics: Metric[];
  /** The same in the text format of Prometheus. */
  text: string;
}

/** A request, an open transaction, a streamed result, or a slow request that has
 * ended. */
export interface RequestInfo {
  /** For `cancelRequest()`. */
  id: string;
  /** The peer id of the member that has it. */
  member: string;
  /** A peer id. */
  caller: string;
  namespace: string;
  /** It is 'read', 'write', 'transaction', 'stream' or 'backup'. */
  kind: string;
  /** It is 'running', 'waiting', 'staging', 'committing', 'forwarded', 'idle' or
   * 'ended'. */
  state: string;
  /** Of a slow request: the time that it has taken. In milliseconds. */
  age: number;
  /** Its beginning, with ? for each literal. */
  sql: string;
  /** That a slow request has returned or changed. */
  rows: number;
  /** null: it has not ended. */
  ended: Date | null;
  /** So many requests wait for its lease. */
  blocks: number;
  /** The code of a slow request that has failed, such as ECANCELED. Empty: none. */
  error: string;
}

/** A node of the cluster, as the leader sees it. */
export interface Member {
  id: string;
  addresses: string[];
  role: Role;
  /** To the leader. */
  connected: boolean;
  /** Where it serves HTTP. Empty: it has none. */
  httpUrl: string;
  /** Of the leader's last ping. In milliseconds. 0: unknown. */
  rtt: number;
  /** How the leader reaches it: 'tcp', 'quic', or 'relay ' and a peer id. Empty:
   * unknown. */
  route: string;
  /** It reaches some member only through a relay. */
  needsRelay: boolean;
  /** How many replicas it has of the Raft groups above 0. */
  replicas: number;
  /** How many of these groups it leads. */
  leads: number;
  /** Its setting `nodeName`. Calls take it for the id, if it is unique. Empty: it has
   * told none. */
  name: string;
  /** Its setting `zone`. Empty: it has none. */
  zone: string;
  /** Log entries that it has not received yet. */
  lag: number;
  /** Since its last message to the leader. In milliseconds. null: never. */
  silent: number | null;
}

/** The copy of a Raft group on one member. */
export interface Replica {
  /** 0 in group 0. */
  number: number;
  peer: string;
  state: 'founder' | 'wanted' | 'leaving' | 'lost';
  /** The cluster wants it as the leader. */
  shouldLead: boolean;
  role: Role;
}

/** A Raft group. It has its own log and leader, and some of the namespaces. See
 * docs/operate/groups.md. */
export interface Group {
  id: number;
  /** It is 'new' until it has its voters. It can also be 'away', until it has reported to
   * a recovered group 0. The type lacks this word, so that older programs compile: test
   * `String(state) === 'away'`. */
  state: 'new' | 'open';
  /** A peer id. Empty: unknown. */
  leader: string;
  /** Why a move or a repair waits. Empty: none does. */
  waits: string;
  namespaces: number;
  replicas: Replica[];
}

/** Why a Raft group needs a member: see `stopObstacles()`. */
export interface Obstacle {
  group: number;
  detail: string;
  /** The replica of a removed member has not left yet. */
  isRemoval: boolean;
  /** And it cannot until a member returns, or an operator acts. */
  isStuck: boolean;
}

/** A member in a Survey. */
export interface SurveyMember {
  id: string;
  name: string;
  zone: string;
  state: 'answers' | 'silent' | 'stalled' | 'old' | 'foreign';
  addresses: string[];
  dataDir: string;
  /** False: it has a replica, but is not in the table of members. */
  isListed: boolean;
}

/** A replica in a Survey. */
export interface SurveyReplica {
  member: string;
  number: number;
  seat: string;
  state: 'running' | 'starting' | 'stopped' | 'missing' | 'unknown';
  role: string;
  term: number;
  index: number;
  isDamaged: boolean;
  /** Its disk has no room. */
  isFull?: boolean;
}

/** A Raft group in a Survey. */
export interface SurveyGroup {
  id: number;
  state: string;
  leader: string;
  namespaces: number;
  /** Of the first few namespaces. */
  names: string;
  voters: number;
  votersUp: number;
  /** The best first: by term, then by index. */
  replicas: SurveyReplica[];
  /** Its leader takes no writes: files are lost, or disks hang. */
  isBlocked?: boolean;
}

/** What one member last knew, and who answers it now. */
export interface Survey {
  member: string;
  clusterId: string;
  /** Since it has heard a leader of group 0. In milliseconds. */
  age: number;
  /** The lists are older than that: they are from before a restart. */
  isOlder: boolean;
  members: SurveyMember[];
  /** Group 0 first. */
  groups: SurveyGroup[];
}

/** What `verify()` has found on one replica. */
export interface VerifiedReplica {
  group: number;
  /** A peer id. */
  member: string;
  /** So many were checked. */
  pages: number;
  damaged: number;
  repaired: number;
  /** One of 'ok', maybe after a repair; 'damaged'; and 'unchecked'. */
  state: 'ok' | 'damaged' | 'unchecked';
  /** Why it is damaged or unchecked. Empty: it is not. */
  detail: string;
}

/** The roles of one key in one namespace. */
export interface Grant {
  /** The name '*' means all namespaces, and the cluster. */
  namespace: string;
  peer: string;
  /** With commas between them. */
  roles: string;
  /** When it was given. null: a member or its admin key, in `whoami()`. */
  since: Date | null;
  /** Missing: never. */
  expires?: Date;
  /** The peer id of the admin that gave it, or of the member whose operator.key it is.
   * Empty: neither. */
  by: string;
  note: string;
}

/** An access code or a join token that can still be used, without its text. */
export interface Token {
  /** It is no secret. */
  id: string;
  /** A join token has none. */
  namespace: string;
  /** A join token has none. */
  roles: string;
  /** The peer id of the admin that made it. Empty: unknown. */
  by: string;
  expires: Date;
  /** How many are left. */
  uses: number;
}

/** A namespace that `undropNamespace()` can bring back. */
export interface DroppedNamespace {
  name: string;
  dropped: Date;
  /** Then it is erased. */
  expires: Date;
}

/** A limit of a namespace: see docs/operate/tenants.md. */
export interface NamespaceLimit {
  /** That counts now. 0: there is no limit. */
  value: number;
  /** The admin of the namespace cannot set more. 0: there is none. */
  ceiling: number;
  /** It is 'ms' or 'bytes'. Empty: a number. */
  unit: 'ms' | 'bytes' | '';
  /** Nobody has set it, nor its ceiling. */
  isDefault: boolean;
}

/** The size, the settings and the grants of a namespace. */
export interface NamespaceInfo {
  /** Bytes in use. */
  size: number;
  tables: number;
  keys: number;
  /** Its Raft group. */
  group: number;
  /** The group of each partition; empty if it has none. */
  partitionGroups: number[];
  /** The group to which it moves now. 0: none. */
  movesTo: number;
  /** The setting 'groups' of the name '*'. */
  autoGroups: boolean;
  /** The setting of the name '*'. Empty: none. */
  leaderZone: string;
  /** On rqlite's routes, foreign keys are off by default, as in rqlite. */
  rqliteNoForeignKeys?: boolean;
  /** In bytes. 0: `maxDatabaseSize` of the leader counts. */
  maxSize: number;
  /** The time between automatic backups. In milliseconds. 0: `backupInterval` of each
   * member counts. */
  backup: number;
  readOnly: boolean;
  /** The last automatic backup. null: none. */
  lastBackup: Date | null;
  limits: Record<NamespaceLimitName, NamespaceLimit>;
  /** null: it is not dropped. */
  dropped: Date | null;
  /** Only an admin sees the grants of other keys. */
  grants: Grant[];
  /** Of the name '*': the archive has all writes before this time. null: there is no
   * archive. */
  archivedUntil?: Date | null;
}

/** The result of a backup or a restore. */
export interface Backup {
  /** The size of the file in bytes. */
  size: number;
  /** A backup has all writes up to this log index. Of a restore: that of its last
   * write. */
  index: number;
  /** After a restore, new versions and lock numbers can be below the earlier ones: see
   * `debros init --for-restore`. */
  numbersMayFall: boolean;
}

/** A seal and the peer ids that share it. */
export interface SealInfo {
  /** The full name, CREATOR/NAME. */
  name: string;
  /** The number of keys: each removal or rotation adds one. */
  epoch: number;
  /** Peer ids, including the owners. */
  readers: string[];
  /** They can add and remove readers. The creator is the first one. */
  owners: string[];
}

/** A node or client of the network. */
export interface Peer {
  id: string;
  addresses: string[];
  agent: string;
  protocols: string[];
  /** Such as 'database' and 'dht'. */
  services: string[];
  /** The address of the node as the peer sees it. Empty: unknown. */
  observed: string;
  /** Of the last ping. In milliseconds. 0: unknown. */
  rtt: number;
  connected: boolean;
  inbound: boolean;
  member: boolean;
  /** It is a client that the cluster lists. */
  client: boolean;
  /** How the node reaches it: 'tcp', 'quic', or 'relay ' and a peer id. Empty:
   * unknown. */
  route: string;
  /** The start of the connection. null: not connected. */
  since: Date | null;
}

/** A value of the distributed hash table, with the fields that its signature covers. */
export interface DhtRecord {
  /** The full key: /debros/app/PEER/NAME. */
  key: string;
  /** Bytes. The result of a put has none. */
  value: Buffer;
  /** The peer id of the signer. */
  writer: string;
  version: bigint;
  expires: Date;
}

/** A peer in a routing table. */
export interface TablePeer {
  id: string;
  connected: boolean;
  /** The node has opened the connection. */
  outbound: boolean;
  /** Requests without an answer since its last answer. */
  failures: number;
  /** Since its last answer. In milliseconds. */
  idle: number;
}

/** Peers whose key shares exactly `prefix` bits with the node's key. */
export interface Bucket {
  prefix: number;
  peers: TablePeer[];
}

/** The routing table of a node, and the number of records that it stores for the
 * network. */
export interface RoutingTable {
  buckets: Bucket[];
  values: number;
  /** Keys with providers. */
  keys: number;
  providers: number;
}

/** A topic or pattern with subscribers. */
export interface Topic {
  pattern: string;
  /** So many have subscribed to it. */
  peers: number;
  /** A queue group. Empty: none. */
  group: string;
}

/** A message of a stream. */
export interface StreamMessage {
  /** Its number in the stream, from 1. */
  seq: number;
  /** A read can go on after it, at any node. */
  position: string;
  /** Of the append, by the clock of the leader. */
  time: Date;
  topic: string;
  /** Empty: none. */
  id: string;
  payload: Buffer;
  /** It acknowledges the message. Empty: the message was read, and not taken. */
  receipt: string;
  /** The consumer has got the message so many times. */
  attempt: number;
}

/** The result of an append to a stream. */
export interface Appended {
  /** Of the last message, or of the earlier one that has its id. */
  seq: number;
  /** Messages that were left out because of their id. */
  duplicates: number;
  /** The log entry of the write. */
  index: number;
}

/** What a worker has taken from a stream. */
export interface Taken {
  messages: StreamMessage[];
  /** Messages that `maxMessages` has deleted before their acknowledgement. */
  gap: number;
}

/** A consumer of a stream. */
export interface ConsumerInfo {
  name: string;
  /** Messages of the stream that it has not taken yet. */
  lag: number;
  /** Messages that are taken, and not acknowledged. */
  pending: number;
  /** After this time a taken message is due again. In milliseconds. */
  ackWait: number;
  /** After so many, a message goes to the stream of dead messages. 0: never. */
  attempts: number;
  maxPending: number;
}

/** A stream, with its settings and consumers. */
export interface StreamInfo {
  name: string;
  messages: number;
  /** 0: nothing was appended yet. */
  firstSeq: number;
  lastSeq: number;
  /** For how long it keeps a message. In milliseconds. null: for ever. */
  keep: number | null;
  /** 0: no limit. */
  maxMessages: number;
  /** It gets their row changes. */
  tables: string[];
  consumers: ConsumerInfo[];
}
// END records

/** The DHT (distributed hash table). Its results can be out of date. See docs/use/network.md. */
export class Dht {
  private constructor();
  /** Signs and stores a value, which expires after `ttlMs`; default: a day. */
  put(key: string, value: Bytes, options?: TtlOptions & { version?: bigint }): Promise<Omit<DhtRecord, 'value' | 'writer'> & { nodes: number }>;
  /** Returns the newest value, or the first one that `want` peers have returned. */
  get(key: string, options?: CallOptions & { want?: number }): Promise<DhtRecord>;
  remove(key: string, options?: CallOptions): Promise<void>;
  /**
   * Registers the node as a provider of `key`. Returns the number of nodes that have stored this.
   */
  provide(key: string, options?: CallOptions): Promise<number>;
  unprovide(key: string, options?: CallOptions): Promise<void>;
  providers(key: string, options?: CallOptions & { want?: number }): Promise<Peer[]>;
  table(options?: CallOptions): Promise<RoutingTable>;
}

export type LogLevel = 'error' | 'warn' | 'info' | 'debug';

/** A line of the library's log. */
export interface LogRecord {
  time: Date;
  level: LogLevel;
  /** A word such as 'swarm'. */
  module: string;
  /** The last characters of a peer id, or ''. */
  peer: string;
  message: string;
}

export interface ConnectOptions extends ClientSettings {
  /** Cancels the connect. */
  signal?: AbortSignal;
  /** A key that the cluster knows; the default is operator.key in the folder. */
  identity?: Key;
  log?: (record: LogRecord) => void;
}

/** Requests, the oldest first. */
export interface RequestList extends Array<RequestInfo> {
  /** Only if so many did not fit into the list. */
  more?: number;
  /** Only if members did not answer; it names them. */
  warning?: string;
}

/** 0 means that the namespace has no setting of its own. */
export interface NamespaceSettings {
  /** In bytes. */
  maxSize: number;
  /** The time between automatic backups in milliseconds. */
  backup: number;
  readOnly: boolean;
  /** On rqlite's routes, foreign keys are off by default, as in rqlite. */
  rqliteNoForeignKeys?: boolean;
}

/** Times are in milliseconds, and sizes in bytes. See docs/operate/tenants.md. */
export type NamespaceLimitName =
  | 'maxSize' | 'maxTime' | 'maxMemory' | 'maxTemp' | 'maxSnapshots' | 'maxStreams' | 'maxBackups'
  | 'maxRequests' | 'maxWatches' | 'maxPatterns' | 'maxConnections' | 'maxCodes' | 'maxGrants'
  | 'maxPause';

export type NamespaceLimits = Partial<Record<NamespaceLimitName, number>>;

/** A client or a node. Its own SQL, keys and topics belong to the namespace 'default'. */
export class Connection extends Namespace {
  /** Another namespace of the same cluster. */
  ns(name: string): Namespace;
  /**
   * `group` is its Raft group: a number from groups(), or 'new'. With `partitions`, a power of two
   * from 2 to 256, its keys are spread over the groups: see docs/use/partitions.md.
   */
  createNamespace(
    name: string,
    options?: CallOptions & { group?: number | 'new', partitions?: number },
  ): Promise<void>;
  /** Lists the Raft groups, group 0 first. */
  groups(options?: CallOptions): Promise<Group[]>;
  /** Begins to move the replica of a group from one member to another. groups() shows the progress. */
  moveReplica(group: number, from: string, to: string, options?: CallOptions): Promise<void>;
  /** Moves namespaces of one group to a new group, and returns it. Their writes wait meanwhile. */
  moveNamespaces(names: string[], options?: CallOptions): Promise<number>;
  /** Cancels the move that has this namespace. */
  cancelMove(name: string, options?: CallOptions): Promise<void>;
  namespaces(options?: CallOptions): Promise<string[]>;
  /**
   * Gives roles to a key: 'reader', 'publisher', 'writer' or 'admin', or several with commas. They
   * replace its earlier roles in this namespace. '*' means all namespaces, and the cluster.
   * With `ttlMs`, the roles end after this time.
   */
  grant(namespace: string, roles: string, peer: string, options?: TtlOptions & { note?: string }): Promise<void>;
  /** Lists the roles of all keys in all namespaces, or those that `peer` has or has given. */
  grants(options?: CallOptions & { peer?: string }): Promise<Grant[]>;
  /** Takes the roles of a key or an HTTP token away. If `peer` is an access code or its id, cancels it. */
  revoke(namespace: string, peer: string, options?: CallOptions): Promise<void>;
  /** Creates a code for connect(), valid for `uses` keys (one) and `ttlMs` (7 days). */
  accessCode(namespace: string, roles: string, options?: TtlOptions & { uses?: number }): Promise<string>;
  /** Creates a token for HTTP with these roles, for `ttlMs` (for ever). The cluster does not store it. */
  httpToken(namespace: string, roles: string, options?: TtlOptions & { note?: string }): Promise<string>;
  /** Lists the access codes that can still be used; by default those of all namespaces. */
  accessCodes(namespace?: string, options?: CallOptions): Promise<Token[]>;
  /** Lists the running requests and open transactions that this key may see. */
  requests(options?: CallOptions & { namespace?: string }): Promise<RequestList>;
  /** Lists the last requests that have taken longer than the setting `slowRequest`. */
  slowRequests(options?: CallOptions & { namespace?: string }): Promise<RequestList>;
  /** The request fails with CanceledError, and a transaction is rolled back. */
  cancelRequest(id: string, options?: CallOptions): Promise<void>;
  /** Lists the roles of this connection's key. */
  whoami(options?: CallOptions): Promise<Grant[]>;
  showNamespace(name: string, options?: CallOptions): Promise<NamespaceInfo>;
  /** Changes the given settings, one after the other. If one fails, the earlier ones stay changed. `ceilings` and `maxTime` need an admin of the cluster. `autoGroups`, `replaceAfter` (ms) and `leaderZone` are for the name '*'. */
  setNamespace(name: string, settings: Partial<NamespaceSettings> & NamespaceLimits & { ceilings?: NamespaceLimits; autoGroups?: boolean; replaceAfter?: number; leaderZone?: string }, options?: CallOptions): Promise<void>;
  /** Drops a namespace. It is erased after 7 days, or with `now` at once. */
  dropNamespace(name: string, options?: CallOptions & { now?: boolean }): Promise<void>;
  /** Lists the namespaces that undropNamespace() can bring back. */
  droppedNamespaces(options?: CallOptions): Promise<DroppedNamespace[]>;
  /** Brings a dropped namespace back, with its roles. */
  undropNamespace(name: string, options?: CallOptions): Promise<void>;
  /** Creates a namespace with the tables and keys of another one, through a temporary file. If it fails halfway, erase the copy. */
  copyNamespace(name: string, newName: string, options?: CallOptions): Promise<Backup>;
  status(options?: CallOptions): Promise<Status>;
  health(options?: CallOptions): Promise<HealthReport>;
  /** The metrics of the node. A client gets those of its member. */
  metrics(options?: CallOptions): Promise<Metrics>;
  peers(options?: CallOptions & { service?: 'database' | 'dht' }): Promise<Peer[]>;
  /** What one member last knew, and who answers it now. It needs no majority. */
  survey(options?: CallOptions): Promise<Survey>;
  members(options?: CallOptions): Promise<Member[]>;
  /** Creates a one-time join token for a new node, valid for `ttlMs`. */
  invite(options?: TtlOptions): Promise<string>;
  /** Lists the join tokens that can still be used. */
  invites(options?: CallOptions): Promise<Token[]>;
  /** Cancels a join token. `token` is its id or its text. */
  cancelInvite(token: string, options?: CallOptions): Promise<void>;
  readonly dht: Dht;
  /** Finds the addresses of a peer. */
  findPeer(peer: string, options?: CallOptions): Promise<Peer>;
  /** Makes the node dial an address. Returns the peer id that has answered. */
  connectPeer(address: string, options?: CallOptions): Promise<string>;
  disconnectPeer(peer: string, options?: CallOptions): Promise<void>;
  /** Dials an address from this program. Returns the round-trip time in milliseconds. */
  ping(address: string, options?: CallOptions): Promise<number>;
  identify(address: string, options?: CallOptions): Promise<Peer>;
  /**
   * Removes a member from the cluster. Stop it when stopObstacles() finds none. With `force`, its
   * rights end although its replicas cannot leave yet.
   */
  removeMember(peer: string, options?: CallOptions & { force?: boolean }): Promise<void>;
  /** Takes a removal back, while the member still has a replica. */
  cancelRemoval(peer: string, options?: CallOptions): Promise<void>;
  /** What speaks against stopping these members together now; empty: nothing. */
  stopObstacles(members: string[], options?: CallOptions): Promise<Obstacle[]>;
  /**
   * Ends a group without namespaces. With `forgetNames`, the names of its erased namespaces may get
   * old versions again.
   */
  endGroup(group: number, options?: CallOptions & { forgetNames?: boolean }): Promise<void>;
  /**
   * Makes all replicas check and repair their pages; by default of all namespaces. It completes when
   * they are done, also if damage remains: look at each `state`. `timeout` is for each request.
   */
  verify(namespace?: string, options?: CallOptions): Promise<VerifiedReplica[]>;
  /** Makes another voter the leader; without `peer`, the best one. */
  transferLeadership(peer?: string, options?: CallOptions): Promise<void>;
  /**
   * Waits for pending requests and open transactions, then closes. `timeout` limits the wait;
   * default 3,000 ms. You can call it twice.
   */
  close(options?: { timeout?: number }): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** A key: the path of a file or pipe, its text, or the content of its file. */
export type Key = string | Uint8Array;

/** Returns the peer id of a key. */
export function identity(key: Key): Promise<string>;
/** Returns the text of a key, which works in the place of its file. It is a secret. */
export function exportIdentity(key: Key): Promise<string>;
/** Returns the peer id of the key that an HTTP token stands for. */
export function httpTokenPeer(token: string): Promise<string>;
/** Creates a key file, and returns its peer id. ExistsError: the file exists. */
export function newIdentity(path: string): Promise<string>;

/**
 * Connects to a cluster. `node` is the folder or the address of a node, a list of them, or an access
 * code. A code gives its roles to the key in `identity`; a missing file is created.
 */
export function connect(node: string | readonly string[], options?: ConnectOptions): Promise<Connection>;

export interface NodeOptions extends ConnectOptions, NodeSettings {}

/** A member of a cluster inside this program. It runs until you close it. */
export class Node extends Connection {
  readonly peerId: string;
  /** Each ends in /p2p/ID. */
  readonly addresses: string[];
  /** The process can end while the node runs. */
  unref(): this;
}

/** Creates a new cluster of one node in a folder. ExistsError: the folder already has a cluster. */
export function init(dataDir: string): Promise<void>;
/** Starts the node in a folder, or a new node with `invite`. */
export function startNode(dataDir: string, options?: NodeOptions): Promise<Node>;

/** The reason of an error. It is more exact than `code`. */
export const Reason: {
  /** The write was applied, but its result is lost. */
  readonly RESULT_LOST: 1000001;
  /** The result is too large for one answer. If it was a write, it was applied. */
  readonly RESULT_TOO_LARGE: 1000002;
  /** The write may have been applied, or may be applied later. */
  readonly OUTCOME_UNKNOWN: 1000003;
  /** A query contains a statement that writes. */
  readonly STATEMENT_WRITES: 1000004;
  /** The text contains no statement, or more than one. */
  readonly STATEMENT_COUNT: 1000005;
  /** The statement needs another number of parameters. */
  readonly PARAMETER_COUNT: 1000006;
  /** The transaction is too large: split it. */
  readonly TRANSACTION_TOO_LARGE: 1000007;
  /** The namespace does not exist. */
  readonly NO_SUCH_NAMESPACE: 1000008;
  /** The key does not exist. */
  readonly NO_SUCH_KEY: 1000009;
  /** The state of the node is older than the read allows. */
  readonly STALE_READ: 1000010;
  /** A member has no room for the write on its disk. */
  readonly DISK_FULL: 1000011;
  /** The database has reached its limit, max_database_size. */
  readonly DATABASE_FULL: 1000012;
  /** Too few voters of the cluster can be reached. */
  readonly NO_MAJORITY: 1000013;
  /** No program listens at the address. */
  readonly CONNECTION_REFUSED: 1000014;
  /** The cluster does not know the key of the caller. */
  readonly UNKNOWN_KEY: 1000015;
  /** The node belongs to another cluster. */
  readonly OTHER_CLUSTER: 1000016;
  /** A member has a version that does not know the request. */
  readonly OLD_VERSION: 1000017;
  /** The key does not have the role that the request needs. */
  readonly MISSING_ROLE: 1000018;
  /** The namespace, or the transaction, is read-only. */
  readonly READ_ONLY: 1000019;
  readonly LAST_ADMIN: 1000020;
  /** The time ran out while another transaction held the lease. */
  readonly LOCKED: 1000021;
  /** A conflict: the transaction has lost its lease, and others have written. */
  readonly LEASE_LOST: 1000022;
  /** A conflict: the lease ended with its leader, and others have written. */
  readonly LEADER_CHANGED: 1000023;
  /** The statement has run for longer than max_time of its namespace. */
  readonly MAX_TIME: 1000024;
  /** The statement needs more memory than max_memory of its namespace. */
  readonly MAX_MEMORY: 1000025;
  /** Its temporary files would be larger than max_temp of its namespace. */
  readonly MAX_TEMP: 1000026;
  /** The namespace holds its whole share of a pool, such as that of snapshots. */
  readonly QUOTA: 1000027;
  /** The request needs one partition, and its keys can be in several. */
  readonly SEVERAL_PARTITIONS: 1000028;
  /** The time ran out while the namespace moved to another group. */
  readonly MOVING: 1000029;
  /** A file of the namespace is damaged, and no replica has repaired it. */
  readonly DAMAGED: 1000030;
  readonly NO_SUCH_STREAM: 1000031;
  readonly NO_SUCH_CONSUMER: 1000032;
  readonly STALE_RECEIPT: 1000033;
  readonly CANNOT_CAPTURE: 1000034;
  readonly NAME_IN_USE: 1000035;
};

/** `code` is the name of the error in debros.h, such as 'ENOTFOUND'. */
export class DebrosError extends Error {
  constructor(message: string, code: string, reason?: number);
  readonly code: string;
  /** A number of `Reason`, or the extended result code of SQLite; 0: none. */
  readonly reason: number;
  /** The extended result code of SQLite; 0: it is not an error of SQLite. Reason.LOCKED has SQLITE_BUSY. */
  readonly sqliteCode: number;
  /** From Drizzle, Kysely and Knex: the primary result code of SQLite. */
  readonly errno?: number;
  /** From Drizzle, Kysely and Knex: the name of `sqliteCode`, such as SQLITE_CONSTRAINT_UNIQUE. */
  readonly extendedCode?: string;
  /** For an SqlError in a transaction: the number of the statement that failed, from 1. */
  readonly statement?: number;
}
export class OutOfMemoryError extends DebrosError {}
/** An argument is wrong. */
export class InvalidError extends DebrosError {}
/** Not possible now: the connection is closed, or the state of the node is too old. */
export class StateError extends DebrosError {}
/** The connection was closed. A write may or may not have been applied. */
export class CanceledError extends DebrosError {}
/** There was no answer in time. A write may or may not have been applied. */
export class TimedOutError extends DebrosError {}
export class NotFoundError extends DebrosError {}
export class LimitError extends DebrosError {}
export class UnreachableError extends DebrosError {}
export class ProtocolError extends DebrosError {}
export class AuthenticationError extends DebrosError {}
export class NotLeaderError extends DebrosError {}
export class QuorumError extends DebrosError {}
/** The database rejected a statement. */
export class SqlError extends DebrosError {}
/** The data has changed since it was read. */
export class ConflictError extends DebrosError {}
export class StorageError extends DebrosError {}
export class AccessError extends DebrosError {}
/** A queue is full; try again later. */
export class BusyError extends DebrosError {}
export class NoSpaceError extends DebrosError {}
export class ExistsError extends DebrosError {}
export class InternalError extends DebrosError {}
/** A lock was lost while it was held: others may have taken it. */
export class LockLostError extends DebrosError {}
/** Messages of a stream were deleted unread. The next loop over the reader continues. */
export class GapError extends DebrosError {
  readonly count: number;
}
/** A position is of another history, as after a restore. The next loop gets new messages. */
export class ResyncError extends DebrosError {}
