// Runs statements over Hrana. Each has its own cursor, so that none runs after one that has
// failed or was stopped.
/** @import { Statement } from './statements.js' */
/** @import { Value } from './values.js' */
import { ApiError, request } from '../core/api.js';
import { linesOf } from '../core/lines.js';
import { Changes } from './changes.js';
import { isWrite, verbOf } from './statements.js';

const MAX_ROWS = 5000;
const MAX_RESULT_TEXT = 16 << 20; // of one result, as JSON
const MAX_RESULTS = 8;

/**
 * @typedef {{number: number, columns: {name: string, decltype: string | null}[],
 *   rows: Value[][], isCut: boolean, changed: number}} Result
 * @typedef {object} Outcome
 * @property {Result[]} results The last ones that have columns.
 * @property {number} done Statements that have run.
 * @property {number} changed Rows that are committed.
 * @property {number} ms
 * @property {unknown} error Of the statement after those that have run.
 * @property {boolean} mayHaveRun That statement can write, and its answer is lost.
 * @property {boolean} isRolledBack A transaction was open at the end.
 * @typedef {{ns: string, baton: string | null, signal: AbortSignal}} Stream
 */

/** @param {Stream} stream @param {Statement} statement @param {number} number */
async function execute(stream, statement, number) {
  const { sql } = statement;
  const { ns, baton, signal } = stream;
  const json = { baton, batch: { steps: [{ stmt: { sql, want_rows: true } }] } };
  /** @type {Result} */
  const result = { number, columns: [], rows: [], isCut: false, changed: 0 };
  let length = 0;
  let end;
  const isFull = () => result.rows.length >= MAX_ROWS || length >= MAX_RESULT_TEXT;
  stream.baton = null;
  for await (const lines of linesOf(await request('v3/cursor', { ns, json, signal }))) {
    for (const line of lines.filter(Boolean)) {
      const entry = JSON.parse(line);
      if (!entry.type) stream.baton = entry.baton;
      else if (entry.type === 'step_begin') result.columns = entry.cols;
      else if (entry.type !== 'row') end = entry;
      else if (!isFull()) result.rows.push(entry.row);
      else if (isWrite(statement)) result.isCut = true; // its end tells what has happened
      else return { ...result, isCut: true };
      length += line.length;
    }
  }
  if (!end) throw new Error('The connection has closed.');
  if (end.error) throw new ApiError(end.error.message, end.error.code ?? '', 200);
  return { ...result, changed: end.affected_row_count };
}

/** @param {Statement} statement */
const canWrite = (statement) => !/^(SELECT|VALUES|EXPLAIN)$/.test(verbOf(statement));

/**
 * If a connection breaks before the answer, the browser sends its request again. Stored SQL gives
 * the stream a state, so each baton works only once. @param {Stream} stream
 */
async function refuseRepeats(stream) {
  const { ns, signal } = stream;
  const json = { requests: [{ type: 'store_sql', sql_id: 1, sql: 'SELECT 1' }] };
  stream.baton = (await (await request('v3/pipeline', { ns, json, signal })).json()).baton;
}

/** Each refusal of a whole request can be that of its second copy. @param {unknown} error */
const isRefusedStep = (error) => error instanceof ApiError && error.status === 200 &&
  !/^(OUTCOME_UNKNOWN|RESULT_LOST|RESPONSE_TOO_LARGE|ECANCELED)$/.test(error.code);

/** Ends a transaction at once, so that other writers do not wait. @param {Stream} stream */
async function close({ ns, baton }) {
  if (!baton) return;
  const json = { baton, requests: [{ type: 'close' }] };
  // If this fails, the stream has ended, or it will expire.
  await request('v3/pipeline', { ns, json, signal: AbortSignal.timeout(2000) }).catch(() => {});
}

/**
 * @param {string} ns @param {Statement[]} statements @param {AbortSignal} signal
 * @returns {Promise<Outcome>}
 */
export async function run(ns, statements, signal) {
  const stream = { ns, baton: null, signal };
  const changes = new Changes();
  const start = performance.now();
  /** @type {Outcome} */
  const outcome = {
    results: [], done: 0, changed: 0, ms: 0, error: null, mayHaveRun: false, isRolledBack: false };
  let hasSentWrite = false;
  try {
    if (statements.some(canWrite)) await refuseRepeats(stream);
    for (const statement of statements) {
      hasSentWrite = canWrite(statement);
      const result = await execute(stream, statement, outcome.done + 1);
      outcome.done++;
      changes.note(statement, result.changed);
      if (result.columns.length) outcome.results = [...outcome.results, result].slice(-MAX_RESULTS);
      if (result.isCut && !isWrite(statement)) break; // the stream has closed with its connection
    }
  } catch (error) {
    outcome.error = error;
    outcome.mayHaveRun = hasSentWrite && !isRefusedStep(error);
  }
  outcome.ms = performance.now() - start;
  // A COMMIT without an answer may have happened.
  const isAnswered = outcome.error instanceof ApiError && outcome.error.status === 200 &&
    /^SQLITE_(BUSY|CONSTRAINT)/.test(outcome.error.code);
  const isInDoubt = Boolean(outcome.error) && !isAnswered &&
    /^(COMMIT|END|RELEASE)$/.test(statements[outcome.done].words[0]);
  outcome.isRolledBack = !isInDoubt && changes.isInTransaction;
  outcome.changed = changes.committed;
  await close(stream);
  return outcome;
}
