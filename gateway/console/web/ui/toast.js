// A short message about what has just happened.
import { h } from './dom.js';
import { icon } from './icons.js';

const MAX_TOASTS = 3;

/** @param {string} text @param {'healthy' | 'unhealthy'} tone */
export function toast(text, tone = 'healthy') {
  const all = /** @type {HTMLElement} */ (document.getElementById('toasts'));
  const element = h('div', `toast ${tone}`, icon(tone), h('span', {}, text));
  if (all.children.length >= MAX_TOASTS) all.firstChild?.remove();
  all.append(element);
  setTimeout(() => element.remove(), tone === 'healthy' ? 3000 : 10_000);
}
