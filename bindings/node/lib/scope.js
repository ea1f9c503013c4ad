'use strict';
// Finds the transactions that wait for a request, which must then pass their lease:
// debros_tx_scope. An entry stands for a transaction, and the asynchronous context of its code has
// the entry. Some tools, such as Prisma, run that code where no driver can set the context. Then
// any write of the process may be one that the transaction waits for.

const { AsyncLocalStorage } = require('node:async_hooks');
const { setImmediate } = require('node:timers');

const MAX = 4; // DEBROS_TX_SCOPE_MAX
// The pause of the holder after which a request passes it. The less sure it is that the holder
// waits for the request, the longer: a needless pass can cause a conflict.
const IN_CONTEXT_MS = 1000;
const AFTER_ANSWER_MS = 1500;
const UNLIKELY_MS = 4000; // Prisma ends a transaction after 5 s
const UNTRACKED_MAX = 64; // a program can forget transactions

// A bundler may give the drivers another copy of this file.
const { storage, untracked } = globalThis[Symbol.for('debros.scope')] ??=
  { storage: new AsyncLocalStorage(), untracked: new Set() };

const newEntry = () =>
  ({ id: 0, ns: undefined, mayHold: false, isOver: false, isTracked: true, wasAnswered: false });
const entries = () => storage.getStore() ?? [];
const adding = (entry) =>
  [...entries().filter((one) => one.ns !== undefined && !one.isOver), entry].slice(-MAX);

/** `work` begins a transaction, and runs its code. */
const aroundTransaction = (work) => storage.run(adding(newEntry()), work);
/** The same for the rest of the asynchronous function that calls it. */
const beforeTransaction = () => storage.enterWith(adding(newEntry()));

/** The entry of a transaction that begins now. */
function claim(ns) {
  const last = entries().at(-1);
  const behind = [...untracked].filter((one) => one.ns === ns && one.wasAnswered)
    .map((one) => one.id);
  return Object.assign(last && last.ns === undefined ? last : newEntry(), { ns, behind });
}

/** What runs in this turn of the loop has probably waited for an answer of this transaction. */
function markTurn(entry) {
  entry.wasAnswered = true;
  setImmediate(() => { entry.wasAnswered = false; });
}

/** The caller runs a statement of the transaction. */
function use(entry) {
  entry.isTracked = entries().includes(entry);
  if (!entry.isTracked) {
    storage.enterWith(adding(entry));
  }
}

/** A call has ended after which the transaction may hold the lease. */
function answered(entry) {
  entry.mayHold = !entry.isOver;
  untracked.delete(entry);
  if (entry.mayHold && !entry.isTracked) {
    if (untracked.add(entry).size > UNTRACKED_MAX) {
      untracked.delete(untracked.values().next().value);
    }
    markTurn(entry);
  }
}

function end(entry) {
  entry.isOver = true;
  entry.mayHold = false;
  untracked.delete(entry);
}

const toScope = (pause, found, resumes = []) =>
  ({ resumes, args: [pause, ...Array.from({ length: MAX }, (_, i) => found[i]?.id ?? 0)] });

/**
 * The scope of a request that is made now; undefined: it has none. `subject` is its namespace, or
 * the entry of its transaction. That would see rows which the holder has locked, so it passes on a
 * guess only if it has begun directly after an answer to the holder.
 */
function scopeOf(subject) {
  const own = storage.getStore()?.filter((one) => one.mayHold && one !== subject);
  if (own?.length > 0) {
    return toScope(IN_CONTEXT_MS, own);
  }
  if (untracked.size === 0) {
    return undefined;
  }
  const found =
    [...untracked].filter((one) => subject?.behind?.includes(one.id) ?? one.ns === subject);
  const resumes = found.filter((one) => one.wasAnswered || subject.behind);
  const isNear = !subject?.behind && resumes.length > 0;
  return found.length > 0
    ? toScope(isNear ? AFTER_ANSWER_MS : UNLIKELY_MS, found.slice(-MAX), resumes)
    : undefined;
}

/** A request with this scope has its answer, and the code of these transactions may go on. */
const scopeAnswered = ({ resumes }) => resumes.forEach(markTurn);

const NO_SCOPE = toScope(0, []);

module.exports = {
  NO_SCOPE, answered, aroundTransaction, beforeTransaction, claim, end, entries, scopeAnswered,
  scopeOf, use,
};
