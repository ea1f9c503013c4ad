# libmicrohttpd for Linux and macOS, without its authentication, form parser and upgrades.
project('libmicrohttpd', 'c', version: '1.0.1', license: 'LGPL-2.1-or-later',
  default_options: ['warning_level=0', 'werror=false'])

os = host_machine.system()
assert(os in ['linux', 'darwin'], 'this wrap is not for @0@: install libmicrohttpd'.format(os))
names = ['connection', 'daemon', 'internal', 'memorypool', 'mhd_compat', 'mhd_itc', 'mhd_mono_clock', 'mhd_panic',
         'mhd_send', 'mhd_sockets', 'mhd_str', 'mhd_threads', 'reason_phrase', 'response', 'sysfdsetsize', 'tsearch']
flags = ['COOKIE_SUPPORT', 'HAS_SIGNED_SOCKET', 'INLINE_FUNC', 'MHD_FAVOR_FAST_CODE', 'MHD_NO_THREAD_NAMES',
         'MHD_USE_GETSOCKNAME', 'MHD_USE_POSIX_THREADS']
have = ['ARPA_INET_H', 'ASSERT', 'CALLOC', 'CLOCK_GETTIME', 'C_ALIGNOF', 'FCNTL_H', 'GETTIMEOFDAY', 'GMTIME_R', 'INET6',
        'INTTYPES_H', 'LIMITS_H', 'MESSAGES', 'NETDB_H', 'NETINET_IN_H', 'NETINET_TCP_H', 'POLL_H', 'PREAD', 'PTHREAD_H',
        'PTHREAD_SIGMASK', 'RANDOM', 'SENDMSG', 'SIGNAL_H', 'SNPRINTF', 'STDALIGN_H', 'STDBOOL_H', 'STDDEF_H',
        'STDLIB_H', 'STRING_H', 'SYSCONF', 'SYS_IOCTL_H', 'SYS_MMAN_H', 'SYS_PARAM_H', 'SYS_SELECT_H', 'SYS_SOCKET_H',
        'SYS_STAT_H', 'SYS_TIME_H', 'SYS_TYPES_H', 'TIME_H', 'UNISTD_H', 'WRITEV', 'POLL', '__FUNC__']
if os == 'linux'
  flags += ['EPOLL_SUPPORT', 'LINUX', '_MHD_ITC_EVENTFD']
  have += ['ACCEPT4', 'EPOLL_CREATE1', 'LISTEN_SHUTDOWN', 'SOCK_NONBLOCK']
else
  flags += ['HAS_FD_SETSIZE_OVERRIDABLE', '_MHD_ITC_PIPE']
  have += ['STRUCT_SOCKADDR_IN6_SIN6_LEN', 'STRUCT_SOCKADDR_IN_SIN_LEN', 'STRUCT_SOCKADDR_SA_LEN',
           'STRUCT_SOCKADDR_STORAGE_SS_LEN']
endif
dep_gnutls = dependency('gnutls', version: '>=3.6', required: get_option('tls'))
if dep_gnutls.found()
  flags += 'HTTPS_SUPPORT'
  names += 'connection_https'
endif

config = configuration_data({
  'SIZEOF_INT': 4, 'SIZEOF_UNSIGNED_INT': 4, 'SIZEOF_INT64_T': 8, 'SIZEOF_UINT64_T': 8, 'SIZEOF_UNSIGNED_LONG_LONG': 8,
  'SIZEOF_SIZE_T': '__SIZEOF_SIZE_T__', 'SIZEOF_STRUCT_TIMEVAL_TV_SEC': '__SIZEOF_LONG__',
  '_MHD_EXTERN': 'extern', '_MHD_NORETURN': '_Noreturn', '_MHD_static_inline': 'static inline'})
config.set_quoted('PACKAGE_VERSION', meson.project_version())
foreach name : flags
  config.set(name, 1)
endforeach
foreach name : have
  config.set('HAVE_' + name, 1)
endforeach
configure_file(output: 'MHD_config.h', configuration: config)
sources = []
foreach name : names
  sources += 'src/microhttpd' / name + '.c'
endforeach
inc = include_directories('src/include', is_system: true)
lib = static_library('microhttpd', sources, include_directories: inc,
  c_args: ['-D_GNU_SOURCE', '-DBUILDING_MHD_LIB', '-DNDEBUG', '-fno-strict-aliasing', '-fstack-protector-strong'],
  dependencies: [dep_gnutls, dependency('threads')],
  pic: true, gnu_symbol_visibility: 'hidden', override_options: 'c_std=gnu11')
dep_microhttpd = declare_dependency(link_with: lib, include_directories: inc)
