// The keys with a prefix, a page at a time, and the chosen one.
/** @import { Bytes } from '../core/bytes.js' */
/** @import { Visit } from '../core/types.js' */
/** @import { Pair, Store } from './store.js' */
import { fromText, readable, toHex } from '../core/bytes.js';
import { count, duration, oneLine } from '../core/format.js';
import { poll } from '../core/poll.js';
import { can } from '../core/session.js';
import { button, field, iconButton, input, searchBox } from '../ui/controls.js';
import { ask, askToDiscard } from '../ui/dialog.js';
import { arrowKeys, fill, h, update } from '../ui/dom.js';
import { empty, failure, loading } from '../ui/states.js';
import { pager } from '../ui/table.js';
import { store } from './store.js';
import { valueEditor } from './value_editor.js';

const PAGE_KEYS = 100;

/** The new key, or null. @param {Store} keys @param {string} prefix */
async function askForKey(keys, prefix) {
  const key = input({ class: 'mono', value: prefix, required: true });
  const value = h('textarea', { class: 'mono', rows: 5, spellcheck: 'false' });
  const ttl = input({ type: 'number', min: 1, step: 1, placeholder: 'Does not expire' });
  const isDone = await ask({
    title: 'New key',
    content: [field('Key', key), field('Value', value), field('Seconds to live', ttl)],
    verb: 'Create',
    act: () => keys.create(fromText(key.value), fromText(value.value), +ttl.value * 1000),
  });
  return isDone ? fromText(key.value) : null;
}

/** @param {Store} keys @param {boolean} canWrite @param {() => void} changed Of the list. */
function detail(keys, canWrite, changed) {
  const nothing = () => empty('key', 'No key is chosen', 'Choose a key to see its value.');
  const element = h('section', { class: 'detail', 'aria-label': 'The key' }, nothing());
  /** @type {Bytes | null} */
  let chosen = null;
  /** @type {ReturnType<typeof valueEditor> | null} */
  let editor = null;

  /** @param {Node} content */
  function show(content) {
    const hadFocus = element.contains(document.activeElement);
    fill(element, content);
    if (hadFocus) (element.querySelector('textarea') ?? element.closest('main'))?.focus();
    changed();
  }

  function removed() {
    chosen = editor = null;
    show(nothing());
  }

  /** @param {Bytes} key */
  async function load(key) {
    chosen = key;
    editor = null;
    element.inert = !element.contains(document.activeElement); // the old key is still there
    // A save can end when another key is open, with changes of its own.
    const reload = () => chosen === key && load(key);
    try {
      const pair = await keys.read(key);
      if (chosen !== key) return;
      editor = pair && valueEditor(keys, pair, canWrite, { reload, removed });
      show(editor?.element ?? empty('key', 'The key is gone', 'It was deleted, or has expired.'));
    } catch (error) {
      if (chosen !== key) return;
      show(failure('The value is not available', error, reload));
    }
    element.inert = false;
  }

  return {
    element,
    isChanged: () => Boolean(editor?.isChanged()),
    /** @param {Bytes} key */
    isChosen: (key) => chosen !== null && toHex(chosen) === toHex(key),
    /** @param {Bytes} key */
    async open(key) {
      if (!editor?.isChanged() || await askToDiscard()) await load(key);
    },
  };
}

/** @param {Visit} visit */
export function keyBrowser({ ns, signal, guard }) {
  const keys = store(ns, signal);
  const canWrite = can('writer', ns);
  let prefix = '';
  /** @type {Bytes[]} The last key of each page before this one. */
  let before = [];
  /** @type {Pair[]} */
  let shown = [];
  const list = h('div', 'key-list', loading());
  arrowKeys(list, '.key');
  const chosen = detail(keys, canWrite, () => refresh());
  guard(chosen.isChanged);
  const pages = pager((step) => {
    before = step > 0 ? [...before, ...shown.slice(-1).map((p) => p.key)] : before.slice(0, -1);
    shown = [];
    list.scrollTop = 0;
    refresh();
  });

  /** @param {Pair} pair */
  const item = ({ key, ttlMs }) => h('button',
    { type: 'button', class: 'key', 'data-key': toHex(key), onclick: () => chosen.open(key),
      'aria-current': chosen.isChosen(key) && 'true' },
    h('span', 'name', oneLine(readable(key))), ttlMs > 0 && h('small', {}, duration(ttlMs)));

  /** @param {{pairs: Pair[], more: boolean}} page */
  function show({ pairs, more }) {
    const focused = list.querySelector(':focus')?.getAttribute('data-key');
    const first = before.length * PAGE_KEYS;
    shown = pairs;
    fill(list, pairs.map(item), !pairs.length && (prefix || first
      ? empty('search', 'No keys here', 'No further key begins with this prefix.')
      : empty('key', 'No keys yet', 'Keys that your programs write appear here.')));
    /** @type {HTMLElement?} */ (list.querySelector(`[data-key="${focused}"]`))?.focus();
    pages.set(pairs.length ? `${count(first + 1)}–${count(first + pairs.length)}` : '',
      first > 0, more);
  }

  const refresh = poll({
    ms: 0, signal, show,
    load: () => keys.list(fromText(prefix), before.at(-1), PAGE_KEYS),
    fail: (error) => update(list, failure('The keys are not available', error, () => refresh())),
  });

  async function create() {
    const key = await askForKey(keys, prefix);
    if (key) await chosen.open(key);
  }

  const search = searchBox('Prefix', (text) => {
    [prefix, before] = [text, []];
    refresh();
  });
  return h('div', 'browser', h('section', { class: 'keys', 'aria-label': 'Keys' },
    h('div', 'toolbar', search, iconButton('refresh', 'List the keys again', refresh),
      canWrite && button('New key', create, { icon: 'plus' })),
    list, pages.element), chosen.element);
}
