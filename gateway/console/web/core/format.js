// Numbers, times and stored text, for people.

const whole = new Intl.NumberFormat('en-US');
const short = new Intl.NumberFormat('en-US', { notation: 'compact', maximumSignificantDigits: 3 });

/** @param {number} n */
export const count = (n) => whole.format(n);

/** @param {number} n */
export const compact = (n) => short.format(Math.round(n * 10) / 10);

/** @param {number} n @param {string} noun */
export const plural = (n, noun) => `${count(n)} ${noun}${n === 1 ? '' : 's'}`;

/** @param {number} n */
const rounded = (n) => String(n >= 100 ? Math.round(n) : +n.toFixed(1));

/** @param {number} bytes */
export function size(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), units.length - 1);
  return `${rounded(bytes / 1024 ** power)} ${units[power]}`;
}

/** @param {number} ms */
export function duration(ms) {
  if (ms > 0 && ms < 1) return `${+ms.toFixed(2)} ms`;
  if (ms < 1000) return `${rounded(ms)} ms`;
  if (ms < 60_000) return `${rounded(ms / 1000)} s`;
  const minutes = Math.floor(ms / 60_000);
  const hours = Math.floor(minutes / 60);
  if (hours < 1) return `${minutes} min`;
  return hours < 24 ? `${hours} h ${minutes % 60} min`
    : `${count(Math.floor(hours / 24))} d ${hours % 24} h`;
}

/** @param {number} value @param {string} unit Of a health check. */
export function measure(value, unit) {
  if (unit === 'bytes') return size(value);
  if (unit === 'ms' || unit === 'us') return duration(unit === 'us' ? value / 1000 : value);
  return `${count(value)} ${value === 1 ? unit.replace(/ies$/, 'y').replace(/s$/, '') : unit}`;
}

/** @param {number} n */
const two = (n) => String(n).padStart(2, '0');

/** Local time. @param {number} ms */
export function clock(ms) {
  const time = new Date(ms);
  return [time.getHours(), time.getMinutes(), time.getSeconds()].map(two).join(':');
}

/** @param {number} ms */
export function date(ms) {
  const time = new Date(ms);
  const day = [time.getFullYear(), time.getMonth() + 1, time.getDate()].map(two).join('-');
  return `${day} ${clock(ms).slice(0, 5)}`;
}

/** The end of a peer id, as in the messages of the node. @param {string} id */
export const shortId = (id) => id.slice(-8);

/** HOST:PORT of a multiaddr. @param {string} address */
export function hostAndPort(address) {
  const [, kind, host, port] = /^\/(ip4|ip6|dns[46]?)\/([^/]+)\/tcp\/(\d+)/.exec(address) ?? [];
  return !host ? address : kind === 'ip6' ? `[${host}]:${port}` : `${host}:${port}`;
}

/** @param {string} text */
export const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** @param {string} text */
export const sentence = (text) => capital(text) + (/[.!?]$/.test(text) ? '' : '.');

/**
 * One short line. Control characters become visible, and cannot turn the text around.
 * @param {string} text
 */
export function oneLine(text, max = 200) {
  const line = text.slice(0, max).replace(/[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu, (c) => {
    if (c === '\n') return '↵';
    return c < ' ' ? String.fromCharCode(0x2400 + c.charCodeAt(0)) : '\ufffd';
  });
  return text.length > max ? `${line}…` : line;
}

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));
