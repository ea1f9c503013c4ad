// Ways to another page or namespace.
/** @import { Choice } from '../ui/picker.js' */
import { knownNamespaces } from '../core/namespaces.js';
import { pick } from '../ui/picker.js';
import { PAGES, addressOf, currentPlace, isNamespace } from './pages.js';

/** @param {string} id */
export function openPage(id) {
  location.hash = addressOf(id, currentPlace().ns);
}

/** @param {string} ns @returns {Choice} */
function namespaceChoice(ns) {
  const { page, tab } = currentPlace();
  const run = () => location.assign(addressOf(page.id, ns, tab));
  return { label: ns, icon: 'database', note: 'Namespace', run };
}

export function chooseNamespace() {
  pick('Choose a namespace', knownNamespaces().map(namespaceChoice),
    (text) => (isNamespace(text) ? { ...namespaceChoice(text), note: 'Not in the list' } : null));
}

export function goTo() {
  pick('Go to', [
    ...PAGES.map((page) =>
      ({ label: page.title, icon: page.icon, note: 'Page', run: () => openPage(page.id) })),
    ...knownNamespaces().map(namespaceChoice),
  ]);
}
