import type { Knex } from 'knex';
import type { Level, Namespace, TransactionMode } from '../../index.js';

export interface KnexOptions {
  /** Of transactions. Default: immediate; in retryOnConflict(), optimistic. */
  mode?: TransactionMode;
  /** Of reads without the lease. Default: linearizable. */
  readLevel?: Level;
  /** The package whose `code` and `message` an error of SQLite has. Default: debros. */
  errors?: 'debros' | 'sqlite3' | 'better-sqlite3';
  /** false: insert() returns no id, so transactions that insert have fewer conflicts. */
  insertId?: boolean;
  /** Milliseconds for each statement of a migration; default: no deadline. */
  migrationTimeout?: number;
}

/** The settings for knex(). `database` is a connection, a node, a namespace, or a promise for one. You close it. */
export function knexConfig(database: Namespace | PromiseLike<Namespace>, options?: KnexOptions): Knex.Config;
