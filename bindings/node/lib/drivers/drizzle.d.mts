// drizzle.d.ts and drizzle.d.mts have the same text: each gets its own copy of Drizzle's types.
import type { DrizzleConfig, ExtractTablesWithRelations } from 'drizzle-orm';
import type { BatchItem, BatchResponse } from 'drizzle-orm/batch';
import type { MigrationConfig } from 'drizzle-orm/migrator';
import type { BaseSQLiteDatabase, SQLiteTransaction, SQLiteTransactionConfig } from 'drizzle-orm/sqlite-core';
import type { Namespace, Row } from '../../index.js';

export interface RunResult {
  rows: Row[];
  rowsAffected: number;
  /** undefined in a transaction: use returning(). */
  lastInsertId?: number | bigint;
}

export interface DebrosDatabase<S extends Record<string, unknown> = Record<string, never>>
  extends BaseSQLiteDatabase<'async', RunResult, S> {
  readonly $client: Namespace;
  /** Runs all queries or none, in one request. It never conflicts. */
  batch<T extends readonly [BatchItem<'sqlite'>, ...BatchItem<'sqlite'>[]]>(queries: T): Promise<BatchResponse<T>>;
  /** It can fail with a conflict: see retryOnConflict(). `behavior` has no effect. */
  transaction<T>(
    work: (tx: SQLiteTransaction<'async', RunResult, S, ExtractTablesWithRelations<S>>) => Promise<T>,
    config?: SQLiteTransactionConfig & { accessMode?: 'read only' | 'read write' },
  ): Promise<T>;
}

/** `database` is a connection, a node or a namespace. You close it. */
export function drizzle<S extends Record<string, unknown> = Record<string, never>>(
  database: Namespace, config?: DrizzleConfig<S>): DebrosDatabase<S>;

export interface MigrationOptions {
  /** Milliseconds for each statement of a migration; default: no deadline. */
  migrationTimeout?: number;
}

/** Applies the new files of `drizzle-kit generate` in one transaction. */
export function migrate<S extends Record<string, unknown>>(
  db: DebrosDatabase<S>, config: MigrationConfig & MigrationOptions): Promise<void>;
