test_programs += {'membership_tests': {
  'files': ['advertised', 'clients', 'event_log', 'group_view', 'joins', 'lagging', 'learner',
            'membership', 'old_image', 'other_clusters', 'reach', 'tenants', 'wall_clocks'],
  'dependencies': dep_sim, 'run': {'timeout': 120}}}
