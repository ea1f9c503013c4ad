// The tree of tables and views, with their columns, indexes and triggers.
import { get } from '../core/api.js';
import { count, oneLine } from '../core/format.js';
import { poll } from '../core/poll.js';
import { button, iconButton, searchBox } from '../ui/controls.js';
import { inspect } from '../ui/dialog.js';
import { arrowKeys, fill, h } from '../ui/dom.js';
import { icon } from '../ui/icons.js';
import { empty, failure, loading } from '../ui/states.js';

const MAX_TABLES = 200;

/** @typedef {{table: string, kind: string, name: string, type: string, key: number | null,
 *   refers_to: string | null, sql: string | null}} Row See debros_sql_schema(). */

/** @param {Row} row */
function part({ kind, name, type, key, refers_to: target }) {
  const label = kind === 'index' && name.startsWith('sqlite_autoindex_') ? `(${target})` : name;
  return h('li', { title: target ? `${name} → ${target}` : name },
    h('span', kind === 'column' ? 'name' : 'name dim', oneLine(label)),
    Boolean(key) && h('span', { role: 'img', 'aria-label': 'primary key' }, icon('key')),
    h('small', {}, kind === 'column' ? oneLine(type.toLowerCase(), 16) : type || kind));
}

/**
 * @param {string} ns @param {AbortSignal} signal
 * @param {{browse: (table: string) => void, loaded: (tables: Record<string, string[]>) => void}} on
 */
export function schemaTree(ns, signal, on) {
  /** @type {Map<string, Row[]>} */
  let tables = new Map();
  let filter = '';
  const opened = new Set();
  const list = h('div', 'tree', loading());
  arrowKeys(list, 'summary');

  /** @param {[string, Row[]]} entry */
  function branch([name, rows]) {
    const inside = h('div');
    const definition = () => rows.flatMap((row) => (row.sql ? [`${row.sql};`] : [])).join('\n\n');
    const ontoggle = () => {
      opened[details.open ? 'add' : 'delete'](name);
      fill(inside, details.open && [
        h('ul', {}, rows.filter((row) => !['table', 'view'].includes(row.kind)).map(part)),
        h('div', 'actions', button('Show rows', () => on.browse(name), { kind: 'small' }),
          button('Definition', () => inspect(oneLine(name), definition()), { kind: 'small' }))]);
    };
    const details = h('details', { open: opened.has(name), ontoggle },
      h('summary', {}, icon('right'), icon(rows.some((r) => r.kind === 'view') ? 'view' : 'table'),
        h('span', 'name', oneLine(name))), inside);
    return details;
  }

  function draw() {
    const found = [...tables].filter(([name]) => name.toLowerCase().includes(filter));
    fill(list, found.slice(0, MAX_TABLES).map(branch),
      found.length > MAX_TABLES &&
        h('p', 'hint', `${count(found.length - MAX_TABLES)} more. Use the filter to find them.`),
      !found.length && (tables.size ? h('p', 'hint', 'No table matches.')
        : empty('table', 'No tables yet', 'CREATE TABLE makes the first one.')));
  }

  const refresh = poll({
    ms: 0,
    signal,
    load: () => get('admin/schema', { ns, signal }),
    show(/** @type {{rows: Row[]}} */ { rows }) {
      tables = new Map();
      for (const row of rows) {
        if (!tables.get(row.table)?.push(row)) tables.set(row.table, [row]);
      }
      if (!opened.size) opened.add(rows[0]?.table);
      on.loaded(Object.fromEntries([...tables].map(([name, parts]) =>
        [name, parts.filter((row) => row.kind === 'column').map((row) => row.name)])));
      draw();
    },
    fail: (error) => fill(list, failure('No schema', error, () => refresh())),
  });
  const search = searchBox('Filter tables', (text) => {
    filter = text.toLowerCase();
    draw();
  });
  const element = h('section', { class: 'schema', 'aria-label': 'Schema' },
    h('div', 'toolbar', search, iconButton('refresh', 'Read the schema again', refresh)), list);
  return { element, refresh };
}
