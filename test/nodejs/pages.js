'use strict';
// test/readme/pages.py says which pages of the manual a test must follow.
const { execFileSync } = require('node:child_process');
const path = require('node:path');

/** Fails unless `programs`, which have run, contain the first one of each such page. */
function confirm(testFile, programs) {
  execFileSync('python3', [path.join(__dirname, '../readme/pages.py'), testFile],
    { input: programs.join('\n') });
}

module.exports = { confirm };
