'use strict';
// Checks of options that a program without types can get wrong.

const MOST_WARNINGS = 100;
const warned = new Set();

// The drivers pass one object to each kind of statement. The last two are their own.
const STATEMENT_OPTIONS = [
  'level', 'freshness', 'arrays', 'insertId', 'forUpdate', 'onCounters', 'streams',
];

/**
 * Each text appears once. It is no error, because released programs may rely on the call.
 * @param {string} text
 * @param {string} [code]
 */
function warn(text, code = 'DEBROS_IGNORED_OPTION') {
  if (warned.size < MOST_WARNINGS && !warned.has(text)) {
    warned.add(text);
    process.emitWarning(text, { code });
  }
}

/**
 * @param {string} call
 * @param {string} what
 */
function warnIgnored(call, what) {
  warn(`${call} ignores ${what}: see index.d.ts for what it takes`);
}

/**
 * Warns of each field that `call` does not read.
 * @param {string} call
 * @param {any} options
 * @param {readonly string[]} [known] beside `signal` and `timeout`
 */
function checkOptions(call, options, known) {
  const kind = options instanceof Date ? 'Date' : typeof options;
  if (kind !== 'undefined' && kind !== 'object') {
    warnIgnored(call, `a ${kind} in the place of its options`);
    return;
  }
  for (const name in options) {
    const isKnown = name === 'signal' || name === 'timeout' || known?.includes(name);
    if (!isKnown && options[name] !== undefined) {
      warnIgnored(call, `'${name}'`);
    }
  }
}

/** @param {unknown} options */
const checkStatementOptions = (options) => checkOptions('a statement', options, STATEMENT_OPTIONS);

/**
 * Buffer.from() would give no bytes for another text, and these mean no condition.
 * @param {string} version
 * @returns {Buffer}
 */
function versionBytes(version) {
  const bytes = Buffer.from(version, 'hex');
  if (typeof version === 'string' && 2 * bytes.length !== version.trimEnd().length) {
    throw new TypeError(`'${version}' is no version: use that of an entry or of a write`);
  }
  return bytes;
}

module.exports = { checkOptions, checkStatementOptions, versionBytes, warn };
