// What a run has given: rows, a plan, or an error.
/** @import { Outcome, Result } from './hrana.js' */
import { ApiError } from '../core/api.js';
import { count, duration, messageOf, oneLine, plural } from '../core/format.js';
import { badge, button, light, segments } from '../ui/controls.js';
import { download, fill, h } from '../ui/dom.js';
import { empty, notice } from '../ui/states.js';
import { grid } from './grid.js';
import { textOf, toCsv } from './values.js';

const MAX_PLAN_STEPS = 500;

/** @param {Outcome} outcome @param {number} total */
function notices({ error, done, results, mayHaveRun, isRolledBack }, total) {
  const cut = results.findLast((result) => result.isCut);
  const skipped = total - done - (error ? 1 : 0);
  const rest = skipped > 0 && ` ${plural(skipped, 'later statement')} did not run.`;
  const which = total > 1 ? `Statement ${done + 1} of ${total}` : 'The statement';
  const isStopped = error instanceof DOMException && error.name === 'AbortError';
  const verdict = mayHaveRun ? 'may have run: look before you repeat it.' : 'has failed.';
  return [
    isStopped && notice('degraded', `${which} was stopped. A write may have happened.`, rest),
    Boolean(error) && !isStopped && notice('unhealthy', h('strong', {}, `${which} ${verdict}`),
      rest, error instanceof ApiError && error.code && badge(error.code, 'unhealthy'),
      h('pre', {}, messageOf(error))),
    cut && notice('degraded', `These are the first ${plural(cut.rows.length, 'row')}; the result ` +
      `has more. ${cut.changed ? 'The write has run whole' : 'Use WHERE or LIMIT to see others'}.`,
    !error && rest),
    isRolledBack && notice('degraded',
      'The transaction was rolled back. Its COMMIT must be in the same run as its BEGIN.'),
  ];
}

/** The rows of EXPLAIN QUERY PLAN have an id, a parent and a text. @param {Result} result */
function plan({ rows }) {
  const root = h('ul', { class: 'plan', 'aria-label': 'Query plan', tabindex: 0 });
  const lists = new Map([['0', root]]);
  for (const row of rows.slice(0, MAX_PLAN_STEPS)) {
    const [id, parent, , detail] = row.map((value) => textOf(value));
    const children = h('ul');
    const isScan = /^SCAN (?!CONSTANT ROW)/.test(detail) && !detail.includes('VIRTUAL TABLE');
    (lists.get(parent) ?? root).append(h('li', {}, h('div', {}, oneLine(detail, 400),
      isScan && badge('Full scan', 'degraded'),
      detail.startsWith('SEARCH') && !detail.includes('AUTOMATIC') && badge('Index', 'healthy')),
    children));
    lists.set(id, children);
  }
  if (rows.length > MAX_PLAN_STEPS) root.append(h('li', {}, h('div', {}, '…')));
  return rows.length ? root : empty('plan', 'No plan', 'This statement reads no table.');
}

/** @param {Outcome} outcome @param {number} total Statements. @param {boolean} isPlan */
export function results(outcome, total, isPlan) {
  const { error, changed, done, ms } = outcome;
  const view = h('div', 'view');
  const summary = h('span', { class: 'summary', role: 'status' });
  const tools = h('div', 'actions');

  /** @param {Result | undefined} result */
  function show(result) {
    const parts = [
      result && (isPlan ? 'Query plan' : plural(result.rows.length, 'row')),
      total > 1 && `${count(done)} of ${plural(total, 'statement')}`,
      changed > 0 && `${plural(changed, 'row')} changed`, duration(ms)];
    fill(summary, light(error ? 'unhealthy' : 'healthy', parts.filter(Boolean).join(' · ')));
    if (!result) {
      fill(view, !error && !outcome.isRolledBack &&
        empty('healthy', 'Done', `${plural(changed, 'row')} changed.`));
    } else if (isPlan) {
      fill(view, plan(result));
    } else {
      const rows = grid(result);
      const save = () => download(result.isCut ? 'first-rows.csv' : 'result.csv',
        toCsv(result.columns.map((column) => column.name), result.rows));
      fill(view, rows.element);
      if (!result.rows.length) rows.element.append(empty('table', 'No rows', 'Nothing matches.'));
      fill(tools, rows.pager, button('CSV', save, { icon: 'download', kind: 'small' }));
    }
  }

  const all = outcome.results;
  show(all.at(-1));
  const choice = all.length > 1 && segments('Result of statement',
    all.map((result, i) => [`${i}`, `#${result.number}`]), `${all.length - 1}`,
    (i) => show(all[+i]));
  return [h('div', 'toolbar', choice, summary, tools), ...notices(outcome, total), view];
}
