# link.c: two sessions and a network in virtual time, also for test/fuzz.
quic_link = with_quic ? files('link.c') : []
if with_quic
  test_programs += {'quic_tests': {'files': ['contract', 'ids', 'network', 'screen', 'tls'],
    'sources': quic_link, 'dependencies': [dep_inside, dep_test, dep_fault, dep_quic]}}
endif
