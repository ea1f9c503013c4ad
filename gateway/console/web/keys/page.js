// The page "Keys and topics".
/** @import { Visit } from '../core/types.js' */
import { can } from '../core/session.js';
import { pageHeader } from '../ui/controls.js';
import { h } from '../ui/dom.js';
import { needsRole } from '../ui/states.js';
import { keyBrowser } from './browser.js';
import { tail } from './tail.js';
import { topics } from './topics.js';

const TABS = new Map([['keys', 'Keys'], ['changes', 'Changes'], ['topics', 'Topics']]);

/** @param {Visit} visit @param {string} tab */
function content(visit, tab) {
  if (tab === 'topics') return topics(visit);
  if (!can('reader', visit.ns)) return needsRole('read keys here', 'reader', visit.ns);
  return tab === 'keys' ? keyBrowser(visit) : tail(visit, {
    label: 'Prefix', first: '', noun: 'change',
    hint: 'Each key that is written, deleted or expires appears here.',
    path: (prefix) => `watch?prefix=${encodeURIComponent(prefix)}`,
  });
}

/** @param {Visit} visit */
export function keysPage(visit) {
  const { ns } = visit;
  const first = can('publisher', ns) && !can('reader', ns) ? 'topics' : 'keys';
  const tab = TABS.has(visit.tab) ? visit.tab : first;
  const links = [...TABS].map(([id, title]) =>
    h('a', { href: `#/keys/${id}?ns=${ns}`, 'aria-current': id === tab && 'page' }, title));
  const tabs = h('nav', { class: 'segments', 'aria-label': 'Views' }, links);
  return h('div', 'page full', pageHeader('Keys and topics', ns, tabs), content(visit, tab));
}
