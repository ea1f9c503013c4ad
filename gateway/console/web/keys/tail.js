// The newest events of a feed. It draws at its own pace, however fast they come.
/** @import { ServerEvent } from '../core/lines.js' */
/** @import { Visit } from '../core/types.js' */
/** @import { Child } from '../ui/dom.js' */
import { bytesOf, readable, toHexLines, toText } from '../core/bytes.js';
import { clock, compact, count, date, messageOf, oneLine, plural, sentence, shortId, size }
  from '../core/format.js';
import { poll } from '../core/poll.js';
import { badge, button, light, searchBox } from '../ui/controls.js';
import { inspect } from '../ui/dialog.js';
import { arrowKeys, fill, h, update } from '../ui/dom.js';
import { icon } from '../ui/icons.js';
import { empty, notice } from '../ui/states.js';
import { follow } from './feed.js';

const MAX_EVENTS = 200;
const MAX_EVENT_TEXT = 16 << 20; // of the events that are shown, and of those that wait
const DRAW_EVERY_MS = 250;

/** @typedef {ServerEvent & {time: number}} Arrival */

/** @param {Arrival} event */
function row({ type, data, time }) {
  const body = JSON.parse(data);
  const when = h('time', { title: date(body.time_ms ?? time) }, clock(body.time_ms ?? time));
  if (type === 'gap' || type === 'resync') {
    return h('div', 'event lost', when, h('span', {}, type === 'resync' ? 'Changes are missing.'
      : body.count ? `Lost: ${plural(body.count, 'message')}.` : 'Messages may be missing.'));
  }
  const name = oneLine(body.topic ?? readable(bytesOf(body, type === 'message' ? 'topic' : 'key')));
  const bytes = bytesOf(body, type === 'message' ? 'payload' : 'value');
  const onclick = () => inspect(name || 'Message', toText(bytes) ?? toHexLines(bytes));
  return h('button', { type: 'button', class: 'event', onclick }, when, h('span', 'name', name),
    h('span', 'text', type === 'delete' ? badge('Deleted', 'unhealthy') : oneLine(readable(bytes))),
    h('small', {}, body.author && `${shortId(body.author)} · `, body.seq && `#${body.seq} · `,
      type !== 'delete' && size(bytes.length)));
}

/** The last items that fit the limits. */
class Recent {
  /** @type {Arrival[]} */
  items = [];
  length = 0;

  /** @param {Arrival} event */
  push(event) {
    this.items.push(event);
    this.length += event.data.length;
    // One event alone is far below the limit.
    while (this.items.length > MAX_EVENTS || this.length > MAX_EVENT_TEXT) {
      this.length -= this.items.shift()?.data.length ?? 0;
    }
  }
}

/**
 * @param {Visit} visit
 * @param {{label?: string, first?: string, noun: string, hint: string, tools?: Child[],
 *   path: (filter: string, isFirst: boolean) => string}} options Without a label, it has no filter.
 */
export function tail({ ns, signal }, { label = '', first = '', noun, hint, tools = [], path }) {
  let subscription = new AbortController();
  let [waiting, shown] = [new Recent(), new Recent()];
  let [total, isPaused, state] = [0, false, 'Connecting'];
  let sample = { time: 0, total: 0, rate: 0 };
  const status = h('span', 'summary');
  const trouble = h('div');
  const list = h('div', { class: 'events', role: 'group', 'aria-label': `The newest ${noun}s` });
  const quiet = empty('topic', `Waiting for ${noun}s`, hint);
  arrowKeys(list, 'button');

  function clear() {
    [waiting, shown, total] = [new Recent(), new Recent(), 0];
    sample = { time: Date.now(), total: 0, rate: 0 };
    fill(list);
  }

  /** @param {string} filter */
  function subscribe(filter) {
    subscription.abort();
    subscription = new AbortController();
    state = 'Connecting';
    clear();
    follow({
      ns, signal: AbortSignal.any([signal, subscription.signal]),
      path: (isFirst) => path(filter, isFirst),
      event(event) {
        if (event.type === 'ready') {
          state = 'Live';
          return fill(trouble);
        }
        total += event.type === 'gap' || event.type === 'resync' ? 0 : 1;
        waiting.push({ ...event, time: Date.now() });
      },
      broken(error, isFinal) {
        state = isFinal ? 'Stopped' : 'Connecting';
        update(trouble, notice(isFinal ? 'unhealthy' : 'degraded', sentence(messageOf(error))));
      },
    });
  }

  function draw() {
    const time = Date.now();
    if (time - sample.time >= 1000) {
      sample = { time, total, rate: (total - sample.total) * 1000 / (time - sample.time) };
    }
    if (!isPaused) {
      waiting.items.forEach((event) => shown.push(event));
      list.prepend(...waiting.items.map(row).reverse());
      while (list.children.length > shown.items.length) list.lastChild?.remove();
      waiting = new Recent();
    }
    quiet.hidden = list.children.length > 0 || state === 'Stopped';
    const tone = state !== 'Live' ? 'degraded' : isPaused ? '' : 'healthy';
    update(status, light(tone, isPaused && state === 'Live' ? 'Paused' : state),
      ` · ${plural(total, noun)} · ${compact(sample.rate)}/s`,
      total > MAX_EVENTS && ` · the newest ${count(shown.items.length)} are shown`);
  }

  const pause = button('Pause', () => {
    isPaused = !isPaused;
    fill(pause, icon(isPaused ? 'play' : 'pause'), isPaused ? 'Resume' : 'Pause');
  }, { icon: 'pause', kind: 'quiet' });
  const search = searchBox(label, () => {});
  const box = /** @type {HTMLInputElement} */ (search.lastChild);
  box.value = first;
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    subscribe(box.value);
  };
  subscribe(first);
  poll({ ms: DRAW_EVERY_MS, signal, load: async () => {}, show: draw, fail: reportError });
  return h('section', { class: 'tail', 'aria-label': `Live ${noun}s` },
    h('form', { class: 'toolbar', onsubmit }, label && search,
      label && h('button', { class: 'button' }, 'Follow'), status,
      h('div', 'actions', pause, button('Clear', clear, { kind: 'quiet' }), tools)),
    trouble, quiet, list);
}
