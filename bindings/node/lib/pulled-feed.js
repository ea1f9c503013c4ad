'use strict';
// A feed whose events wait in the library until they are read, so that none is dropped.

const { offAbort, onAbort } = require('./abort');
const { dueTurn } = require('./turns');

class PulledFeed {
  #link;
  #feed;
  #signal;
  #isEndless; // then the end of the connection is no error
  #number; // undefined: it is closed
  #error; // it is thrown again, or the end would say that nothing is missing
  #arrival; // a promise, while somebody waits
  #wake = () => {};
  #abort = () => this.close();

  constructor(link, feed, signal, isEndless = false) {
    this.#link = link;
    this.#feed = feed;
    this.#signal = signal;
    this.#isEndless = isEndless;
    this.#number = link.listen(() => this.#wake());
    onAbort(signal, this.#abort);
  }

  /** The next event; undefined after the last one. The end, and each error, close the feed. */
  async next() {
    try {
      const turn = dueTurn();
      if (turn) {
        await turn;
      }
      let event;
      while ((event = this.#take()) === null) {
        await (this.#arrival ??= this.#wait());
      }
      if (event !== undefined) {
        return event;
      }
    } catch (error) {
      if (!(this.#isEndless && this.#link.isStopping)) {
        this.#error = this.#isEndless ? undefined : error;
        this.close();
        throw error;
      }
    }
    return this.close();
  }

  #take() {
    this.#signal?.throwIfAborted();
    if (this.#error !== undefined) {
      throw this.#error;
    }
    return this.#number === undefined ? undefined : this.#link.ask('takeRows', this.#feed);
  }

  async #wait() {
    this.#link.hold();
    try {
      await new Promise((resolve) => {
        this.#wake = resolve;
        if (!this.#link.ask('awaitRows', this.#feed, this.#number)) {
          resolve();
        }
      });
    } finally {
      this.#arrival = undefined;
      this.#link.release();
    }
  }

  close() {
    if (this.#number !== undefined) {
      offAbort(this.#signal, this.#abort);
      this.#link.unlisten(this.#number);
      this.#number = undefined;
      this.#link.ask('endRows', this.#feed);
      this.#wake();
    }
  }
}

module.exports = { PulledFeed };
