# libraft without its I/O: libdebros drives it by raft_step().
project('raft', 'c', version: '0.22.1', license: 'LGPL-3.0-only WITH LGPL-3.0-linking-exception',
  default_options: ['warning_level=0', 'werror=false'])

subdir('include')
sources = []
foreach name : ['byte', 'client', 'configuration', 'convert', 'election', 'entry', 'err', 'heap',
                'legacy', 'log', 'membership', 'message', 'progress', 'raft', 'random', 'recv',
                'recv_append_entries', 'recv_append_entries_result', 'recv_install_snapshot',
                'recv_request_vote', 'recv_request_vote_result', 'recv_timeout_now',
                'replication', 'restore', 'snapshot', 'state', 'timeout', 'tracing', 'trail']
  sources += 'src' / name + '.c'
endforeach
args = ['-D_GNU_SOURCE', '-D_DARWIN_C_SOURCE', '-DV0_ENABLED', '-DRAFT_API=']
if host_machine.system() == 'windows'
  args += ['-include', meson.current_source_dir() / 'missing.h']
endif
inc = include_directories('include')
lib = static_library('raft', sources, include_directories: inc, c_args: args,
  pic: true, gnu_symbol_visibility: 'hidden', override_options: 'c_std=c11')
dep_raft = declare_dependency(link_with: lib, include_directories: inc)
