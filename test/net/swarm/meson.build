swarm_test_files = files('pipe.c', 'raw.c', 'routers.c')
test_programs += {'swarm_tests': {
  'files': ['addr_filter', 'addrs', 'conn', 'conn_choice', 'conn_incoming', 'conn_timeouts', 'dialer', 'dns',
            'circuit', 'relay', 'relay_message', 'relay_migration', 'relay_search',
            'events', 'gate', 'identify', 'identify_client', 'identify_server', 'mdns', 'observed',
            'peer_record', 'peer_store', 'peer_store_codec', 'peer_store_writer', 'peers', 'ping', 'punch',
            'requests', 'session', 'splitter', 'stream', 'stream_memory', 'stream_messages', 'swarm', 'transport']
           + (with_quic ? ['quic'] : []),
  'sources': swarm_test_files, 'dependencies': [dep_inside, dep_test, dep_fault]}}
test_programs += {'swarm_count_tests': {'files': ['attacks'], 'sources': swarm_test_files,
  'dependencies': [dep_inside, dep_test, dep_count], 'run': {'timeout': 120}}}
