// The page "SQL".
/** @import { Visit } from '../core/types.js' */
/** @import { Statement } from './statements.js' */
import { oneLine, plural } from '../core/format.js';
import { can, keep, recall } from '../core/session.js';
import { MOD, badge, button, pageHeader } from '../ui/controls.js';
import { ask } from '../ui/dialog.js';
import { fill, h } from '../ui/dom.js';
import { empty, loading, needsRole } from '../ui/states.js';
import { editor } from './editor.js';
import { remember, showHistory } from './history.js';
import { run } from './hrana.js';
import { results } from './results.js';
import { schemaTree } from './schema.js';
import { isDestructive, quoted, split, verbOf } from './statements.js';

const MAX_DRAFT = 100_000;

/** @param {string} ns @param {Statement[]} statements */
async function isWanted(ns, statements) {
  const risky = statements.filter(isDestructive);
  return !risky.length || ask({
    title: `Destroy data in ${ns}?`,
    content: [
      h('p', {}, `${plural(risky.length, 'statement')} would drop something, or change all rows ` +
        'of a table. This cannot be undone.'),
      h('pre', 'code', risky.slice(0, 10).map(({ sql }) => oneLine(sql)).join('\n'))],
    verb: 'Run',
    isDangerous: true,
  });
}

const askToStop = () => ask({
  title: 'Stop the script?',
  content: [h('p', {}, 'If you leave this page, its later statements do not run.')],
  verb: 'Stop and leave',
  refusal: 'Stay',
  isDangerous: true,
});

/** @param {Visit} visit */
function workbench({ ns, signal, guard }) {
  /** @type {AbortController | null} */
  let running = null;
  let isScript = false;
  guard(() => running !== null && isScript, askToStop);
  const text = editor(recall(`draft.${ns}`) ?? '', signal,
    (sql) => keep(`draft.${ns}`, sql.length > MAX_DRAFT ? '' : sql));
  const output = h('section', { class: 'results', 'aria-label': 'Results' }, empty('sql',
    'Results appear here', `${MOD}+Enter runs the selection, or else all statements.`));
  const schema = schemaTree(ns, signal, {
    loaded: text.setTables,
    browse(table) {
      const sql = `SELECT * FROM ${quoted(table)} LIMIT 100;`;
      text.append(sql);
      start(split(sql), false);
    },
  });
  const stop = button('Stop', () => running?.abort(), { icon: 'stop' });
  stop.hidden = true;

  /** @param {Statement[]} statements @param {boolean} isPlan */
  async function start(statements, isPlan) {
    if (running || !statements.length) return;
    running = new AbortController();
    isScript = statements.length > 1;
    stop.hidden = false;
    fill(output, loading('Running'));
    const outcome = await run(ns, statements, AbortSignal.any([signal, running.signal]));
    running = null;
    if (document.activeElement === stop) text.focus();
    stop.hidden = true;
    fill(output, results(outcome, statements.length, isPlan));
    if (statements.some((each) => /^(CREATE|ALTER|DROP)$/.test(verbOf(each)))) schema.refresh();
  }

  async function runText() {
    const { text: all, selection } = text.read();
    const statements = split(selection || all);
    if (running || !statements.length || !await isWanted(ns, statements)) return;
    remember(ns, (selection || all).trim());
    await start(statements, false);
  }

  /** The statement at the cursor. */
  function explain() {
    const { text: all, cursor } = text.read();
    const statements = split(all);
    const chosen = statements.findLast((each) => each.start <= cursor) ?? statements[0];
    const sql = chosen?.sql.replace(/^explain\s+(query\s+plan\s+)?/i, '');
    if (sql) start(split(`EXPLAIN QUERY PLAN ${sql}`), true);
  }

  addEventListener('keydown', (event) => {
    if (event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return;
    if (document.querySelector('dialog[open]')) return;
    event.preventDefault();
    (event.shiftKey ? explain : runText)();
  }, { signal });
  const history = () => showHistory((sql) => {
    text.append(sql);
    text.focus();
  });
  return h('div', 'workbench',
    h('div', 'work', text.element, h('div', 'toolbar',
      button('Run', runText, { icon: 'play', kind: 'primary', keys: `${MOD} ↵` }),
      button('Explain', explain, { icon: 'plan' }), stop,
      h('div', 'actions', button('History', history, { icon: 'clock', kind: 'quiet' }))), output),
    schema.element);
}

/** @param {Visit} visit */
export function sqlPage(visit) {
  const { ns } = visit;
  const canRead = can('reader', ns);
  return h('div', 'page full',
    pageHeader('SQL', ns, canRead && !can('writer', ns) && badge('Read only')),
    canRead ? workbench(visit) : needsRole('run SQL here', 'reader', ns));
}
