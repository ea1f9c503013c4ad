'use strict';
// A subscription: an async iterator over its events.

const native = require('./native');
const { offAbort, onAbort } = require('./abort');
const { classes, makeError } = require('./errors');
const { checkOptions, versionBytes } = require('./options');
const { EventQueue } = require('./queue');
const { dueTurn } = require('./turns');

// debros_event_type, debros_overflow, and a status
const CLOSED = 0, MESSAGE = 1, GAP = 2, DROPPED = 3, JOIN = 4, LIST_AGAIN = 8, REFUSED = 10;
const OVERFLOWS = { oldest: 0, newest: 1, close: 3 };
const EBUSY = -18;

const QUEUE_EVENTS = 16384;
const MAX_TIMER_MS = 2 ** 31 - 1;

function readMessage(type, what) {
  return type === MESSAGE ? what : { ...what, joined: type === JOIN };
}

class Subscription {
  refused = 0; // messages that the seal did not open
  #link;
  #queue;
  #overflow;
  #read; // creates an event from its type and content
  #feed;
  #takers = []; // calls of next() that wait
  #end = null; // { error } after its end
  #forgetSignal = () => {};
  #isLooped = false; // else a caller may race next() with a timer, and a ready event must win

  constructor(link, queueEvents, overflow, read) {
    this.#link = link;
    this.#queue = new EventQueue(queueEvents || QUEUE_EVENTS);
    this.#overflow = overflow;
    this.#read = read;
  }

  /** A subscription to messages. It completes when all connected members know it. */
  static async open(link, ns, pattern, options = {}) {
    checkOptions('subscribe()', options, [
      'last', 'since', 'group', 'presence', 'member', 'meta', 'queueEvents', 'queueBytes',
      'overflow',
    ]);
    const { signal, timeout, overflow = 'oldest', queueEvents = QUEUE_EVENTS, ...more } = options;
    if (!Object.hasOwn(OVERFLOWS, overflow)) {
      throw new TypeError(`overflow is 'oldest', 'newest' or 'close', not '${overflow}'`);
    }
    const settings = Object.assign(new native.SubscribeOptions(), more,
      { queueEvents, overflow: OVERFLOWS[overflow] });
    const subscription = new Subscription(link, queueEvents, overflow, readMessage);
    await subscription.#begin('subscribe', (number) => [ns, number, pattern, settings],
      { signal, timeout });
    return subscription;
  }

  /** A subscription to changes of keys. `read` creates the events for changes and losses. */
  static async watch(link, ns, key, { signal, timeout, exact = false, after = '' }, read) {
    const version = versionBytes(after);
    const subscription = new Subscription(link, QUEUE_EVENTS, 'listAgain', read);
    await subscription.#begin('kvWatch',
      (number) => [ns, number, key, exact, version], { signal, timeout });
    return subscription;
  }

  async #begin(method, args, options) {
    const number = this.#link.listen((type, what) => this.#told(type, what));
    try {
      this.#feed = await this.#link.request(method, args(number), options);
    } catch (error) {
      this.#link.unlisten(number);
      throw error;
    }
    this.#endWith(options.signal);
  }

  next() {
    const turn = this.#isLooped ? this.#dueTurn() : undefined;
    return turn ? turn.then(() => this.#next()) : this.#next();
  }

  #dueTurn() {
    return this.#queue.length > 0 ? dueTurn() : undefined;
  }

  async #next() {
    if (this.#queue.length > 0) {
      return { value: this.#queue.take(), done: false };
    }
    return new Promise((resolve, reject) => {
      this.#takers.push({ resolve, reject });
      this.#link.hold();
      if (this.#end) {
        this.#tellEnd();
      }
    });
  }

  /** Like next(), but a wait that has ended takes no later event, as Promise.race() would. */
  async receive({ timeout = Infinity, signal } = {}) {
    if (typeof timeout !== 'number' || !(timeout >= 0)) {
      throw new RangeError(`timeout must be milliseconds, not ${timeout}`);
    }
    const turn = this.#dueTurn();
    if (turn) {
      await turn;
    }
    signal?.throwIfAborted();
    const place = this.#takers.length;
    const next = this.#next();
    const taker = this.#takers[place];
    const abort = () => this.#dismiss(taker, signal.reason);
    const expire = () => this.#dismiss(taker, new classes.TimedOutError(
      `nothing has arrived in ${timeout} ms: the next call continues`, 'ETIMEDOUT'));
    const timer = taker && timeout <= MAX_TIMER_MS ? setTimeout(expire, timeout) : undefined;
    onAbort(signal, abort);
    try {
      return (await next).value;
    } finally {
      clearTimeout(timer);
      offAbort(signal, abort);
    }
  }

  #dismiss(taker, error) {
    const place = this.#takers.indexOf(taker);
    if (place >= 0) {
      this.#takers.splice(place, 1);
      this.#link.release();
      taker.reject(error);
    }
  }

  async return(value) {
    this.close();
    return { value, done: true };
  }

  [Symbol.asyncIterator]() {
    this.#isLooped = true;
    return this;
  }

  /** Ends the subscription at once and drops waiting events. You can call it twice. */
  close() {
    this.#queue.clear();
    this.#stop();
  }

  async [Symbol.asyncDispose]() {
    this.close();
  }

  #endWith(signal) {
    const abort = () => this.#stop(signal.reason);
    if (signal?.aborted) {
      abort();
    } else if (signal) {
      onAbort(signal, abort);
      this.#forgetSignal = () => offAbort(signal, abort);
    }
  }

  #told(type, what) {
    if (this.#end) {
      return;
    }
    if (type === CLOSED) {
      this.#finish(what[0] === 0 || this.#link.isStopping ? undefined : makeError(...what));
    } else if (this.#overflow !== 'listAgain' && (type === GAP || type === DROPPED)) {
      this.#queue.miss(what);
    } else if (this.#overflow !== 'listAgain' && type === REFUSED) {
      this.refused += 1;
      this.#queue.miss(1);
    } else {
      try {
        this.#push(this.#read(type, what));
      } catch (error) {
        this.#stop(error);
      }
    }
  }

  #push(event) {
    if (this.#queue.isFull) {
      if (this.#overflow === 'close') {
        this.#stop(makeError(EBUSY, 'the queue of the subscription was full'));
        return;
      }
      if (this.#overflow === 'newest') {
        this.#queue.miss(1);
        return;
      }
      if (this.#overflow === 'listAgain') {
        this.#queue.clear();
        this.#queue.push(this.#read(LIST_AGAIN));
      } else {
        this.#queue.dropFirst();
      }
    }
    this.#queue.push(event);
    if (this.#takers.length > 0) {
      this.#takers.shift().resolve({ value: this.#queue.take(), done: false });
      this.#link.release();
    }
  }

  #stop(error) {
    this.#link.closeFeed(this.#feed);
    this.#finish(error);
  }

  #finish(error) {
    this.#end ??= { error };
    this.#forgetSignal();
    this.#tellEnd();
  }

  /** An error is thrown only once. */
  #tellEnd() {
    for (const taker of this.#takers.splice(0)) {
      const { error } = this.#end;
      this.#end.error = undefined;
      if (error === undefined) {
        taker.resolve({ value: undefined, done: true });
      } else {
        taker.reject(error);
      }
      this.#link.release();
    }
  }
}

module.exports = { Subscription };
