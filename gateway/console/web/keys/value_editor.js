// Shows and changes the value of one key, as text or as hex.
/** @import { Bytes } from '../core/bytes.js' */
/** @import { Pair, Store } from './store.js' */
import { ApiError } from '../core/api.js';
import { fromHex, readable, toHexLines } from '../core/bytes.js';
import { duration, messageOf, oneLine, sentence, size } from '../core/format.js';
import { MOD, badge, button, iconButton, segments } from '../ui/controls.js';
import { ask } from '../ui/dialog.js';
import { download, fill, h } from '../ui/dom.js';
import { empty, notice } from '../ui/states.js';
import { toast } from '../ui/toast.js';
import { isAddressable } from './store.js';
import { fromEditable, toEditable } from './value_text.js';

const MAX_HEX_BYTES = 64 << 10;
const MAX_VALUE_BYTES = 1 << 20;

/** @param {Bytes} first @param {boolean} canWrite @param {() => void} changed */
function valueField(first, canWrite, changed) {
  let bytes = first;
  let isTyped = false;
  /** @type {ReturnType<typeof toEditable>} Null: as hex. */
  let shown = null;
  const view = h('div', 'value');
  const modes = h('div', 'modes');
  const area = h('textarea', {
    'aria-label': 'Value', spellcheck: 'false', readonly: !canWrite,
    oninput() {
      isTyped = true;
      changed();
    },
  });

  function read() {
    if (!isTyped) return bytes;
    return shown ? fromEditable(area.value, shown.hasCrlf) : fromHex(area.value);
  }

  /** @param {Bytes} next @param {boolean} asHex */
  function show(next, asHex) {
    const text = toEditable(next);
    [bytes, isTyped, shown] = [next, false, asHex ? null : text];
    const isTooLarge = !shown && bytes.length > MAX_HEX_BYTES;
    area.value = shown ? shown.text : isTooLarge ? '' : toHexLines(bytes);
    fill(view, isTooLarge ? empty('download', `${size(bytes.length)} of bytes`,
      'This is too much to show as hex. Download the value, or replace it with a file.') : area);
    drawModes();
  }

  function drawModes() {
    const text = toEditable(bytes);
    const hadFocus = modes.contains(document.activeElement);
    fill(modes, !text ? badge('Bytes, as hex') : [text.hasCrlf && badge('CRLF'),
      segments('Show as', [['text', 'Text'], ['hex', 'Hex']], shown ? 'text' : 'hex', switchTo)]);
    if (hadFocus) (/** @type {HTMLElement} */ (modes.querySelector(':checked') ?? area)).focus();
  }

  /** @param {string} mode */
  function switchTo(mode) {
    try {
      show(read(), mode === 'hex');
    } catch (error) {
      toast(messageOf(error), 'unhealthy');
      drawModes();
    }
  }

  show(first, false);
  const lock = (/** @type {boolean} */ isLocked) => { area.readOnly = isLocked; };
  return { view, modes, read, show, lock };
}

/** @param {(bytes: Bytes) => void} use */
function chooseFile(use) {
  const chooser = h('input', {
    type: 'file',
    async onchange() {
      const file = chooser.files?.[0];
      if (!file) return;
      if (file.size <= MAX_VALUE_BYTES) use(new Uint8Array(await file.arrayBuffer()));
      else toast(`A value has at most ${size(MAX_VALUE_BYTES)}.`, 'unhealthy');
    },
  });
  chooser.click();
}

/**
 * @param {Store} keys @param {Pair} pair @param {boolean} mayWrite
 * @param {{reload: () => unknown, removed: () => void}} on
 */
export function valueEditor(keys, pair, mayWrite, on) {
  const canWrite = mayWrite && isAddressable(pair.key);
  const name = oneLine(readable(pair.key), 1024);
  const messages = h('div', {}, mayWrite && !canWrite &&
    notice('info', 'A browser cannot write a key with this name. Use “debros kv”.'));
  const state = h('span', { class: 'hint', role: 'status' });
  let isChanged = false;
  let isSaving = false;
  const changed = () => {
    isChanged = true;
    fill(state, 'Not saved');
  };
  const value = valueField(pair.value, canWrite, changed);

  async function save() {
    if (!canWrite || isSaving) return;
    isSaving = true;
    value.lock(true); // the saved value replaces what is typed meanwhile
    try {
      await keys.replace(pair, value.read());
      isChanged = false;
      toast('Saved.');
      await on.reload();
    } catch (error) {
      fill(messages, notice('unhealthy', sentence(messageOf(error)),
        error instanceof ApiError && error.status === 412 &&
          button('Load the new value', on.reload, { kind: 'small' })));
    }
    isSaving = false;
    value.lock(false);
  }

  async function remove() {
    const content = [h('pre', 'code', name), h('p', {}, 'This cannot be undone.')];
    const act = () => keys.remove(pair);
    if (await ask({ title: 'Delete this key?', content, verb: 'Delete', isDangerous: true, act })) {
      toast('Deleted.');
      on.removed();
    }
  }

  const upload = () => chooseFile((bytes) => {
    value.show(bytes, false);
    changed();
  });
  const onkeydown = (/** @type {KeyboardEvent} */ event) =>
    event.key === 'Enter' && (event.ctrlKey || event.metaKey) && save();
  const element = h('div', { class: 'pair', onkeydown },
    h('header', {}, h('div', {}, h('h2', 'mono', name), h('p', 'hint', size(pair.value.length),
      pair.ttlMs ? ` · Expires in ${duration(pair.ttlMs)}` : ' · Does not expire')), value.modes),
    messages, value.view,
    h('div', 'toolbar',
      canWrite && button('Save', save, { kind: 'primary', keys: `${MOD} ↵` }), state,
      h('div', 'actions',
        iconButton('download', 'Download the value', () => download('value.bin', pair.value)),
        canWrite && iconButton('upload', 'Replace the value with a file', upload),
        canWrite && button('Delete', remove, { icon: 'trash', kind: 'risky' }))));
  return { element, isChanged: () => isChanged };
}
