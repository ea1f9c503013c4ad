'use strict';
// A lock of the whole cluster. A thread of the compiled part renews it.

const { offAbort, onAbort } = require('./abort');
const { classes } = require('./errors');
const { GRACE_MS } = require('./link');

const PAUSE = 250; // the most milliseconds between two checks whether it is lost

class Lock {
  #link;
  #lock;
  #number;
  #lost = new AbortController();
  #timer;
  #released;
  #end = () => {
    this.#stopLooking();
    this.#lose();
  };

  constructor(link, lock, number) {
    this.#link = link;
    this.#lock = lock;
    this.#number = number;
    this.#lookLater();
    link.whenStopping.add(this.#end);
  }

  static async take(link, ns, name, { ttl = 10_000, ttlMs = ttl, wait = -1, ...options } = {}) {
    const { signal } = options;
    if (link.isStopping) {
      await link.close(); // then the take is refused
    }
    const taking = link.apart('lock', [ns, name, ttlMs, wait], options);
    // The thread hears of the signal only between its requests, which can wait for a majority.
    return new Promise((resolve, reject) => {
      let timer, isAbandoned;
      const abandon = () => {
        isAbandoned = true;
        reject(signal.reason);
      };
      const abort = () => { timer = setTimeout(abandon, GRACE_MS); };
      onAbort(signal, abort);
      taking.finally(() => {
        offAbort(signal, abort);
        clearTimeout(timer);
      }).then(([lock, high, low]) => {
        if (link.isStopping) { // close() releases it
          throw new classes.CanceledError('the connection was closed', 'ECANCELED');
        }
        const taken = new Lock(link, lock, (BigInt(high) << 32n) | BigInt(low));
        return isAbandoned ? taken.release() : resolve(taken);
      }).catch(reject);
    });
  }

  /** A fencing token, which increases each time that the lock is taken. */
  get number() {
    return Number(this.#number);
  }

  /** The same as a BigInt, which is exact above 2^53 too. */
  get exactNumber() {
    return this.#number;
  }

  /** Time in milliseconds for which nobody else can take the lock; 0: it may be lost. */
  get left() {
    return this.#released ? 0 : this.#link.ask('lockLeft', this.#lock);
  }

  /** Aborted with a LockLostError if the lock is lost. */
  get signal() {
    return this.#lost.signal;
  }

  /** Releases the lock. Rejects with a LockLostError if the lock was lost. */
  release() {
    this.#released ??= this.#letGo();
    return this.#released;
  }

  async [Symbol.asyncDispose]() {
    await this.release();
  }

  async #letGo() {
    this.#stopLooking();
    if (this.#link.isStopping) {
      await this.#link.close(); // this releases the lock
      return;
    }
    this.#link.beginWork();
    if (!await this.#link.apart('releaseLock', [this.#lock]).finally(() => this.#link.endWork())) {
      throw this.#lose();
    }
  }

  #look() {
    if (this.#link.isStopping || this.#link.ask('lockIsLost', this.#lock)) {
      this.#end();
    } else {
      this.#lookLater();
    }
  }

  #lookLater() {
    this.#timer = setTimeout(() => this.#look(), Math.min(this.left, PAUSE)).unref();
  }

  #stopLooking() {
    clearTimeout(this.#timer);
    this.#link.whenStopping.delete(this.#end);
  }

  #lose() {
    this.#lost.abort(new classes.LockLostError(
      'the lock was lost while it was held: others may have had it', ''));
    return this.#lost.signal.reason;
  }
}

module.exports = { Lock };
