# Jansson, for gcc and clang.
project('jansson', 'c', version: '2.14', license: 'MIT',
  default_options: ['warning_level=0', 'werror=false'])

# Its users must not see the other headers of src/.
configure_file(input: 'src/jansson.h', output: 'jansson.h', copy: true)
configure_file(input: 'src/jansson_config.h.in', output: 'jansson_config.h',
  configuration: {'json_inline': 'inline', 'json_have_long_long': 1, 'json_have_localeconv': 1,
                  'json_have_atomic_builtins': 1, 'json_have_sync_builtins': 1, 'var': ''})
configure_file(output: 'jansson_private_config.h', configuration: configuration_data())
sources = []
foreach name : ['dump', 'error', 'hashtable', 'hashtable_seed', 'load', 'memory', 'pack_unpack', 'strbuffer',
                'strconv', 'utf', 'value', 'version']
  sources += 'src' / name + '.c'
endforeach
have = ['ATOMIC_BUILTINS', 'FCNTL_H', 'STDINT_H', 'SYS_PARAM_H', 'SYS_STAT_H', 'SYS_TIME_H', 'SYS_TYPES_H', 'UNISTD_H']
# The seed of its hash tables must be random: clients choose the keys.
if host_machine.system() == 'windows'
  args = ['-DUSE_WINDOWS_CRYPTOAPI']
else
  args = ['-DUSE_URANDOM']
  have += ['CLOSE', 'GETPID', 'GETTIMEOFDAY', 'OPEN', 'READ', 'SCHED_H', 'SCHED_YIELD']
endif
foreach name : have
  args += '-DHAVE_' + name
endforeach
lib = static_library('jansson', sources, c_args: args,
  pic: true, gnu_symbol_visibility: 'hidden', override_options: 'c_std=gnu11')
dep_jansson = declare_dependency(link_with: lib, include_directories: '.')
