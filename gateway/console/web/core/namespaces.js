// The names of the namespaces that the token can use.
import { get } from './api.js';
import { session } from './session.js';

/** @type {string[]} */
let listed = [];

export function forgetNamespaces() {
  listed = [];
}

/** @param {AbortSignal} signal */
export async function loadNamespaces(signal) {
  listed = (await get('admin/namespaces', { signal })).namespaces;
  return knownNamespaces();
}

/** Topics need no namespace that exists, so those of the token's grants count too. */
export function knownNamespaces() {
  const granted = (session.grants ?? []).map((grant) => grant.ns).filter((ns) => ns !== '*');
  return [...new Set([...listed, ...granted])].sort();
}
