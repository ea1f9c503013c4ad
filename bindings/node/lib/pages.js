'use strict';
// A loop over items that arrive in pages.

/**
 * A generator of the items in `pages`. A plain one would end after an error as if nothing were
 * missing. This one throws the error again.
 */
function itemsOf(pages) {
  const items = (async function* () {
    try {
      for await (const page of pages) {
        yield* page;
      }
    } catch (error) {
      items.next = () => Promise.reject(error);
      throw error;
    }
  })();
  return items;
}

module.exports = { itemsOf };
