# The compiled half of the Node.js package: one file that holds the library as well. Only the
# tests of suite `node` and `npm run build` want it; `scripts/setup node` brings what it needs.
node_modules = meson.current_source_dir() / 'node_modules'
node_wrap = custom_target('debros_node_wrap', input: 'native/debros.i', output: 'debros_wrap.cxx',
  depfile: 'debros_wrap.d', build_by_default: false,
  command: [find_program('native/swig'), '-c++', '-javascript', '-napi', '-MMD', '-MF', '@DEPFILE@',
            '-I' + meson.project_source_root() / 'cpp/include', '-I' + meson.project_source_root() / 'libdebros/include',
            os == 'windows' ? '-D_WIN32' : [], '-o', '@OUTPUT@', '@INPUT@'])
node_layers = [lib_crypto_plain, lib_tls_absent]
foreach layer : layers
  node_layers += layer in [lib_crypto, lib_tls_absent] + quic_layers ? [] : layer
endforeach
# It exports only its entry, so its libuv and SQLite never mix with those of Node.js.
node_imports = []
if os == 'windows'
  node_imports = custom_target(output: 'node_api.lib', build_by_default: false,
    command: [find_program('dlltool', required: false, disabler: true), '-m', 'i386:x86-64',
              '-d', node_modules / 'node-api-headers/def/node_api.def', '-l', '@OUTPUT@'])
  node_link = {}
elif os != 'darwin'
  node_link = {'link_args': '-Wl,--version-script=' + meson.current_source_dir() / 'native/debros.syms',
    'link_depends': 'native/debros.syms'}
elif cc.get_linker_id() == 'ld.zigcc' # It has no export lists, but macOS binds each name to one file.
  node_link = {'link_args': '-Wl,-undefined,dynamic_lookup'}
else
  node_link = {'link_args': ['-Wl,-exported_symbol,_napi_register_module_v1',
    '-Wl,-exported_symbol,_node_api_module_get_api_version_v1']}
endif
node_is_quick = meson.is_cross_build() and get_option('optimization') == '0'
node_addon = shared_module('debros', node_wrap, name_prefix: '', name_suffix: 'node',
  build_by_default: false, link_whole: node_layers, link_with: node_imports,
  override_options: node_is_quick ? [] : 'optimization=1',
  include_directories: [inc_cpp, 'native', '../../libdebros/include', '../../libdebros/platform'],
  dependencies: [dep_session, dep_uv, dep_sodium, dep_sqlite_static, dep_proto, dep_raft, dep_jansson, dep_threads],
  # What fails because a worker thread is being ended must not end the program.
  cpp_args: ['-DNAPI_VERSION=8', '-DNODE_API_SWALLOW_UNTHROWABLE_EXCEPTIONS', '-w', '-isystem' + node_modules / 'node-api-headers/include',
             '-isystem' + node_modules / 'node-addon-api'],
  kwargs: node_link)
