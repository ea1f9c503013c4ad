# The old API stays, as in Debian's build: the layout of the structs depends on it.
configure_file(input: 'raft.h.in', output: 'raft.h', configuration: {'enable_v0': 'yes'})
