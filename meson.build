project('libdebros', 'c', 'cpp',
  version: '0.10.54',
  license: 'MIT',
  meson_version: '>=1.0.0',
  default_options: ['c_std=c11', 'cpp_std=c++17', 'warning_level=2',
                    'buildtype=debugoptimized', 'b_ndebug=false',
                    'pkgconfig.relocatable=true'])

cc = meson.get_compiler('c')
add_project_arguments(cc.get_supported_arguments(
  '-D_POSIX_C_SOURCE=200809L', '-fvisibility=hidden', '-Wshadow', '-Wstrict-prototypes',
  '-Wmissing-prototypes', '-Wpointer-arith', '-Wno-missing-field-initializers'), language: 'c')
# gcc clears and copies structs with `rep stos` and `rep movs`, which need about 15 ns to
# start. Vector instructions and the C library are faster.
add_project_arguments(cc.get_supported_arguments('-fno-plt', '-mstringop-strategy=libcall'),
  language: 'c')
add_project_arguments('-fvisibility=hidden', '-Wno-missing-field-initializers', language: 'cpp')
if get_option('debug') and get_option('optimization') == '2'
  # Only functions and lines. With variables, gcc needs a quarter more time for C, and half
  # more for C++. For a debugger, use -Dbuildtype=debug.
  add_project_arguments('-g1', language: ['c', 'cpp'])
endif
is_gcc_o2 = cc.get_id() == 'gcc' and get_option('optimization') == '2'
if is_gcc_o2 and host_machine.cpu_family() == 'x86_64'
  # These processors order the instructions by themselves. The pass costs 4 % of gcc's time.
  add_project_arguments('-fno-schedule-insns2', language: ['c', 'cpp'])
endif
cxx = meson.get_compiler('cpp')
if cxx.get_id() == 'gcc' and cxx.version().version_compare('>=13')
  # It takes what a std::variant does not hold for what is read.
  add_project_arguments('-Wno-maybe-uninitialized', language: 'cpp')
endif
if get_option('b_sanitize') != 'none'
  # gcc's instrumentation makes this warning cry wolf.
  add_project_arguments(cc.get_supported_arguments('-Wno-maybe-uninitialized'), language: ['c', 'cpp'])
endif
os = host_machine.system()
# Code asks for DBR_LINUX, not for __linux__. So its portable paths can be tested on Linux.
if os == 'linux' and not get_option('portable')
  add_project_arguments('-DDBR_LINUX', language: ['c', 'cpp'])
endif
add_project_arguments({'darwin': ['-D_DARWIN_C_SOURCE'],
                       'windows': ['-DWIN32_LEAN_AND_MEAN', '-D_WIN32_WINNT=0x0a00']}.get(os, []), language: 'c')
if get_option('failpoints')
  add_project_arguments('-DDBR_FAILPOINTS', language: 'c')
endif
if get_option('fuzz')
  # Signatures can be forged in such a build: fuzzers get behind them.
  add_project_arguments('-fsanitize=fuzzer-no-link', '-DDBR_FUZZ_SIGNATURES', language: ['c', 'cpp'])
endif

# Who has this as a subproject (docs/use/install.md) wants the library alone.
with_cli = get_option('cli') == 'true' or (get_option('cli') == 'auto' and not meson.is_subproject())
try_cli = get_option('cli') == 'optional' and os != 'windows'

# Another libraft has other faults than those that consensus/ repairs, and another memory.
versions = {'libuv': '>=1.40', 'libsodium': '>=1.0.18', 'libprotobuf-c': '>=1.3', 'libpcre2-8': '>=10.32',
            'raft': ['>=0.22.1', '<0.23'], 'CLI11': '>=2.1', 'yaml-0.1': '>=0.2', 'libmicrohttpd': '>=0.9.75',
            'libzstd': '>=1.4'}
library_wraps = {'libuv': 'libuv', 'libsodium': 'libsodium', 'libprotobuf-c': 'protobuf-c', 'libpcre2-8': 'pcre2',
                 'raft': 'raft', 'jansson': 'jansson'} + (get_option('tests') ? {'cmocka': 'cmocka'} : {})
cli_wraps = with_cli or try_cli ? {'CLI11': 'cli11', 'yaml-0.1': 'libyaml', 'libmicrohttpd': 'libmicrohttpd',
                                   'libzstd': 'zstd'} : {}
forced = get_option('force_fallback_for')
has_uthash = 'uthash' not in forced and cc.has_header('uthash.h')
# Meson would download from the URL of a wrap. On Debian, sources come by apt.
if get_option('wrap_mode') == 'default' and not meson.is_subproject()
  foreach part, wraps : {'library': library_wraps, 'cli': cli_wraps}
    lacking = part == 'library' and not has_uthash ? ['uthash'] : []
    foreach name, wrap : wraps
      if (name in forced or wrap in forced or
          not dependency(name, version: versions.get(name, []), required: false, allow_fallback: false).found())
        lacking += wrap
      endif
    endforeach
    if lacking.length() > 0
      got = run_command(find_program('scripts/wrap-source'), '--unless-unpacked', lacking, check: false)
      if got.returncode() != 0 and part == 'cli' and try_cli
        warning('The program debros is left out:\n' + got.stderr())
        try_cli = false
      elif got.returncode() != 0
        error('libdebros needs its C libraries: ./scripts/setup build installs them.\n' + got.stderr())
      endif
    endif
  endforeach
endif
# A package for Python or Node.js is of use without the program.
if try_cli
  with_cli = true
  foreach name, wrap : cli_wraps
    version = versions[name]
    if with_cli and not dependency(name, version: version, required: false, allow_fallback: true).found()
      warning('The program debros is left out: it needs', name, version + '. ./scripts/setup build installs it.')
      with_cli = false
    endif
  endforeach
endif

join_cpp = get_option('join_cpp')
join_sources = [find_program('python3'), files('scripts/join-sources')]

subdir('libdebros')   # the library, layer by layer
subdir('cpp')         # debros.hpp, the RAII wrapper
subdir('examples')    # programs to start from
meson.override_dependency('debros', dep_debros_cpp) # of who has this as a subproject
subdir('bindings/node')   # the Node.js package
subdir('gateway')     # the HTTP server of the program
subdir('cli')         # the program `debros`
subdir('bindings/python') # import debros
subdir('test')        # meson test
subdir('bench')       # meson test --benchmark

# What a user runs, without the tests: ninja product.
alias_target('product', with_cli ? [libdebros, debros] : [libdebros])

left_out = []
if quic.auto() and not with_quic
  left_out += 'QUIC (ngtcp2, GnuTLS)'
endif
if with_cli
  left_out += get_option('tls').auto() and not dep_https.found() ? 'HTTPS (GnuTLS)' : []
  left_out += get_option('s3').auto() and not with_s3 ? 'S3 (libcurl, pugixml)' : []
  left_out += dep_edit.found() ? [] : 'line editing (libedit)'
  foreach folder, part : {'codemirror': 'SQL colours (CodeMirror)', 'chart.js': 'charts (Chart.js)'}
    left_out += import('fs').is_dir(get_option('console_libraries') / folder) ? [] : 'the console\'s ' + part
  endforeach
endif
if left_out.length() > 0 # scripts/build shows this line
  message('left out, because the system lacks their libraries:', ', '.join(left_out))
endif
summary({'sanitizers': get_option('b_sanitize'), 'fuzzers': get_option('fuzz'),
         'program': with_cli}, section: 'Build')
