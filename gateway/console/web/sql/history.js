// The SQL that was run in this tab.
import { clock } from '../core/format.js';
import { keep, recall } from '../core/session.js';
import { pick } from '../ui/picker.js';

const MAX_ENTRIES = 50;
const MAX_LENGTH = 20_000;

/** @returns {{ns: string, sql: string, time: number}[]} The newest first. */
const entries = () => JSON.parse(recall('history') ?? '[]');

/** @param {string} ns @param {string} sql */
export function remember(ns, sql) {
  if (sql.length > MAX_LENGTH) return;
  const others = entries().filter((entry) => entry.ns !== ns || entry.sql !== sql);
  keep('history', JSON.stringify([{ ns, sql, time: Date.now() }, ...others].slice(0, MAX_ENTRIES)));
}

/** @param {(sql: string) => void} use */
export function showHistory(use) {
  pick('Search the history', entries().map(({ ns, sql, time }) => ({
    label: sql.replace(/\s+/g, ' '), icon: 'clock', note: `${ns} · ${clock(time)}`,
    run: () => use(sql),
  })));
}
