// Light or dark: the choice of the user, or else that of the system.

const NAME = 'debros-theme';
const THEMES = /** @type {const} */ (['system', 'light', 'dark']);
const system = matchMedia('(prefers-color-scheme: dark)');

function stored() {
  try {
    return THEMES.find((name) => name === localStorage.getItem(NAME)) ?? 'system';
  } catch {
    return 'system'; // the browser forbids storage
  }
}

export let theme = stored();

export function applyTheme() {
  const isDark = theme === 'system' ? system.matches : theme === 'dark';
  document.documentElement.dataset.theme = isDark ? 'dark' : 'light';
  dispatchEvent(new Event('themechange'));
}

/** From the system's theme to the other one, so that the first press shows a change. */
export function nextTheme() {
  const [same, other] = /** @type {('light' | 'dark')[]} */ (
    system.matches ? ['dark', 'light'] : ['light', 'dark']);
  theme = theme === 'system' ? other : theme === other ? same : 'system';
  try {
    localStorage.setItem(NAME, theme);
  } catch {
    // The choice lasts until the next reload.
  }
  applyTheme();
}

system.addEventListener('change', applyTheme);
