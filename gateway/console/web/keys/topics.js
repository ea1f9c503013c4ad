// Messages as they come, a form to publish one, and who subscribes.
/** @import { Visit } from '../core/types.js' */
import { get, write } from '../core/api.js';
import { count, oneLine } from '../core/format.js';
import { poll } from '../core/poll.js';
import { can } from '../core/session.js';
import { button, field, input } from '../ui/controls.js';
import { ask } from '../ui/dialog.js';
import { h } from '../ui/dom.js';
import { empty, needsRole } from '../ui/states.js';
import { table } from '../ui/table.js';
import { toast } from '../ui/toast.js';
import { tail } from './tail.js';

const REPLAYED = 20;

/** @param {string} topic */
function pathOf(topic) {
  // A browser would resolve "." and "..". With a third dot, the node says what is wrong.
  return `topics/${encodeURIComponent(/^\.\.?$/.test(topic) ? '...' : topic)}`;
}

/** @param {string} ns */
function publishButton(ns) {
  const topic = input({ class: 'mono', placeholder: 'orders.new', required: true });
  const payload = h('textarea', { class: 'mono', rows: 5, spellcheck: 'false' });
  const publish = async () => await ask({
    title: 'Publish a message',
    content: [field('Topic', topic), field('Message', payload)],
    verb: 'Publish',
    act: () => write(pathOf(topic.value), { ns, method: 'POST', body: payload.value }),
  }) && toast('Published.');
  return button('Publish', publish, { icon: 'plus' });
}

/** @param {Visit} visit */
function subscriptions({ ns, signal }) {
  const list = table({
    name: 'Subscriptions',
    key: (/** @type {{pattern: string, group: string, peers: number}} */ topic) =>
      JSON.stringify([topic.pattern, topic.group]),
    empty: () => empty('topic', 'No subscriptions', 'Nobody listens in this namespace.'),
    columns: [
      { title: 'Subscriptions', kind: 'mono wrap', cell: (topic) => [oneLine(topic.pattern, 80),
        topic.group && h('span', 'aside', `group ${oneLine(topic.group, 40)}`)] },
      { title: 'Peers', kind: 'number', cell: (topic) => count(topic.peers) },
    ],
  });
  poll({
    ms: 3000, signal, fail: list.fail,
    load: () => get('admin/topics', { ns, signal }),
    show: ({ topics }) => list.show(topics),
  });
  return h('section', 'subscriptions', list.element);
}

/** @param {Visit} visit */
export function topics(visit) {
  const { ns } = visit;
  const publish = can('publisher', ns) && publishButton(ns);
  if (!can('reader', ns)) {
    return publish ? empty('topic', 'This token can only publish',
      `To follow messages, it needs the role reader for ${ns}.`, publish)
      : needsRole('use topics here', 'reader', ns);
  }
  return h('div', 'topics', tail(visit, {
    label: 'Pattern, such as orders.*', first: '>', noun: 'message', tools: [publish],
    hint: 'In a pattern, * stands for one word, and > for the rest of the topic.',
    path: (pattern, isFirst) => `${pathOf(pattern || '>')}?last=${isFirst ? REPLAYED : 0}`,
  }), subscriptions(visit));
}
