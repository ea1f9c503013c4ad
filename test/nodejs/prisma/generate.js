'use strict';
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');
const { linkPackages } = require('../pages');

const page = fs.readFileSync(path.join(__dirname, '../../../docs/use/prisma.md'), 'utf8');

/** Generates and loads a client for the schema of the manual and more `models`. */
function generatePrisma(folder, models = '') {
  linkPackages(path.join(__dirname, 'node_modules'), path.join(folder, 'node_modules'));
  fs.writeFileSync(path.join(folder, 'schema.prisma'), /```prisma(.*?)```/s.exec(page)[1] + models);
  // So Prisma sends no statistics, and does not download the program for migrations.
  const env =
    { HOME: folder, CI: '1', CHECKPOINT_DISABLE: '1', PRISMA_SCHEMA_ENGINE_BINARY: '/bin/false' };
  const prisma = require.resolve('prisma/build/index.js', { paths: [folder] });
  execFileSync(process.execPath, [prisma, 'generate', '--no-hints'],
    { cwd: folder, env, stdio: 'pipe' });
  return require(path.join(folder, 'generated'));
}

module.exports = { generatePrisma, page };
