test_programs += {'dht_tests': {'files': ['abuse', 'client', 'dht', 'envelope', 'gather', 'job', 'key',
                                          'kind', 'link', 'link_dials', 'link_peers', 'link_requests',
                                          'lookup', 'message', 'name', 'operation', 'pending', 'providers',
                                          'publish', 'query', 'quotas', 'rates', 'records', 'refresh',
                                          'row_changes', 'server', 'signer', 'table', 'table_closest',
                                          'values'],
  'sources': files('../swarm/pipe.c'), 'dependencies': [dep_inside, dep_test, dep_fault]}}
# Networks in virtual time. `dht_sim_test calm --nodes N --seed S` replays one run.
dht_sim_test = executable('dht_sim_test', 'dht_sim_test.c', 'sim_attack.c', 'sim_look.c', 'world.c', 'world_liars.c',
  '../../lib/timeline.c',  dependencies: [dep_inside, dep_count])
foreach scenario : ['calm', 'hostile', 'same']
  test('dht-sim-' + scenario, dht_sim_test, timeout: 600, args: scenario,
    suite: ['dht', 'sim'] + (scenario == 'same' ? [] : ['large']))
endforeach
