test_programs += {'frame_tests': {
  'files': ['bootstrap', 'calls', 'contacts', 'effects', 'operations', 'replicas', 'services', 'wake'],
  'dependencies': dep_sim, 'run': {'timeout': 120}}}
