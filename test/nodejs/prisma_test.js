'use strict';
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { after, before, test } = require('node:test');
const { Nodes } = require('./nodes');
const pages = require('./pages');
const { generatePrisma, page } = require('./prisma/generate');
const { addAtOnce, banks, moneyOf, need, times } = require('./project');

const { retryOnConflict } = need('debros');
const { PrismaDebros } = need('debros/prisma');

const MODELS = `
model account {
  id    Int @id @default(autoincrement())
  money Int
  cards card[]
}
model card {
  name    String @id
  owner   Int
  account account @relation(fields: [owner], references: [id])
  big     BigInt?
  rate    Float?
  price   Decimal?
  valid   Boolean?
  at      DateTime?
  photo   Bytes?
  more    Json?
}`;
const CARD = `CREATE TABLE card(name TEXT PRIMARY KEY, owner INTEGER REFERENCES account,
  big BIGINT, rate REAL, price DECIMAL, valid BOOLEAN, at DATETIME, photo BLOB, more JSONB)`;

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'debros-node-'));
const bank = banks();
let Prisma, PrismaClient;

before(() => {
  ({ Prisma, PrismaClient } = generatePrisma(folder, MODELS));
});
after(() => fs.rmSync(folder, { recursive: true }));

/** Prisma's own time limits are too short for a busy machine. */
function PatientClient(options) {
  return new PrismaClient({ ...options, transactionOptions: { maxWait: 60000, timeout: 60000 } });
}

async function open(options) {
  const database = await bank();
  await database.exec(CARD);
  return [new PatientClient({ adapter: new PrismaDebros(database, options) }), database];
}

for (const [timestampFormat, stored] of
  [[undefined, '1970-01-01T00:00:01.500+00:00'], ['unixepoch-ms', 1500]]) {
  test(`each type comes back, with the time stored as ${stored}`, async () => {
    const [db, raw] = await open({ timestampFormat });
    const card = {
      name: '007', big: 2n ** 62n + 1n, rate: 0.5, price: new Prisma.Decimal('1.25'), valid: false,
      at: new Date(1500), photo: Uint8Array.of(0, 255), more: { a: [1] },
    };
    await db.account.create({ data: { money: 5, cards: { create: card } } });
    assert.deepEqual(await db.card.findMany({ where: { at: card.at } }), [{ ...card, owner: 3 }]);
    assert.deepEqual(await db.$queryRaw`SELECT at, count(*) n, rate / 2 r, ${'a'} t FROM card`,
      [{ at: card.at, n: 1n, r: 0.25, t: 'a' }]);
    assert.equal(await raw.queryValue('SELECT at FROM card'), stored);
    assert.equal((await db.card.update({ where: { name: '007' }, data: { more: 7 } })).more, 7);
    assert.deepEqual(await db.account.aggregate({ _avg: { money: true }, _count: true }),
      { _avg: { money: 35 }, _count: 3 });
  });
}

test('divide keeps the fraction of a Decimal and a Float, but not of an Int', async () => {
  const raw = await bank();
  await raw.exec(CARD.replace('rate REAL', 'rate NUMERIC'));
  const db = new PatientClient({ adapter: new PrismaDebros(raw) });
  const [where, half] = [{ name: 'a' }, { divide: 2 }];
  const create = { ...where, owner: 1, big: 25, rate: 25, price: '25.00' };
  const data = { big: half, rate: half, price: half };
  const stored = async () => (await raw.table('SELECT big, rate, price FROM card')).rows[0];
  await db.card.create({ data: create });
  await db.card.update({ where, data });
  assert.deepEqual(await stored(), [12, 12.5, 12.5]);
  await db.card.updateMany({ data: create });
  await db.card.upsert({ where, create, update: data });
  assert.deepEqual(await stored(), [12, 12.5, 12.5]);
  await db.account.updateMany({ data: { money: { divide: 8 } } });
  assert.deepEqual(await moneyOf(raw), [12, 0]);
  await raw.exec('UPDATE card SET price = ?', [2n ** 60n + 1n]);
  for (const price of [{ increment: 2 }, { multiply: 2 }, half]) {
    await db.card.updateMany({ data: { price } });
  }
  assert.equal((await stored())[2], 2n ** 60n + 3n);
});

test('in raw SQL, only a Decimal in a division is a REAL', async () => {
  const [db] = await open();
  const four = new Prisma.Decimal(4);
  await db.card.create({ data: { name: '4', owner: 1, price: 10 } });
  assert.deepEqual(await db.$queryRaw`
    SELECT '?' || ${four} /* / ? */ text, price/${four}, price * ${four} / 16 part,
      40 / ${four} whole, price / ${4} plain, ${four} / 8 < 1 less
    FROM card WHERE name = ${four} AND price / ${four} > 2 LIMIT ${four} OFFSET ${0}`,
  [{ 'text': '?4', 'price/?': 2.5, 'part': 2.5, 'whole': 10n, 'plain': 2n, 'less': 1n }]);
  assert.deepEqual(await db.$queryRaw`SELECT 10 / ${four} part -- why?`, [{ part: 2.5 }]);
  assert.deepEqual(await db.$queryRawUnsafe('SELECT typeof(?1) type, 8 / ? part', four, four),
    [{ type: 'integer', part: 2n }]);
});

test('errors have the codes of Prisma, and roll back', async () => {
  const [db, raw] = await open();
  const create = (to, id) => to.account.create({ data: { id, money: id } });
  await assert.rejects(db.$transaction([create(db, 3), create(db, 1)]), { code: 'P2002' });
  await assert.rejects(db.card.create({ data: { name: 'a', owner: 9 } }), { code: 'P2003' });
  await assert.rejects(db.shelf.findMany(), { code: 'P2021' });
  await assert.rejects(db.$executeRaw`DELETE FROM account WHERE mony != 0`, { code: 'P2010' });
  assert.deepEqual(await db.$queryRaw`SELECT strftime("%Y", "2001-02-03") y`, [{ y: '2001' }]);
  await raw.exec('CREATE TABLE Shelf(name)');
  await assert.rejects(db.shelf.deleteMany({ where: { count: { not: 0 } } }), { code: 'P2022' });
  await db.$transaction(async (tx) => {
    await create(tx, 4);
    await assert.rejects(tx.$transaction(async (inner) => {
      assert.deepEqual(await inner.account.deleteMany(), { count: 3 });
      await inner.$executeRaw`nonsense`;
    }), { code: 'P2010' });
  });
  assert.deepEqual(await moneyOf(raw), [100, 0, 4]);
});

test('transactions that read and then write need no retry', async () => {
  const raw = await bank();
  const db = new PatientClient({ adapter: new PrismaDebros(Promise.resolve(raw)) });
  const where = { id: 2 };
  await addAtOnce(raw, () => db.$transaction(async (tx) => {
    const { money } = await tx.account.findUnique({ where });
    await tx.account.update({ where, data: { money: money + 1 } });
  }));
});

test('a write beside its own transaction goes first', async (t) => {
  const raw = await bank();
  await (await bank.connect(t)).setNamespace(raw.name, { maxPause: 300_000 });
  const db = new PatientClient({ adapter: new PrismaDebros(raw) });
  await db.$transaction(async (tx) => {
    await tx.account.update({ where: { id: 1 }, data: { money: 1 } });
    await db.account.update({ where: { id: 2 }, data: { money: 2 } });
    await db.account.updateMany({ where: { id: 2 }, data: { money: 3 } }); // it has a transaction
  });
  assert.deepEqual(await moneyOf(raw), [1, 3]);
});

test('"database is locked" is P1008', () => bank.whileLocked((hasty) => {
  const db = new PatientClient({ adapter: new PrismaDebros(hasty) });
  return assert.rejects(db.account.deleteMany(), { code: 'P1008' });
}));

test('a conflict of a statement or of the commit runs the transaction again', async () => {
  const [db, raw] = await open({ mode: 'optimistic' });
  const add = ({ early, late } = {}) => db.$transaction(async (tx) => {
    const { money } = await tx.account.findFirst();
    await early?.();
    await tx.account.updateMany({ data: { money: money + 1 } });
    await late?.();
  });
  await assert.rejects(add({ early: add }), { code: 'P2034' });
  await assert.rejects(add({ late: add }), { name: 'DriverAdapterError' });
  const rivals = [{ early: add }, { late: add }];
  await retryOnConflict(() => add(rivals.pop()));
  await times(5, () => retryOnConflict(add));
  assert.deepEqual(await moneyOf(raw), [110, 110]);
});

test('docs/use/prisma.md', async (t) => {
  const nodes = await Nodes.start();
  t.after(() => nodes.stop());
  const project = path.join(folder, 'project');
  for (const name of ['data', 'generated', 'node_modules']) {
    fs.mkdirSync(path.join(project, name), { recursive: true });
  }
  nodes.showAt(path.join(project, 'data/dev'));
  pages.linkPackages(path.join(__dirname, '../../bindings/node'), `${project}/node_modules/debros`);
  fs.writeFileSync(path.join(project, 'generated/index.js'),
    `const { PrismaClient } = require('../../generated'); exports.PrismaClient = ${PatientClient}`);
  const program = /^```js\n(.*?)^```$/ms.exec(page)[1];
  const said = execFileSync(process.execPath, ['--input-type=module'],
    { cwd: project, input: program, encoding: 'utf8', timeout: 120000 });
  assert.equal(said, "[ { name: 'pot', count: 2 } ]\n");
  pages.confirm(module.filename, [program]);
});
