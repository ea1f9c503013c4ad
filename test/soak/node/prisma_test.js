'use strict';
// A shop that was written for Prisma with SQLite. It never retries, and keeps Prisma's time limits.
const assert = require('node:assert/strict');
const { execFile } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { test } = require('node:test');
const { promisify } = require('node:util');
const { cluster, folderWith, need, project, underLoad } = require('./site');

const { PrismaDebros } = need('debros/prisma');
const run = promisify(execFile);

const STOCK = 1_000_000;
const OLD_ORDERS = 50_000;

const SCHEMA = `
generator client {
  provider = "prisma-client-js"
  output   = "generated"
}
datasource db {
  provider = "sqlite"
}
model Customer {
  id     Int     @id @default(autoincrement())
  email  String  @unique
  orders Order[]
}
model Order {
  id         Int      @id @default(autoincrement())
  note       String?
  customerId Int
  customer   Customer @relation(fields: [customerId], references: [id], onDelete: Cascade)
  lines      Line[]
}
model Line {
  id      Int   @id @default(autoincrement())
  orderId Int
  order   Order @relation(fields: [orderId], references: [id], onDelete: Cascade)
}
model Stock {
  name  String @id
  count Int
}`;

const ID = 'id INTEGER NOT NULL PRIMARY KEY AUTOINCREMENT';
const ORDER = `${ID}, note TEXT, customerId INTEGER NOT NULL REFERENCES Customer ON DELETE CASCADE`;
const TABLES = `
CREATE TABLE Customer(${ID}, email TEXT NOT NULL UNIQUE);
CREATE TABLE "Order"(${ORDER});
CREATE INDEX by_customer ON "Order"(customerId);
CREATE TABLE Line(${ID}, orderId INTEGER NOT NULL REFERENCES "Order" ON DELETE CASCADE);
CREATE TABLE Stock(name TEXT NOT NULL PRIMARY KEY, count INTEGER NOT NULL);
INSERT INTO Stock VALUES ('cup', ${STOCK});
INSERT INTO Customer VALUES (1, 'old');
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${OLD_ORDERS})
INSERT INTO "Order"(customerId) SELECT 1 FROM n;`;

// The steps with which Prisma changes a table of SQLite.
const REBUILD = `
PRAGMA defer_foreign_keys=ON;
PRAGMA foreign_keys=OFF;
CREATE TABLE "new_Order"(${ORDER}, state TEXT NOT NULL DEFAULT 'open');
INSERT INTO "new_Order"(id, note, customerId) SELECT id, note, customerId FROM "Order";
DROP TABLE "Order";
ALTER TABLE "new_Order" RENAME TO "Order";
CREATE INDEX by_customer ON "Order"(customerId);
PRAGMA foreign_keys=ON;
PRAGMA defer_foreign_keys=OFF;`;

async function shop(t) {
  const nodes = await cluster(t);
  const cwd = folderWith(t, { 'schema.prisma': SCHEMA, 'migrations/1_tables.sql': TABLES });
  // With this variable, Prisma does not download its program for migrations.
  const env = { ...process.env, HOME: cwd, CI: '1', PRISMA_SCHEMA_ENGINE_BINARY: '/bin/false' };
  const prisma = path.join(project, 'node_modules/prisma/build/index.js');
  await run(process.execPath, [prisma, 'generate', '--no-hints'], { cwd, env });
  const { PrismaClient } = require(path.join(cwd, 'generated'));
  const migrate = () =>
    run(process.env.DEBROS, ['migrate', 'migrations', '--node', nodes.folders[0]], { cwd });
  await migrate();
  const rebuild = () => {
    fs.writeFileSync(path.join(cwd, 'migrations/2_state.sql'), REBUILD);
    return migrate();
  };
  const server = () => new PrismaClient({ adapter: new PrismaDebros(nodes.open()) });
  return { nodes, rebuild, server };
}

const signUp = (db, email) => db.customer.create(
  { data: { email, orders: { create: { lines: { create: [{}, {}] } } } } });

test('200 nested creates, 20 at once', async (t) => {
  const db = (await shop(t)).server();
  await Promise.all(Array.from({ length: 20 }, async (_, user) => {
    for (let i = 0; i < 10; i++) {
      await signUp(db, `${user}.${i}`);
    }
  }));
  assert.equal(await db.line.count(), 400);
  assert.equal(await db.customer.count({ where: { orders: { some: {} } } }), 201);
});

test('8 users, while a table is rebuilt and the leader is killed', async (t) => {
  const { nodes, rebuild, server } = await shop(t);
  const servers = [server(), server()];
  const where = { name: 'cup' };
  const visits = await underLoad(t, async (user, number) => {
    const db = servers[user % servers.length];
    const { id: customerId } = await signUp(db, `${user}.${number}`);
    await db.$transaction(async (tx) => {
      const { count } = await tx.stock.findUniqueOrThrow({ where });
      await tx.stock.update({ where, data: { count: count - 1 } });
      await tx.order.create({ data: { customerId } });
    });
    const [changed, count] = await db.$transaction([
      db.order.updateMany({ where: { customerId }, data: { note: 'paid' } }),
      db.order.count({ where: { customerId, note: 'paid' } })]);
    assert.deepEqual([changed.count, count], [2, 2]);
  }, [rebuild, nodes.killLeader]);
  const [db] = servers;
  assert.equal((await db.stock.findUniqueOrThrow({ where })).count, STOCK - visits);
  assert.equal(await db.line.count(), 2 * visits);
  assert.deepEqual(await db.$queryRaw`SELECT count(*) n FROM "Order" WHERE state = 'open'`,
    [{ n: BigInt(OLD_ORDERS + 2 * visits) }]);
});
