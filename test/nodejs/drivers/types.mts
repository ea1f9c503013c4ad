// It is only compiled. The expected errors show that no type has become `any`.
import { connect, retryOnConflict } from 'debros';
import { drizzle, migrate } from 'debros/drizzle';
import { knexConfig } from 'debros/knex';
import { DebrosDialect } from 'debros/kysely';
import { PrismaDebros } from 'debros/prisma';
import { integer, sqliteTable } from 'drizzle-orm/sqlite-core';
import knex from 'knex';
import { Kysely } from 'kysely';

const database = await connect('a');
const item = sqliteTable('item', { id: integer().primaryKey() });
const db = drizzle(database, { schema: { item } });
await migrate(db, { migrationsFolder: 'a' });
const [found] = await retryOnConflict(
  () => db.transaction((tx) => tx.query.item.findMany(), { accessMode: 'read only' }));
const [deleted, rows] = await db.batch([db.delete(item), db.select().from(item)]);
Math.max(found.id, deleted.rowsAffected, rows[0].id);
// @ts-expect-error
found.name;
// @ts-expect-error
rows[0].name;

new Kysely({ dialect: new DebrosDialect({ database: database.ns('a'), insertId: false }) });
// @ts-expect-error
new DebrosDialect({ database: 'a' });

knex({ ...knexConfig(database), debug: true });
knexConfig(connect('a'), { mode: 'read committed' });
await migrate(drizzle(connect('a'), { mode: 'deferred' }), { migrationsFolder: 'a' });
// @ts-expect-error
knexConfig(database, { mode: 'exclusive' });

const adapter = await new PrismaDebros(database, { timestampFormat: 'unixepoch-ms' }).connect();
// @ts-expect-error
adapter.queryRaw('SELECT 1');
