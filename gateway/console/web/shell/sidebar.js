// Navigation, the namespace, and who is signed in.
import { capital, shortId } from '../core/format.js';
import { monitor, onReading } from '../core/monitor.js';
import { rolesIn, session } from '../core/session.js';
import { MOD, iconButton, light } from '../ui/controls.js';
import { fill, h, update } from '../ui/dom.js';
import { icon } from '../ui/icons.js';
import { nextTheme, theme } from '../ui/theme.js';
import { chooseNamespace, goTo } from './go_to.js';
import { PAGES, addressOf, currentPlace } from './pages.js';
import { showShortcuts } from './shortcuts.js';

/** @param {AbortSignal} signal */
function themeButton(signal) {
  const element = iconButton(theme, '', nextTheme);
  const draw = () => {
    element.title = element.ariaLabel = `Theme: ${theme}`;
    fill(element, icon(theme));
  };
  addEventListener('themechange', draw, { signal });
  draw();
  return element;
}

/** @param {AbortSignal} signal @param {() => void} leave */
export function sidebar(signal, leave) {
  const name = h('strong');
  const who = h('div', 'who');
  const health = h('div', 'health');
  const links = PAGES.map((page, i) => h('a', { 'aria-keyshortcuts': i + 1, title: page.title },
    icon(page.icon), h('span', {}, page.title), h('kbd', { 'aria-hidden': 'true' }, `${i + 1}`)));
  onReading(signal, () => {
    const state = monitor.last?.health.state;
    update(health, monitor.error ? light('unhealthy', 'Offline')
      : state && light(state, capital(state)));
  });
  const element = h('aside', 'sidebar',
    h('div', 'brand', h('img', { src: 'icon.svg', alt: '' }), h('span', {}, 'debros'), health),
    h('button', { type: 'button', class: 'switcher', onclick: chooseNamespace },
      icon('database'), h('span', {}, h('small', {}, 'Namespace'), name), icon('choose')),
    h('nav', { 'aria-label': 'Pages' }, links),
    h('button', { type: 'button', class: 'goto', onclick: goTo },
      icon('search'), h('span', {}, 'Go to…'), h('kbd', {}, `${MOD} K`)),
    h('footer', {}, who, iconButton('keyboard', 'Keyboard shortcuts', showShortcuts),
      themeButton(signal), iconButton('leave', session.token ? 'Sign out' : 'Use a token', leave)));

  function draw() {
    const { page, ns } = currentPlace();
    fill(name, ns);
    PAGES.forEach((each, i) => {
      links[i].href = addressOf(each.id, ns);
      links[i].ariaCurrent = each === page ? 'page' : null;
    });
    who.title = session.peer;
    fill(who, session.grants && [h('strong', {}, capital(rolesIn(ns).join(', ') || 'no role')),
      h('small', {}, session.token ? shortId(session.peer) : 'Default token')]);
  }
  return { element, draw };
}
