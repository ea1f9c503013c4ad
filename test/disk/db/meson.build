# Some of them by whole entries, as the store applies them.
test_programs += {'db_tests': {
  'files': ['authorizer', 'build', 'cached_settings', 'catalog', 'catalog_tables', 'changes', 'checkpointer', 'copy',
            'date_call', 'dates', 'dates_needed', 'db', 'dedup', 'dedup_row', 'extra', 'fences', 'fork', 'functions', 'builtin', 'keyrings', 'kv', 'like',
            'pragma', 'regexp', 'reindex', 'rewrite', 'rows', 'run', 'saved_answers', 'schema_dates', 'script',
            'capture', 'column_names', 'counters', 'foreign_keys', 'operands', 'orphans',
            'strict_names', 'string_agg', 'supplied', 'tokenizers', 'unload', 'unreadable',
            'usage', 'variance', 'depth', 'search_drift', 'stale', 'streams', 'streams_model', 'wildcards'],
  'dependencies': dep_store_fixture}}
