import type { Appended, Bytes, CallOptions, Statement, StreamInfo, StreamMessage, Taken } from '../index.js';

export interface PostOptions {
  topic?: string;
  /** The message is not appended while the stream has one with this id. */
  id?: string;
}

export interface StreamPost extends PostOptions {
  payload: Bytes;
}

/** A message that was taken, or its receipt. */
export type Receipt = StreamMessage | string;

export interface ConsumedMessage extends StreamMessage {
  /** Messages that `maxMessages` has deleted before their acknowledgement, since the last one. */
  missed: number;
}

export interface StreamReadOptions extends CallOptions {
  /** A position, a `seq`, or 'now'. Default: it begins with the oldest message. */
  after?: string | number | bigint | null;
  /** Waits for new messages at the end. */
  follow?: boolean;
}

/** What is missing stays as it is, or has its default. */
export interface StreamSettings extends CallOptions {
  /** Older messages go when all consumers have acknowledged them. Default: 7 days. It can be Infinity. */
  keep?: number;
  /** More are deleted in any case. Default: 0, no limit. */
  maxMessages?: number;
}

/** What is missing stays as it is, or has its default. */
export interface ConsumerSettings extends CallOptions {
  /** A new consumer skips the messages that exist. */
  onlyNew?: boolean;
  /** After this time a taken message is due again. Default: 30,000. */
  ackWait?: number;
  /** After so many, a message goes to the stream NAME_dead. Default: 5. 0: never. */
  attempts?: number;
  /** Messages that are taken, and not acknowledged. Default: 1,000. */
  maxPending?: number;
}

/** The messages of a stream. After a GapError or a ResyncError, loop over it again or close it. */
export class StreamReader implements AsyncIterableIterator<StreamMessage> {
  private constructor();
  /** Where it is: read() can go on `after` it. */
  readonly position: string;
  next(): Promise<IteratorResult<StreamMessage, undefined>>;
  return(): Promise<IteratorResult<StreamMessage, undefined>>;
  close(): void;
  [Symbol.asyncIterator](): this;
  [Symbol.asyncDispose](): Promise<void>;
}

/** The streams of a namespace: messages that last. Times are milliseconds. */
export class Streams {
  private constructor();
  append(stream: string, payload: Bytes, options?: PostOptions & CallOptions): Promise<Appended>;
  /** Appends up to 1,000 messages in order, or none. */
  appendMany(stream: string, posts: readonly StreamPost[], options?: CallOptions): Promise<Appended>;
  /** For the list of transaction(). */
  appendStatement(stream: string, payload: Bytes, options?: PostOptions): Statement;
  read(stream: string, options?: StreamReadOptions): Promise<StreamReader>;
  /** Takes up to `count` (1) messages. The result has none if none comes within `wait` (0). */
  take(stream: string, consumer: string, options?: CallOptions & { count?: number; wait?: number }): Promise<Taken>;
  /** Takes `count` (1) messages at a time, until the connection is closed. Acknowledge each one. */
  consume(stream: string, consumer: string, options?: CallOptions & { count?: number }): AsyncGenerator<ConsumedMessage, void>;
  /** Acknowledges all, or none. ConflictError: a receipt is stale. */
  ack(messages: Receipt | readonly Receipt[], options?: CallOptions): Promise<void>;
  /** For the list of transaction(). */
  ackStatement(message: Receipt): Statement;
  /** Makes messages due after `delay`. Until they are taken again, the receipts count. */
  retry(messages: Receipt | readonly Receipt[], options?: CallOptions & { delay?: number }): Promise<void>;
  /** Creates a stream, or changes its settings. */
  create(stream: string, settings?: StreamSettings): Promise<void>;
  /** Deletes a stream with its messages and consumers. */
  drop(stream: string, options?: CallOptions): Promise<void>;
  /** Creates a consumer, or changes its settings. */
  createConsumer(stream: string, consumer: string, settings?: ConsumerSettings): Promise<void>;
  dropConsumer(stream: string, consumer: string, options?: CallOptions): Promise<void>;
  /** From now on the stream gets the row changes of these tables. */
  capture(stream: string, tables: string | readonly string[], options?: CallOptions): Promise<void>;
  dropCapture(stream: string, tables: string | readonly string[], options?: CallOptions): Promise<void>;
  /** Deletes old messages now, and returns how many. `keep` counts only this time. */
  trim(stream: string, options?: CallOptions & { keep?: number }): Promise<number>;
  list(options?: CallOptions): Promise<StreamInfo[]>;
  show(stream: string, options?: CallOptions): Promise<StreamInfo>;
}
