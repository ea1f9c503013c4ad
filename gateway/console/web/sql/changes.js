// Follows the transactions of a run, to count only the changed rows that stay.
/** @import { Statement } from './statements.js' */
import { isWrite, lastNameOf } from './statements.js';

export class Changes {
  #rows = 0;
  /** @type {{name: string | null, rows: number}[]} Savepoints; null stands for BEGIN. */
  #open = [];

  get isInTransaction() {
    return this.#open.length > 0;
  }

  get committed() {
    return this.#open[0]?.rows ?? this.#rows;
  }

  /** @param {Statement} statement It has run. @param {number} rows That it has changed. */
  note(statement, rows) {
    const [verb] = statement.words;
    if (isWrite(statement)) {
      this.#rows += rows;
    } else if (verb === 'BEGIN' || verb === 'SAVEPOINT') {
      this.#open.push({ name: verb === 'BEGIN' ? null : lastNameOf(statement), rows: this.#rows });
    } else if (/^(COMMIT|END|RELEASE|ROLLBACK)$/.test(verb)) {
      const stays = statement.words.includes('TO');
      const name = lastNameOf(statement);
      const at = stays || verb === 'RELEASE' ? this.#open.findLastIndex((x) => x.name === name) : 0;
      if (verb === 'ROLLBACK') this.#rows = this.#open[at]?.rows ?? this.#rows;
      this.#open.splice(stays ? at + 1 : at);
    }
  }
}
