test_programs += {'discovery_tests': {
  'files': ['dht_part', 'discovery', 'hubs', 'mdns_link', 'offers', 'peer_cache'],
  'dependencies': dep_sim, 'run': {'timeout': 120}}}
