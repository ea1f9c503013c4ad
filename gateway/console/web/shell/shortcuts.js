// The keys that work on each page, and their list.
import { MOD } from '../ui/controls.js';
import { inform } from '../ui/dialog.js';
import { h } from '../ui/dom.js';

const LIST = [
  ['Go to a page or a namespace', `${MOD} K`],
  ['Open a page', '1 2 3 4 5 6'],
  ['Choose the namespace', 'N'],
  ['Go to the filter of the page', '/'],
  ['Switch the theme', 'T'],
  ['Run the SQL or its selection; save a value', `${MOD} Enter`],
  ['Show the query plan', `${MOD} Shift Enter`],
  ['Complete a name in SQL', 'Ctrl Space'],
  ['Move in a list or a result', '↑ ↓ ← →'],
  ['Show the whole value of a cell', 'Enter'],
  ['Close a dialog; leave a field', 'Esc'],
  ['Show this list', '?'],
];

export function showShortcuts() {
  inform('Keyboard', [h('dl', 'shortcuts', LIST.map(([what, keys]) => h('div', {},
    h('dt', {}, what), h('dd', {}, keys.split(' ').map((key) => h('kbd', {}, key))))))]);
}

/**
 * @param {AbortSignal} signal @param {() => void} search
 * @param {Map<string, () => void>} plain Keys that count only outside of fields.
 */
export function listenToKeys(signal, search, plain) {
  addEventListener('keydown', (event) => {
    if (event.defaultPrevented || event.altKey || document.querySelector('dialog[open]')) return;
    const target = /** @type {Element} */ (event.target);
    const isTyping = target.matches('input:not([type=radio]), textarea, select, [contenteditable]');
    let action;
    if (event.ctrlKey || event.metaKey) action = event.key === 'k' ? search : undefined;
    else if (!isTyping) action = plain.get(event.key.toLowerCase());
    else if (event.key === 'Escape') action = () => document.querySelector('main')?.focus();
    if (!action) return;
    event.preventDefault();
    action();
  }, { signal });
}
