test_programs += {'pages_tests': {
  'files': ['incoming', 'leader_file', 'page_delta', 'page_encoder', 'page_set', 'page_sum', 'pages', 'proposals', 'ranges'],
  'dependencies': dep_store_fixture}}
