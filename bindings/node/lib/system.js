'use strict';
// The names of systems, such as linux-x64-glibc, linux-arm64-musl, darwin-arm64 and win32-x64.

const { constants } = require('node:os');
const { version } = require('../package.json');

/** By the fields of a package.json. Empty: it has none of them. */
const systemOf = ({ os, cpu, libc }) => [os, cpu, libc].filter(Boolean).join('-');

function thisSystem() {
  const libc = process.platform === 'linux' && (constants.dlopen.RTLD_DEEPBIND ? 'glibc' : 'musl');
  return systemOf({ os: process.platform, cpu: process.arch, libc });
}

const archiveFor = (system) => `debros-${version}-${system}.tgz`;

module.exports = { archiveFor, systemOf, thisSystem };
