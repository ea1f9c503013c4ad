// The page "Access".
/** @import { Visit } from '../core/types.js' */
import { can } from '../core/session.js';
import { button, pageHeader } from '../ui/controls.js';
import { h } from '../ui/dom.js';
import { toast } from '../ui/toast.js';
import { newGrant, newToken } from './forms.js';
import { grants } from './grants.js';
import { namespaceFigures, namespaces } from './namespaces.js';

/** @param {Visit} visit */
export function accessPage(visit) {
  const { ns } = visit;
  const list = grants(visit);

  async function grant() {
    if (await newGrant(ns)) toast('Granted.');
    list.refresh();
  }

  const token = () => newToken(ns).then(list.refresh);
  const actions = can('admin', ns) ? [button('Grant a role', grant),
    button('New token', token, { icon: 'plus', kind: 'primary' })] : [];
  return h('div', 'page', pageHeader('Access', ns, ...actions), h('div', 'stack content',
    can('reader', ns) && namespaceFigures(visit), list.element, namespaces(visit)));
}
