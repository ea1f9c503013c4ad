test_programs += {'requests_tests': {
  'files': ['activity_requests', 'ask_leader', 'cluster_requests', 'dht_requests',
            'dht_views', 'listing_requests', 'merge', 'metrics', 'metrics_codec',
            'metrics_namespaces', 'ns_requests', 'partitions', 'peer_requests',
            'refused_changes', 'rpc',
            'sql_requests', 'status', 'system_requests', 'views'],
  'dependencies': dep_sim, 'run': {'timeout': 120}}}
