'use strict';
// Who takes the lease on the writer, and when.
const assert = require('node:assert/strict');
const { mock, test } = require('node:test');
const { addAtOnce, banks, moneyOf, need, patiently, times } = require('./project');

const warnings = mock.method(need('./lib/options'), 'warn', () => {}).mock; // before its users load
const { BusyError, ConflictError, Reason, retryOnConflict } = need('debros');
const { drizzle } = need('debros/drizzle');
const { knexConfig } = need('debros/knex');
const { DebrosDialect } = need('debros/kysely');
const { sql: drizzleSql } = need('drizzle-orm');
const knex = need('knex');
const { Kysely, sql: kyselySql } = need('kysely');
const { Migrator } = need('kysely/migration');

const bank = banks();
const READ = 'SELECT money FROM account WHERE id = 2';
const WRITE = 'UPDATE account SET money = money + 1';

// Each makes a function that runs `work` in a transaction.
const TOOLS = {
  debros: (database) => (work, options) => database.transaction((tx) => work({
    run: (text) => tx.query(text),
    lock: () => tx.query(READ, [], { forUpdate: true }),
  }), options),
  Drizzle(database, settings) {
    const db = drizzle(database, settings);
    return (work, options) =>
      db.transaction((tx) => work({ run: (text) => tx.all(drizzleSql.raw(text)) }), options);
  },
  Knex(database, settings) {
    const pool = { idleTimeoutMillis: 1, reapIntervalMillis: 10 }; // so it needs no destroy()
    const db = knex({ ...knexConfig(database, settings), pool });
    return (work, options) => db.transaction((tx) => work({
      run: (text) => tx.raw(text),
      lock: () => tx.from(tx('account').forUpdate().skipLocked().as('a')).first(),
    }), options);
  },
  Kysely(database, settings) {
    const db = new Kysely({ dialect: new DebrosDialect({ database, ...settings }) });
    return (work, { isolationLevel } = {}) => {
      const plain = db.transaction();
      return (isolationLevel ? plain.setIsolationLevel(isolationLevel) : plain).execute((tx) =>
        work({
          run: async (text) => (await kyselySql.raw(text).execute(tx)).rows,
          lock: () => tx.selectFrom('account').selectAll().forUpdate().skipLocked().execute(),
        }));
    };
  },
};
const DRIVERS = ['Drizzle', 'Knex', 'Kysely'];

/** The first step of a transaction after which it holds the lease. */
async function leasedAt(database, transaction, options, steps = ['read', 'write']) {
  return transaction(async (tx) => {
    for (const step of steps) {
      await (step === 'lock' ? tx.lock() : tx.run(step === 'read' ? READ : WRITE));
      if (await bank.leaseOf(database)) {
        return step;
      }
    }
    return 'never';
  }, options);
}

const COMMITTED = { mode: 'read committed' };
const CASES = [ // the tool, the options of its driver and of the transaction
  ['debros', {}, {}, 'never'],
  ['debros', {}, { mode: 'deferred' }, 'write'],
  ['debros', {}, { mode: 'immediate' }, 'read'],
  ['debros', {}, COMMITTED, 'write'],
  ['Drizzle', {}, { behavior: 'deferred' }, 'write'],
  ['Drizzle', { mode: 'optimistic' }, { behavior: 'immediate' }, 'read'],
  ['Drizzle', { mode: 'optimistic' }, { behavior: 'exclusive' }, 'read'],
  ...DRIVERS.flatMap((tool) => [
    [tool, {}, {}, 'read'],
    [tool, { mode: 'optimistic' }, {}, 'never']]),
  ...['Knex', 'Kysely'].flatMap((tool) => [
    [tool, {}, { isolationLevel: 'read committed' }, 'read'],
    [tool, COMMITTED, { isolationLevel: 'read committed' }, 'write'],
    [tool, COMMITTED, { isolationLevel: 'repeatable read' }, 'read']]),
];

for (const [tool, settings, options, expected] of CASES) {
  test(`${tool} ${JSON.stringify([settings, options])}: ${expected}`, async () => {
    const db = await bank();
    assert.equal(await leasedAt(db, TOOLS[tool](db, settings), options), expected);
  });
}

for (const tool of ['debros', 'Knex', 'Kysely']) {
  test(`${tool}: FOR UPDATE takes the lease`, async () => {
    const db = await bank();
    const transaction = TOOLS[tool](db, { mode: 'optimistic' });
    assert.equal(await leasedAt(db, transaction, {}, ['read', 'lock']), 'lock');
  });
}

for (const tool of Object.keys(TOOLS)) {
  test(`${tool}: after a write, a transaction in retryOnConflict() takes the lease`, async () => {
    const db = await bank();
    const transaction = TOOLS[tool](db);
    const run = (text) => transaction((tx) => tx.run(text));
    for (const [first, expected] of [
      [() => run(WRITE), 'read'],
      [() => run(`WITH x AS (SELECT 1) ${WRITE}`), 'read'],
      [() => run('PRAGMA user_version = 1'), 'read'],
      [() => retryOnConflict(() => run(WRITE)), 'read'],
      [() => db.transaction([READ, WRITE]), 'read'],
      [() => db.exec(WRITE), 'read'],
      [() => db.run(WRITE), 'read'],
      [() => db.kv.add('visits'), 'read'],
      [() => db.kv.take('visits'), 'read'],
      [() => db.streams.create('log').then(() => db.streams.append('log', 'x')), 'read'],
      [() => db.publish('news', 'x'), 'read'],
      [() => db.kv.put('state', 'running'), 'never'],
      [() => db.run(READ), 'never'],
      [() => run(`WITH x AS (SELECT 1) ${READ}`), 'never'],
      [() => db.transaction((tx) => tx.run("VALUES ('drop')"), { readOnly: true }), 'never'],
      [() => assert.rejects(transaction((tx) => tx.run(WRITE).then(() => tx.run('x')))), 'never'],
    ]) {
      const step = await retryOnConflict(() => first().then(() => leasedAt(db, transaction)));
      assert.equal(step, expected, String(first));
    }
  });

  test(`${tool}: a conflict does not store an earlier transaction twice`, async () => {
    const db = await bank();
    const transaction = TOOLS[tool](db);
    const pay = (attempts) => retryOnConflict(async () => {
      await transaction((tx) => tx.run('UPDATE account SET money = money - 1 WHERE id = 1'));
      let runs = 0;
      await retryOnConflict(() => transaction(async (tx) => {
        await tx.run(READ);
        await (runs++ === 0 && db.exec(`${WRITE} WHERE id = 2`));
        await tx.run(`${WRITE} WHERE id = 2`);
      }, tool === 'debros' ? { attempts: 1 } : undefined), { attempts });
    }, { attempts: 2 });
    await assert.rejects(pay(1), (error) => (error.cause ?? error).code === 'ECONFLICT');
    assert.deepEqual(await moneyOf(db), [99, 1]);
    await pay(2);
    assert.deepEqual(await moneyOf(db), [98, 3]);
  });

  test(`${tool}: no transaction in Promise.all() is stored twice`, async () => {
    for (let round = 0; round < 12; round++) {
      const db = await bank();
      await db.exec('CREATE TABLE done(task)');
      const transaction = TOOLS[tool](db);
      const tasks = [];
      // The tasks begin and end after different numbers of reads.
      const pause = (reads) => reads > 0 && db.query(READ).then(() => pause(reads - 1));
      const add = (task) => transaction(async (tx) => {
        await tx.run(READ);
        await pause(task === 0 ? 10 * (round % 3) : 0);
        await tx.run(WRITE);
        await tx.run(`INSERT INTO done VALUES (${task})`);
      });
      const n = round < 9 ? 2 : 20;
      const isDone = await retryOnConflict(() => {
        tasks.push(...Array.from({ length: n }, async (_, task) => {
          await pause(task === 0 ? 0 : round % 4);
          await add(task);
        }));
        return Promise.all(tasks.slice(-n));
      }).then(() => true, (error) => assert.equal((error.cause ?? error).code, 'ECONFLICT'));
      await Promise.allSettled(tasks);
      const { all, different } = await db.queryOne(
        'SELECT count(*) AS "all", count(DISTINCT task) AS different FROM done');
      assert.deepEqual([all, different], isDone ? [n, n] : [all, all], `round ${round}`);
    }
  });
}

test('a conflict that was run again does not forbid a later retry', async () => {
  const db = await bank();
  const add = (meanwhile) => async (tx) => {
    await tx.run(READ);
    await meanwhile?.();
    await tx.run(WRITE);
  };
  const orm = TOOLS.Knex(db);
  for (const inner of [() => db.transaction(add()), () => retryOnConflict(() => orm(add()))]) {
    let runs = 0;
    await retryOnConflict(() => orm(add(() => runs++ === 0 && Promise.all([inner(), inner()]))));
  }
  assert.deepEqual(await moneyOf(db), [106, 6]);
});

test('a task of a repeated attempt does not try again by itself', async () => {
  const db = await bank();
  let first, runs = 0, goOn;
  const held = new Promise((resolve) => { goOn = resolve; });
  const pay = () => retryOnConflict(async () => {
    if (runs++ === 0) {
      await held;
      throw new ConflictError('of the task', 'ECONFLICT');
    }
    await db.exec(WRITE);
  });
  await retryOnConflict(() => (first ? pay()
    : Promise.all([first = pay(), Promise.reject(new ConflictError('again', 'ECONFLICT'))])));
  goOn();
  await assert.rejects(first, ConflictError);
  assert.deepEqual(await moneyOf(db), [101, 1]);
});

test('a write of a repeated attempt gives a warning', async () => {
  const db = await bank();
  const warningsOf = async (work) => {
    let late, goOn;
    warnings.resetCalls();
    await retryOnConflict(() => {
      if (!late) {
        late = new Promise((resolve) => { goOn = resolve; }).then(work);
        throw new ConflictError('again', 'ECONFLICT');
      }
      return db.exec(WRITE);
    });
    goOn();
    await late;
    return warnings.calls.map((call) => call.arguments[1]);
  };
  assert.deepEqual(await warningsOf(() => db.transaction((tx) => tx.run(READ))), []);
  for (const work of [() => db.exec(WRITE), () => db.kv.add('visits'),
    () => retryOnConflict(() => db.exec(WRITE)),
    ...Object.values(TOOLS).map((tool) => () => tool(db)((tx) => tx.run(WRITE)))]) {
    assert.deepEqual(await warningsOf(work), ['DEBROS_LATE_WRITE'], String(work));
  }
});

test('a write during the wait for a retry is not repeated', async () => {
  const db = await bank();
  let late;
  await assert.rejects(retryOnConflict(async () => {
    const open = await db.begin();
    late = open.run(READ).then(() => db.exec(WRITE)).then(() => open.rollback());
    throw new ConflictError('again', 'ECONFLICT');
  }, { attempts: 2 }), ConflictError);
  await late;
  assert.deepEqual(await moneyOf(db), [101, 1]);
});

// A payment begins before or after a transaction with a conflict, and ends at each moment.
for (const [isFirst, ends, expected] of [
  [true, 'before', 'ECONFLICT'],
  [true, 'after', 'ECONFLICT'],
  [false, 'after', 'ECONFLICT'],
  [false, 'by a rollback', 'repeated'],
  [false, 'behind the retry', 'repeated'],
]) {
  test(`a payment that begins ${isFirst ? 'first' : 'second'} and ends ${ends}`, async () => {
    const [db, other] = [await bank(), await bank()];
    let payment, ending;
    const outcome = await retryOnConflict(async () => {
      if (payment) {
        return other.exec(WRITE).then(() => 'repeated');
      }
      payment = isFirst && await other.begin();
      const tx = await db.begin();
      payment ||= await other.begin();
      await Promise.all([payment.run(WRITE), tx.run(READ)]);
      await db.exec(WRITE);
      await (ends === 'before' && payment.commit());
      return tx.run(WRITE).then(() => tx.commit()).finally(async () => {
        await tx.rollback();
        ending = ends === 'after' ? payment.commit()
          : ends === 'by a rollback' && payment.rollback();
      });
    }).catch((error) => error.code);
    await ending;
    if (ends === 'behind the retry') {
      await assert.rejects(payment.commit(), { code: 'ESTATE' });
    }
    assert.deepEqual([outcome, await moneyOf(other)], [expected, [101, 1]]);
  });
}

test("a write that waits for another caller's PRAGMA stays in its retryOnConflict()", async () => {
  const db = await bank();
  const orm = drizzle(db);
  const [, step] = await Promise.all([
    orm.run(drizzleSql`PRAGMA foreign_keys = ON`).execute(),
    retryOnConflict(async () => {
      await orm.transaction((tx) => tx.run(drizzleSql.raw(WRITE)));
      return leasedAt(db, TOOLS.debros(db));
    }),
  ]);
  assert.equal(step, 'read');
});

for (const tool of DRIVERS) {
  test(`${tool}: transactions that read and then write need no retry`, async () => {
    const db = await bank();
    const transaction = TOOLS[tool](Promise.resolve(db));
    await addAtOnce(db, () => transaction(async (tx) => {
      const [{ money }] = await tx.run(READ);
      await tx.run(`UPDATE account SET money = ${money + 1} WHERE id = 2`);
    }));
  });

  test(`${tool}: retryOnConflict() takes the lease from the third attempt`, async () => {
    const db = await bank();
    const transaction = TOOLS[tool](db);
    const seen = [];
    await retryOnConflict(async () => {
      if (seen.push(await leasedAt(db, transaction)) < 3) {
        throw new ConflictError('again', 'ECONFLICT');
      }
    });
    assert.deepEqual(seen, ['never', 'never', 'read']);
  });

  test(`${tool}: "database is locked" has the code of SQLite`, () => bank.whileLocked(
    (hasty) => assert.rejects(TOOLS[tool](hasty)((tx) => tx.run(WRITE)), (thrown) => {
      const error = thrown.cause ?? thrown;
      assert.match(error.message, /database is locked/);
      return error instanceof BusyError && error.code === 'SQLITE_BUSY';
    })));
}

// A write that waited for the lease would time out, and one that passed wrongly would be seen.
test('only its own writes pass a transaction that pauses', async (t) => {
  const second = await bank.connect(t);
  const byBegin = (db) => async (work) => {
    const tx = await db.begin({ mode: 'immediate' });
    await work({ run: (text) => tx.query(text) });
    await tx.commit();
  };
  await Promise.all(Object.entries({ ...TOOLS, byBegin }).map(async ([name, tool]) => {
    const db = await bank();
    await second.setNamespace(db.name, { maxPause: 300_000 });
    await db.exec('CREATE TABLE log(x)');
    const run = tool(db);
    const transaction = (work) => run(work, name === 'debros' ? { mode: 'immediate' } : {});
    await times(3, () => transaction(async (tx) => {
      const [{ money }] = await tx.run(READ);
      if (money === 0) {
        await db.kv.put('key', 'value');
        await second.ns(db.name).exec('INSERT INTO log VALUES(1)');
        await transaction((inner) => inner.run('INSERT INTO log VALUES(2)'));
      }
      await tx.run(WRITE);
    }));
    assert.equal(await db.queryValue('SELECT sum(x) FROM log'), 3, name);
    assert.equal(await db.queryValue(READ), 3, name);
  }));
});

test('the package itself keeps its code for "database is locked"', () => bank.whileLocked(
  (hasty) => assert.rejects(hasty.exec(WRITE),
    { code: 'EBUSY', reason: Reason.LOCKED, sqliteCode: 5 })));

test('transaction() takes the lease from the third attempt', async () => {
  const db = await bank();
  const leases = [];
  await db.transaction(async (tx) => {
    await tx.query(READ);
    if (leases.push(await bank.leaseOf(db)) < 3) {
      await db.exec(WRITE);
    }
    await tx.exec(WRITE);
  });
  const { holder, held, ...rest } = leases.pop();
  assert.deepEqual([leases, rest], [[undefined, undefined], { namespace: db.name, waiting: 0 }]);
  assert(holder.startsWith('12D3') && held >= 0);
});

test('read committed sees new rows, and a wrong mode is refused', async () => {
  const db = await bank();
  await db.transaction(async (tx) => {
    assert.equal(await tx.queryValue(READ), 0);
    await db.exec(WRITE);
    assert.equal(await tx.queryValue(READ), 1);
    await tx.exec(WRITE);
  }, { ...COMMITTED, attempts: 1 });
  await assert.rejects(db.begin({ mode: 'IMMEDIATE' }), /no mode 'IMMEDIATE'/);
  assert.throws(() => knexConfig(db, { mode: 'x' }), TypeError);
});

test('migrators take the lease in each mode', async (t) => {
  const settings = { mode: 'optimistic' };
  const [one, two] = [await bank(), await bank()];
  const upOf = (database) => async () => assert(await bank.leaseOf(database));
  const kysely = new Kysely({ dialect: new DebrosDialect({ database: one, ...settings }) });
  const provider = { getMigrations: async () => ({ first: { up: upOf(one) } }) };
  assert.ifError((await new Migrator({ db: kysely, provider }).migrateToLatest()).error);
  const db = knex(knexConfig(two, settings));
  t.after(() => db.destroy());
  await db.migrate.latest({
    migrationSource: {
      getMigrations: async () => ['first'],
      getMigrationName: (name) => name,
      getMigration: async () => ({ up: upOf(two), down() {} }),
    },
  });
});

// A group has only a share of the requests, and that must have room for the holder.
for (const [mode, group] of [['immediate'], ['deferred'], ['immediate', 'new']]) {
  const how = group ? 'in a group' : mode;
  test(`the holder does not wait behind the requests that wait for it (${how})`, async (t) => {
    const narrow = await bank.connect(t, { maxPending: 16 });
    await patiently(async () => {
      const db = narrow.ns((await bank(group)).name);
      const tx = await db.begin({ mode });
      await tx.exec(WRITE);
      const waiting = times(40, () => db.exec(WRITE));
      try {
        assert.equal(await tx.queryValue(READ), 1);
        await tx.commit();
      } finally {
        await Promise.all([tx.rollback(), waiting]);
      }
      assert.deepEqual(await moneyOf(db), [141, 41]);
    });
  });
}
