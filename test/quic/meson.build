# link.c: two sessions and a network in virtual time, also for test/fuzz.
if with_quic
  quic_link = files('link.c')
  test_programs += {'quic_tests': {'files': ['contract', 'ids', 'network', 'screen', 'tls'],
    'sources': quic_link, 'dependencies': [dep_inside, dep_test, dep_fault, dep_quic]}}
endif
