test_programs += {'gossip_tests': {
  'files': ['cache', 'forward', 'gossip', 'ids', 'mesh', 'message', 'peers', 'rpc', 'seen'],
  'sources': files('rig.c'), 'dependencies': dep_sim}}
