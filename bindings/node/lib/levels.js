'use strict';
// The consistency levels of reads: the numbers of debros.h.

const LEVELS = { linearizable: 0, none: 1, weak: 2, strong: 3, auto: 4 };

function levelOf({ level = 'linearizable' } = {}) {
  if (!Object.hasOwn(LEVELS, level)) {
    const names = Object.keys(LEVELS).join(', ');
    throw new TypeError(`there is no level '${level}'; there are: ${names}`);
  }
  return LEVELS[level];
}

function checkReadLevel(level = 'linearizable') {
  if (!Object.hasOwn(LEVELS, level)) {
    throw new TypeError(`readLevel is '${level}': use ${Object.keys(LEVELS).join(', ')}`);
  }
  return level;
}

const WEAK_READS = 256; // debros_tx_flag

const flagOfReadLevel = (level) =>
  (['linearizable', 'strong'].includes(checkReadLevel(level)) ? 0 : WEAK_READS);

module.exports = { checkReadLevel, flagOfReadLevel, levelOf };
