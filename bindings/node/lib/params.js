'use strict';
// Puts named parameters in SQLite's order: that in which the names first occur in the statement.

const { classes } = require('./errors');
const { warn } = require('./options');

// Not names: strings, quoted identifiers, comments, and identifiers that contain a $.
const NAME = new RegExp([
  /'(?:[^']|'')*'|"(?:[^"]|"")*"|`(?:[^`]|``)*`|\[[^\]]*\]/,
  /--[^\n]*|\/\*[^]*?(?:\*\/|$)/,
  /[\w\u0080-\uffff][\w$\u0080-\uffff]*/,
  /[:@$]([\w$\u0080-\uffff](?:[\w$\u0080-\uffff]|::)*(?:\([^\s()]*\))?)/,
].map((part) => part.source).join('|'), 'g');

/**
 * An array is not changed; the values of an object are sorted by the places of their names. The
 * result keeps these `names` for the errors of the compiled part. `where` begins an error.
 */
function byPosition(sql, params, where = '') {
  if (Array.isArray(params) || typeof params !== 'object' || params === null
      || typeof sql !== 'string') {
    return params;
  }
  const places = new Map(); // including the sign: :a and $a are two parameters
  for (const [whole, name] of sql.matchAll(NAME)) {
    if (name === undefined || places.has(whole)) {
      continue;
    }
    if (!Object.hasOwn(params, name)) {
      throw new classes.InvalidError(`${where}there is no value for ${whole}`, 'EINVAL');
    }
    places.set(whole, params[name]);
  }
  return Object.assign([...places.values()], { names: [...places.keys()] });
}

/** Converts statements to the list of the compiled part: text, parameters, text, ... */
function flatten(statements) {
  return statements.flatMap((one, i) => {
    const [sql, params = [], more] = typeof one === 'string' ? [one] : one;
    if (more !== undefined) {
      warn('a statement ignores all after its parameters: write [sql, params] for each row');
    }
    return [sql, byPosition(sql, params, statements.length > 1 ? `statement ${i + 1}: ` : '')];
  });
}

/** Of what flatten() returns. */
const textsOf = (flat) => flat.filter((_, i) => i % 2 === 0);

module.exports = { byPosition, flatten, textsOf };
