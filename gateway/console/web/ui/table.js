// A table with pages. New data keeps the focus and the selection of unchanged cells.
/** @import { Child } from './dom.js' */
import { count, messageOf, sentence } from '../core/format.js';
import { iconButton } from './controls.js';
import { fill, h, update } from './dom.js';
import { failure, loading, notice } from './states.js';

/** @param {(step: number) => void} turn */
export function pager(turn) {
  const text = h('span');
  const back = iconButton('left', 'Previous page', () => turn(-1));
  const next = iconButton('right', 'Next page', () => turn(1));
  const element = h('div', { class: 'pager', hidden: true }, text, back, next);
  return {
    element,
    /** @param {string} label @param {boolean} hasBefore @param {boolean} hasMore */
    set(label, hasBefore, hasMore) {
      const focused = document.activeElement;
      update(text, label);
      back.disabled = !hasBefore;
      next.disabled = !hasMore;
      element.hidden = !hasBefore && !hasMore;
      if (focused === next && !hasMore) back.focus();
      if (focused === back && !hasBefore) next.focus();
    },
  };
}

/** @param {number} first @param {number} shown @param {number} total */
export const range = (first, shown, total) =>
  `${count(first + 1)}–${count(first + shown)} of ${count(total)}`;

/**
 * @template Row
 * @param {{name: string, key: (row: Row) => string, empty: () => Node, pageSize?: number,
 *   columns: {title: string, kind?: string, cell: (row: Row) => Child | Child[]}[]}} options
 */
export function table({ name, key, empty, columns, pageSize = 25 }) {
  /** @type {Row[] | null} */
  let rows = null;
  /** @type {Map<string, HTMLTableRowElement>} */
  let shown = new Map();
  let page = 0;
  const body = h('tbody');
  const head = columns.map(({ title, kind }) => h('th', { scope: 'col', class: kind },
    h('span', kind === 'action' ? 'unseen' : '', title)));
  const frame = h('div', { class: 'table', hidden: true },
    h('table', { 'aria-label': name }, h('thead', {}, h('tr', {}, head)), body));
  const warning = h('div');
  const state = h('div', {}, loading());
  const pages = pager((step) => {
    page += step;
    draw();
  });

  function draw() {
    const all = rows ?? [];
    page = Math.max(0, Math.min(page, Math.ceil(all.length / pageSize) - 1));
    const first = page * pageSize;
    const old = shown;
    shown = new Map(all.slice(first, first + pageSize).map((row) => {
      const line = old.get(key(row)) ?? h('tr');
      update(line, columns.map(({ kind, cell }) => h('td', kind ?? '', cell(row))));
      return [key(row), line];
    }));
    for (const [id, line] of old) if (!shown.has(id)) line.remove();
    [...shown.values()].forEach((line, i) => {
      if (body.children[i] !== line) body.insertBefore(line, body.children[i] ?? null);
    });
    frame.hidden = !all.length;
    update(state, !all.length && empty());
    pages.set(range(first, shown.size, all.length), page > 0, first + pageSize < all.length);
  }

  return {
    element: h('div', {}, warning, frame, state, pages.element),
    /** @param {Row[]} next @param {string} [note] Says what is missing. */
    show(next, note) {
      rows = next;
      frame.classList.remove('stale');
      update(warning, note && notice('degraded', note));
      draw();
    },
    /** Old rows stay. @param {unknown} error */
    fail(error) {
      if (rows?.length) {
        frame.classList.add('stale');
        update(warning, notice('degraded', `This list is old. ${sentence(messageOf(error))}`));
      } else {
        fill(warning);
        update(state, failure('The list is not available', error));
      }
    },
  };
}
