requests_large = {'suite': ['requests', 'large']}
test_programs += {'requests_tests': {
  'files': ['activity_requests', 'ask_leader', 'cluster_requests', 'dht_requests', 'dht_views',
            'listing_requests', 'merge', 'metrics', 'metrics_codec', 'metrics_namespaces',
            'ns_requests', 'partitions', 'peer_requests',
            'result_cursor', 'rpc', 'sql_requests', 'status', 'system_requests', 'transaction', 'tx_history',
            'tx_steps', 'views', 'watch'],
  'dependencies': dep_sim, 'run': {'timeout': 120},
  'run_otherwise': {'result_cursor': requests_large, 'tx_steps': requests_large, 'watch': requests_large}}}
