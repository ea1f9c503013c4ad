// Choose from a long list by typing.
/** @import { IconName } from './icons.js' */
import { count, oneLine } from '../core/format.js';
import { input } from './controls.js';
import { openDialog } from './dialog.js';
import { fill, h, newId } from './dom.js';
import { icon } from './icons.js';

const MAX_SHOWN = 50;

/** @typedef {{label: string, icon: IconName, note?: string, run: () => void}} Choice */

/**
 * @param {string} title @param {Choice[]} choices
 * @param {(text: string) => Choice | null} [other] For a text that is no label.
 */
export function pick(title, choices, other) {
  /** @type {Choice[]} */
  let found = [];
  let at = 0;
  const list = h('div', { role: 'listbox', id: newId(), 'aria-label': title, tabindex: -1 });
  const rest = h('p', { class: 'hint', role: 'status' });
  const box = input({
    role: 'combobox', placeholder: `${title}…`, 'aria-label': title, 'aria-expanded': 'true',
    'aria-controls': list.id, oninput: search, onkeydown,
  });

  /** @param {Choice} choice */
  function take(choice) {
    dialog.close();
    choice.run();
  }

  /** @param {number} index */
  function move(index) {
    at = (index + found.length) % found.length;
    [...list.children].forEach((item, i) => item.setAttribute('aria-selected', String(i === at)));
    box.setAttribute('aria-activedescendant', list.children[at]?.id ?? '');
    list.children[at]?.scrollIntoView({ block: 'nearest' });
  }

  function search() {
    const text = box.value.trim().toLowerCase();
    const isExact = (/** @type {Choice} */ choice) => choice.label.toLowerCase() === text;
    const all = choices.filter((choice) => choice.label.toLowerCase().includes(text))
      .sort((a, b) => +isExact(b) - +isExact(a));
    const extra = !all.some(isExact) && other?.(text);
    found = [...all.slice(0, MAX_SHOWN), ...(extra ? [extra] : [])];
    fill(list, found.map((choice, i) => h('div',
      { role: 'option', id: newId(), onclick: () => take(choice), onmousemove: () => move(i) },
      icon(choice.icon), h('span', 'label', oneLine(choice.label)), h('small', {}, choice.note))));
    fill(rest, !found.length && 'Nothing matches.',
      all.length > MAX_SHOWN && `${count(all.length - MAX_SHOWN)} more. Type to find them.`);
    move(0);
  }

  /** @param {KeyboardEvent} event */
  function onkeydown(event) {
    if (event.key === 'ArrowDown') move(at + 1);
    else if (event.key === 'ArrowUp') move(at - 1);
    else if (event.key === 'Enter' && found[at]) take(found[at]);
    else return;
    event.preventDefault();
  }

  const dialog = openDialog(title, 'picker', h('div', 'query', icon('search'), box), list, rest);
  dialog.addEventListener('click', (event) => event.target === dialog && dialog.close());
  search();
}
