// Eight users write and read until stdin ends. Prints the number of their posts.
import assert from 'node:assert/strict';
import { getPayload } from 'payload';
import config from './payload.config.js';

const payload = await getPayload({ config });
let isOver = false;
let posts = 0;
process.stdin.on('end', () => { isOver = true; }).resume();

const create = (collection, data) =>
  payload.create({ collection, data: { ...data, tags: [{ tag: 'a' }, { tag: 'b' }] } });

async function visit(_, user) {
  for (let step = 0; step < 2 || !isOver; step++) {
    const author = await create('authors', { name: `user ${user}` });
    const name = user === 0 && step === 1 ? 'slow' : 'draft';
    const { id } = await create('posts', { name, author: author.id });
    await payload.update({ collection: 'posts', id, data: { name: 'final' } });
    const post = await payload.findByID({ collection: 'posts', id });
    assert.deepEqual([post.name, post.tags.length, post.author.tags.length], ['final', 2, 2]);
    posts++;
  }
}

await Promise.all(Array.from({ length: 8 }, visit));
console.log(posts);
await payload.destroy();
