# For cluster_test.py, which also needs a build for Linux: scripts/test-windows runs it.
executable('member', 'member.c', dependencies: [dep_debros, dep_uv])
