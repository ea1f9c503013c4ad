# libuv, for Linux, macOS and Windows.
project('libuv', 'c', version: '1.50.0', license: 'MIT',
  default_options: ['warning_level=0', 'werror=false'])

os = host_machine.system()
both = ['async', 'core', 'dl', 'fs', 'getaddrinfo', 'getnameinfo', 'loop-watcher', 'pipe', 'poll', 'process',
        'signal', 'stream', 'tcp', 'thread', 'tty', 'udp']
unix = both + ['loop', 'proctitle', 'random-devurandom']
if os == 'linux'
  names = unix + ['linux', 'procfs-exepath', 'random-getrandom', 'random-sysctl-linux']
  args = ['-D_GNU_SOURCE']
  needs = ['-pthread', '-ldl']
elif os == 'darwin'
  names = unix + ['bsd-ifaddrs', 'darwin', 'darwin-proctitle', 'fsevents', 'kqueue', 'random-getentropy']
  args = ['-D_DARWIN_UNLIMITED_SELECT', '-D_DARWIN_USE_64_BIT_INODE']
  needs = []
elif os == 'windows'
  names = both + ['detect-wakeup', 'error', 'fs-event', 'handle', 'process-stdio', 'util', 'winapi', 'winsock']
  args = ['-DWIN32_LEAN_AND_MEAN', '-D_WIN32_WINNT=0x0a00', '-Wno-incompatible-pointer-types']
  needs = ['-ladvapi32', '-ldbghelp', '-liphlpapi', '-lole32', '-lpsapi', '-lshell32', '-luser32', '-luserenv',
           '-lws2_32']
else
  error('this wrap is not for @0@: install libuv'.format(os))
endif

sources = []
foreach name : ['fs-poll', 'idna', 'inet', 'random', 'strscpy', 'strtok', 'thread-common',
                'threadpool', 'timer', 'uv-common', 'uv-data-getter-setters', 'version']
  sources += 'src' / name + '.c'
endforeach
foreach name : names
  sources += (os == 'windows' ? 'src/win' : 'src/unix') / name + '.c'
endforeach
# Without UV_EXTERN, its functions are visible, and those of Node.js can take their place.
lib = static_library('uv', sources, include_directories: ['include', 'src'],
  c_args: [args, '-DUV_EXTERN=', '-fno-strict-aliasing'], dependencies: declare_dependency(link_args: needs),
  pic: true, gnu_symbol_visibility: 'hidden', override_options: 'c_std=gnu11')
dep_uv = declare_dependency(link_with: lib, link_args: needs, include_directories: 'include')
