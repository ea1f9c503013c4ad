// The libraries of Debian that the build has embedded. Each is null if it was not there.
import { h } from './dom.js';

/** @param {string} name Of the global variable. @param {string[]} files */
function library(name, files) {
  /** @type {Promise<any> | undefined} */
  let loaded;
  async function load() {
    for (const file of files) {
      const href = new URL(`../lib/${file}`, import.meta.url).href;
      // Our styles come later, so that they win.
      await (file.endsWith('.js') ? import(href) : new Promise((onload, onerror) => {
        document.head.prepend(h('link', { rel: 'stylesheet', href, onload, onerror }));
      }));
    }
    return Reflect.get(globalThis, name);
  }
  return () => (loaded ??= load().catch(() => null));
}

export const loadChart = library('Chart', ['chart.js']);
export const loadCodeMirror = library('CodeMirror',
  ['codemirror.js', 'codemirror.css', 'sql.js', 'show-hint.js', 'sql-hint.js']);
