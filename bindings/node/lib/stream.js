'use strict';
// The rows of a result of any size. They stay on the member until they are read.

const { itemsOf } = require('./pages');
const { PulledFeed } = require('./pulled-feed');
const { toObjects } = require('./rows');

async function* partsOf(link, args, options) {
  const feed = new PulledFeed(link, await link.request('stream', args, options), options.signal);
  try {
    for (let part; (part = await feed.next()) !== undefined;) {
      yield toObjects(part);
    }
  } finally {
    feed.close();
  }
}

/** `args` are those of a query. The query begins when the first row is read. */
const stream = (link, args, options) => itemsOf(partsOf(link, args, options), options.signal);

module.exports = { stream };
