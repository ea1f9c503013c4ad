// A value in a textarea, which knows only one kind of line end.
/** @import { Bytes } from '../core/bytes.js' */
import { fromText, toText } from '../core/bytes.js';

/**
 * Null if an edit as text could damage the value: it is binary, or mixes line ends.
 * @param {Bytes} bytes @returns {{text: string, hasCrlf: boolean} | null}
 */
export function toEditable(bytes) {
  const stored = toText(bytes);
  if (stored === null) return null;
  const text = stored.replaceAll('\r\n', '\n');
  const hasCrlf = text !== stored;
  const isMixed = hasCrlf && text.replaceAll('\n', '\r\n') !== stored;
  return isMixed || /[^\P{Cc}\t\n]/u.test(text) ? null : { text, hasCrlf };
}

/** @param {string} text @param {boolean} hasCrlf */
export const fromEditable = (text, hasCrlf) =>
  fromText(hasCrlf ? text.replaceAll('\n', '\r\n') : text);
