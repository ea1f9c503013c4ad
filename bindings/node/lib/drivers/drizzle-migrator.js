'use strict';
// Applies the files of Drizzle. Its driver for libSQL runs them without foreign keys, so a file can
// drop a parent and still need the child rows. Here the keys are on, except for such a DROP.
const { warn } = require('../options');

const TOKEN =
  /--.*|\/\*[^]*?\*\/|(?:"[^"]*")+|(?:`[^`]*`)+|(?:'[^']*')+|\[[^\]]*\]|[\w$\x80-\uffff]+|\S/g;

// What a statement does to which table. In their texts, one blank follows each word.
const FACTS = Object.entries({
  sets: /^pragma (foreign_keys) [=(]/g,
  creates: /^create table (\S+)/g,
  drops: /^drop table (\S+)/g,
  narrows: /^alter table (\S+) drop /g,
  renames: /^alter table (\S+) rename to (\S+)/g,
  fills: /^(?:insert|replace) (?:or \w+ )?into (\S+) (?:.* )?select /g,
  inserts: /(?:^|\) )(?:insert|replace) (?:or \w+ )?into (\S+)/g,
  reads: /(?<!delete) (?:from|join) (\S+)/g,
});

const wordOf = (name) => name.toLowerCase().replace(/\s/g, '\0');
const unquoted = (token) =>
  (/^["'`[]/.test(token) ? token.slice(1, -1).replaceAll(token[0].repeat(2), token[0]) : token);

function factsOf(sql) {
  const text = (sql.match(TOKEN) ?? []).filter((token) => !/^(--|\/\*)/.test(token))
    .map((token) => `${wordOf(unquoted(token))} `).join('')
    .replace(/(?<= )(main \.|if (not )?exists) /g, '');
  return FACTS.flatMap(([verb, pattern]) =>
    Array.from(text.matchAll(pattern), ([, table, to]) => ({ verb, table, to })));
}

const has = (facts, verb, table) => facts.some((one) => one.verb === verb && one.table === table);

/** `before` and `after` are the facts of the file around the DROP of `parent`. */
function needsChildRows(parent, keys, before, after) {
  const children = keys.map((key) => key.name);
  const goes = (child) => has(after, 'drops', child);
  const changes = (child) => has(after, 'narrows', child)
    || (goes(child) && has([...before, ...after], 'reads', child));
  if (has(before, 'sets', 'foreign_keys')) {
    return false;
  }
  const isCopied = has(before, 'reads', parent);
  const heir = after.find(({ to }) => to === parent);
  if (heir) {
    return isCopied || !has([...before, ...after], 'creates', heir.table)
      || has([...before, ...after], 'fills', heir.table);
  }
  if (has(after, 'creates', parent)) {
    return isCopied && has(after, 'fills', parent);
  }
  // Children follow a RENAME of their parent. The commit must then fail, and not lose them.
  const hasMoved = isCopied && before.some(({ to }) => to === parent);
  const bound = keys.filter((key) => !key.sets).map((key) => key.name);
  return hasMoved || bound.some(changes) || (bound.length > 0 && children.every(goes));
}

/** Rows that stayed would then come twice. */
function mayPutBack(parent, keys, after, laterFiles) {
  const all = [...after, ...laterFiles.flatMap((one) => one.sql).flatMap(factsOf)];
  const child = keys.find(({ name }) => has(all, 'inserts', name) && !has(after, 'drops', name));
  if (child) {
    const [dropped, kept] = [parent, child.name].map((word) => word.replaceAll('\0', ' '));
    warn(`DROP TABLE ${dropped} runs the ON DELETE action of ${kept}, since a migration `
      + 'inserts into that table later. To keep its rows, write PRAGMA foreign_keys = OFF first',
    'DEBROS_CASCADE');
  }
  return child !== undefined;
}

async function childrenOf(run, parent) {
  const { rows } = await run('SELECT t.name, k."table" AS parent, '
    + "k.on_delete LIKE 'SET%' AS sets FROM sqlite_master t, "
    + "pragma_foreign_key_list(t.name) k WHERE t.type = 'table'");
  return rows.filter((row) => wordOf(row.parent) === parent)
    .map((row) => ({ ...row, name: wordOf(row.name) })).filter(({ name }) => name !== parent);
}

/**
 * PRAGMA foreign_keys = OFF would also count for later drops, which may expect their cascade. The
 * mark is for one statement. After defer_foreign_keys, the commit searches rows without a parent.
 */
async function dropAndKeep(run, sql) {
  const { rows: [before] } = await run('PRAGMA defer_foreign_keys');
  await run('PRAGMA defer_foreign_keys = ON');
  await run(`/*debros:keep*/${sql}`);
  await run(`PRAGMA defer_foreign_keys = ${before.defer_foreign_keys}`);
}

async function applyFile(run, statements, laterFiles) {
  const facts = statements.some((sql) => /\bdrop\b/i.test(sql)) ? statements.map(factsOf) : [];
  for (const [i, sql] of statements.entries()) {
    const parent = facts[i]?.find(({ verb }) => verb === 'drops')?.table;
    const children = parent ? await childrenOf(run, parent) : [];
    const after = children.length > 0 ? facts.slice(i + 1).flat() : null;
    const keeps = after && needsChildRows(parent, children, facts.slice(0, i).flat(), after)
      && !mayPutBack(parent, children, after, laterFiles);
    await (keeps ? dropAndKeep(run, sql) : run(sql));
  }
}

/** `sql` is Drizzle's template. */
async function applyMigrations(sql, tx, migrations, config) {
  await tx.dialect.migrate([], tx, config); // creates the table
  const table = sql.identifier(config.migrationsTable ?? '__drizzle_migrations');
  const [[last]] = await tx.values(sql`SELECT max(created_at) FROM ${table}`);
  for (const { sql: texts, hash, folderMillis: time } of migrations) {
    if (last === null || Number(last) < time) {
      await applyFile((text) => tx.run(sql.raw(text)), texts.filter((text) => text.trim() !== ''),
        migrations.filter((one) => one.folderMillis > time));
      await tx.run(sql`INSERT INTO ${table} ("hash", "created_at") VALUES(${hash}, ${time})`);
    }
  }
}

module.exports = { applyMigrations };
