// Follows a stream of events, and connects again when it breaks.
/** @import { ServerEvent } from '../core/lines.js' */
import { ApiError, request } from '../core/api.js';
import { eventsOf } from '../core/lines.js';
import { sleep } from '../core/poll.js';

const RETRY_MS = 2000;
const SILENCE_MS = 25_000; // a node without events sends comments more often

/**
 * It ends with the signal, or with an error that another try would not change.
 * @param {{ns: string, signal: AbortSignal, path: (isFirst: boolean) => string,
 *   event: (event: ServerEvent) => void, broken: (error: unknown, isFinal: boolean) => void}} feed
 */
export async function follow({ ns, signal, path, event, broken }) {
  let id = '';
  while (!signal.aborted) {
    const silence = new AbortController();
    const giveUp = () => silence.abort(new Error('The node has stopped answering.'));
    let timer = setTimeout(giveUp, SILENCE_MS);
    try {
      const headers = id ? { 'Last-Event-ID': id } : undefined;
      const options = { ns, headers, signal: AbortSignal.any([signal, silence.signal]) };
      for await (const events of eventsOf(await request(path(!id), options))) {
        clearTimeout(timer);
        timer = setTimeout(giveUp, SILENCE_MS);
        for (const each of events) {
          id = each.id || id;
          if (each.type === 'closed') throw new Error(JSON.parse(each.data).message);
          event(each);
        }
      }
      throw new Error('The connection has closed.');
    } catch (error) {
      if (signal.aborted) return;
      const isFinal = error instanceof ApiError && error.status >= 400 && error.status < 500;
      broken(silence.signal.reason ?? error, isFinal);
      if (isFinal) return;
    } finally {
      clearTimeout(timer);
    }
    await sleep(RETRY_MS, signal);
  }
}
