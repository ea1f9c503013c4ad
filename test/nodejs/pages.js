'use strict';
// test/readme/pages.py says which pages of the manual a test must follow.
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');

/** Fails unless `programs`, which have run, contain the first one of each such page. */
function confirm(testFile, programs) {
  if (process.platform === 'win32') {
    return; // it has no Python, and the pages are the same as on Linux
  }
  execFileSync('python3', [path.join(__dirname, '../readme/pages.py'), testFile],
    { input: programs.join('\n') });
}

/** Installs packages into a project. wine makes no links: try-archive puts them above it. */
function linkPackages(from, to) {
  if (process.platform !== 'win32') {
    fs.symlinkSync(from, to);
  }
}

module.exports = { confirm, linkPackages };
