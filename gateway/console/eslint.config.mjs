// For the console and its tests. tsc finds the names that do not exist.
import js from '../../bindings/node/node_modules/@eslint/js/src/index.js';

const MARKUP = ['innerHTML', 'outerHTML', 'insertAdjacentHTML', 'setHTMLUnsafe', 'srcdoc'];

export default [
  js.configs.recommended,
  {
    rules: {
      'max-len': ['error', 100],
      'no-undef': 'off',
      'no-restricted-properties': ['error', ...MARKUP.map((property) => ({ property }))],
    },
  },
];
