// Checked by tsc --strict alone: what editors and compilers know of the package.
import { connect, SqlError, type Connection, type Message, type Value } from 'debros';
import type { Group, NamespaceInfo, NamespaceSettings, Status } from 'debros';

interface Book { title: string; year: number }

// Programs for released versions build records, and list all words of a field.
export const status = (old: Omit<Status, 'hubs' | 'hub'>): Status => old;
export const info = (old: Omit<NamespaceInfo, 'rqliteNoForeignKeys'>): NamespaceInfo => old;
export const settings = (shown: NamespaceInfo): NamespaceSettings => shown;
export const colors: Record<Group['state'], string> = { new: 'gray', open: 'green' };

export async function use(): Promise<void> {
  await using db: Connection = await connect('data/dev/node1', { requestTimeout: 1000 });
  await db.exec('INSERT INTO book VALUES (?, ?)', ['Solaris', 1961n]);
  const books: Book[] = await db.query<Book>('SELECT * FROM book', [], { level: 'none' });
  const cell: Value = (await db.query('SELECT 1 AS one'))[0].one;
  const id: number | bigint = (await db.transaction(['SELECT 1', ['SELECT ?', [1]]]))[0].lastInsertId;
  const n: number | undefined = await db.transaction((tx) => tx.queryValue<number>('SELECT 1'), { attempts: 2 });
  await db.transaction((tx) => tx.query('SELECT 1', [], { forUpdate: true }), { mode: 'deferred' });
  Math.max(...(await db.status()).leases.map((lease) => lease.waiting));
  (await db.metrics()).metrics[0].samples.map(({ labels, value }) => labels.le.length + value);
  await using tx = await db.begin({ readOnly: true });
  (await tx.run('SELECT ?', [n ?? 0], { arrays: true })).rows[0].slice();
  const value: Buffer | undefined = await db.kv.get('a');
  for await (const { key } of db.kv.list('a', { binaryKeys: true, values: false })) {
    key.readInt8();
  }
  for await (const message of await db.subscribe('a')) {
    const { payload }: Message = message;
    console.log(payload, books, cell, id, value);
  }
  for await (const event of await db.subscribe('a', { presence: true })) {
    console.log('joined' in event ? event.member : event.payload);
  }
  await using lock = await db.kv.lock('nightly', { ttl: 5000, wait: 100 });
  await db.kv.commit([{ type: 'touch', key: 'k', ttlMs: (await db.kv.entry('k'))?.ttlMs ?? 0 }]);
  await db.httpToken('shop', 'reader', { note: 'web', ttlMs: 5000 });
  const left: number = lock.left + lock.number;
  const { size } = await db.backup('copy.db', { progress: (bytes, total) => bytes < total });
  console.log(left, size, (await db.ns('copy').restore('copy.db')).index);
  try {
    await db.ns('shop').query('SELECT 1', [], { signal: AbortSignal.timeout(1) });
  } catch (error) {
    console.log(error instanceof SqlError && error.code.length);
  }
  // @ts-expect-error: a map has no type in SQL
  await db.query('SELECT ?', [new Map()]);
  // @ts-expect-error: there is no such level
  await db.query('SELECT 1', [], { level: 'best' });
}
