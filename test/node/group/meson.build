test_programs += {'group_tests': {
  'files': ['applier', 'archive', 'disk', 'divergence', 'feature_level', 'group', 'old_image', 'quorum',
            'raft_link', 'raft_part', 'resync',
            'repair', 'scrub', 'snapshots', 'sql_part', 'sqlite_builds', 'streams', 'voters'],
  'dependencies': dep_sim, 'run': {'timeout': 120}}}
