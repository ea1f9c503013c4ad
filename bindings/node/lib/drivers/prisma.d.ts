import type { SqlDriverAdapterFactory } from '@prisma/client/runtime/client';
import type { Namespace } from '../../index.js';

export interface PrismaDebrosOptions {
  /** How a DateTime is stored. The default is 'iso8601'. */
  timestampFormat?: 'iso8601' | 'unixepoch-ms';
}

export class PrismaDebros implements SqlDriverAdapterFactory {
  /** `database` is a connection, a node or a namespace. You close it. */
  constructor(database: Namespace, options?: PrismaDebrosOptions);
  readonly provider: 'sqlite';
  readonly adapterName: string;
  connect(): ReturnType<SqlDriverAdapterFactory['connect']>;
}
