// With REQUIRED, two fields change. So Payload rebuilds two tables that have children.
import { setTimeout } from 'node:timers/promises';
import { sqliteAdapter } from '@payloadcms/db-sqlite';
import { buildConfig } from 'payload';

const { DB_URL, DB_TOKEN, REQUIRED, TRANSACTIONS } = process.env;
const fields = () => [
  { name: 'name', type: 'text', required: Boolean(REQUIRED) },
  { name: 'tags', type: 'array', fields: [{ name: 'tag', type: 'text' }] },
];
const sendMail = async ({ doc }) => {
  if (doc.name === 'slow') await setTimeout(3000);
};

export default buildConfig({
  secret: 'only for this test',
  telemetry: false,
  typescript: { autoGenerate: false },
  logger: { options: { level: 'error' }, destination: process.stderr },
  collections: [
    { slug: 'authors', fields: fields() },
    {
      slug: 'posts',
      fields: [...fields(), { name: 'author', type: 'relationship', relationTo: 'authors' }],
      hooks: { afterChange: [sendMail] },
    },
  ],
  db: sqliteAdapter({
    client: { url: DB_URL, authToken: DB_TOKEN },
    migrationDir: 'migrations',
    push: false,
    transactionOptions: TRANSACTIONS ? {} : undefined,
  }),
});
