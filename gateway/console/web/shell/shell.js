// The frame around the pages. It shows the page of the address, with the roles of the token.
import { get } from '../core/api.js';
import { monitor, onReading, startMonitor } from '../core/monitor.js';
import { forgetNamespaces, loadNamespaces } from '../core/namespaces.js';
import { poll } from '../core/poll.js';
import { learnNames } from '../core/roster.js';
import { can, rolesIn, session } from '../core/session.js';
import { askToDiscard, closeDialogs } from '../ui/dialog.js';
import { fill, h, update } from '../ui/dom.js';
import { loading, notice } from '../ui/states.js';
import { nextTheme } from '../ui/theme.js';
import { chooseNamespace, goTo, openPage } from './go_to.js';
import { PAGES, addressOf, currentPlace } from './pages.js';
import { listenToKeys, showShortcuts } from './shortcuts.js';
import { sidebar } from './sidebar.js';

const ROLES_EVERY_MS = 15_000;

function outageNotice() {
  if (!monitor.error && monitor.last?.status.leader !== '') return null;
  return notice('unhealthy', monitor.error ? 'The console cannot reach this member. '
    : 'This member knows no leader, so most requests wait or fail. ',
  h('a', { href: addressOf('cluster', currentPlace().ns) }, 'See the cluster'));
}

/** @param {AbortSignal} signal @param {() => void} leave */
export function shell(signal, leave) {
  startMonitor(signal);
  const main = h('main', { tabindex: -1 }, loading());
  const side = sidebar(signal, leave);
  const outage = h('div', 'outage');
  let isReady = false;
  /** @type {AbortController | undefined} */
  let visit;
  let shown = '';
  let hasChanges = () => false;
  let askToLeave = askToDiscard;

  /** @param {() => boolean} is */
  function guard(is, ask = askToDiscard) {
    hasChanges = is;
    askToLeave = ask;
  }

  // It keeps the page, with what the user has typed, unless its place or roles have changed.
  function show() {
    if (signal.aborted || !isReady) return;
    const { page, ns, tab } = currentPlace();
    const wanted = [page.id, tab, ns, session.grants && rolesIn(ns), rolesIn('*')].join('|');
    side.draw();
    if (wanted === shown) return;
    shown = wanted;
    visit?.abort();
    visit = new AbortController();
    closeDialogs();
    document.title = `${page.title} · ${ns} · debros`;
    hasChanges = () => false;
    const wasInTabs = main.querySelector('nav :focus');
    fill(main, page.id !== 'cluster' && outage,
      page.make({ ns, tab, signal: visit.signal, guard }));
    main.scrollTop = 0;
    const tabLink = wasInTabs && main.querySelector('[aria-current=page]');
    /** @type {HTMLElement} */ (tabLink ?? main).focus();
  }

  /** The roles are known, or it makes no sense to wait for them. */
  function ready() {
    isReady = true;
    show();
  }

  /** @param {HashChangeEvent} event */
  async function navigate({ oldURL, newURL }) {
    if (hasChanges()) {
      history.replaceState(null, '', oldURL);
      if (!await askToLeave()) return;
      history.replaceState(null, '', newURL);
    }
    show();
  }

  onReading(signal, () => {
    const warning = outageNotice();
    update(outage, warning);
    if ((warning || monitor.last?.health.state === 'unhealthy') && !isReady) ready();
  });
  forgetNamespaces();
  poll({
    ms: ROLES_EVERY_MS,
    signal,
    async load() {
      const { peer, grants } = await get('whoami', { signal });
      Object.assign(session, { peer, grants });
      ready();
      await loadNamespaces(signal);
      if (can('reader', '*')) await learnNames(signal);
    },
    show() {},
    fail: () => isReady || ready(),
  });
  addEventListener('hashchange', navigate, { signal });
  addEventListener('beforeunload', (event) => hasChanges() && event.preventDefault(), { signal });
  signal.addEventListener('abort', () => visit?.abort());
  listenToKeys(signal, goTo, new Map([
    ...PAGES.map((page, i) => /** @type {const} */ ([`${i + 1}`, () => openPage(page.id)])),
    ['n', chooseNamespace], ['t', nextTheme], ['?', showShortcuts],
    ['/', () => /** @type {HTMLElement?} */ (main.querySelector('[type=search]'))?.focus()],
  ]));
  return h('div', 'shell',
    h('button', { class: 'button skip', onclick: () => main.focus() }, 'Skip to the page'),
    side.element, main);
}
