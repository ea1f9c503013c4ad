import type { ArrayResult, Bytes, CallOptions, Description, Level, Params, Result, Row, Statement, Table, Value } from '../index.js';
import type { PostOptions, Receipt } from './streams-types.js';

export interface StatementOptions extends CallOptions {
  /** false: lastInsertId is 0. Then it is no conflict if another INSERT takes that id. */
  insertId?: boolean;
}

export interface ReadOptions extends CallOptions {
  /** Takes the lease first, and sees the newest state, like SELECT FOR UPDATE. */
  forUpdate?: boolean;
}

/**
 * When a transaction takes the lease on the writer, so that other writes wait for it.
 * - optimistic: never, except for a call with `forUpdate`.
 * - deferred: at its first write. Its reads before that can conflict.
 * - immediate: at its first statement.
 * - read committed: at its first write. Its reads before that are outside the transaction.
 */
export type TransactionMode = 'optimistic' | 'deferred' | 'immediate' | 'read committed';

/** `signal`, `timeout` and `insertId` are the defaults of each call of the transaction. */
export interface TransactionOptions extends StatementOptions {
  /** All reads see one state. A write gets an AccessError. */
  readOnly?: boolean;
  /** Default: optimistic. A form that retries makes this and deferred immediate from its third attempt. */
  mode?: TransactionMode;
  /** With weak, none or auto, its reads before the lease are weak. Default: linearizable. */
  readLevel?: Level;
}

export interface RetryOptions {
  /** How often the function runs at most; default 50. */
  attempts?: number;
  /** No attempt begins after it. In retryOnConflict(), the running one goes on. */
  signal?: AbortSignal;
}

/**
 * A serializable transaction. Its calls run in the order in which you make them. After a
 * ConflictError nothing is written: run the whole transaction again.
 */
export class Transaction {
  private constructor();
  run(sql: string, params: Params | undefined, options: StatementOptions & ReadOptions & { arrays: true }): Promise<ArrayResult>;
  /** Runs a statement that reads or writes. After an SqlError the transaction goes on. */
  run<T = Row>(sql: string, params?: Params, options?: StatementOptions & ReadOptions): Promise<Result<T>>;
  /** Another name of run(). */
  exec<T = Row>(sql: string, params?: Params, options?: StatementOptions & ReadOptions): Promise<Result<T>>;
  /** Runs statements in one request, until one fails. Those before it keep their effect. */
  batch(statements: readonly Statement[], options?: StatementOptions & ReadOptions): Promise<Result[]>;
  query<T = Row>(sql: string, params?: Params, options?: ReadOptions): Promise<T[]>;
  queryOne<T = Row>(sql: string, params?: Params, options?: ReadOptions): Promise<T | undefined>;
  queryValue<T = Value>(sql: string, params?: Params, options?: ReadOptions): Promise<T | undefined>;
  table(sql: string, params?: Params, options?: ReadOptions): Promise<Table>;
  /** Appends a message to a stream, if the transaction commits. */
  append(stream: string, payload: Bytes, options?: PostOptions & CallOptions): Promise<void>;
  /** Acknowledges a message, if the transaction commits. A stale receipt ends it, and it is not repeated. */
  ack(message: Receipt, options?: CallOptions): Promise<void>;
  /** Describes a statement with the schema that the transaction sees. */
  describe(sql: string, options?: CallOptions): Promise<Description>;
  /** Returns the log index. The transaction also ends after an error. */
  commit(options?: CallOptions): Promise<number>;
  /** It never fails, and does nothing after commit(). */
  rollback(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * Calls `work` again, after a random pause, while it fails with a ConflictError or with an error
 * whose `cause` is one. Use it around a transaction of Drizzle, Kysely, Knex or Prisma: it is
 * then optimistic, and takes the lease only from the third attempt. After `work` has stored an SQL
 * write, its next transactions take the lease at once, and their conflicts are thrown.
 */
export function retryOnConflict<T>(work: () => T | PromiseLike<T>, options?: RetryOptions): Promise<T>;
