import * as orm from 'drizzle-orm';
import * as migrator from 'drizzle-orm/migrator';
import * as core from 'drizzle-orm/sqlite-core';
import * as proxy from 'drizzle-orm/sqlite-proxy';
import driver from './drizzle-driver.js';

export const { drizzle, migrate } = driver({ ...orm, ...migrator, ...core, ...proxy });
