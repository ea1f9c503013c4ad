test_programs += {'messaging_tests': {
  'files': ['gossip_link', 'gossip_peers', 'pubsub_link', 'pubsub_rights', 'raw_topics'],
  'dependencies': dep_sim, 'run': {'timeout': 120}}}
