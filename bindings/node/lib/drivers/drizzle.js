'use strict';

module.exports = require('./drizzle-driver')({
  ...require('drizzle-orm'),
  ...require('drizzle-orm/migrator'),
  ...require('drizzle-orm/sqlite-core'),
  ...require('drizzle-orm/sqlite-proxy'),
});
