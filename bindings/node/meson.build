# The compiled half of the Node.js package: one file that holds the library as well. Only the
# tests of suite `node` and `npm run build` want it; `scripts/setup node` brings what it needs.
node_modules = meson.current_source_dir() / 'node_modules'
node_wrap = custom_target('debros_node_wrap', input: 'native/debros.i', output: 'debros_wrap.cxx',
  depfile: 'debros_wrap.d', build_by_default: false,
  command: [find_program('native/swig'), '-c++', '-javascript', '-napi', '-MMD', '-MF', '@DEPFILE@',
            '-I' + meson.project_source_root() / 'cpp/include', '-I' + meson.project_source_root() / 'libdebros/include',
            '-o', '@OUTPUT@', '@INPUT@'])
node_layers = [lib_crypto_plain, lib_tls_absent]
foreach layer : layers
  node_layers += layer in [lib_crypto, lib_tls_absent] + quic_layers ? [] : layer
endforeach
node_addon = shared_module('debros', node_wrap, name_prefix: '', name_suffix: 'node',
  build_by_default: false, link_whole: node_layers, override_options: 'optimization=1',
  include_directories: [inc_cpp, 'native', '../../libdebros/include'],
  dependencies: [dep_session, dep_uv, dep_sodium, dep_sqlite_static, dep_proto, dep_raft, dep_jansson, dep_threads],
  # What fails because a worker thread is being ended must not end the program.
  cpp_args: ['-DNAPI_VERSION=8', '-DNODE_API_SWALLOW_UNTHROWABLE_EXCEPTIONS', '-w', '-isystem' + node_modules / 'node-api-headers/include',
             '-isystem' + node_modules / 'node-addon-api'],
  # Libraries that lie beside it, as in a package of scripts/package, are used first.
  link_args: ['-Wl,--version-script=' + meson.current_source_dir() / 'native/debros.syms',
              '-Wl,--disable-new-dtags'],
  build_rpath: '$ORIGIN',
  link_depends: 'native/debros.syms')
