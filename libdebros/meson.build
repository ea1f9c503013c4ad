# One static archive for each folder, in the order of the tiers; the last lines join them.
# If a library is missing or too old, Meson builds it from its wrap in subprojects/.
# pip shows this message, too.
missing = 'libdebros needs its C libraries: ./scripts/setup build installs them'
dep_uv = dependency('libuv', version: versions['libuv'], not_found_message: missing)
dep_sodium = dependency('libsodium', version: versions['libsodium'], not_found_message: missing)
dep_libcrypto = dependency('libcrypto', version: '>=3.0', required: get_option('libcrypto'))
dep_crypto = [dep_sodium, dep_libcrypto]
quic = get_option('quic').require(os == 'linux' and not get_option('portable'),
  error_message: 'QUIC needs the UDP sockets of Linux')
dep_ngtcp2 = dependency('libngtcp2', version: '>=0.12.1', required: quic)
dep_gnutls = dependency('gnutls', version: '>=3.7.2', required: quic)
dep_ngtcp2_gnutls = dependency('libngtcp2_crypto_gnutls', required: quic)
with_quic = dep_ngtcp2.found() and dep_gnutls.found() and dep_ngtcp2_gnutls.found()
dep_quic = with_quic ? [dep_ngtcp2, dep_ngtcp2_gnutls, dep_gnutls] : []
dep_proto = dependency('libprotobuf-c', version: versions['libprotobuf-c'], not_found_message: missing)
dep_jansson = dependency('jansson', not_found_message: missing)
dep_pcre2 = dependency('libpcre2-8', version: versions['libpcre2-8'], not_found_message: missing)
if not has_uthash
  add_project_dependencies(dependency('uthash', not_found_message: missing), language: ['c', 'cpp'])
endif
# Our own headers include these, so any file may need them.
foreach dep : [dep_proto, dep_uv]
  add_project_dependencies(dep.partial_dependency(compile_args: true, includes: true), language: ['c', 'cpp'])
endforeach
dep_malloc = dependency('mimalloc', required: get_option('mimalloc')) # only for programs
dep_math = cc.find_library('m', required: false)
dep_threads = dependency('threads')
subdir('sqlite')
dep_raft = dependency('raft', version: versions['raft'],
  not_found_message: 'libdebros needs libraft 0.22.1 (libraft-dev of Debian 13, or of bookworm-backports: scripts/setup installs it)')

proto_gen = generator(find_program('protoc-c', '../scripts/proto_to_c.py'),
  output: ['@BASENAME@.pb-c.h', '@BASENAME@.pb-c.c'],
  arguments: ['--c_out=@BUILD_DIR@', '--proto_path=@CURRENT_SOURCE_DIR@', '@INPUT@'])

# For the folders that manage the cluster. Reads and writes spend almost no time in them, and gcc
# needs a quarter less time with -O1.
control_plane_args = is_gcc_o2 ? ['-O1'] : []

layers = []
# Each tier is an include directory. It sees itself and the tiers that it names here, so an
# include that runs upwards does not compile.
foreach tier, below : {
  'common': [],
  'net': ['common'],
  'services': ['common', 'net'],
  'node': ['common', 'net', 'services'],
  'platform': ['common'],
  'disk': ['common', 'net', 'services', 'platform'],
  'host': ['common', 'net', 'services', 'node', 'platform', 'disk'],
}
  inc = include_directories('include', below, tier)
  subdir(tier)
endforeach
# From here on `inc` has all tiers: that of the last one.

# The library exports only the functions of debros.h.
if os == 'windows'
  exports = {'name_prefix': get_option('default_library') == 'static' ? 'lib' : '',
    'vs_module_defs': configure_file(input: ['exports.sed', 'include/debros.h'], output: 'debros.def',
      command: ['sed', '-n', '-f', '@INPUT@'], capture: true)}
elif os != 'darwin'
  exports = {'link_args': '-Wl,--version-script=' + meson.current_source_dir() / 'libdebros.syms',
    'link_depends': 'libdebros.syms'}
elif cc.get_linker_id() == 'ld.zigcc' # It has no export lists: all other symbols are hidden.
  exports = {'link_args': ['-Wl,-install_name,@rpath/libdebros.0.dylib', '-Wl,-headerpad_max_install_names']}
else
  exports = {'link_args': '-Wl,-exported_symbol,_debros_*'}
endif
if os != 'windows'
  exports += {'version': meson.project_version()}
endif
libdebros = library('debros', link_whole: layers, include_directories: inc,
  dependencies: [dep_uv, dep_crypto, dep_sqlite_static, dep_pcre2, dep_math, dep_proto, dep_raft, dep_jansson,
                 dep_threads],
  kwargs: exports, install: true)
dep_debros = declare_dependency(link_with: libdebros, include_directories: include_directories('include'))
install_headers('include/debros.h')
# Who links the shared library needs none of the packages that it was built with.
import('pkgconfig').generate(name: 'debros', description: 'Replicated SQL, peers and messages, embedded',
  libraries: get_option('default_library') == 'shared' ? ['-L${libdir}', '-ldebros'] : libdebros)
# find_package(debros): the way from there to the top is relative, so that an installation may be moved.
cmake_folder = get_option('libdir') / 'cmake/debros'
cmake_to_top = []
foreach part : cmake_folder.split('/')
  cmake_to_top += '..'
endforeach
foreach file : ['debros-config', 'debros-config-version']
  configure_file(input: file + '.cmake.in', output: file + '.cmake', install_dir: cmake_folder,
    configuration: {'TOP': '/'.join(cmake_to_top), 'LIBDIR': get_option('libdir'),
                    'INCLUDEDIR': get_option('includedir'), 'VERSION': meson.project_version()})
endforeach
