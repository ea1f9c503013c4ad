'use strict';
// The rows of a result of any size. They stay on the member until they are read.

const { offAbort, onAbort } = require('./abort');
const { toObjects } = require('./rows');

/** `args` are those of a query. The query begins when the first row is read. */
async function* stream(link, args, options) {
  const { signal } = options;
  const feed = await link.request('stream', args, options);
  let wake = () => {};
  const number = link.listen(() => wake());
  const abort = () => wake();
  onAbort(signal, abort);
  link.hold();
  try {
    for (;;) {
      signal?.throwIfAborted();
      const part = link.ask('takeRows', feed);
      if (part === undefined) {
        return;
      }
      if (part === null) {
        await new Promise((resolve) => {
          wake = resolve;
          if (!link.ask('awaitRows', feed, number)) {
            resolve();
          }
        });
      } else {
        yield* toObjects(part);
      }
    }
  } finally {
    link.release();
    offAbort(signal, abort);
    link.unlisten(number);
    link.ask('endRows', feed);
  }
}

module.exports = { stream };
