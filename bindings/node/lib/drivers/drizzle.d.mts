// drizzle.d.ts and drizzle.d.mts have the same text: each gets its own copy of Drizzle's types.
import type { DrizzleConfig, ExtractTablesWithRelations } from 'drizzle-orm';
import type { BatchItem, BatchResponse } from 'drizzle-orm/batch';
import type { MigrationConfig } from 'drizzle-orm/migrator';
import type { BaseSQLiteDatabase, SQLiteTransaction, SQLiteTransactionConfig } from 'drizzle-orm/sqlite-core';
import type { Level, Namespace, Row, TransactionMode } from '../../index.js';

export interface RunResult {
  rows: Row[];
  rowsAffected: number;
  /** undefined in a transaction: use returning(). */
  lastInsertId?: number | bigint;
}

export interface DebrosDatabase<S extends Record<string, unknown> = Record<string, never>, C = Namespace>
  extends BaseSQLiteDatabase<'async', RunResult, S> {
  readonly $client: C;
  /** Runs all queries or none, in one request. It never conflicts. */
  batch<T extends readonly [BatchItem<'sqlite'>, ...BatchItem<'sqlite'>[]]>(queries: T): Promise<BatchResponse<T>>;
  /** Other writes wait for it: from its first statement, or with `behavior: 'deferred'` from its first write. */
  transaction<T>(
    work: (tx: SQLiteTransaction<'async', RunResult, S, ExtractTablesWithRelations<S>>) => Promise<T>,
    config?: SQLiteTransactionConfig & { accessMode?: 'read only' | 'read write' },
  ): Promise<T>;
}

export interface DebrosOptions {
  /** Of transactions without `behavior`. Default: immediate; in retryOnConflict(), optimistic. */
  mode?: TransactionMode;
  /** Of reads without the lease. Default: linearizable. */
  readLevel?: Level;
  /** The package whose `code` and `message` an error of SQLite has. Default: debros. */
  errors?: 'debros' | 'sqlite3' | 'better-sqlite3';
}

/** `database` is a connection, a node or a namespace. You close it. */
export function drizzle<S extends Record<string, unknown> = Record<string, never>>(
  database: Namespace, config?: DrizzleConfig<S> & DebrosOptions): DebrosDatabase<S>;
/** The same with a promise for it, which is then also in `$client`. */
export function drizzle<S extends Record<string, unknown> = Record<string, never>>(
  database: Promise<Namespace>, config?: DrizzleConfig<S> & DebrosOptions): DebrosDatabase<S, Promise<Namespace>>;

export interface MigrationOptions {
  /** Milliseconds for each statement of a migration; default: no deadline. */
  migrationTimeout?: number;
}

/** Applies the new files of `drizzle-kit generate` in one transaction. */
export function migrate<S extends Record<string, unknown>>(
  db: DebrosDatabase<S, unknown>, config: MigrationConfig & MigrationOptions): Promise<void>;
