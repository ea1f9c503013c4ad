// Requests to the gateway that has served this page.
import { session } from './session.js';

const TIMEOUT_MS = 15_000;

// The page is at PREFIX/console/, or at PREFIX/ns/NAME/console/.
const [, root, addressed] = /^(.*?\/)(?:ns\/([\w-]+)\/)?$/.exec(
  new URL('..', location.href).pathname) ?? [];
export const base = location.origin + root;
/** @type {string | undefined} */
export const namespaceOfPath = addressed;

export class ApiError extends Error {
  /** @param {string} message @param {string} code @param {number} status 0: no answer
   * @param {any} [body] */
  constructor(message, code, status, body) {
    super(message);
    this.code = code;
    this.status = status;
    this.body = body;
  }
}

let unknownToken = () => {};

/** @param {() => void} handler */
export function onUnknownToken(handler) {
  unknownToken = handler;
}

/**
 * @typedef {object} Options
 * @property {string} [ns]
 * @property {string} [method]
 * @property {unknown} [json]
 * @property {BodyInit} [body]
 * @property {Record<string, string>} [headers]
 * @property {AbortSignal} [signal]
 */

/** @param {Response} response */
async function errorOf(response) {
  const body = await response.json().catch(() => null);
  return new ApiError(body?.message ?? `The answer has the status ${response.status}.`,
    body?.error?.split(':')[0] ?? body?.code ?? '', response.status, body);
}

/** Throws ApiError unless the status is 2xx. @param {string} path @param {Options} options */
export async function request(path, { ns, method, json, body, headers, signal } = {}) {
  const { token } = session;
  let response;
  try {
    response = await fetch(base + (ns ? `ns/${encodeURIComponent(ns)}/` : '') + path, {
      method: method ?? (json === undefined ? 'GET' : 'POST'),
      body: json === undefined ? body : JSON.stringify(json),
      headers: { ...headers, ...(token && { Authorization: `Bearer ${token}` }) },
      cache: 'no-store',
      signal,
    });
  } catch (error) {
    if (signal?.aborted) throw error;
    throw new ApiError('The node does not answer.', 'OFFLINE', 0);
  }
  if (response.ok) return response;
  const error = await errorOf(response);
  if (error.status === 401 && token === session.token) unknownToken();
  throw error;
}

/** A request that changes something. @param {string} path @param {Options} options */
export async function write(path, options) {
  try {
    return await request(path, options);
  } catch (error) {
    // Only the node's own errors say what has happened.
    if (error instanceof ApiError && (error.status === 0 || (error.status >= 500 && !error.code))) {
      error.message += ' The change may have happened.';
    }
    throw error;
  }
}

/** A read with a time limit. @param {string} path @param {Options} options */
export async function read(path, options = {}) {
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  const signal = options.signal ? AbortSignal.any([options.signal, timeout]) : timeout;
  try {
    const response = await request(path, { ...options, signal });
    return { text: await response.text(), member: response.headers.get('Debros-Member') };
  } catch (error) {
    if (!timeout.aborted) throw error;
    throw new ApiError(`The node has not answered for ${TIMEOUT_MS / 1000} s.`, 'ETIMEDOUT', 0);
  }
}

/** @param {string} path @param {Options} [options] @returns {Promise<any>} */
export async function get(path, options) {
  return JSON.parse((await read(path, options)).text);
}
