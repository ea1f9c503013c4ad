'use strict';
// Converts JavaScript options to the Config of debros.hpp, which has the same names.

const native = require('./native');
const { warn } = require('./options');

const LOG_LEVELS = ['error', 'warn', 'info', 'debug'];
const NOT_FOR_US = ['constructor', 'callbackThread', 'inlineCallbacks', 'onlyDispatch'];

const known = Object.getOwnPropertyNames(native.Config.prototype)
  .filter((name) => !NOT_FOR_US.includes(name));

function levelNumber(name) {
  if (!LOG_LEVELS.includes(name)) {
    throw new TypeError(
      `there is no '${native.hideSecrets(String(name))}'; there are: ${LOG_LEVELS.join(', ')}`);
  }
  return LOG_LEVELS.indexOf(name);
}

/** Node.js ignores exceptions of functions that the compiled part calls, so throw them later. */
function loudly(log) {
  if (typeof log !== 'function') {
    throw new TypeError("option 'log': a function is wanted");
  }
  return (line) => {
    try {
      log(line);
    } catch (error) {
      process.nextTick(() => { throw error; });
    }
  };
}

/** Adds the values that the caller sets to `options`. */
function makeConfig({ log, ...options }, fixed) {
  const config = new native.Config();
  if (log !== undefined) {
    native.setLog(config, loudly(log));
  }
  config.callbackThread = false;
  config.onlyDispatch = true; // threads that wait must not call JavaScript
  for (const [name, value] of Object.entries({ ...options, ...fixed })) {
    if (!known.includes(name)) {
      throw new TypeError(`there is no option '${name}'; there are: ${known.join(', ')}`);
    }
    if (value === undefined) {
      continue;
    }
    try {
      config[name] = name === 'logLevel' ? levelNumber(value) : value;
    } catch (error) {
      throw new TypeError(`option '${name}': ${error.message}`, { cause: error });
    }
    if (typeof value === 'number' && !(value <= -1) && config[name] === -1) {
      warn(`option '${name}' is ignored: a whole number of 32 bits is wanted, not ${value}`);
    }
  }
  return config;
}

module.exports = { makeConfig };
