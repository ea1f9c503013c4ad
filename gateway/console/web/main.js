// Starts the console: it finds a token, and shows the pages or asks for one.
import { ApiError, get, onUnknownToken } from './core/api.js';
import { session, signIn, signOut, takeTokenFromAddress } from './core/session.js';
import { login } from './shell/login.js';
import { shell } from './shell/shell.js';
import { closeDialogs } from './ui/dialog.js';
import { fill } from './ui/dom.js';
import { loading } from './ui/states.js';
import { applyTheme } from './ui/theme.js';

const app = /** @type {HTMLElement} */ (document.getElementById('app'));
let life = new AbortController();

/** Ends all that the last screen has started. */
function nextScreen() {
  life.abort();
  closeDialogs();
  life = new AbortController();
  return life.signal;
}

/** @param {string} [problem] */
function askForToken(problem) {
  nextScreen();
  signOut();
  document.title = 'Sign in · debros';
  fill(app, login(problem, start));
  app.querySelector('input')?.focus();
}

async function start() {
  const signal = nextScreen();
  fill(app, loading('Connecting'));
  try {
    await get('admin/status', { signal }); // it needs no leader
  } catch (error) {
    // The cluster page explains each other error.
    if (error instanceof ApiError && error.status === 401) return;
  }
  if (!signal.aborted) fill(app, shell(signal, () => askForToken()));
}

/** False if the address has no token. */
function followLink() {
  const token = takeTokenFromAddress();
  if (token === null) return false;
  if (signIn(token)) start();
  else askForToken('The token in the link is not complete.');
  return true;
}

onUnknownToken(() => askForToken(session.token
  ? 'The cluster does not know this token. It may be revoked, or it has expired.' : undefined));
addEventListener('hashchange', followLink);
applyTheme();
if (!followLink()) start();
