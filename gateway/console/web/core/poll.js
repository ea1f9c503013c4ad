// Repeats work while the tab is visible.

/** @param {number} ms @param {AbortSignal} signal @returns {Promise<void>} */
export function sleep(ms, signal) {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, ms);
    signal.addEventListener('abort', end);
  });
}

/**
 * Calls `load` now, and again `ms` after each answer. Two calls never overlap.
 * @template T
 * @param {{ms: number, signal: AbortSignal, load: () => Promise<T>, show: (value: T) => void,
 *   fail: (error: unknown) => void}} job With `ms` 0, it repeats only on demand.
 * @returns {() => void} Asks for a call at once.
 */
export function poll({ ms, signal, load, show, fail }) {
  let timer = 0;
  let isBusy = false;
  let isDue = false;

  async function run() {
    clearTimeout(timer);
    isDue = true;
    if (signal.aborted || document.hidden || isBusy) return;
    isBusy = true;
    isDue = false;
    try {
      const value = await load();
      if (!signal.aborted) show(value);
    } catch (error) {
      if (!signal.aborted) fail(error);
    }
    isBusy = false;
    if (isDue || ms) timer = setTimeout(run, isDue ? 0 : ms);
  }

  document.addEventListener('visibilitychange', () => isDue && run(), { signal });
  run();
  return run;
}
