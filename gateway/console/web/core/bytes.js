// Bytes as text, hex, base64, and as a part of a URL.

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/** @param {string} text @returns {Bytes} */
export const fromText = (text) => new TextEncoder().encode(text);

/** Null if the bytes are not UTF-8. @param {Bytes} bytes */
export function toText(bytes) {
  try {
    return strict.decode(bytes);
  } catch {
    return null;
  }
}

/** @param {string} text @returns {Bytes} */
export function fromBase64(text) {
  const chars = atob(text);
  const bytes = new Uint8Array(chars.length);
  for (let i = 0; i < chars.length; i++) bytes[i] = chars.charCodeAt(i);
  return bytes;
}

/** @param {Bytes} bytes */
export const toHex = (bytes, gap = '') => Array.from(bytes, (byte) => HEX[byte]).join(gap);

/** With 16 bytes in each line. @param {Bytes} bytes */
export const toHexLines = (bytes) => toHex(bytes, ' ').replace(/(.{47}) /g, '$1\n');

/** @param {string} text @returns {Bytes} */
export function fromHex(text) {
  const digits = text.replace(/\s/g, '');
  if (digits.length % 2 || /[^0-9a-f]/i.test(digits)) {
    throw new Error('Each byte needs two of the digits 0-9 and a-f.');
  }
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => parseInt(pair, 16));
}

/** Also escapes "/", so that a browser finds no "/../" to resolve. @param {Bytes} bytes */
export function toUrl(bytes) {
  return Array.from(bytes, (byte) => {
    const char = String.fromCharCode(byte);
    return /[\w.~-]/.test(char) ? char : `%${HEX[byte]}`;
  }).join('');
}

/** The gateway sends NAME, or NAME_base64. @param {any} object @param {string} name */
export function bytesOf(object, name) {
  const encoded = object[`${name}_base64`];
  return encoded === undefined ? fromText(object[name] ?? '') : fromBase64(encoded);
}

/** The text, or the beginning as a literal of SQL. @param {Bytes} bytes */
export const readable = (bytes) => toText(bytes) ?? `x'${toHex(bytes.subarray(0, 128))}'`;
