# Some of them by whole entries, as the store applies them.
test_programs += {'db_tests': {
  'files': ['authorizer', 'build', 'cached_settings', 'catalog', 'catalog_tables', 'changes', 'checkpointer', 'copy',
            'date_call', 'dates', 'dates_needed', 'db', 'dedup', 'dedup_row', 'extra', 'fork', 'functions', 'incoming', 'builtin', 'kv',
            'leader_file', 'like', 'page', 'page_delta', 'page_encoder', 'page_set', 'page_sum', 'pages',
            'pragma', 'proposals', 'regexp', 'reindex', 'rewrite', 'rows', 'run', 'saved_answers', 'schema_dates', 'scratch', 'script',
            'strict_names', 'string_agg', 'supplied', 'tokenizers', 'unload', 'unreadable',
            'variance', 'vfs', 'vfs_file', 'vfs_lock', 'vfs_page', 'vfs_wal',
            'wal_append'],
  'dependencies': dep_store_fixture,
  'run_otherwise': {'vfs_lock': {'suite': ['db', 'threads']}}}}
