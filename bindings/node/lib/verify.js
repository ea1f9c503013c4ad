'use strict';
// Repeats debros_cluster_verify() until all replicas are done.

const { performance } = require('node:perf_hooks');
const { setTimeout: sleep } = require('node:timers/promises');

const FIRST_PAUSE = 10;
const LONGEST_PAUSE = 500;
const PATIENCE = 2000; // a busy member can miss a question
const MAX_FAILURES = 5; // a run can take hours, so one failed call does not end it

async function verify(link, ns, options) {
  let found = await link.request('verify', [ns, '0'], options);
  const has = (state) => found.replicas.some((replica) => replica.state === state);
  let activeAt = performance.now();
  let pause = FIRST_PAUSE;
  let failures = 0;
  for (;;) {
    if (has('checking') || has('repairing')) {
      activeAt = performance.now();
    } else if (!has('unchecked') || performance.now() - activeAt > PATIENCE) {
      return found.replicas;
    }
    await sleep(pause);
    try {
      found = await link.request('verify', [ns, found.run], options);
      pause = Math.min(pause * 1.25, LONGEST_PAUSE);
      failures = 0;
    } catch (error) {
      pause = LONGEST_PAUSE;
      if (++failures === MAX_FAILURES || options?.signal?.aborted || link.isStopping) {
        throw error;
      }
    }
  }
}

module.exports = { verify };
