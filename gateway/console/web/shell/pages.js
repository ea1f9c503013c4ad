// The pages, and their addresses: #/PAGE/TAB?ns=NAME.
/** @import { Visit } from '../core/types.js' */
/** @import { IconName } from '../ui/icons.js' */
import { accessPage } from '../access/page.js';
import { activityPage } from '../activity/page.js';
import { clusterPage } from '../cluster/page.js';
import { namespaceOfPath } from '../core/api.js';
import { rolesIn, session } from '../core/session.js';
import { keysPage } from '../keys/page.js';
import { sqlPage } from '../sql/page.js';
import { streamsPage } from '../streams/page.js';

/** @type {{id: string, title: string, icon: IconName, make: (visit: Visit) => Node}[]} */
export const PAGES = [
  { id: 'cluster', title: 'Cluster', icon: 'cluster', make: clusterPage },
  { id: 'sql', title: 'SQL', icon: 'sql', make: sqlPage },
  { id: 'keys', title: 'Keys and topics', icon: 'key', make: keysPage },
  { id: 'streams', title: 'Streams', icon: 'stream', make: streamsPage },
  { id: 'activity', title: 'Activity', icon: 'activity', make: activityPage },
  { id: 'access', title: 'Access', icon: 'access', make: accessPage },
];

/** @param {string} text */
export const isNamespace = (text) => /^[a-z0-9][a-z0-9_-]{0,62}$/.test(text);

export function currentPlace() {
  const [path, query] = location.hash.slice(2).split('?');
  const [id, tab = ''] = path.split('/');
  const named = new URLSearchParams(query).get('ns') ?? namespaceOfPath ?? '';
  const own = rolesIn('default').length ? 'default' : session.grants?.[0]?.ns ?? 'default';
  const page = PAGES.find((each) => each.id === id) ?? PAGES[0];
  return { page, tab, ns: isNamespace(named) ? named : own };
}

/** @param {string} id @param {string} ns */
export const addressOf = (id, ns, tab = '') => `#/${id}${tab && `/${tab}`}?ns=${ns}`;
