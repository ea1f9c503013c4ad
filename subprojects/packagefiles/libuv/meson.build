# libuv, for Linux.
project('libuv', 'c', version: '1.50.0', license: 'MIT',
  default_options: ['warning_level=0', 'werror=false'])
if host_machine.system() != 'linux'
  error('this wrap builds libuv for Linux, not for @0@: install libuv'.format(host_machine.system()))
endif

sources = []
foreach name : ['fs-poll', 'idna', 'inet', 'random', 'strscpy', 'strtok', 'thread-common',
                'threadpool', 'timer', 'uv-common', 'uv-data-getter-setters', 'version']
  sources += 'src' / name + '.c'
endforeach
foreach name : ['async', 'core', 'dl', 'fs', 'getaddrinfo', 'getnameinfo', 'linux', 'loop',
                'loop-watcher', 'pipe', 'poll', 'process', 'procfs-exepath', 'proctitle',
                'random-devurandom', 'random-getrandom', 'random-sysctl-linux', 'signal',
                'stream', 'tcp', 'thread', 'tty', 'udp']
  sources += 'src/unix' / name + '.c'
endforeach
lib = static_library('uv', sources, include_directories: ['include', 'src'],
  c_args: ['-D_GNU_SOURCE', '-fno-strict-aliasing'], dependencies: [dependency('threads'), dependency('dl')],
  pic: true, gnu_symbol_visibility: 'hidden', override_options: 'c_std=gnu11')
dep_uv = declare_dependency(link_with: lib, include_directories: 'include')
