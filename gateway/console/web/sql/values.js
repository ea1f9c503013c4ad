// The values of Hrana as text. An integer never becomes a double.
import { fromBase64, toHex } from '../core/bytes.js';

/**
 * @typedef {{type: 'null'} | {type: 'integer' | 'text', value: string} |
 *   {type: 'float', value: number} | {type: 'blob', base64: string}} Value
 */

/** @param {Value} value @param {number} maxBytes Of a blob. */
export function textOf(value, maxBytes = Infinity) {
  switch (value.type) {
    case 'null':
      return 'NULL';
    case 'float':
      return String(value.value).replace(/^-?\d+$/, '$&.0');
    case 'blob':
      return `x'${toHex(fromBase64(value.base64.slice(0, Math.ceil(maxBytes / 3) * 4)))}'`;
    default:
      return value.value;
  }
}

/** Always in quotes. A spreadsheet takes what begins with ' for text. @param {string} text */
function csvText(text) {
  const isFormula = /^(\s*[=+\-@＝＋－＠]|[\t\r\n])/.test(text);
  return `"${isFormula ? "'" : ''}${text.replaceAll('"', '""')}"`;
}

/** RFC 4180. NULL is an empty field, and an empty text is "".
 * @param {string[]} columns @param {Value[][]} rows */
export function toCsv(columns, rows) {
  const cell = (/** @type {Value} */ value) => {
    if (value.type === 'null') return '';
    return value.type === 'text' ? csvText(value.value) : textOf(value);
  };
  const lines = [columns.map(csvText), ...rows.map((row) => row.map(cell))];
  return lines.map((line) => `${line.join(',')}\r\n`).join('');
}
