// Buttons, fields and other small parts that all pages use.
/** @import { Attributes, Child } from './dom.js' */
/** @import { IconName } from './icons.js' */
import { shortId } from '../core/format.js';
import { h, newId } from './dom.js';
import { icon } from './icons.js';
import { toast } from './toast.js';

export const MOD = /Mac|iPhone|iPad/.test(navigator.userAgent) ? '⌘' : 'Ctrl';

/**
 * @param {string} label @param {() => unknown} onclick
 * @param {{icon?: IconName, kind?: string, keys?: string, name?: string}} options `name` is
 *   for screen readers, where the label alone is not clear.
 */
export function button(label, onclick, options = {}) {
  const attributes = { type: 'button', class: `button ${options.kind ?? ''}`, onclick };
  return h('button', { ...attributes, 'aria-label': options.name },
    options.icon && icon(options.icon), h('span', {}, label),
    options.keys && h('kbd', { 'aria-hidden': 'true' }, options.keys));
}

/** @param {IconName} name @param {string} label @param {() => unknown} onclick */
export function iconButton(name, label, onclick) {
  return h('button',
    { type: 'button', class: 'button quiet square', 'aria-label': label, title: label, onclick },
    icon(name));
}

/** @param {string} label */
export const submitButton = (label, kind = 'primary') =>
  h('button', { type: 'submit', class: `button ${kind}` }, label);

/** @param {Attributes} attributes */
export const input = (attributes) => h('input',
  { type: 'text', autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', ...attributes });

/** @param {[string, string][]} options Values and their labels. */
export const select = (options) =>
  h('select', {}, options.map(([value, label]) => h('option', { value }, label)));

/** @param {string} label @param {HTMLElement} control @param {string} [hint] */
export function field(label, control, hint) {
  control.id = newId();
  if (hint) control.setAttribute('aria-describedby', `${control.id}-hint`);
  return h('div', 'field', h('label', { for: control.id }, label), control,
    hint && h('p', { class: 'hint', id: `${control.id}-hint` }, hint));
}

/** The key "/" goes to it. @param {string} label @param {(text: string) => void} changed */
export function searchBox(label, changed) {
  const box = input({
    type: 'search', placeholder: label, 'aria-label': label, oninput: () => changed(box.value),
  });
  return h('label', 'search', icon('search'), box);
}

/**
 * One of a few choices, side by side.
 * @template {string} T
 * @param {string} label @param {[T, string][]} choices @param {T} chosen
 * @param {(value: T) => void} changed
 */
export function segments(label, choices, chosen, changed) {
  const name = newId();
  return h('div', { class: 'segments', role: 'radiogroup', 'aria-label': label },
    choices.map(([value, text]) => h('label', {},
      input({ type: 'radio', name, checked: value === chosen, onchange: () => changed(value) }),
      h('span', {}, text))));
}

/** @param {string} text */
export const badge = (text, tone = '') => h('span', `badge ${tone}`, text);

/** @param {string} tone @param {string} text */
export const light = (tone, text) => h('span', `light ${tone}`, text);

/** @param {string} text */
export async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
    toast('Copied.');
  } catch {
    toast('The browser does not allow copying here. Select the text instead.', 'unhealthy');
  }
}

/** A peer id: short, and copied whole with a click. @param {string} id */
export const peer = (id, label = shortId(id)) => h('button',
  { type: 'button', class: 'peer', title: `Copy ${id}`, onclick: () => copy(id) }, label);

/** @param {string} title @param {Child} subtitle @param {Child[]} actions */
export function pageHeader(title, subtitle, ...actions) {
  return h('header', 'page-header', h('h1', {}, title), h('p', 'subtitle', subtitle),
    h('div', 'actions', actions));
}

/** @param {string} title @param {Child[]} tools @param {Child[]} content */
export function card(title, tools, ...content) {
  return h('section', { class: 'card', 'aria-label': title },
    h('header', {}, h('h2', {}, title), h('div', 'actions', tools)), content);
}

/** @param {string} label @param {Child} value @param {Child} [note] */
export const figure = (label, value, note) =>
  h('div', 'figure', h('dt', {}, label), h('dd', 'value', value), note && h('dd', 'note', note));
