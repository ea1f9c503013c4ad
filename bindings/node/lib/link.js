'use strict';
// Converts the requests of one connection to promises. It keeps the process alive only while
// somebody waits for an answer or an event.

const { offAbort, onAbort } = require('./abort');
const { isArrayBuffer, isDate } = require('node:util').types;
const native = require('./native');
const { classes, makeError, fromNative } = require('./errors');
const { noteRequest } = require('./retry');
const { NO_SCOPE, scopeAnswered, scopeOf } = require('./scope');
const { makeWaker } = require('./waker');

const CLOSED = 0; // debros_event_type: the last event of a subscription
const AT_ONCE = 1024; // answers and events in one turn of the loop
const ON_ITS_WAY = 1; // a status of blocking calls: no answer yet
const MAX_PENDING = 4096; // the library's default limit
const NO_DEADLINE = 2 ** 32 - 2; // DEBROS_NO_DEADLINE of the library
const LEAVE_MS = 3000; // how long close() waits for requests and transactions
const GRACE_MS = 1000; // in which a canceled call apart usually ends
const WEIGHT = 16 << 20; // of a link for the garbage collector, which then runs after a few
const MAX_TIMER_MS = 2 ** 31 - 1;

function copyOf(value) {
  if (Array.isArray(value)) {
    const copy = value.map(copyOf);
    return value.names ? Object.assign(copy, { names: value.names }) : copy; // see params.js
  }
  if (ArrayBuffer.isView(value)) {
    return new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice();
  }
  if (isArrayBuffer(value)) {
    return value.slice();
  }
  return isDate(value) ? new Date(value) : value;
}

// A client that the program cannot reach any more is closed: a hot reload leaves one behind each
// time. So its waker refers to it weakly, and it is in this set while answers or events can come.
const inUse = new Set();
const forgotten = new FinalizationRegistry(({ waker, connection }) => {
  waker.destroy();
  connection.destroy();
  native.countMemory(-WEIGHT);
});

class Link {
  #isClient;
  #native;
  #waker;
  #waiting = []; // by the number of the request
  #underWay = 0;
  #waits = 0; // see wait()
  #mostUnderWay; // half of the library's limit, because others need requests too
  #mostWithFirst; // the same with those that go first: three quarters
  #queue = new Set(); // requests that were not submitted yet
  #firstQueue = new Set(); // the same for those that go first
  #works = 0; // see beginWork()
  #callsApart = new Map(); // for each function that cancels one, the promise of its end
  #whenIdle = () => {};
  #holds = 0;
  #subscriptions = new Map();
  #lastSubscription = 0;
  #closing = null;
  #isStopping = false; // close() has ended its wait
  whenStopping = new Set(); // functions that are called then, before the locks are released

  constructor(config) {
    this.#mostUnderWay = Math.ceil((config.maxPending || MAX_PENDING) / 2);
    this.#mostWithFirst = Math.ceil((config.maxPending || MAX_PENDING) * 3 / 4);
    try {
      this.#native = new native.Connection(config);
      this.#waker = makeWaker(this.#native, Link.#drainer(new WeakRef(this)));
    } catch (error) {
      this.#native?.destroy();
      throw fromNative(error);
    }
    this.#waker.unref();
    this.#isClient = config.client;
    forgotten.register(this, { waker: this.#waker, connection: this.#native }, this);
    native.countMemory(WEIGHT);
  }

  static #drainer(weak) {
    return () => {
      const link = weak.deref();
      return link !== undefined && link.#drain();
    };
  }

  #noteUse() {
    const isUsed = !this.#isClient || this.#holds > 0 || this.#subscriptions.size > 0;
    inUse[isUsed && !this.#waker.destroyed ? 'add' : 'delete'](this);
  }

  /** Creates a link after its node or client has started. */
  static async open(config, signal) {
    const link = new Link(config);
    try {
      await link.request('start', [], { signal });
    } catch (error) {
      link.destroy();
      throw error;
    }
    return link;
  }

  /**
   * Calls a method of the compiled part. `read` converts the answer to the result. options.signal
   * cancels the request; a write may still be applied.
   */
  async request(method, args, options, read, queue = this.#queue) {
    noteRequest(method);
    try {
      return await this.#send(method, args, options, read, queue);
    } catch (error) {
      if (error instanceof classes.DebrosError) {
        Error.captureStackTrace(error, this.request); // the caller's stack, not that of drain()
      }
      throw error;
    }
  }

  /** A request that may wait for ever. Those leave room for the others; close() cancels them. */
  async wait(method, args, options) {
    if (this.#waits >= Math.floor(this.#mostUnderWay / 2)) {
      throw new classes.BusyError(`${this.#waits} takes wait already: raise maxPending of the `
        + 'connection, or open another one', 'EBUSY');
    }
    this.#waits++;
    try {
      return await this.request(method, args, { ...options, isWait: true });
    } finally {
      this.#waits--;
    }
  }

  /** For the holder of a lease. The requests under way may all wait for it, so it goes first. */
  requestFirst(method, args, options) {
    return this.request(method, args, options, undefined, this.#firstQueue);
  }

  #hasRoom(queue) {
    return this.#underWay < (queue === this.#queue ? this.#mostUnderWay : this.#mostWithFirst);
  }

  #send(method, args, { signal, timeout = 0, txEntry, onCounters, isWait } = {}, read, queue) {
    signal?.throwIfAborted();
    return new Promise((resolve, reject) => {
      const scope = scopeOf(txEntry ?? args[0]);
      const request = {
        method, args, timeout, scope, read, queue, signal, onCounters, resolve, reject,
        isWait, abort: undefined,
      };
      // After stop the library refuses requests.
      if ((queue.size === 0 && this.#hasRoom(queue)) || this.#isStopping) {
        this.#begin(request);
      } else {
        this.#enqueue(request);
      }
    });
  }

  #begin(request) {
    const { method, args, timeout, scope, signal, onCounters, reject } = request;
    let number;
    try {
      if (scope) {
        this.#native.setScope(...scope.args);
      }
      if (onCounters) {
        this.#native.wantCounters(true);
      }
      number = this.#native[method](timeout === Infinity ? NO_DEADLINE : timeout, ...args);
    } catch (error) {
      reject(fromNative(error));
      return;
    } finally {
      if (onCounters) {
        this.#native.wantCounters(false);
      }
      if (scope) {
        this.#native.setScope(...NO_SCOPE.args);
      }
    }
    if (signal) {
      request.abort = () => this.#native.cancel(number);
      onAbort(signal, request.abort);
    }
    this.#waiting[number] = request;
    this.#underWay++;
    this.hold();
    if (request.isWait && this.isClosing) {
      this.#native.cancel(number);
    }
  }

  /** The request begins when others have their answers. */
  #enqueue(request) {
    const { signal, reject } = request;
    request.args = copyOf(request.args); // the caller may change them meanwhile
    if (signal) {
      request.abort = () => {
        this.#dequeue(request);
        reject(signal.reason);
        this.#tellIdle();
      };
      onAbort(signal, request.abort);
    }
    request.queue.add(request);
    this.hold();
  }

  #dequeue(request) {
    request.queue.delete(request);
    offAbort(request.signal, request.abort);
    this.release();
  }

  /** Until endWork(), more requests will follow, and close() waits for them. */
  beginWork() {
    this.#works++;
  }

  endWork() {
    this.#works--;
    this.#tellIdle();
  }

  get #isIdle() {
    return this.#underWay + this.#works + this.#queue.size + this.#firstQueue.size === 0;
  }

  #tellIdle() {
    if (this.#isIdle) {
      this.#whenIdle();
    }
  }

  /** Waits a limited time for the requests. Those that have not begun by then are canceled. */
  async #finishRequests(timeout) {
    this.#waiting.forEach((request, number) => request?.isWait && this.#native.cancel(number));
    if (!this.#isIdle) {
      await new Promise((resolve) => {
        const timer = setTimeout(resolve, Math.min(timeout, MAX_TIMER_MS));
        this.#whenIdle = () => resolve(clearTimeout(timer));
      });
    }
    await null; // A listener may call close(), which must find #closing.
    this.#isStopping = true;
    this.whenStopping.forEach((tell) => tell());
    for (const request of [...this.#firstQueue, ...this.#queue]) {
      this.#dequeue(request);
      request.reject(new classes.CanceledError('the connection was closed', 'ECANCELED'));
    }
  }

  #beginQueued() {
    for (const queue of [this.#firstQueue, this.#queue]) {
      for (const request of queue) {
        if (!this.#hasRoom(queue)) {
          break;
        }
        this.#dequeue(request);
        this.#begin(request);
      }
    }
    this.#tellIdle(); // the library may have refused the last ones
  }

  /**
   * Calls a blocking method on a separate thread. `progress` is called with its progress. If it
   * returns false or throws, the call is canceled.
   */
  apart(method, args, { signal } = {}, progress = undefined) {
    signal?.throwIfAborted();
    let call, failure;
    const giveUp = () => this.#native.giveUp(call);
    const answer = new Promise((resolve, reject) => {
      const tell = (what) => {
        try {
          if (failure === undefined && progress?.(...what) === false) {
            giveUp();
          }
        } catch (error) {
          failure = error;
          giveUp();
        }
      };
      const told = (status, what) => {
        if (status === ON_ITS_WAY) {
          tell(what);
          return;
        }
        offAbort(signal, giveUp);
        this.#native.forget(call);
        if (failure !== undefined) {
          reject(failure);
        } else if (status === 0) {
          resolve(what);
        } else {
          reject(signal?.aborted ? signal.reason : makeError(status, ...what));
        }
      };
      try {
        call = this.#native[method](told, ...args);
      } catch (error) {
        throw fromNative(error);
      }
      onAbort(signal, giveUp);
    });
    const forget = () => this.#callsApart.delete(giveUp);
    this.#callsApart.set(giveUp, answer.then(forget, forget));
    return answer;
  }

  /** A lock that is taken just now must be released while the connection still works. */
  async #endCallsApart() {
    this.#callsApart.forEach((_, giveUp) => giveUp());
    let timer;
    await Promise.race([Promise.all(this.#callsApart.values()),
      new Promise((resolve) => { timer = setTimeout(resolve, GRACE_MS); })]);
    clearTimeout(timer);
  }

  /** Creates a subscription. `told` is called with the type and the content of each event. */
  listen(told) {
    do { // the addon takes 32 bits, and 0 is none
      this.#lastSubscription = (this.#lastSubscription % 0xffffffff) + 1;
    } while (this.#subscriptions.has(this.#lastSubscription));
    this.#subscriptions.set(this.#lastSubscription, told);
    this.#noteUse();
    return this.#lastSubscription;
  }

  unlisten(subscription) {
    this.#subscriptions.delete(subscription);
    this.#noteUse();
  }

  closeFeed(feed) {
    this.#native.close(feed);
  }

  /** Keeps the process alive, like a timer, until release() was called as often. */
  hold() {
    if (this.#holds++ === 0) {
      this.#waker.ref();
      this.#noteUse();
    }
  }

  release() {
    if (--this.#holds === 0) {
      this.#waker.unref();
      this.#noteUse();
    }
  }

  get isClosing() {
    return this.#closing !== null;
  }

  /** close() does not wait any more. */
  get isStopping() {
    return this.#isStopping;
  }

  /** Waits up to `timeout` for requests and transactions, then closes. */
  close(timeout = LEAVE_MS) {
    if (typeof timeout !== 'number' || !(timeout >= 0)) {
      return Promise.reject(new RangeError(`timeout must be milliseconds, not ${timeout}`));
    }
    this.#closing ??= this.#leave(timeout);
    return this.#closing;
  }

  async #leave(timeout) {
    try {
      await this.#finishRequests(timeout);
      await this.#endCallsApart();
      if (this.#native.hasLocks()) {
        await this.apart('releaseLocks', []);
      }
      await this.request('stop', []);
    } catch (error) {
      if (error.code !== 'ESTATE') { // it has already stopped by itself
        throw error;
      }
    } finally {
      this.destroy();
    }
  }

  destroy() {
    if (forgotten.unregister(this)) {
      native.countMemory(-WEIGHT);
    }
    this.#waker.destroy();
    this.#noteUse();
    this.#tell(this.#native.destroy());
  }

  /** Synchronous methods of the compiled part. */
  ask(method, ...args) {
    try {
      return this.#native[method](...args);
    } catch (error) {
      throw fromNative(error);
    }
  }

  #drain() {
    this.#tell(this.#native.drain(AT_ONCE));
    this.#beginQueued();
    return true;
  }

  #tell(told) {
    for (let i = 0; i < told.length; i += 3) {
      if (told[i] < 0) {
        this.#tellEvent(-told[i], told[i + 1], told[i + 2]);
      } else {
        this.#finish(told[i], told[i + 1], told[i + 2]);
      }
    }
  }

  #tellEvent(subscription, type, what) {
    this.#subscriptions.get(subscription)?.(type, what);
    if (type === CLOSED) {
      this.unlisten(subscription);
    }
  }

  #finish(number, status, answer) {
    const { resolve, reject, read, scope, signal, onCounters, abort } = this.#waiting[number];
    onCounters?.(this.#native.takeCounters(number));
    if (scope) {
      scopeAnswered(scope);
    }
    this.#waiting[number] = undefined;
    offAbort(signal, abort);
    this.#underWay--;
    this.release();
    if (status === 0) {
      resolve(read ? read(answer) : answer);
    } else if (signal?.aborted) {
      reject(signal.reason);
    } else {
      reject(makeError(status, ...answer));
    }
    this.#tellIdle();
  }
}

module.exports = { GRACE_MS, Link, copyOf };
