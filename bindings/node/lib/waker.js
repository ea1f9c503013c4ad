'use strict';
// Calls a function when a connection has answers or events. A waker has ref(), unref(),
// destroy() and `destroyed`, like a socket.

const net = require('node:net');
const { setImmediate } = require('node:timers');

/** See native/waker_windows.hpp. */
class WindowsWaker {
  #connection;
  destroyed = false;

  constructor(connection, wake) {
    this.#connection = connection;
    // Node.js ignores exceptions of functions that the compiled part calls.
    connection.wakeBy(() => setImmediate(() => this.destroyed || wake()));
  }

  ref() {
    this.#connection.keepProcess(true);
  }

  unref() {
    this.#connection.keepProcess(false);
  }

  /** The compiled half ends with its connection. */
  destroy() {
    this.destroyed = true;
  }
}

function makeWaker(connection, wake) {
  if (process.platform === 'win32') {
    return new WindowsWaker(connection, wake);
  }
  const onread = { buffer: Buffer.alloc(16), callback: wake };
  return new net.Socket({ fd: connection.eventFd(), writable: false, onread });
}

module.exports = { makeWaker };
