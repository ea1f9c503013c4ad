// What stands in the place of content: it is loading, empty, not allowed, or has failed.
/** @import { Child } from './dom.js' */
/** @import { IconName } from './icons.js' */
import { messageOf, oneLine, sentence } from '../core/format.js';
import { button } from './controls.js';
import { h } from './dom.js';
import { icon } from './icons.js';

export const loading = (label = 'Loading') =>
  h('div', { class: 'state loading', role: 'status' }, h('span', 'spinner'), `${label}…`);

/** @param {IconName} name @param {string} title @param {string} text @param {Child} [action] */
export const empty = (name, title, text, action) => h('div',
  name.endsWith('healthy') ? `state ${name}` : 'state',
  h('span', 'emblem', icon(name)), h('strong', {}, title), h('p', {}, text), action);

/** @param {string} what @param {string} role @param {string} ns */
export const needsRole = (what, role, ns) => empty('lock', `This token cannot ${what}`,
  `It needs the role ${role} for ${ns === '*' ? 'all namespaces' : oneLine(ns)}.`);

/** @param {string} title @param {unknown} error @param {() => void} [retry] */
export const failure = (title, error, retry) => empty('unhealthy', title,
  sentence(messageOf(error)), retry && button('Try again', retry, { icon: 'refresh' }));

/** @param {'info' | 'healthy' | 'degraded' | 'unhealthy'} tone @param {Child[]} content */
export const notice = (tone, ...content) =>
  h('div', { class: `notice ${tone}`, role: tone === 'unhealthy' ? 'alert' : 'status' },
    icon(tone), h('div', {}, content));

/** @param {unknown} error */
export const problem = (error) => notice('unhealthy', sentence(messageOf(error)));
