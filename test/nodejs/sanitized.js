'use strict';
// For `node --require`. The address sanitizer refuses a library that is loaded with
// RTLD_DEEPBIND. Without this flag, the compiled part uses the libuv of Node.js.
const { RTLD_DEEPBIND } = require('node:os').constants.dlopen;

const { dlopen } = process;
process.dlopen = (module, file, ...flags) =>
  dlopen(module, file, ...flags.map((all) => all & ~RTLD_DEEPBIND));
