'use strict';
// The tasks of a repeated attempt of retryOnConflict() go on, beside their twins of the next one.
// They look like work that the function starts only once, which must go on writing. So writes have
// names, and each name belongs to one attempt.

const { classes } = require('./errors');

const MAX_NAMES = 10000; // of one call of retryOnConflict()
const MAX_TURN_MS = 2000;
const NOTES = /^(\/\*[^*]*\*\/)+/; // a session puts its state before a statement

/** The same in each attempt, also if values such as a time or an id differ. */
const nameOf = (ns, what) => `${Array.isArray(ns) ? ns[0] : ns} ${what.replace(NOTES, '')}`;

/** What the attempts of one call of retryOnConflict() share. */
class Attempts {
  owners = new Map(); // by the name of the write: { attempt, count }
  waiting = []; // for the end of the call
  count = 0;
  isOver = false;

  end() {
    this.isOver = true;
    this.waiting.splice(0).forEach((tell) => tell());
  }
}

class Attempt {
  state = 'running'; // then 'succeeded', 'failed' or 'repeated'
  #all;
  #turn;
  #refusals = new Map(); // their number, by the name of the write

  constructor(all) {
    this.#all = all;
    all.count++;
  }

  /** What it has written so far is meant to run again. */
  repeat() {
    const { owners } = this.#all;
    owners.forEach(({ attempt }, name) => attempt === this && owners.delete(name));
    this.state = 'repeated';
  }

  /** Late writes let the next attempts go first. Those may wait for them, so it has a limit. */
  turn() {
    if (this.state === 'repeated' && !this.#all.isOver) {
      this.#turn ??= new Promise((resolve) => {
        const timer = setTimeout(resolve, MAX_TURN_MS);
        this.#all.waiting.push(() => resolve(clearTimeout(timer)));
      });
    }
    return this.#turn;
  }

  /** Throws if another attempt has made one of these writes. */
  claim(names) {
    const { owners, count } = this.#all;
    if (this.state === 'succeeded' || (count === 1 && this.state !== 'repeated')) {
      return;
    }
    const taken = names.filter((name) => this.#isTaken(name));
    if (taken.length > 0) {
      taken.forEach((name) => this.#refusals.set(name, (this.#refusals.get(name) ?? 0) + 1));
      throw new classes.StateError('the write was refused, because another attempt of its '
        + 'function has made it: give each task its own retryOnConflict()', 'ESTATE');
    }
    for (const name of names) {
      const owner = owners.get(name) ?? { attempt: this, count: 0 };
      if (owner.attempt === this && (owner.count++ > 0 || owners.size < MAX_NAMES)) {
        owners.set(name, owner);
      }
    }
  }

  /** A late task can live for ever, so it is refused only as often as its twins have written. */
  #isTaken(name) {
    const owner = this.#all.owners.get(name);
    return owner !== undefined && owner.attempt !== this
      && (this.state === 'running' || (this.#refusals.get(name) ?? 0) < owner.count);
  }
}

module.exports = { Attempt, Attempts, MAX_NAMES, nameOf };
