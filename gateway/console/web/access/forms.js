// The dialogs that give and take roles, and that create a namespace.
/** @import { Grant } from '../core/types.js' */
import { base, write } from '../core/api.js';
import { oneLine } from '../core/format.js';
import { can, session } from '../core/session.js';
import { button, copy, field, input, select } from '../ui/controls.js';
import { ask, inform } from '../ui/dialog.js';
import { h } from '../ui/dom.js';
import { notice } from '../ui/states.js';

/** @param {string} ns */
export const scopeName = (ns) => (ns === '*' ? 'all namespaces' : ns);

/** @param {string} ns */
function grantFields(ns) {
  const scopes = can('admin', '*') ? [ns, '*'] : [ns];
  const scope = select(scopes.map((each) => [each, each === '*' ? 'All, and the cluster' : each]));
  const roles = select([
    ['reader', 'Reader: reads and subscribes'],
    ['publisher', 'Publisher: only publishes'],
    ['reader,publisher', 'Reader and publisher'],
    ['writer', 'Writer: also changes rows and keys'],
    ['admin', 'Admin: also changes the schema and the roles'],
  ]);
  const ttl = select([['', 'Never'], ['3600', 'In 1 hour'], ['86400', 'In 1 day'],
    ['604800', 'In 7 days'], ['2592000', 'In 30 days'], ['31536000', 'In 1 year']]);
  const note = input({ placeholder: 'Who uses it' });
  return {
    content: [field('Note', note), field('Role', roles),
      h('div', 'columns', field('Namespace', scope), field('Expires', ttl))],
    read: () => ({
      ns: scope.value, roles: roles.value, note: note.value, ttl_s: +ttl.value || undefined }),
  };
}

/** @param {string} token */
function showToken(token) {
  const take = button('Copy the token', () => copy(token), { icon: 'copy', kind: 'primary' });
  take.autofocus = true;
  inform('Your new token', [
    h('pre', 'code secret', token),
    notice('degraded', 'Copy it now. The cluster does not store it, and cannot show it again.'),
    h('p', 'hint', 'To try it:'),
    h('pre', 'code', `curl -H "Authorization: Bearer $TOKEN" ${base}whoami`)], [take]);
}

/** @param {string} ns */
export async function newToken(ns) {
  const { content, read } = grantFields(ns);
  let token = '';
  const act = async () => {
    ({ token } = await (await write('admin/tokens', { json: read() })).json());
  };
  if (await ask({ title: 'New token', content, verb: 'Create the token', act })) showToken(token);
}

/** @param {string} ns */
export function newGrant(ns) {
  const { content, read } = grantFields(ns);
  const peer = input({ class: 'mono', placeholder: '12D3KooW…', required: true });
  return ask({
    title: 'Grant a role',
    content: [field('Peer id', peer, 'This replaces its earlier roles in the namespace.'),
      ...content],
    verb: 'Grant',
    act: () => write('admin/grants', { json: { ...read(), peer: peer.value.trim() } }),
  });
}

/** @param {Grant} grant */
export function revoke({ ns, peer, note }) {
  return ask({
    title: `Revoke the roles in ${scopeName(ns)}?`,
    content: [h('pre', 'code', note && `${oneLine(note)}\n`, peer),
      h('p', {}, 'Programs with this key or token lose their access at once.'),
      peer === session.peer && notice('degraded', 'You are signed in with this token.')],
    verb: 'Revoke',
    isDangerous: true,
    act: () => write(`admin/grants?${new URLSearchParams({ ns, peer })}`, { method: 'DELETE' }),
  });
}

export function newNamespace() {
  const name = input({ class: 'mono', required: true });
  return ask({
    title: 'New namespace',
    content: [field('Name', name, 'Small letters, digits, _ and -.')],
    verb: 'Create',
    act: () => write('admin/namespaces', { json: { name: name.value } }),
  });
}
