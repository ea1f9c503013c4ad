import type { SqlDriverAdapterFactory } from '@prisma/client/runtime/client';
import type { Level, Namespace, TransactionMode } from '../../index.js';

export interface PrismaDebrosOptions {
  /** Of transactions. Default: immediate; in retryOnConflict(), optimistic. */
  mode?: TransactionMode;
  /** Of reads without the lease. Default: linearizable. */
  readLevel?: Level;
  /** How a DateTime is stored. The default is 'iso8601'. */
  timestampFormat?: 'iso8601' | 'unixepoch-ms';
}

export class PrismaDebros implements SqlDriverAdapterFactory {
  /** `database` is a connection, a node, a namespace, or a promise for one. You close it. */
  constructor(database: Namespace | PromiseLike<Namespace>, options?: PrismaDebrosOptions);
  readonly provider: 'sqlite';
  readonly adapterName: string;
  connect(): ReturnType<SqlDriverAdapterFactory['connect']>;
}
