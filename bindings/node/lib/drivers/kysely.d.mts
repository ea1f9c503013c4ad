import type { DatabaseIntrospector, Dialect, DialectAdapter, Driver, Kysely, QueryCompiler } from 'kysely';
import type { Namespace } from '../../index.js';

export interface DebrosDialectConfig {
  /** A connection, a node or a namespace. You close it. */
  database: Namespace;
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
