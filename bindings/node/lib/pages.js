'use strict';
// A loop over items that arrive in pages.

const { dueTurn } = require('./turns');

/**
 * A generator of the items in `pages`. A plain one would end after an error as if nothing were
 * missing. This one throws the error again, also for a next() that was already waiting.
 */
function itemsOf(pages, signal) {
  let failure;
  const items = (async function* () {
    try {
      for await (const page of pages) {
        for (const item of page) {
          const turn = dueTurn();
          if (turn) {
            await turn;
          }
          signal?.throwIfAborted();
          yield item;
        }
      }
    } catch (error) {
      failure = { error };
      throw error;
    }
  })();
  const next = items.next.bind(items);
  const check = (step) => (step.done && failure ? Promise.reject(failure.error) : step);
  items.next = () => next().then(check);
  return items;
}

module.exports = { itemsOf };
