// Splits SQL into statements, and says which of them destroy data.

/** @typedef {{sql: string, start: number, end: number, words: string[]}} Statement
 * `words` are its keywords and bare names outside of parentheses, in capitals. */

const TOKEN = new RegExp([
  /--[^\n]*|\/\*[^]*?(?:\*\/|$)/, // comments
  /'[^']*'?|"[^"]*"?|`[^`]*`?|\[[^\]]*\]?/, // a doubled quote is two such tokens
  /(?!\ufeff)[:@]?[\w$\u0080-\uffff]+|\S/, // for SQLite, a byte order mark is a space
].map((part) => part.source).join('|'), 'g');

/** @param {string[]} words */
const isTrigger = (words) =>
  /^(EXPLAIN (QUERY PLAN )?)?CREATE (TEMP |TEMPORARY )?TRIGGER /.test(words.slice(0, 7).join(' '));

/** Like sqlite3_complete(): a trigger ends only with "; END;". @param {string} text */
export function split(text) {
  /** @type {Statement[]} */
  const statements = [];
  /** @type {Statement | null} */
  let open = null;
  let depth = 0;
  let lastTwo = ['', ''];
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    if (token.startsWith('--') || token.startsWith('/*')) continue;
    if (token === ';' && (!open || !isTrigger(open.words) || lastTwo.join('') === ';END')) {
      open = null;
      continue;
    }
    if (!open) {
      open = { sql: '', start: index, end: index, words: [] };
      statements.push(open);
      depth = 0;
    }
    const word = /^[a-z_]/i.test(token) ? token.toUpperCase() : '';
    open.end = index + token.length;
    if (token === '(') depth++;
    else if (token === ')') depth--;
    else if (word && depth === 0) open.words.push(word);
    lastTwo = [lastTwo[1], word || token[0]];
  }
  return statements.map((each) => ({ ...each, sql: text.slice(each.start, each.end) }));
}

/** Such as SELECT or DROP, also after WITH. @param {Statement} statement */
export function verbOf({ words }) {
  const verbs = ['SELECT', 'INSERT', 'UPDATE', 'DELETE', 'VALUES'];
  // Only REPLACE can also be a name.
  const found = words.find((word, i) =>
    verbs.includes(word) || (word === 'REPLACE' && words[i + 1] === 'INTO'));
  return (words[0] === 'WITH' ? found : words[0]) ?? '';
}

/** @param {Statement} statement */
export const isWrite = (statement) => /^(INSERT|REPLACE|UPDATE|DELETE)$/.test(verbOf(statement));

/** Its last name as SQLite compares it: without quotes and case. @param {Statement} statement */
export function lastNameOf({ sql }) {
  let name = '';
  for (const { 0: token, index } of sql.matchAll(TOKEN)) {
    if (!/^['"`[]/.test(token)) name = token;
    else name = (sql[index - 1] === token[0] ? name + token[0] : '') + token.slice(1, -1);
  }
  return name.replace(/[a-z]+/g, (letters) => letters.toUpperCase());
}

/** DROP, and UPDATE or DELETE of all rows. @param {Statement} statement */
export function isDestructive(statement) {
  const verb = verbOf(statement);
  return verb === 'DROP' || (verb === 'ALTER' && statement.words.includes('DROP')) ||
    (['DELETE', 'UPDATE'].includes(verb) && !statement.words.includes('WHERE'));
}

/** @param {string} name */
export const quoted = (name) => `"${name.replaceAll('"', '""')}"`;
