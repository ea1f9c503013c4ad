'use strict';
// Checks of options that a program without types can get wrong.

const MOST_WARNINGS = 100;
const warned = new Set();

/**
 * It is no error: a program may pass one object to several calls.
 * @param {string} call
 * @param {string} what
 */
function warnIgnored(call, what) {
  const text = `${call} ignores ${what}: see index.d.ts for what it takes`;
  if (warned.size < MOST_WARNINGS && !warned.has(text)) {
    warned.add(text);
    process.emitWarning(text, { code: 'DEBROS_IGNORED_OPTION' });
  }
}

/**
 * Warns of each field that `call` does not read.
 * @param {string} call
 * @param {any} options
 * @param {readonly string[]} [known] beside `signal` and `timeout`
 */
function checkOptions(call, options, known) {
  if (options !== undefined && typeof options !== 'object') {
    warnIgnored(call, `a ${typeof options} in the place of its options`);
    return;
  }
  for (const name in options) {
    const isKnown = name === 'signal' || name === 'timeout' || known?.includes(name);
    if (!isKnown && options[name] !== undefined) {
      warnIgnored(call, `'${name}'`);
    }
  }
}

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

module.exports = { checkOptions, versionBytes };
