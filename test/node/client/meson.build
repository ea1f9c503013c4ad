test_programs += {'client_tests': {
  'files': ['client', 'client_hello', 'client_requests', 'client_route', 'leaders'],
  'dependencies': dep_sim, 'run': {'timeout': 120}}}
