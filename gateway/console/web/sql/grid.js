// The rows of a result. The arrow keys move between the cells.
/** @import { Result } from './hrana.js' */
import { count, oneLine } from '../core/format.js';
import { inspect } from '../ui/dialog.js';
import { fill, h } from '../ui/dom.js';
import { pager, range } from '../ui/table.js';
import { textOf } from './values.js';

const MAX_PAGE_ROWS = 100;
const MAX_PAGE_CELLS = 4000;

/** @param {Result} result */
export function grid({ columns, rows }) {
  const pageSize = Math.min(MAX_PAGE_ROWS, Math.ceil(MAX_PAGE_CELLS / columns.length));
  let first = 0;
  const body = h('tbody', { onkeydown, onfocusin, ondblclick: open });
  const head = columns.map(({ name, decltype }, i) => h('th',
    { scope: 'col', class: rows.find((row) => row[i].type !== 'null')?.[i].type },
    oneLine(name, 60), decltype && h('small', {}, oneLine(decltype.toLowerCase(), 20))));
  const frame = h('div', 'grid', h('table', { role: 'grid', 'aria-label': 'Result' },
    h('thead', {}, h('tr', {}, h('th', {}, h('span', 'unseen', 'Row')), head, h('td', 'filler'))),
    body));
  const pages = pager((step) => {
    first += step * pageSize;
    draw();
  });

  function draw() {
    const shown = rows.slice(first, first + pageSize);
    fill(body, shown.map((row, y) => h('tr', {}, h('th', { scope: 'row' }, count(first + y + 1)),
      row.map((value, x) => h('td', { class: value.type, tabindex: x + y ? -1 : 0 },
        oneLine(textOf(value, 64), 120))), h('td', 'filler'))));
    frame.scrollTop = 0;
    pages.set(range(first, shown.length, rows.length), first > 0, first + pageSize < rows.length);
  }

  /** @param {Event} event */
  function placeOf(event) {
    const cell = /** @type {HTMLTableCellElement} */ (event.target);
    const line = /** @type {HTMLTableRowElement} */ (cell.parentElement);
    return { x: cell.cellIndex - 1, y: line.sectionRowIndex };
  }

  /** @param {Event} event */
  function open(event) {
    const { x, y } = placeOf(event);
    const value = rows[first + y]?.[x];
    if (value) inspect(`${oneLine(columns[x].name, 60)} · ${value.type}`, textOf(value));
  }

  /** @param {Event} event */
  function onfocusin(event) {
    body.querySelector('[tabindex="0"]')?.setAttribute('tabindex', '-1');
    /** @type {HTMLElement} */ (event.target).tabIndex = 0;
  }

  /** @param {KeyboardEvent} event */
  function onkeydown(event) {
    const { x, y } = placeOf(event);
    const to = {
      ArrowLeft: [x - 1, y], ArrowRight: [x + 1, y], ArrowUp: [x, y - 1], ArrowDown: [x, y + 1],
      Home: [0, y], End: [columns.length - 1, y],
      PageUp: [x, Math.max(y - 10, 0)], PageDown: [x, Math.min(y + 10, body.rows.length - 1)],
    }[event.key];
    if (to) body.rows[to[1]]?.cells[to[0] + 1]?.focus();
    else if (event.key === 'Enter' && !event.ctrlKey && !event.metaKey) open(event);
    else return;
    event.preventDefault();
  }

  draw();
  return { element: frame, pager: pages.element };
}
