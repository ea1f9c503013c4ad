// The token and its roles. What is kept here ends with the tab, or with signOut().
/** @import { Grant } from './types.js' */

const PREFIX = 'debros.';
const IMPLIED = new Map([
  ['admin', ['admin', 'writer', 'publisher', 'reader']],
  ['writer', ['writer', 'publisher', 'reader']],
]);

/** @param {string} name */
export function recall(name) {
  try {
    return sessionStorage.getItem(PREFIX + name);
  } catch {
    return null; // the browser forbids storage
  }
}

/** @param {string} name @param {string} value */
export function keep(name, value) {
  try {
    sessionStorage.setItem(PREFIX + name, value);
  } catch {
    // The storage is full or forbidden: the value is lost with the next reload.
  }
}

export const session = {
  /** Empty: the default token of the node. */
  token: recall('token') ?? '',
  peer: '',
  /** @type {Grant[] | null} Null until a leader has said them. */
  grants: null,
};

export function signOut() {
  Object.assign(session, { token: '', peer: '', grants: null });
  try {
    for (const name of Object.keys(sessionStorage)) {
      if (name.startsWith(PREFIX)) sessionStorage.removeItem(name);
    }
  } catch {
    // Nothing was stored.
  }
}

/** False if the text cannot be a token. @param {string} text */
export function signIn(text) {
  const token = text.replace(/\s/g, '');
  // Other secrets, such as a key or a join token, must not travel over HTTP.
  if (!/^dbt_[0-9a-z]{32}$/i.test(token)) return false;
  if (token !== session.token) signOut();
  session.token = token;
  keep('token', token);
  return true;
}

/** Takes `#token=...`, and removes it from the address. Null if there is none. */
export function takeTokenFromAddress() {
  const token = new URLSearchParams(location.hash.slice(1)).get('token');
  if (token !== null) history.replaceState(null, '', location.pathname);
  return token;
}

/** The roles that were given for this namespace, or for all. @param {string} ns */
export function rolesIn(ns) {
  const grants = (session.grants ?? []).filter((grant) => grant.ns === ns || grant.ns === '*');
  return [...new Set(grants.flatMap((grant) => grant.roles.split(',')))];
}

/**
 * Only decides what the pages offer: the cluster checks each request.
 * @param {'reader' | 'publisher' | 'writer' | 'admin'} role @param {string} ns
 */
export function can(role, ns) {
  return !session.grants || rolesIn(ns).some((own) => (IMPLIED.get(own) ?? [own]).includes(role));
}
