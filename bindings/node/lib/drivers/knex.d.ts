import type { Knex } from 'knex';
import type { Namespace } from '../../index.js';

export interface KnexOptions {
  /** false: insert() returns no id, so transactions that insert have fewer conflicts. */
  insertId?: boolean;
  /** Milliseconds for each statement of a migration; default: no deadline. */
  migrationTimeout?: number;
}

/** The settings for knex(). `database` is a connection, a node or a namespace. You close it. */
export function knexConfig(database: Namespace, options?: KnexOptions): Knex.Config;
