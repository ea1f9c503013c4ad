# Linked with base/, crypto/ and consensus/ alone. A simulated cluster (consensus_sim.h), one
# machine by hand (rig.h), and a test for each source file.
dep_consensus_test = declare_dependency(link_whole: [lib_base, lib_consensus], link_with: lib_crypto,
  dependencies: [dep_raft, dep_proto, dep_crypto, dep_test])
lib_consensus_sim = static_library('dbr_consensus_sim', 'consensus_sim.c',
  'consensus_sim_disk.c', 'consensus_sim_lease.c', 'consensus_sim_memory.c', 'consensus_sim_node.c', 'rig.c', '../../lib/timeline.c',
  include_directories: inc, dependencies: [dep_raft, dep_test, dep_fault])
test('consensus-sim', executable('consensus_sim_test', 'consensus_sim_test.c',
  link_with: lib_consensus_sim, dependencies: [dep_consensus_test, dep_fault]),
  suite: ['consensus', 'sim', 'once'], timeout: 300, env: poor_env)
test_programs += {'consensus_tests': {'files': ['absence', 'backlog', 'configuration', 'consensus', 'divergence', 'entries', 'events',
                'followers', 'inbox',
                'lag', 'log_bytes', 'log_queue', 'log_state', 'lost_log', 'message', 'old_entries', 'outbox', 'post', 'read_lease', 'reads', 'repair_append',
                'repair_commit', 'repair_election', 'repair_refuse', 'replication', 'requests', 'retention',
                'slow_disk', 'snapshot', 'start', 'status',
                'step', 'stop', 'terms', 'writes'],
  'dependencies': [dep_consensus_test, dep_fault,
                   declare_dependency(link_with: lib_consensus_sim)],
  'run': {'env': {'LSAN_OPTIONS': 'suppressions=' + lsan_supp}}}}
