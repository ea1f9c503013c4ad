# Stock js-libp2p peers against the program, as users run both. scripts/setup installs
# their node_modules and a Node.js; without them this fails and says so.
if not with_cli
  subdir_done()
endif
swarm_peer = executable('swarm_peer', 'swarm_peer.c',
  dependencies: [dep_inside, dep_threads])
test('interop', find_program('interop_test.py'), args: [debros, swarm_peer],
  env: ['PYTHONDONTWRITEBYTECODE=1'], suite: 'interop', timeout: 180)
test('interop_gossip', find_program('gossip_interop_test.py'), args: [debros],
  env: ['PYTHONDONTWRITEBYTECODE=1'], suite: 'interop', timeout: 180)
# In a network namespace; skipped where these are not allowed.
test('interop_mdns', find_program('mdns_interop_test.py'), args: [debros, swarm_peer],
  env: ['PYTHONDONTWRITEBYTECODE=1'], suite: 'interop', timeout: 180)
