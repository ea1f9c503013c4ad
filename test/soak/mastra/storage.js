// Uses Mastra's storage at the URL of the argument, and prints what it reads back.
import { LibSQLStore } from '@mastra/libsql';

const store = new LibSQLStore({ id: 'soak', url: process.argv[2], authToken: process.env.DB_TOKEN });
await store.init();
const memory = await store.getStore('memory');
const workflows = await store.getStore('workflows');
const resourceId = 'ann';
const createdAt = new Date(0);

async function chat(user) {
  const id = `thread-${user}`;
  const metadata = { user, topic: 'Grüße', share: user / 7 };
  await memory.saveThread({ thread: { id, resourceId, title: 'new', metadata, createdAt, updatedAt: createdAt } });
  await memory.saveMessages({
    messages: ['user', 'assistant'].map((role, i) => ({
      id: `${id}-${i}`, threadId: id, resourceId, role, createdAt: new Date(1000 * i),
      content: { format: 2, parts: [{ type: 'text', text: `from the ${role}` }] },
    })),
  });
  await memory.updateThread({ id, title: 'answered', metadata: { done: true } });
  const run = { workflowName: 'answer', runId: id };
  await workflows.persistWorkflowSnapshot({ ...run, snapshot: { runId: id, status: 'running', context: metadata } });
  return {
    thread: { ...await memory.getThreadById({ threadId: id }), updatedAt: null },
    messages: (await memory.listMessages({ threadId: id })).messages,
    found: (await memory.listThreads({ filter: { metadata: { user } } })).threads.map((t) => t.id),
    snapshot: await workflows.loadWorkflowSnapshot(run),
  };
}

console.log(JSON.stringify(await Promise.all([0, 1, 2, 3, 4, 5, 6, 7].map(chat))));
