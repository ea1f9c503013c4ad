// The screen that asks for a token.
import { signIn } from '../core/session.js';
import { field, input, submitButton } from '../ui/controls.js';
import { fill, h } from '../ui/dom.js';
import { notice } from '../ui/states.js';

/** @param {string | undefined} problem @param {() => void} done */
export function login(problem, done) {
  const token = input({ type: 'password', class: 'mono', placeholder: 'dbt_…', required: true });
  const error = h('div', {}, problem && notice('unhealthy', problem));

  /** @param {Event} event */
  function onsubmit(event) {
    event.preventDefault();
    if (signIn(token.value)) done();
    else fill(error, notice('unhealthy', 'A token is “dbt_” and 32 letters and digits.'));
  }

  return h('main', 'login',
    h('img', { src: 'icon.svg', alt: '', width: 40, height: 40 }),
    h('h1', {}, 'Sign in to debros'),
    h('p', 'subtitle', location.host),
    h('form', { class: 'card', onsubmit },
      field('Token', token, 'It stays in this tab, until you close the tab or sign out.'),
      error, submitButton('Sign in')),
    h('p', 'hint', 'An operator makes a token with'),
    h('code', {}, "debros ns token '*' admin"));
}
