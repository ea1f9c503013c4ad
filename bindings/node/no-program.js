'use strict';

/** A script for the place of bin/debros, where a package has no program. */
const noProgram = (why) => `#!/usr/bin/env node
console.error(${JSON.stringify(`debros: ${why}`)});
process.exitCode = 1;
`;

module.exports = { noProgram };
