'use strict';
// All calls that share an AbortSignal share one listener, because Node.js warns of a leak when a
// signal has more than ten.

const waiting = new WeakMap(); // for each signal that has the listener: a set of functions

function tell() {
  waiting.get(this).forEach((abort) => abort()); // one of them may remove others
  waiting.delete(this);
}

/** Calls `abort` when the signal is aborted. `signal` may be undefined. */
function onAbort(signal, abort) {
  if (!signal) {
    return;
  }
  if (!waiting.has(signal)) {
    signal.addEventListener('abort', tell, { once: true });
    waiting.set(signal, new Set());
  }
  waiting.get(signal).add(abort);
}

/** Undoes onAbort(). The listener goes with the last function. */
function offAbort(signal, abort) {
  const all = signal && waiting.get(signal);
  if (all && all.delete(abort) && all.size === 0) {
    waiting.delete(signal);
    signal.removeEventListener('abort', tell);
  }
}

module.exports = { onAbort, offAbort };
