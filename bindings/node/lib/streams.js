'use strict';
// Streams: messages that last. See docs/use/streams.md.

const native = require('./native');
const { offAbort, onAbort } = require('./abort');
const { classes, fromNative } = require('./errors');
const { checkOptions, warn } = require('./options');
const { itemsOf } = require('./pages');
const { PulledFeed } = require('./pulled-feed');

const GAP = 12, RESYNC = 13; // debros_event_type
const ACK_SQL = native.ackSql();

const listOf = (items) => (Array.isArray(items) ? items : [items]);

function flatPost(post) {
  if (!('payload' in Object(post))) {
    throw new TypeError('a message has no payload: write it as { payload, topic, id }');
  }
  if (!('seq' in post)) { // a message of a stream can be appended as it is
    checkOptions('this append', post, ['payload', 'topic', 'id']);
  }
  const { payload, topic = '', id = '' } = post;
  return [payload, topic, id];
}

function receiptOf(message) {
  const receipt = message?.receipt ?? message;
  if (typeof receipt !== 'string' || receipt === '') {
    throw new TypeError('the message has no receipt: get it from take() or consume()');
  }
  return receipt;
}

function postOf(payload, options) {
  checkOptions('this append', options, ['topic', 'id']);
  return { payload, topic: options.topic, id: options.id };
}

/** `ns` is the name of a namespace, or [name, seal]. */
function appendStatement(ns, stream, payload, options = {}) {
  if (Array.isArray(ns)) {
    warn(`streams have no seal, so an append with the seal '${ns[1]}' is not encrypted: `
      + 'use the plain namespace, and seal()', 'DEBROS_NOT_SEALED');
  }
  try {
    return native.appendStatement(stream, flatPost(postOf(payload, options)));
  } catch (error) {
    throw fromNative(error);
  }
}

const ackStatement = (message) => [ACK_SQL, [receiptOf(message)]];

const messagesOf = ({ messages, gap }) =>
  messages.map((message, i) => Object.assign(message, { missed: i === 0 ? gap : 0 }));

/** After a GapError or a ResyncError, the next loop over it continues. */
class StreamReader {
  #feed;

  constructor(feed, position) {
    this.#feed = feed;
    this.position = position;
  }

  async next() {
    const event = await this.#feed.next();
    if (event === undefined) {
      return { value: undefined, done: true };
    }
    const { type, count, message } = event;
    this.position = message.position;
    if (type === GAP) {
      const text = `${count} messages were deleted unread: keep them for longer`;
      throw Object.assign(new classes.GapError(text, ''), { count });
    }
    if (type === RESYNC) {
      throw new classes.ResyncError(
        'the position is of another history: build your state again', '');
    }
    return { value: message, done: false };
  }

  async return(value) {
    this.close();
    return { value, done: true };
  }

  close() {
    this.#feed.close();
  }

  [Symbol.asyncIterator]() {
    return this;
  }

  async [Symbol.asyncDispose]() {
    this.close();
  }
}

class Streams {
  #link;
  #ns;

  constructor(link, ns) {
    this.#link = link;
    this.#ns = ns;
  }

  #request(method, args, options) {
    return this.#link.request(method, [this.#ns, ...args], options);
  }

  append(stream, payload, options = {}) {
    const { signal, timeout } = options;
    return this.appendMany(stream, [postOf(payload, options)], { signal, timeout });
  }

  async appendMany(stream, posts, options) {
    checkOptions('this append', options);
    return this.#request('streamAppend', [stream, posts.map(flatPost)], options);
  }

  appendStatement(stream, payload, options) {
    return appendStatement(this.#ns, stream, payload, options);
  }

  async read(stream, options = {}) {
    checkOptions('streams.read()', options, ['after', 'follow']);
    const { after, follow, signal } = options;
    const { feed, start } =
      await this.#request('streamRead', [stream, String(after ?? ''), Boolean(follow)], options);
    return new StreamReader(new PulledFeed(this.#link, feed, signal, follow), start);
  }

  take(stream, consumer, options = {}) {
    checkOptions('streams.take()', options, ['count', 'wait']);
    const { count = 1, wait = 0 } = options;
    const args = [this.#ns, stream, consumer, count, wait];
    return this.#link[wait > 0 ? 'wait' : 'request']('streamTake', args, options);
  }

  /** A plain generator would end only after its take, whose message then has no reader. */
  consume(stream, consumer, options) {
    const stop = new AbortController();
    const messages = itemsOf(this.#consume(stream, consumer, options, stop), options?.signal);
    for (const name of ['return', 'throw']) {
      const end = messages[name].bind(messages);
      messages[name] = (value) => {
        stop.abort();
        return end(value);
      };
    }
    return messages;
  }

  async* #consume(stream, consumer, options, stop) {
    checkOptions('streams.consume()', options, ['count']);
    const { count, signal, timeout } = options ?? {};
    const abort = () => stop.abort(signal.reason);
    while (!this.#link.isClosing) {
      let taken;
      signal?.throwIfAborted();
      onAbort(signal, abort);
      try {
        taken = await this.take(stream, consumer,
          { count, signal: stop.signal, timeout, wait: Infinity });
      } catch (error) {
        if (this.#link.isClosing || (stop.signal.aborted && !signal?.aborted)) {
          return;
        }
        throw error;
      } finally {
        offAbort(signal, abort);
      }
      yield messagesOf(taken);
    }
  }

  async ack(messages, options) {
    return this.#request('streamAck', [listOf(messages).map(receiptOf)], options);
  }

  ackStatement(message) {
    return ackStatement(message);
  }

  async retry(messages, options = {}) {
    checkOptions('streams.retry()', options, ['delay']);
    const { delay = 0 } = options;
    return this.#request('streamRetry', [listOf(messages).map(receiptOf), delay], options);
  }

  create(stream, options = {}) {
    checkOptions('streams.create()', options, ['keep', 'maxMessages']);
    const { keep, maxMessages } = options;
    return this.#request('streamCreate', [stream, keep, maxMessages], options);
  }

  drop(stream, options) {
    return this.#request('streamDrop', [stream], options);
  }

  createConsumer(stream, consumer, options = {}) {
    checkOptions('streams.createConsumer()', options,
      ['onlyNew', 'ackWait', 'attempts', 'maxPending']);
    const { onlyNew, ackWait, attempts, maxPending } = options;
    return this.#request('consumerCreate',
      [stream, consumer, Boolean(onlyNew), ackWait, attempts, maxPending], options);
  }

  dropConsumer(stream, consumer, options) {
    return this.#request('consumerDrop', [stream, consumer], options);
  }

  capture(stream, tables, options) {
    return this.#request('streamCapture', [stream, listOf(tables), true], options);
  }

  dropCapture(stream, tables, options) {
    return this.#request('streamCapture', [stream, listOf(tables), false], options);
  }

  trim(stream, options = {}) {
    checkOptions('streams.trim()', options, ['keep']);
    const { keep } = options;
    return this.#request('streamTrim', [stream, keep], options);
  }

  list(options) {
    return this.#request('streamList', [], options);
  }

  show(stream, options) {
    return this.#request('streamShow', [stream], options);
  }
}

module.exports = { StreamReader, Streams, ackStatement, appendStatement };
