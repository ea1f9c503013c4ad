// Modal dialogs. The browser keeps the focus inside, and gives it back.
/** @import { Child } from './dom.js' */
import { button, copy, iconButton, submitButton } from './controls.js';
import { fill, h } from './dom.js';
import { problem } from './states.js';

/** @param {string} label @param {string} kind @param {Child[]} content */
export function openDialog(label, kind, ...content) {
  const dialog = h('dialog', { class: kind, 'aria-label': label }, content);
  dialog.addEventListener('close', () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

export function closeDialogs() {
  document.querySelectorAll('dialog').forEach((dialog) => dialog.close());
}

/** @param {string} title @param {Child[]} content @param {Child[]} actions */
export function inform(title, content, actions = [], kind = '') {
  const close = iconButton('close', 'Close', () => dialog.close());
  const dialog = openDialog(title, kind, h('header', {}, h('h2', {}, title), close),
    h('div', 'body', content), actions.length > 0 && h('footer', {}, actions));
  return dialog;
}

const MAX_SHOWN = 200_000;

/** A value that is too long for its cell. @param {string} title @param {string} text */
export function inspect(title, text) {
  const shown = text.length > MAX_SHOWN ? `${text.slice(0, MAX_SHOWN)}…` : text;
  inform(title, [h('pre', { class: 'code', tabindex: 0 }, shown)],
    [button('Copy', () => copy(text), { icon: 'copy' })], 'wide');
}

/**
 * A form or a question. It stays open and shows the error if `act` fails.
 * @param {{title: string, content: Child[], verb: string, refusal?: string, isDangerous?: boolean,
 *   act?: () => Promise<unknown>}} options
 * @returns {Promise<boolean>} Whether it was done.
 */
export function ask({ title, content, verb, refusal = 'Cancel', isDangerous, act }) {
  return new Promise((resolve) => {
    let isBusy = false;
    const error = h('div');
    const cancel = button(refusal, () => dialog.close());
    const submit = submitButton(verb, isDangerous ? 'danger' : 'primary');
    cancel.autofocus = Boolean(isDangerous);

    /** @param {Event} event */
    async function onsubmit(event) {
      event.preventDefault();
      if (isBusy) return;
      isBusy = true;
      submit.setAttribute('aria-busy', 'true');
      try {
        await act?.();
        dialog.close();
        resolve(true);
      } catch (cause) {
        fill(error, problem(cause));
        if (!dialog.open) {
          inform(title, [error]);
          resolve(false);
        }
      }
      isBusy = false;
      submit.removeAttribute('aria-busy');
    }

    const dialog = openDialog(title, '', h('form', { onsubmit },
      h('header', {}, h('h2', {}, title)), h('div', 'body', content, error),
      h('footer', {}, cancel, submit)));
    // A request that was sent still decides the result.
    dialog.addEventListener('close', () => isBusy || resolve(false));
  });
}

export const askToDiscard = () => ask({
  title: 'Discard your change?',
  content: [h('p', {}, 'You have changed a value, and not saved it.')],
  verb: 'Discard',
  refusal: 'Keep editing',
  isDangerous: true,
});
