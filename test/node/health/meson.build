test_programs += {'health_tests': {
  'files': ['health'],
  'dependencies': dep_sim, 'run': {'timeout': 120}}}
