test_programs += {'health_tests': {
  'files': ['health', 'outages'],
  'dependencies': dep_sim, 'run': {'timeout': 120, 'suite': ['health', 'large']}}}
