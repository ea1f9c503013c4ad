// Follows a stream of events, and connects again when it breaks.
/** @import { ServerEvent } from '../core/lines.js' */
import { ApiError, request } from '../core/api.js';
import { eventsOf } from '../core/lines.js';
import { sleep } from '../core/poll.js';

const RETRY_MS = 2000;

/**
 * It ends with the signal, or with an error that another try would not change.
 * @param {{ns: string, signal: AbortSignal, path: (isFirst: boolean) => string,
 *   event: (event: ServerEvent) => void, broken: (error: unknown, isFinal: boolean) => void}} feed
 */
export async function follow({ ns, signal, path, event, broken }) {
  let id = '';
  while (!signal.aborted) {
    try {
      const headers = id ? { 'Last-Event-ID': id } : undefined;
      for await (const events of eventsOf(await request(path(!id), { ns, signal, headers }))) {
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
      broken(error, isFinal);
      if (isFinal) return;
    }
    await sleep(RETRY_MS, signal);
  }
}
