'use strict';
// When a transaction takes the lease on the writer: see docs/use/transactions.md.

// debros_tx_flag
const READ_ONLY = 1;
const MODES = { 'optimistic': 0, 'deferred': 4, 'immediate': 8, 'read committed': 16 };

const FIRST_ATTEMPT_WITH_LEASE = 3;

const SELECT = /^\s*(\/\*\w+\*\/\s*)?select\b/i;
const WRITE = /\b(insert|update|delete|replace|create|alter|drop|user_version|application_id)\b/i;

// For these two, it is better to say yes too often.
const mayWrite = (sql) => !SELECT.test(sql) && WRITE.test(sql);

function mayTakeLease(mode, texts, forUpdate) {
  return forUpdate || mode === 'immediate'
    || (mode !== 'optimistic' && !texts.every((sql) => SELECT.test(sql)));
}

function checkMode(mode) {
  if (mode !== undefined && !Object.hasOwn(MODES, mode)) {
    throw new TypeError(`there is no mode '${mode}'; there are: ${Object.keys(MODES).join(', ')}`);
  }
  return mode;
}

/** Two conflicts show that others write the same rows. With the lease there is no third one. */
function modeOfAttempt(mode = 'optimistic', attempt = 1) {
  const checksReads = mode === 'optimistic' || mode === 'deferred';
  return checksReads && attempt >= FIRST_ATTEMPT_WITH_LEASE ? 'immediate' : mode;
}

const flagOf = (mode, readOnly) => (readOnly ? READ_ONLY : MODES[mode]);

const optionsOfFlag = (flag) =>
  ({ readOnly: flag === READ_ONLY, mode: Object.keys(MODES).find((one) => MODES[one] === flag) });

module.exports = {
  FIRST_ATTEMPT_WITH_LEASE, checkMode, flagOf, mayTakeLease, mayWrite, modeOfAttempt, optionsOfFlag,
};
