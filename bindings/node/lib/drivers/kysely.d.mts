import type { DatabaseIntrospector, Dialect, DialectAdapter, Driver, Kysely, QueryCompiler } from 'kysely';
import type { Level, Namespace, TransactionMode } from '../../index.js';

export interface DebrosDialectConfig {
  /** A connection, a node, a namespace, or a promise for one. You close it. */
  database: Namespace | PromiseLike<Namespace>;
  /** Of transactions. Default: immediate; in retryOnConflict(), optimistic. */
  mode?: TransactionMode;
  /** Of reads without the lease. Default: linearizable. */
  readLevel?: Level;
  /** The package whose `code` and `message` an error of SQLite has. Default: debros. */
  errors?: 'debros' | 'sqlite3' | 'better-sqlite3';
  /** false: results have no `insertId`, so transactions that insert have fewer conflicts. */
  insertId?: boolean;
  /** Milliseconds for each statement of a migration; default: no deadline. */
  migrationTimeout?: number;
}

export class DebrosDialect implements Dialect {
  constructor(config: DebrosDialectConfig);
  createDriver(): Driver;
  createQueryCompiler(): QueryCompiler;
  createAdapter(): DialectAdapter;
  createIntrospector(db: Kysely<any>): DatabaseIntrospector;
}
