// The field for SQL: a textarea, which CodeMirror replaces if the build has it.
import { h } from '../ui/dom.js';
import { loadCodeMirror } from '../ui/libraries.js';

/** @param {string} text @param {AbortSignal} signal @param {(text: string) => void} onChange */
export function editor(text, signal, onChange) {
  const area = h('textarea', { 'aria-label': 'SQL', spellcheck: 'false', autocapitalize: 'off' },
    text);
  area.addEventListener('input', () => changed(area.value));
  const element = h('div', text ? 'editor' : 'editor blank', area);
  const changed = (/** @type {string} */ all) => {
    element.classList.toggle('blank', !all);
    onChange(all);
  };
  /** @type {any} */
  let mirror = null;
  /** @type {Record<string, string[]>} */
  let tables = {};

  loadCodeMirror().then((CodeMirror) => {
    if (!CodeMirror || signal.aborted) return;
    const hadFocus = document.activeElement === area;
    const complete = () => mirror.showHint({ tables, completeSingle: false });
    mirror = CodeMirror.fromTextArea(area, {
      mode: 'text/x-sqlite', theme: 'debros', lineNumbers: true, lineWrapping: true,
      screenReaderLabel: 'SQL',
      // Tab leaves the editor, as it leaves each other field.
      extraKeys: { Tab: false, 'Shift-Tab': false, Esc: false, 'Ctrl-Space': complete },
    });
    area.remove();
    mirror.setCursor(mirror.posFromIndex(area.selectionEnd));
    mirror.on('change', () => changed(mirror.getValue()));
    const observer = new ResizeObserver(() => mirror.refresh());
    observer.observe(element);
    signal.addEventListener('abort', () => {
      observer.disconnect();
      mirror.closeHint();
    });
    if (hadFocus) mirror.focus();
  });

  return {
    element,
    /** @returns {{text: string, selection: string, cursor: number}} */
    read() {
      const all = mirror ? mirror.getValue() : area.value;
      const [from, to] = mirror
        ? ['from', 'to'].map((end) => mirror.indexFromPos(mirror.getCursor(end)))
        : [area.selectionStart, area.selectionEnd];
      return { text: all, selection: all.slice(from, to), cursor: from };
    },
    /** Adds a statement at the end, and selects it: so only it will run. @param {string} sql */
    append(sql) {
      const old = this.read().text.trimEnd();
      const gap = old.endsWith(';') ? '\n\n' : '\n;\n';
      const all = old.endsWith(sql) ? old : (old && old + gap) + sql;
      if (mirror) {
        mirror.setValue(all);
        mirror.setSelection(mirror.posFromIndex(all.length - sql.length),
          mirror.posFromIndex(all.length));
      } else {
        area.value = all;
        area.setSelectionRange(all.length - sql.length, all.length);
        changed(all);
      }
    },
    focus: () => (mirror ?? area).focus(),
    /** @param {Record<string, string[]>} columns Of each table, for completion. */
    setTables(columns) {
      tables = columns;
    },
  };
}
